# Entities: planted bugs for the invariants of cluster/entity/README.md.
set(random "*under random faults*")

# INV-ENTITY-1
mutant(entity_cursor_is_not_logged sim_entity cluster/entity/store/store.cpp
  "writes().put_source(source, last);" "" ${random})
mutant(entity_timer_is_not_consumed_in_the_log sim_entity cluster/entity/store/paged_table.cpp
  "context_.writes.erase(" "if (letter_ != table::timers) context_.writes.erase(" ${random})
# INV-ENTITY-2
mutant(entity_message_leaves_before_its_commit sim_entity cluster/entity/execution/outbox.cpp
  " && i->first <= committed" "" ${random})
mutant(entity_partition_sends_at_once actor_entity actors/entity/entity_partition.cpp
  "when_kept([" "std::invoke([" "*run after the commit*")
# INV-ENTITY-3
mutant(entity_acknowledges_before_the_commit sim_entity cluster/entity/store/store_format.cpp
  "urgent_ = urgent_ || !may_wait;"
  "urgent_ |= !may_wait && (in == table::clients || in == table::outbox);" ${random})
# INV-ENTITY-4
mutant(entity_batch_overtakes_a_lost_one sim_entity cluster/entity/caller/channel.cpp
  "  in_flight_ = 0;" "  std::rotate(items_.begin(), end, items_.end()); in_flight_ = 0;"
  ${random})
# INV-ENTITY-5
mutant(entity_sequence_has_no_epoch sim_entity cluster/entity/execution/outbox.cpp
  "= owner_epoch.value;" "= 0;" ${random})
# INV-ENTITY-6
mutant(entity_refusal_is_not_kept sim_entity cluster/entity/host/host.cpp
  "session.record(" "if (result.code == errc::none) session.record(" ${random})
mutant(entity_reply_is_kept_for_one_retry sim_entity cluster/entity/host/client_session.hpp
  "record(counter, found);" "" cluster/entity/host/host.cpp ${random})
# INV-ENTITY-7
mutant(entity_call_outlives_its_cursor sim_entity cluster/entity/host/host.cpp
  "session.is_expired()" "false" ${random})
# INV-ENTITY-8
mutant(entity_full_outbox_refuses_messages sim_entity cluster/entity/host/host.cpp
  "    if (!is_writable())
      return disk_is_full;" "    if (!is_writable() || !data_.queues().empty())
      return disk_is_full;" "*two full outboxes*")
# INV-ENTITY-9
mutant(entity_retry_ends_with_overloaded sim_entity cluster/entity/caller/channel.cpp
  "(item->message || item->may_have_run)" "item->message" ${random})
mutant(entity_lost_batch_counts_as_not_run sim_entity cluster/entity/caller/channel.cpp
  "end_flight(!means_not_run(code));" "end_flight(false);" ${random})
# INV-ENTITY-10
mutant(entity_procedure_has_no_keys actor_entity cluster/entity/caller/procedure.cpp
  "!request_.idempotency_key.empty() && !is_ask" "calls_ == 0 && !is_ask" "*repeats no call*")
# INV-ENTITY-11
mutant(entity_effect_gets_a_new_id actor_entity actors/entity/effect_runner.cpp
  "stream, origin.number.epoch," "stream, plane_.cfg().wall_ms(),"
  "*durable partition actors*")

# -- splits ---------------------------------------------------------------------

# INV-SPLIT-1
mutant(split_accepts_any_modulus sim_entity cluster/entity/host/host.cpp
  "header.modulus != parts_.splits.modulus()" "!parts_.splits.is_serving()" "splits:*")
mutant(split_parent_fires_moved_timers sim_entity cluster/entity/execution/timer_runner.cpp
  "!context_.own().has(key)" "false" "splits:*")
mutant(split_feed_names_no_modulus actor_entity actors/partition/feed_offsets.cpp
  "what.modulus > 0" "false" "*feed continues*")
# INV-SPLIT-2
mutant(split_misses_later_changes sim_entity cluster/entity/splits/splitter.cpp
  "add(in, key, value); // [INV-SPLIT-2]" "(void)value;" "splits:*")
# INV-SPLIT-3
mutant(split_parent_keeps_its_keys sim_entity cluster/entity/splits/splitter.cpp
  [==[
std::move(last));
  set_modulus(modulus);]==] "std::move(last));" "splits:*")
