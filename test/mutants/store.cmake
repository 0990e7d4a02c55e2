# The entity store and backups: planted bugs for runtime/store/README.md.

# INV-STORE-1
mutant(store_takes_uncommitted_entries sim_store cluster/replication/checkpoint.cpp
  "return log.committed();" "return log.last().index;" "*whole history*")
mutant(store_has_no_position sim_store runtime/store/record_store.cpp
  "changes.push_back({position_key(key), bytes});" "" "*whole history*")
# INV-STORE-2
mutant(store_checkpoint_precedes_the_flush sim_store runtime/store/log_applier.cpp
  "if (!due.empty())" "if (false)" "*whole history*")
mutant(store_behind_its_checkpoint_is_used sim_store cluster/replication/checkpoint.cpp
  "base <= applied.index && " "" "*behind its checkpoint*")
# INV-STORE-3
mutant(store_cache_evicts_changes sim_store cluster/entity/store/paged_table.cpp
  "false) && is_clean(candidate))" "false))" "*store lags*")
mutant(store_cache_forgets_erasures sim_store cluster/entity/store/paged_table.cpp
  "value || !is_complete_ || needs_markers_" "value" "*store lags*")
# INV-STORE-4
mutant(backup_holds_no_output actor_entity actors/replication/replication_driver.cpp
  "++holds_;" "" "*its cut and its release*")
# INV-STORE-5
mutant(store_scan_ignores_errors unit_rocks runtime/store/rocks/rocks_database.cpp
  "check(next->status());" "" "*after any damage*")
mutant(store_scan_misses_a_write unit_rocks runtime/store/rocks/rocks_database.cpp
  "&batch));\n  iterators_.expire();" "&batch));" "*consecutive scans*")
# INV-STORE-6
mutant(store_salvage_is_not_resumed sim_store runtime/store/log_applier.cpp
  "if (deps_.now() >= next_salvage_)" "if (damage().found > 0)" "*interrupted salvage*")
# INV-STORE-7
mutant(copy_reads_all_entries sim_store runtime/store/gap_reader.cpp
  "sum < bytes" "true" "*each read is small*")
mutant(erasure_of_an_old_record_is_skipped sim_store runtime/store/state_writer.cpp
  "found->second.is_new && !value" "!value" "*whole history*")
mutant(repeated_entries_skip_erasures sim_store runtime/store/log_applier.cpp
  "*state, true" "*state, false" "*that it has in part*")
# INV-STORE-8
mutant(load_has_a_position_too_early sim_store runtime/store/state_writer.cpp
  "if (is_last)" "if (true)" "*whole history*")
mutant(load_continues_after_lost_writes sim_store runtime/store/log_applier.cpp
  "loads_.clear();
    records_->reset();" "records_->reset();" "*whole history*")
# INV-STORE-4, in the state machines
mutant(cut_ignores_a_broken_hold sim_entity cluster/backup/cut_coordinator.cpp
  "!answer.error.empty()" "false" "*every cut*")
mutant(cut_ignores_splits sim_entity cluster/backup/cut_coordinator.cpp
  "now->second != before" "false" "*split advances*")
mutant(cut_ignores_a_start sim_entity cluster/backup/cut_coordinator.cpp
  "!std::ranges::includes(stopped, plan_.stopped)" "stopped.size() > 9" "*must stay stopped*")
# INV-STORE-9
mutant(chain_takes_any_predecessor unit_backup runtime/ctl/backup/backup_chain.cpp
  "cut.previous() != state.newest.digest" "false" "*right data*")
mutant(chain_trusts_a_false_past unit_backup runtime/ctl/backup/timeline.cpp
  "is_dated_[i] && cuts[i].time_ms >= latest" "is_dated_[i]" "*right data*")
mutant(chain_trusts_a_false_future sim_operator runtime/ctl/backup/timeline.cpp
  "  doubt_excursions();" "" "*cut that was meant*")
