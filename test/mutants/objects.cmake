# Objects of entities: planted bugs for INV-OBJECT-1 to 5 of cluster/entity/README.md.
set(objects "objects: everything*")
set(keeper cluster/entity/objects/object_keeper.cpp)

# INV-OBJECT-1
mutant(object_keeps_a_rejected_event sim_entity ${keeper}
  "    cache_.erase(*found); // [INV-OBJECT-1]"
  "    found->is_ahead = false;\n    return true;" ${objects})
mutant(object_misses_the_events_of_a_hold sim_entity cluster/entity/execution/change_set.cpp
  "object_->load(x.payload);" ";" "transactions: they are strictly*")
mutant(object_outlives_an_import sim_entity cluster/entity/objects/object_transfers.cpp
  "    keeper_.forget(key);\n    table_.switch_to" "    table_.switch_to" "objects: an export has*")
mutant(object_outlives_its_erasure sim_entity ${keeper}
  "  forget(key);\n  table_.erase(key);" "  table_.erase(key);" "objects: an erasure*")
# INV-OBJECT-2
mutant(object_events_miss_their_log_entry sim_entity cluster/entity/host/host.cpp
  "context_.objects->flush(); // [INV-ENTITY-1]" "" ${objects})
mutant(object_snapshot_drops_later_events sim_entity cluster/entity/objects/snapshot_writer.cpp
  "now.event_bytes - one.covered.event_bytes" "0" ${objects})
mutant(object_reader_lacks_recent_records sim_entity cluster/entity/store/paged_table.cpp
  "if (!is_clean(*next))" "if (other.is_complete_)" ${objects})
# INV-OBJECT-3
mutant(object_pages_are_swept_while_written sim_entity cluster/entity/objects/snapshot_writer.cpp
  "table_.pin(key, covered.number);" "" ${objects})
mutant(object_pages_of_a_lost_owner_stay sim_entity cluster/entity/store/object_table.cpp
  "if (!chores_.check_if_empty())" "if (false)" ${objects})
# INV-OBJECT-4
mutant(object_timer_does_not_wait sim_entity cluster/entity/execution/timer_runner.cpp
  "!context_.is_busy(key)" "!data_.holds().has(key)" ${objects})
# INV-OBJECT-5
mutant(object_is_evicted_before_its_use sim_entity cluster/entity/objects/object_cache.cpp
  "one.is_awaited = true;" "" "objects: a loaded one awaits*")
mutant(object_is_rebuilt_under_backpressure sim_entity cluster/entity/execution/executor.cpp
  "if (!current_.is_costly_to_discard())" "if (true)" "objects: backpressure*")