# INV-SPLIT-4
mutant(split_child_has_no_cursors sim_entity cluster/entity/splits/splitter.cpp
  "data_.copy_cursors(cursors);" "" "splits:*")
mutant(split_child_has_no_feed_position actor_entity cluster/entity/splits/splitter.cpp
  "cursors.put_record(table::places, stream, position);" "{}" "*feed continues*")
# INV-SPLIT-5
mutant(split_child_sends_at_once sim_entity cluster/entity/host/host.cpp
  "parts_.splits.holds_outbox()" "false" "*do not overtake*")
# INV-SPLIT-6
mutant(split_ignores_a_lost_copy sim_entity cluster/entity/splits/splitter.cpp
  "&& state_.attempt == growth_.attempt" "" "splits:*")
# INV-SPLIT-7
mutant(split_scan_misses_the_child actor_entity cluster/entity/control/pages.cpp
  "request.modulus() < own.modulus" "false" "*scan returns each key*")

# Clients and watches.
set(outside "clients: calls take effect once*")
# INV-CLIENT-1
mutant(client_cursor_has_no_caller sim_entity cluster/protocol/batch_codec.cpp
  "(0, origin.caller, origin.client_id);" "(0, origin.client_id);" ${outside})
# INV-CLIENT-3
mutant(client_voids_started_requests sim_entity cluster/client/link_table.cpp
  "one.first > goodbye.last_request()" "true" ${outside})
# INV-CLIENT-4
mutant(client_repeats_an_actor_call transcript_client cluster/client/single_calls.cpp
  " && one.is != kind::actor" "" "*")
# INV-WATCH-2
mutant(watch_session_reads_nothing_again sim_entity cluster/entity/caller/watch_hub.cpp
  "one.edits.emplace_hint(one.edits.end(), key, true);" "std::ignore = key;" ${outside})
# INV-WATCH-3
mutant(watcher_takes_an_earlier_answer unit_entity cluster/entity/caller/watch_hub.cpp
  "poll_id <= one.since || " "poll_id == 0 || " "watches: a new watcher*")
# INV-ENTITY-12
mutant(entity_timers_are_not_rewound sim_entity cluster/entity/store/timer_table.cpp
  "at = std::min(at, now + period);" "(void)now;" "*at most one period*")
# INV-ENTITY-13
mutant(entity_effect_starts_regardless actor_entity actors/entity/effect_runner.cpp
  "!may_start(*next.source, *entry)" "false" "outbox:*")
# INV-TIME-1
mutant(time_follows_one_clock actor_entity cluster/node/cluster_clock.cpp
  "clocks[majority - 1]" "clocks[clocks.size() - majority]" "*one wrong clock*")
# INV-ENTITY-14
mutant(entity_past_timer_goes_first sim_entity cluster/entity/execution/change_set.cpp
  "std::max(change->due, earliest_firing)" "change->due" "isolation:*")
mutant(entity_calls_do_not_take_turns sim_entity cluster/entity/caller/channel.cpp
  "is_busy ? &key : nullptr" "is_busy && false ? &key : nullptr" "isolation:*")
mutant(entity_inbox_keeps_its_turn sim_entity cluster/entity/duties/scheduler.cpp
  "void scheduler::run() {" "void scheduler::run() { party_ = woken_queues;" "isolation:*")
mutant(entity_key_takes_all_threads sim_entity cluster/entity/effects/effect_turns.hpp
  "free_[i] > 0" "free_[0] > 0" test/sim/entity/world.cpp "isolation:*")
mutant(later_call_passes_a_key_that_waits_for_a_read sim_entity
  cluster/entity/caller/call_queue.hpp
  "aside_.find(item->request.key); found" "aside_.end(); found"
  cluster/entity/caller/*.cpp "*a read holds up only its own key*")
# INV-ENTITY-15
mutant(entity_window_has_no_limit sim_entity cluster/entity/execution/outbox.cpp
  "window_.has_room(entry.to, entry.flow)" "true" "isolation:*")
mutant(entity_step_has_no_limit sim_entity cluster/entity/execution/step_budget.hpp
  "|| data_.writes().size() >= data_.limits.step_bytes" "" cluster/entity/*/*.cpp "*several log entries*")
# INV-ENTITY-16
mutant(entity_pressure_hits_neighbours sim_entity cluster/entity/execution/backpressure.cpp
  "remote_key, to.name, key)" "remote_key, to.name, key.empty())" "*only calls that add*")
mutant(entity_loop_is_not_slowed sim_entity cluster/entity/execution/backpressure.cpp
  "output.count > 1" "false" "*a loop slows down*")
mutant(entity_cycle_waits_forever sim_entity cluster/entity/execution/backpressure.cpp
  [==[std::min(
      60.0,]==] "std::max(6000.0," "*a loop slows down*")
# INV-ENTITY-4, with queues
mutant(entity_message_overtakes_its_queue sim_entity cluster/entity/execution/outbox.cpp
  "enters && earlier.count == 0" "enters" ${random})
mutant(entity_overtaken_call_keeps_its_number sim_entity cluster/entity/caller/channel.cpp
  "(*i)->number > highest_" "true" "*calls overtake*")
# INV-SPLIT-5
mutant(split_renumbers_shared_messages sim_entity cluster/entity/splits/splitter.cpp
  "entry.to.partition, entry.origin);" "entry.to.partition);" "*undeliverable messages*")
# INV-SPLIT-9
mutant(split_seals_in_one_entry sim_entity cluster/entity/splits/splitter.cpp
  "records > 0 && bytes < batch_bytes_max" "true" "*many small entries*")
# INV-SPLIT-10
mutant(split_child_keeps_its_pauses sim_operator cluster/entity/splits/splitter.cpp
  "pauses.resume({});" "" "*reaches the child*")
# INV-ENTITY-17
mutant(timer_firings_share_ids sim_entity cluster/entity/format/timer_firing.cpp
  "fired.due, fired.seed" "fired.due" "*keep their ids*")
# INV-KEEP-18
mutant(provisional_partition_serves actor_entity cluster/node/replica_supervisor.cpp
  "assigned->replicas->is_provisional || " "" "*served on one disk*")
mutant(new_partition_waits_for_its_node actor_entity cluster/map/shard_map_splits.cpp
  "is_child || a.replicas->is_provisional" "is_child" "*loss of its first node*")

set(views "views: they follow*")
set(serial "*strictly serializable*")
# INV-VIEW-1
mutant(view_ignores_erasure sim_entity cluster/entity/execution/change_set.cpp
  "data_.replace_state(key, stored_,"
  "if (!edited) data_.states().replace(key, stored_, {}); else data_.replace_state(key, stored_,"
  ${views})
mutant(view_pass_misses_changes sim_entity cluster/entity/store/view_table.cpp
  "one->is_outside_pass(key)" "false" ${views})
# INV-VIEW-2
mutant(view_needs_its_program sim_entity cluster/entity/store/view_table.cpp
  "    if (one->is_mirror())"
  "    if (!one->is_declared) continue; else if (one->is_mirror())" ${views})
mutant(view_is_not_inherited sim_entity cluster/entity/store/store_format.cpp
  "views_.write_for_child(to);" "" ${views})
# INV-VIEW-3
mutant(index_answers_while_it_is_built sim_entity cluster/entity/views/index_reader.cpp
  "found->second.is_complete()" "true" ${views})
mutant(index_answers_for_foreign_keys sim_entity cluster/entity/views/index_reader.cpp
  "!own.has(key)" "false" ${views})
mutant(index_page_has_gaps sim_entity cluster/entity/caller/index_pages.cpp
  "!precedes(query, row.entry, out.next)" "false" ${views})
# INV-VIEW-4
mutant(mirror_misses_a_change_in_flight sim_entity cluster/entity/store/view_table.cpp
  "forget(mirror.unchanged)" "" ${views})
mutant(mirror_sends_foreign_keys sim_entity cluster/entity/views/mark_sweep.cpp
  "context.own().has(key)) { //" "true) { //" ${views})
# INV-VIEW-5
mutant(mirror_starts_over_with_each_batch sim_entity cluster/entity/views/mark_sweep.cpp
  "from_ = next_;" "" "*hot and refused keys*")
mutant(mirror_sweeps_without_end sim_entity cluster/entity/views/mark_sweep.cpp
  "!next_.empty() && until_.empty()" "false" "*new keys that ascend*")
mutant(mirror_has_two_batches sim_entity cluster/entity/views/mirror_run.cpp
  "if (data_.window().entries().contains(number_))" "if (false)" ${views})
# INV-VIEW-6
mutant(mirror_forgets_its_version sim_entity cluster/entity/views/mirror_run.cpp
  "mirror_.stored.set_version(version);" "" ${views})
mutant(mirror_versions_ignore_the_time sim_entity cluster/entity/store/view_table.cpp
  "1000 * now.time_since_epoch().count()" "0" ${views})
# INV-VIEW-8
mutant(mirror_refuses_rows_in_an_outage sim_entity cluster/entity/views/mirror_run.cpp
  "is_current && is_refusal" "is_current" "*many refused rows*")
# INV-VIEW-9
mutant(mirror_forgets_unknown_fields sim_operator cluster/entity/views/mirror_sender.cpp
  "added.resend_from.emplace();" ";" "*knows all its fields*")
# INV-VIEW-10
mutant(mirror_erases_before_all_have_sent sim_operator cluster/entity/caller/view_watch.cpp
  "mirror.reloaded() == partitions" "mirror.reloading() > 0" "*erases only obsolete rows*")
# INV-VIEW-12
mutant(mirror_ignores_a_lost_partition sim_operator cluster/entity/views/mirror_guards.cpp
  "guard.rewound_at() == rewound_at" "true" "*starts empty erases its rows*")
# INV-VIEW-13
mutant(rehearsal_takes_the_destination sim_operator cluster/entity/views/mirror_guards.cpp
  "*restored != restored_for_good" "false" "*only a restore without held work*")
# INV-VIEW-11
mutant(missing_view_is_not_reported sim_operator cluster/entity/caller/view_watch.cpp
  "lacking == 0 ||" "true ||" "*some partitions lack*")
# INV-VIEW-7
mutant(pass_does_not_log_its_position sim_entity cluster/entity/views/view_builder.cpp
  "views_.save(*next);" "" ${views})
# INV-TX-1
mutant(steps_descend sim_entity cluster/entity/format/transaction_plan.cpp
  "(x.region, x.key) < std::tie" "(x.region, x.key) > std::tie" ${serial})
# INV-TX-2
mutant(hold_loses_its_messages sim_entity cluster/entity/execution/executor.cpp
  "current_.load(output);"
  "current_.load(output); current_.sends().clear();" ${serial})
mutant(child_overlooks_its_holds sim_entity cluster/entity/store/store_format.cpp
  "return paged(in).write(key, value);"
  "{ if (in == table::holds) paged(in).on_change = {}; return paged(in).write(key, value); }" ${serial})
# INV-TX-3
mutant(call_passes_a_hold sim_entity cluster/entity/host/host.cpp
  "(is_read && !is_gated)" "is_read" ${serial})
mutant(timer_passes_a_hold sim_entity cluster/entity/execution/timer_runner.cpp
  "!context_.is_busy(key)" "true" ${serial})
# INV-TX-4
mutant(any_finish_ends_a_hold sim_entity cluster/entity/transactions/open_step.hpp
  "plan.id == transaction.value_or(plan.id)" "true"
  cluster/entity/transactions/*.cpp ${serial})
# INV-TX-5
mutant(step_waits_in_the_inbox sim_entity cluster/entity/host/host.cpp
  "bypasses_inbox(item.type)"
  "bypasses_inbox(item.type) && !data_.queues().inbox_of(item.key)" "*pass parked messages*")
# INV-TX-6
mutant(pending_key_is_not_recorded sim_entity cluster/entity/transactions/call_results.cpp
  "!is_deferral_key(call.idempotency_key)" "false" ${serial})
# INV-TX-7
mutant(step_waits_behind_an_old_hold sim_entity cluster/entity/transactions/entity_gate.cpp
  "!holds.is_overdue(found->second)" "true" "*a silent partition*")
mutant(step_sets_out_for_a_stopped_partition actor_entity
  actors/entity/entity_partition.cpp "if (found->known_route(p).open()" "if (true"
  "*a stopped partition*")
# INV-TX-8
mutant(decision_overtakes_a_waiting_step sim_entity cluster/entity/transactions/entity_gate.cpp
  "return is_found;" "return false;" ${serial})
# INV-TX-9
set(undo "undo: each step stays*")
mutant(child_overlooks_its_receipts sim_entity cluster/entity/store/store_format.cpp
  "return paged(in).write(key, value);"
  "{ if (in == table::receipts) paged(in).on_change = {}; return paged(in).write(key, value); }" ${undo})
# INV-TX-10
mutant(undo_follows_a_commit sim_entity cluster/entity/transactions/transaction_runner.cpp
  "plan.next_has_undo() && !end.commits" "plan.next_has_undo()" ${undo})
mutant(outcome_names_no_step sim_entity cluster/entity/transactions/entity_gate.cpp
  "end.id, end.step}" "end.id}" ${undo})
# INV-TX-11
mutant(decision_is_not_stored sim_entity cluster/entity/transactions/operator_decisions.cpp
  "step.save();" ";" "*a decision is repeated*")
# INV-ENTITY-18
mutant(entities_obey_small_frames actor_entity actors/plane/sending/remote_streams.cpp
  "!here.region.has_entities()" "true" "limits: the largest transaction*")
# INV-TX-12
mutant(abort_overrules_a_commit sim_entity cluster/entity/transactions/operator_decisions.cpp
  "data_.commits().has(end.id)" "false" "*aborts one that has committed*")
# INV-JOB-1
set(jobs "jobs: each call takes effect once*")
mutant(replay_repeats_open_calls sim_entity cluster/entity/jobs/job_runner.cpp
  "run.mark_sent(call.id);" "" ${jobs})
# INV-JOB-2
mutant(probe_overlooks_a_receipt sim_operator cluster/entity/control/records.cpp
  "caller.idempotency_key == probe.payload" "false" "*a transaction that holds nothing*")
mutant(refused_probe_is_answered sim_entity cluster/entity/transactions/call_results.cpp
  "call.type == probe_type &&" "false &&" "*a transaction that is held up*")
mutant(reply_to_any_attempt_counts sim_entity cluster/entity/jobs/job_runner.cpp
  " || call->attempt != to.attempt" "" "*an earlier attempt*")
# INV-JOB-3
mutant(call_sets_out_for_a_stopped_partition sim_entity cluster/entity/jobs/call_sender.cpp
  "state == receiver_state::stopped ||" "" "*after a pause or drop*")
# INV-JOB-4
mutant(replay_ignores_open_calls sim_entity cluster/entity/jobs/job_runner.cpp
  "differs(check.sent(call.id, call.to, call.origin))" "false" "*a replay that differs*")
# INV-JOB-5
mutant(waiting_job_keeps_its_run sim_entity cluster/entity/jobs/run_cache.hpp
  " || next_expiry() <= now" " || now < time{}" cluster/entity/jobs/job_runner.cpp "*waiting ones take no memory*")
# INV-JOB-6
mutant(replay_ignores_payloads sim_entity cluster/entity/jobs/replay_check.cpp
  "origin.executable == 0 ||" "true ||" "*after any small edit*")
mutant(replay_ignores_the_awaited_call sim_entity cluster/entity/jobs/replay_check.cpp
  "return next_call();" "return std::nullopt;" "*the call that one waits for*")
mutant(replay_ignores_begun_effects sim_entity cluster/entity/jobs/call_sender.cpp
  "data_.has(capability::begun_requests)" "false" "*after any small edit*")
