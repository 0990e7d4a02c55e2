# Of the cluster: what its promises rest on. Each line names who finds it: plans
# drawn from seeds where these do, else a scenario or a unit test. Where two
# guards stand in a row, one alone can go without harm to the whole: only the
# test of the part itself finds that.
set(strict "*planned changes*")
set(faulty "*a cluster under faults*")
set(slow_clock "*cut off with a slow clock*")
set(crossing_echo "*an echo that crosses the loss*")
set(late_echo "*however late its*")
set(networks "*whatever the network does*")

# Leases.
mutant(margin_is_zero sim_cluster cluster/coordinator/failure_detector.hpp
  "> std::max(lease_, its_lease)"
  "> std::max(lease_, its_lease) * 10 / 11"
  cluster/coordinator/*.cpp ${slow_clock})
mutant(echo_index_ignored sim_cluster cluster/coordinator/lease.hpp
  "index > applied" "false"
  cluster/node/*.cpp ${crossing_echo})
mutant(lease_from_the_arrival_of_the_echo sim_cluster
  cluster/node/status_reporter.cpp
  "node_.lease.echoed(boot_time{echo.sent_ns()}" "node_.lease.echoed(now"
  ${late_echo})
mutant(news_waits_for_a_tick sim_cluster cluster/coordinator/lease.hpp
  "hurries_ = hurries_ || answered_ < told_" "hurries_ = true"
  cluster/node/*.cpp "*waits for no tick*")
mutant(news_waits_for_a_tick_after_an_echo unit_coordinator
  cluster/coordinator/lease.hpp "!hurries_ || answered_ < told_" "true"
  test/unit/coordinator/echoes_test.cpp "*much of it together*")
mutant(echo_joins_a_round_under_way unit_coordinator
  cluster/coordinator/lease.hpp
  "waiting_.push_back(e)" "(round_ ? covered_ : waiting_).push_back(e)"
  test/unit/coordinator/echoes_test.cpp "*one round at a time*")
mutant(echo_needs_no_round sim_cluster cluster/node/node_core.cpp
  [==[    if (out.confirmed_round) {]==]
  [==[    for (auto& echo : leader_.renew_leases(now, ~std::uint64_t{0}))
      reporter_.on(now, echo);
    if (out.confirmed_round) {]==]
  ${networks})
mutant(new_leader_waits_for_no_old_lease sim_cluster
  cluster/coordinator/failure_detector.hpp
  "base_ = base" "base_ = boot_time{0}"
  cluster/coordinator/*.cpp ${faulty})
mutant(lease_runs_twice_as_long sim_cluster cluster/coordinator/lease.hpp
  "end_ = sent + length_" "end_ = sent + 2 * length_"
  cluster/node/*.cpp ${faulty})
mutant(silence_counts_from_suspicion sim_cluster
  cluster/coordinator/failure_detector.hpp
  "> std::max(lease_, its_lease)" "> suspicion_"
  cluster/coordinator/*.cpp ${faulty})
mutant(only_the_leaders_lease_counts sim_cluster
  cluster/coordinator/failure_detector.hpp
  "> std::max(lease_, its_lease)" "> lease_"
  cluster/coordinator/*.cpp "*a longer lease than the leader's*")
mutant(a_voters_ticks_are_the_leaders sim_cluster
  cluster/node/node_core_inputs.cpp
  "m.vote_reply().leader_ack_age_us() > 0" "false"
  "*a longer tick than its voters*")

# Streams.
mutant(first_return_does_not_close_the_stream sim_cluster
  cluster/handoff/stream.hpp
  [==[    if (state_ == state::open)
      close(port);
    learn(refuser]==]
  "    learn(refuser"
  test/sim/cluster/sim_node*.cpp ${faulty})
mutant(stream_ends_without_a_fence sim_cluster cluster/handoff/stream.hpp
  [==[if (under_way_ == 0 && !unseen_) {
      end();]==]
  [==[if (true) {
      end();]==]
  test/sim/cluster/sim_node*.cpp ${faulty})
mutant(fence_is_not_sent sim_cluster cluster/handoff/stream.hpp
  "port.fence(owner_, epoch_);" ";"
  test/sim/cluster/sim_node*.cpp ${strict})
mutant(fence_of_another_epoch_is_taken_as_answered unit_handoff
  cluster/handoff/stream.hpp
  "state_ != state::fencing || at != epoch_" "state_ != state::fencing"
  test/unit/handoff/slot_test.cpp)
mutant(stream_opens_at_an_old_epoch sim_cluster cluster/handoff/stream.hpp
  "!route_.open() || route_.epoch <= last_" "!route_.open()"
  test/sim/cluster/sim_node*.cpp ${faulty})
mutant(held_goes_before_returned sim_cluster cluster/handoff/stream.hpp
  [==[    release(returned_, port, false);
    release(held_, port, true);]==]
  [==[    release(held_, port, true);
    release(returned_, port, false);]==]
  test/sim/cluster/sim_node*.cpp ${strict})
mutant(late_return_is_dropped unit_handoff cluster/handoff/stream.hpp
  "if (has_given_up(at))" "if (has_given_up(at) || at < epoch_)"
  test/unit/handoff/slot_test.cpp)
mutant(return_of_a_void_stream_is_sent_again sim_cluster cluster/handoff/stream.hpp
  "if (has_given_up(at))" "if (false)"
  test/sim/cluster/sim_node*.cpp ${faulty})
mutant(processed_counts_twice sim_cluster cluster/handoff/stream.hpp
  "std::min(messages, under_way_)"
  "std::min(2 * messages, under_way_)"
  test/sim/cluster/sim_node*.cpp ${faulty})
mutant(processed_of_any_epoch_counts unit_handoff cluster/handoff/stream.hpp
  "state_ == state::waiting || at != epoch_ || owner != owner_"
  "state_ == state::waiting"
  test/unit/handoff/slot_test.cpp)
mutant(loss_is_not_told sim_cluster cluster/handoff/stream.hpp
  "if (under_way_ > 0)" "if (false)"
  test/sim/cluster/sim_node*.cpp ${faulty})
mutant(expired_is_dropped_in_silence sim_cluster cluster/handoff/stream.hpp
  [==[        port.unhold(msg);
      port.drop(std::move(msg), why);]==]
  "        port.unhold(msg);"
  test/sim/cluster/sim_node*.cpp ${faulty})
mutant(overload_is_dropped_in_silence sim_cluster cluster/handoff/stream.hpp
  [==[!port.hold(msg)) {
      port.drop(std::move(msg), errc::overloaded);]==]
  [==[!port.hold(msg)) {
      ;]==]
  test/sim/cluster/sim_node*.cpp ${faulty})
mutant(stream_has_no_bound unit_handoff cluster/handoff/stream.hpp
  "if (port.room(owner_, under_way_, bytes_))" "if (true)"
  test/unit/handoff/stream_test.cpp "*no more is on its way*")
mutant(stream_forgets_what_is_under_way sim_cluster cluster/handoff/stream.hpp
  "port.room(owner_, under_way_, bytes_)" "port.room(owner_, 0, bytes_)"
  test/sim/cluster/sim_node*.cpp "*ten times the load*")
mutant(what_an_urgent_message_kept_waiting_is_overtaken actor_partition
  actors/partition/mailbox_adapter.cpp "    normal_queue().flush_cache();"
  ";" "*keeps its order*")
mutant(who_quits_while_it_stops_has_failed actor_partition
  actors/partition/lifecycle_driver.cpp "has_failed = !machine_.is_ending()"
  "has_failed = !reason.empty()" "*quits as it stops*")
mutant(what_nobody_answers_is_waited_for actor_partition
  actors/partition/lifecycle_driver.cpp "now > patience" "false"
  "*longer than a stop may take*")
mutant(mailbox_has_no_bound actor_data_plane actors/plane/sending/message_sender.cpp
  "slots_.flow.update_crowded(at) && !a.here" "false && !a.here"
  "*senders fill a mailbox*")
mutant(large_messages_have_no_bound actor_data_plane actors/plane/slots/flow_control.cpp
  "actor.local_payload * factor >= mailbox_bytes_max()" "false" "*of large messages*")
mutant(large_messages_pass_the_door_uncounted actor_data_plane
  actors/plane/slots/flow_control.cpp "actor.local_payload < mailbox_bytes_max()" "true"
  "*of large messages*")
mutant(mailboxes_of_a_node_have_no_bound actor_data_plane
  cluster/handoff/queue_room.hpp "used <= limit / 2" "true"
  actors/plane/slots/flow_control.cpp "*share what a node has room for*")
mutant(routers_are_not_told_of_the_room actor_data_plane actors/plane/slots/flow_control.cpp
  "out.set_room(room);" ";" "*share what a node has room for*")
mutant(next_actor_begins_crowded actor_data_plane actors/plane/receiving/message_receiver.cpp
  "owner.local_done - static_cast<std::uint32_t>(s.door.entered());"
  "s.put_offset.load();" "*what another actor*")
mutant(what_came_back_at_once_goes_first unit_handoff cluster/handoff/stream.hpp
  "      behind_ = static_cast<std::uint32_t>(returned_.size());" ";"
  test/unit/handoff/stream_test.cpp "*an owner that left had not taken*")
mutant(give_up_forgets_what_it_led_to sim_cluster cluster/handoff/stream.hpp
  [==[    void_epoch_ = epoch_;
]==]
  ""
  test/sim/cluster/sim_node*.cpp ${faulty})

# Intakes.
mutant(message_of_another_epoch_is_taken sim_cluster cluster/handoff/intake.hpp
  "if (at != epoch_ || state_ == state::closed)"
  "if (state_ == state::closed)"
  test/sim/cluster/sim_node*.cpp ${faulty})
mutant(parked_is_dropped sim_cluster cluster/handoff/intake.hpp
  "give_back(std::exchange(parked_, {}), port);" "parked_ = {};"
  test/sim/cluster/sim_node*.cpp ${strict})
mutant(nothing_parks unit_handoff cluster/handoff/intake.hpp
  "      parked_.emplace_back(std::move(msg));"
  "      port.deliver(std::move(msg), at);"
  test/unit/handoff/slot_test.cpp)
mutant(fence_is_answered_before_what_parks sim_cluster cluster/handoff/intake.hpp
  "      parked_.emplace_back(f);" "      port.answer(f);"
  test/sim/cluster/sim_node*.cpp ${strict})
mutant(fence_overtakes_the_mailbox sim_cluster cluster/handoff/intake.hpp
  "      port.deliver(f);" "      port.answer(f);"
  test/sim/cluster/sim_node*.cpp ${strict})
mutant(parked_goes_before_the_mailbox sim_cluster cluster/handoff/intake.hpp
  [==[    give_back(std::move(left), port);
    give_back(std::exchange(parked_, {}), port);]==]
  [==[    give_back(std::exchange(parked_, {}), port);
    give_back(std::move(left), port);]==]
  test/sim/cluster/sim_node*.cpp ${faulty})
mutant(fence_is_dropped_when_closed sim_cluster cluster/handoff/intake.hpp
  [==[if (f.epoch != epoch_ || state_ == state::closed)
      port.answer(f);]==]
  [==[if (f.epoch != epoch_ || state_ == state::closed)
      return;]==]
  test/sim/cluster/sim_node*.cpp "*gives back what it did not begin*")

# Hosts.
mutant(confirmed_before_it_stopped unit_handoff
  cluster/handoff/partition_host_facts.cpp
  [==[  if (now.stage != stage::pausing)
    return false;
]==]
  [==[  if (now.stage != stage::pausing)
    return false;
  if (now.owner == self_ && now.target != self_)
    return true;
]==])
mutant(what_only_runs_is_forgotten unit_handoff cluster/handoff/partition_host.cpp
  "return settled_.get(key) || records_.count(key) != 0;"
  "return records_.count(key) != 0;")
mutant(confirmed_before_its_state_was_taken unit_handoff
  cluster/handoff/partition_host_facts.cpp
  "r.saved->taken_by() == now.target" "true")
mutant(started_before_its_state_arrived unit_handoff
  cluster/handoff/partition_host.cpp
  "      return; // on its way: the source sends it when it sees the same entry"
  "      ;")
mutant(state_goes_before_it_runs_elsewhere unit_handoff
  cluster/handoff/partition_host.cpp
  "now.stage == stage::running && now.epoch >" "now.epoch >")
mutant(actor_that_lost_its_partition_lives_on sim_cluster
  cluster/handoff/partition_host.cpp
  [==[    kill(key, r);
  } else if]==]
  "  } else if"
  ${faulty})
mutant(start_of_an_earlier_incarnation_is_mine sim_cluster
  cluster/handoff/partition_host.hpp
  "return r.now.owner == self_ && r.now.owner_incarnation == incarnation_;"
  "return r.now.owner == self_;"
  cluster/handoff/partition_host.cpp ${strict})
mutant(starts_while_it_is_paused sim_cluster cluster/handoff/partition_host.cpp
  [==[  if (now.stage != stage::starting)
    return;
]==]
  ""
  ${strict})
mutant(state_lost_with_its_session_is_not_sent_again unit_handoff
  cluster/handoff/kept_state.cpp
  [==[  sent_to_ = taken_by_ = {};
  return true;]==]
  "  return true;")
mutant(holder_of_an_orphan_says_nothing unit_handoff
  cluster/handoff/partition_host_facts.cpp
  "return r.now.stage == stage::unassigned && at
"
  "return false
")

# The map.
mutant(rollback_keeps_the_epoch sim_cluster cluster/map/shard_map_partitions.cpp
  "    a->epoch = epoch{ctx.at.value};"
  [==[    if (cmd.cause() != "rolled back")
      a->epoch = epoch{ctx.at.value};]==]
  ${faulty})
mutant(row_of_another_epoch_is_obeyed unit_map cluster/map/shard_map.cpp
  "a && a->epoch.value == row.epoch()" "a")
mutant(state_of_a_lost_owner_is_forgotten unit_map
  cluster/map/shard_map_partitions.cpp
  [==[    a.source_epoch = a.epoch;
]==]
  "")
mutant(failed_start_is_not_counted unit_coordinator
  cluster/map/shard_map_partitions.cpp
  "    ++a->failures;" ";")
mutant(earlier_start_may_come_up unit_map cluster/map/shard_map_nodes.cpp
  [==[started < node.incarnation
      ||]==]
  "false ||")

# Durable partitions. `model_replication` tries every order of steps.
mutant(answer_waits_for_no_keeper model_replication cluster/replication/replica_tracker.cpp
  "    if (replica.is_required)
" "    if (false)
")
mutant(answer_waits_for_no_own_disk model_replication cluster/replication/replica_tracker.cpp
  "auto committed = part.synced;" "auto committed = part.last.index;")
mutant(next_owner_of_events_has_the_same_epoch model_replication
  cluster/map/shard_map_partitions.cpp
  "    a->epoch = epoch{ctx.at.value};"
  [==[    if (!a->source_epoch)
      a->epoch = epoch{ctx.at.value};]==])
mutant(replaced_owner_is_listened_to model_replication cluster/replication/follower.cpp
  "if (replica.owner != from)" "if (false)")
mutant(rows_are_taken_before_the_map actor_durable cluster/replication/replicator.cpp
  "is_open_ && deferred_.empty()" "deferred_.empty()"
  "*before the map shows the node up*")
mutant(hung_owner_misses_keepers unit_replication cluster/replication/replica_tracker_checks.cpp
  "one.matched >= part.synced" "one.matched >= part.last.index" "*INV-KEEP-17*")
mutant(spare_copies_stay actor_durable cluster/node/replica_supervisor.cpp
  "replicator_.offer(owner, std::move(keys));" ";"
  "*deletes the copies that others have*")
mutant(needed_copy_is_deleted unit_replication cluster/replication/replica_tracker.cpp
  "if (find(part, node))" "if (false)" "copies:*")
mutant(durable_region_is_resized unit_map cluster/map/shard_map_regions.cpp
  "partitions && next.durable()" "partitions && false" "*also by force*")
mutant(level_rises_over_an_earlier_release unit_coordinator
  cluster/coordinator/coordinator_requests.cpp "level < wanted" "false"
  "*keeps the level from rising*")
mutant(replaced_owner_writes_on unit_replication cluster/replication/follower.cpp
  "replica.owner_epoch > record.epoch && replica.owner != self" "false")
mutant(own_events_on_their_way_are_forgotten model_replication cluster/replication/follower.cpp
  "    replica.log.add(record, count);
  return true;"
  "    replica.log.add(record, count);
  replica.is_loaded = false;
  return true;")
mutant(event_fits_behind_any_other model_replication cluster/replication/log_summary.cpp
  "epoch_of(entry.index - 1) != entry.previous_epoch" "false")
mutant(learner_has_what_it_had_before model_replication cluster/replication/replica_tracker.cpp
  "one.first_sequence = begin_request(to);" "(void)begin_request(to);")
mutant(learner_gets_what_it_lacked_before model_replication
  cluster/replication/replica_tracker_catch_up.cpp "replica->first_sequence != missing.sequence" "false")
mutant(gap_is_read_too_early unit_replication cluster/replication/replica_tracker_catch_up.cpp
  "part.synced < next->last_index" "false" "*on the own disk*")
mutant(replaced_actor_writes_its_state actor_durable cluster/replication/replicator.cpp
  "log_tail_.owner(key) && !owns(key)" "false" "*replaced while it loaded*")
mutant(state_waits_for_all_rows actor_durable cluster/replication/replicator.cpp
  "  snapshots_.take_chunks(" "  if (queued_.empty()) snapshots_.take_chunks("
  "*rows never end*")
mutant(new_state_is_given_up actor_durable cluster/replication/replicator.cpp
  "queued_.emplace_back(); //" "//" "*half a state*")
mutant(learner_that_has_all_is_not_waited_for model_replication
  cluster/replication/replica_tracker.cpp
  "replica->is_required =
          replica->is_required || (last_index > 0 && !disks_.is_slow(by));" ";")
mutant(slow_disk_is_waited_for unit_replication cluster/replication/replica_tracker.cpp
  "(last_index > 0 && !disks_.is_slow(by))" "last_index > 0" "*much slower*")
mutant(learner_has_all_at_once model_replication cluster/replication/replica_tracker_checks.cpp
  "is_replicating && replica.is_required
                                  && replica.matched >= part.committed" "is_replicating")
mutant(keepers_change_that_nobody_saw model_replication
  cluster/map/shard_map_partitions.cpp
  "a->replicas->changed_at.value == row.keepers().changed_at()" "true")
mutant(replaced_owner_chooses_keepers model_replication
  cluster/map/shard_map_partitions.cpp
  "a->epoch.value == row.epoch() && a->replicas" "a->replicas")
mutant(event_counts_as_kept_at_once model_replication cluster/replication/log_summary.cpp
  "commit(entry.committed);" "commit(entry.index);")
mutant(keeper_says_so_before_its_sync actor_durable cluster/replication/replicator.cpp
  "queued_.back().acknowledgements.push_back(" "synced_.push_back("
  "*the others' disks*")
mutant(next_owner_has_kept_nothing unit_coordinator
  cluster/coordinator/node_reports.cpp
  "!a->replicas->has(from) && !last" "false")
mutant(last_keepers_leave unit_map cluster/map/shard_map_partitions.cpp
  "next.nodes.size() < least" "false")
mutant(lost_owner_leaves_too_few unit_map cluster/map/shard_map_partitions.cpp
  "static_cast<std::size_t>(others) >= replicas_min(region)" "true")
mutant(lost_owner_leaves_at_once unit_map cluster/map/shard_map_partitions.cpp
  "      unassign(a, region);" "drop_replica(ctx, a, region, owner); unassign(a, region);")
mutant(waiting_start_drops_a_witness unit_replication cluster/replication/replica_proposal.hpp
  "is_running || nodes.size() - away >= minimum" "is_running || away < 99"
  test/unit/replication/replica_tracker_test.cpp)
mutant(state_has_what_may_be_undone actor_durable actors/partition/journal.cpp
  "output.add([this, bytes," "std::invoke([this, bytes,"
  "*saves nothing that others lack*")
mutant(killed_owner_does_what_waited actor_durable actors/partition/output_buffer.cpp
  "if (!self_.life.is_killed()) //" "//" "*never kept*")
mutant(new_standby_begins_empty actor_durable actors/partition/lifecycle_driver.cpp
  "self_.journal()->has_loaded_replica()" "true" "*does not begin empty*")
mutant(moves_wait_for_no_copy actor_durable
  cluster/coordinator/ownership_placement.cpp
  "is_move_target && replicas_.awaits_replica(b, key, to)" "false" "*copy first*")
mutant(moves_wait_for_no_standby actor_durable
  cluster/coordinator/replica_planner.cpp "*a.replicas, is_loading)"
  "*a.replicas, false)" "*no state travels*")
mutant(owner_stops_before_all_is_kept actor_durable
  actors/partition/lifecycle_driver.cpp "if (!self_.is_committed())" "if (false)"
  "*before_stop*")
mutant(places_end_with_their_owner actor_durable actors/partition/journal.cpp
  "has_unwritten_places_ || place" "false" "*repeats no message*")
mutant(oldest_remnant_is_taken actor_durable
  cluster/coordinator/node_reports.cpp
  "next.is_better(best)" "!out" "*accepts the loss*")
mutant(silent_learner_stays actor_durable cluster/replication/replica_tracker_checks.cpp
  "now - 10 * (now - cutoff)" "boot_time{-1}" "*makes room*")
mutant(first_answer_has_one_copy actor_durable cluster/node/replica_supervisor.cpp
  "map.replicas_min(region))" "0)" "*very first answer*")
mutant(start_cuts_off_unasked model_replication cluster/replication/follower.cpp
  "replica.log.epoch_of(record.index) <= record.previous_epoch" "false" "*put back*")
mutant(no_keeper_is_ahead actor_durable cluster/replication/follower.cpp
  "assigned.failures < 2" "false" "*earlier copies*")
mutant(broken_keeper_stays_ahead actor_durable cluster/replication/follower.cpp
  "one->second.failed_at != node" "node" "*cannot start holds up*")
mutant(giving_way_is_a_failure actor_durable
  cluster/coordinator/ownership_stages.cpp
  "add_replica_ahead(b, yielded, row)" "false" "*no start fails*")
mutant(failed_node_waits_for_empty_keepers actor_durable
  cluster/coordinator/node_reports.cpp "(of(id).told.all() < a.version ||" "(true ||"
  "*if no other keeper can*")
mutant(own_failed_start_is_in_the_way actor_durable cluster/replication/follower.cpp
  "return replica.owner == self" "return replica.owner != self" "*sends its state*")
mutant(owner_learns_for_ever unit_replication cluster/replication/replica_tracker.cpp
  "replicas.learner == self;" "false;" "*its own learner*")
mutant(start_is_kept_for_good unit_replication cluster/replication/replica_tracker.cpp
  "found && found->has_run" "found" "*rows of a start*")

# Messages of streams.
mutant(message_of_a_stream_runs_twice actor_partition
  actors/partition/feed_offsets.cpp
  "covers(at.done, what.number, what.stored)" "false")
mutant(message_of_a_stream_overtakes actor_partition
  actors/partition/feed_offsets.cpp
  "!covers(at.done, what.after, what.after_stored)" "false")
mutant(number_that_came_back_is_done actor_durable actors/partition/feed_offsets.cpp
  "stored <= done.stored" "(stored || true)" "*put back*")
mutant(message_does_not_name_the_one_before unit_feed
  cluster/feed/reader_core.cpp
  "next.what.after = all[from.under_way - 1].what.number;" "")
mutant(lost_state_is_not_replayed unit_feed cluster/feed/reader_core.cpp
  "q.begins = q.begins && aside;" "q.begins = true;")

# The coordinator.
mutant(node_without_a_log_counts_as_heard sim_cluster
  cluster/node/leader_role.cpp
  "stalled_.is_stalled(from, now) && !beat.last()" "false" "*whose disk hangs*")
mutant(late_pause_counts_as_confirmed unit_coordinator
  cluster/coordinator/ownership_stages.cpp
  "region->settings.overrun == overrun_policy::fence" "true")
mutant(state_on_its_way_is_given_up unit_coordinator
  cluster/coordinator/ownership_stages.cpp
  "view_.reports.of(a.owner).hanging.contains(key);" "true;"
  "*a stop that hangs costs*")
mutant(cut_way_takes_all_room unit_coordinator
  cluster/coordinator/move_traffic.hpp
  "way.moves < share_of_way(from) + lingering(way)" "true"
  cluster/coordinator/*.cpp "*a way that is cut takes*")
mutant(state_is_given_up_too_soon unit_coordinator
  cluster/coordinator/node_reports.cpp
  "node.liveness == liveness::up && !reported && (sees(id) || !timed_out)" "false")
mutant(node_is_let_go_with_its_partitions unit_coordinator
  cluster/coordinator/membership_leaves.cpp
  "owns_nothing(map, node.id)" "true")
mutant(two_voters_are_enough sim_cluster cluster/coordinator/voter_plan.cpp
  "members.voters.size() == 3" "false" "*any one disk is lost*")
mutant(majority_goes_before_all_is_saved sim_cluster
  cluster/coordinator/membership_leaves.cpp
  "!is_at_rest(b)" "false"
  "*takes long to stop*")
mutant(old_disk_is_believed_to_be_the_newest sim_cluster
  cluster/node/node_core_inputs.cpp "node_.raft.restarted(with);" ""
  "*older than what it acknowledged*")

# The node.
mutant(messages_of_the_node_leave_before_the_disk sim_cluster
  cluster/raft/driver.cpp
  "waiting_.front().first <= written_" "true"
  ${strict})
mutant(routes_come_after_the_host sim_cluster cluster/node/map_applier.cpp
  [==[    if (routing_)
      node_.emit(route_changed{key, route_of(*a)});
    node_.host.learn(key, *a);
    states_.perform_host();]==]
  [==[    node_.host.learn(key, *a);
    states_.perform_host();
    if (routing_)
      node_.emit(route_changed{key, route_of(*a)});]==]
  ${strict})
mutant(owner_lost_is_not_told unit_node cluster/node/map_applier.cpp
  [==[  farewells_.erase(id);
  if (in_order)]==]
  [==[  farewells_.erase(id);
  if (true)
    return;
  if (in_order)]==])
mutant(farewell_is_not_waited_for unit_node cluster/node/map_applier.cpp
  [==[  if (in_order)
]==]
  [==[  if (false)
]==])
mutant(snapshot_counts_before_it_is_durable sim_cluster
  cluster/node/node_core.cpp
  "installing_ = whole->bytes;"
  "installing_ = whole->bytes;\n        applier_.restore(now, whole->meta, *whole->bytes);"
  ${strict})
mutant(session_ended_is_not_told_to_the_host unit_node
  cluster/node/node_core_inputs.cpp
  "  node_.host.session_ended(with);" ";" "*sent again when the session*")
mutant(first_piece_is_taken_for_the_state sim_cluster
  cluster/node/state_transfer.cpp
  "if (!bytes.is_complete())" "if (false)"
  ${strict})
mutant(piece_of_a_state_follows_any_other unit_node
  cluster/node/state_transfer.cpp
  "add(piece.offset()," "add(i->second.bytes.next_offset(),"
  "*follow nothing*")
mutant(state_that_is_sent_again_goes_on unit_node
  cluster/node/state_transfer.cpp
  [==[  if (piece.offset() == 0)
    arrivals_.erase(where);]==]
  ";" "*begins anew*")
mutant(answer_to_an_earlier_piece_counts unit_node
  cluster/node/state_transfer.cpp
  "answer.next_offset() <= x.taken || answer.next_offset() > x.sent" "false"
  "*earlier pieces*")
mutant(states_that_nobody_waits_for_are_kept unit_node
  cluster/node/node_core.cpp [==[states_.forget_transfers();]==] ";"
  "*until nobody waits*")

# What does not come to an end by itself.
mutant(fence_is_waited_for_for_ever unit_handoff cluster/handoff/stream.hpp
  "now - in_the_way_since_ > fence_limit" "false"
  test/unit/handoff/slot_test.cpp)
mutant(stream_begins_in_the_session_there_is sim_cluster cluster/handoff/stream.hpp
  "port.reach(owner_, route_.owner_started);" "route_.owner_started;"
  test/sim/cluster/sim_node*.cpp "*sent on to a start*")
mutant(stream_ends_with_the_start_in_the_map unit_handoff
  cluster/handoff/stream.hpp
  "= port.reach(owner_, route_.owner_started)"
  "= (port.reach(owner_, route_.owner_started), route_.owner_started)"
  test/unit/handoff/stream_test.cpp)
mutant(what_comes_back_is_sent_though_the_node_stops unit_handoff
  cluster/handoff/stream.hpp "stops_ = true" "stops_ = false"
  test/unit/handoff/stream_test.cpp)
mutant(state_is_waited_for_for_ever unit_handoff
  cluster/handoff/partition_host.cpp
  "now - one.since > limit)
      late" "false)
      late"
  "*a new owner waits*")
mutant(start_without_a_state_counts_for_quarantine unit_coordinator
  cluster/map/shard_map_partitions.cpp
  "if (!row.unstarted())" "if (true)"
  "*what never began elsewhere*")
mutant(closed_way_is_tried_at_once sim_cluster
  cluster/coordinator/partitions_under_way.hpp
  "way == closed_.end() ? boot_time{0} : way->second.until" "boot_time{0}"
  cluster/coordinator/*.cpp "*moves to balance between*")
mutant(way_stays_closed_when_one_comes_over unit_coordinator
  cluster/coordinator/partitions_under_way.hpp
  "{from, a ? a->owner : node_id{}}" "{node_id{}, node_id{}}"
  test/unit/coordinator/partitions_under_way_test.cpp "*until one comes over*")
mutant(state_without_an_owner_goes_as_planned sim_cluster
  cluster/coordinator/ownership_placement.cpp
  "if (holder && !closed(holder))" "if (false)"
  "*a start whose state lies behind a cut*")

# Starts, restarts, and what is said of them.
mutant(new_start_waits_for_no_old_lease unit_coordinator
  cluster/coordinator/membership_planner.cpp
  "if (old_runs && !view_.detector.is_lease_over(id, b.now, lease))" "if (false)"
  "*a node that starts anew is up when*")
mutant(new_start_waits_for_who_begins_nothing_more unit_coordinator
  cluster/coordinator/failure_detector.hpp
  [==[return is_released(node)
           ||]==]
  "return false ||"
  cluster/coordinator/*.cpp "*a node that starts anew is up when*")
mutant(who_speaks_again_has_still_gone unit_coordinator
  cluster/coordinator/failure_detector.hpp
  [==[    released_.erase(node);
]==]
  ""
  cluster/coordinator/*.cpp "*and speaks again*")
mutant(what_an_earlier_start_says_is_heard unit_coordinator
  cluster/coordinator/coordinator.cpp
  "if (!leading_ || !node || node->incarnation != started)\n    return;\n  view_.detector"
  "if (!leading_ || !node)\n    return;\n  view_.detector"
  "*what an earlier start says*")
mutant(restart_starts_empty_at_once unit_coordinator
  cluster/coordinator/ownership_stages.cpp
  "b.now - std::max(since, view_.nodes_changed)\n             < view_.settings.move_step" "false"
  "*restarted partition starts empty*")
mutant(restart_starts_empty_unheard unit_coordinator
  cluster/coordinator/ownership_stages.cpp
  "told.all() < a.version" "false"
  "*restarted partition starts empty*")
mutant(restart_goes_on_in_the_process_that_ends unit_coordinator
  cluster/coordinator/ownership_stages.cpp
  "|| node->incarnation == process.second" ""
  "*by the process that is about to end*")
mutant(anybody_holds_what_waits_for_a_restart unit_coordinator
  cluster/coordinator/ownership_stages.cpp
  "view_.reports.holder_of(key, *a, node->id) == node->id"
  "view_.reports.holder_of(key, *a)"
  "*only who is to start again*")
mutant(restart_is_given_up_while_it_runs_on unit_coordinator
  cluster/coordinator/leader_view.hpp "intent::restart && node.liveness != liveness::up);"
  "intent::restart);" cluster/coordinator/*.cpp
  "*goes on running is not given up*")
mutant(restart_forgets_what_waits_for_it unit_map
  cluster/map/shard_map_nodes.cpp
  "unassign_all(ctx, node.id, restarting && !given_up);"
  "unassign_all(ctx, node.id, false);"
  "*keeps only what stopped for it*")
mutant(confirmation_of_another_epoch_counts unit_coordinator
  cluster/coordinator/ownership_stages.cpp
  "a->epoch.value == row.epoch()\n                                             && a->stage == stage::pausing"
  "a->stage == stage::pausing"
  "*about another epoch or stage*")
mutant(failure_of_another_epoch_counts unit_coordinator
  cluster/coordinator/ownership_stages.cpp
  "a->epoch.value != row.epoch() || a->stage == stage::unassigned"
  "a->stage == stage::unassigned"
  "*about another epoch or stage*")
mutant(confirmed_to_a_target_that_is_lost unit_coordinator
  cluster/coordinator/ownership_stages.cpp
  "if (!target || target->liveness != liveness::up || !b.claim(key))"
  "if (!target || !b.claim(key))"
  "*for a target that is lost*")
mutant(partition_is_touched_twice_in_an_entry unit_coordinator
  cluster/coordinator/ownership_placement.cpp
  "(row.state_lost() && region.settings.durable()) || !b.claim(key)"
  "(row.state_lost() && region.settings.durable())"
  "*one entry gives a partition*")

# What another leader does not know.
mutant(leader_believes_what_the_last_one_heard unit_coordinator
  cluster/coordinator/coordinator.cpp
  "view_.reports = {};" ""
  "*a new leader believes nothing*")
mutant(leader_lets_go_who_asked_the_last_one unit_coordinator
  cluster/coordinator/membership_planner.cpp
  "std::exchange(leaves_, {})" "leaves_"
  "*a new leader believes nothing*")
mutant(leader_forgets_what_was_cut_off unit_coordinator
  cluster/coordinator/ownership_planner.cpp
  "work.cut = now;\n    work.unbalanced = true;"
  "    work.unbalanced = true;\n"
  "*may have been cut off*")
mutant(lost_node_still_holds_states unit_coordinator
  cluster/coordinator/node_reports.cpp
  "    std::erase_if(i->second, [&](auto& one) { return one.node == node; });
"
  ""
  "*said that it holds is gone with it*")
mutant(holder_of_another_epoch_is_asked unit_coordinator
  cluster/coordinator/node_reports.cpp
  "held == holders_.end() || held->second.front().epoch != a.epoch"
  "held == holders_.end()"
  "*a holder of an earlier state*")
mutant(failed_proposal_is_not_made_again unit_coordinator
  cluster/coordinator/ownership_planner.cpp
  "work_[region_id{row.region()}].orphaned = true;"
  "      ;\n"
  "*what a failed proposal was to place*")
mutant(anybody_may_assign unit_coordinator
  cluster/coordinator/coordinator_requests.cpp
  "if (!may_ask(what.map())) {" "if (false) {"
  "*only the leader says*")
# Regions of very many partitions.
mutant(entry_is_never_full unit_coordinator
  cluster/coordinator/entry_builder.hpp
  "touched.size() + unclaimed >= rows_max" "false"
  cluster/coordinator/*.cpp "*names no more partitions*")
mutant(all_start_at_once unit_coordinator
  cluster/coordinator/ownership_placement.cpp
  "starting + count >= view_.settings.starts_max" "false"
  "*names no more partitions*")
mutant(facts_without_room_are_forgotten unit_coordinator
  cluster/coordinator/ownership_stages.cpp
  "if (!b.full()) // else" "if (true) // else"
  "*facts that an entry has no room for*")
mutant(part_of_the_facts_is_taken_for_all sim_cluster
  cluster/coordinator/facts_told.hpp
  [==[    if (part.begin() > next_ || applied < since_)
      return;
    next_ = part.end() == 0 ? 0 : std::max(next_, part.end());
]==]
  ""
  cluster/coordinator/node_reports.cpp
  "*than one heartbeat names*")
mutant(who_has_told_a_part_is_not_waited_for unit_coordinator
  cluster/coordinator/node_reports.cpp
  "(sees(id) || !timed_out)" "!timed_out"
  "*a part of its facts may hold the state*")
mutant(node_speaks_before_it_looked_at_its_disk unit_node
  cluster/node/status_reporter.cpp
  "if (looked_ && !node_.is_retired)" "if (!node_.is_retired)"
  "*looked for the states on its disk*")
mutant(news_overtake_the_states_on_the_disk unit_node
  cluster/node/map_applier.cpp
  "node_.lease.hurry();" ";"
  "*looked for the states on its disk*")
mutant(the_same_facts_are_told_each_time unit_handoff
  cluster/handoff/partition_host_facts.cpp
  "std::exchange(next_fact_, {})" "partition_key{}"
  "*each is told in its turn*")
mutant(request_without_room_is_refused unit_coordinator
  cluster/coordinator/coordinator_entry.cpp
  "b.full() || is_crowded" "is_crowded"
  "*request waits when the entry is full*")
mutant(plan_outlives_the_nodes_that_it_is_for unit_coordinator
  cluster/coordinator/ownership_planner.cpp
  "if (what.nodes || !what.regions.empty())" "if (false)"
  "*given up when something else*")
mutant(plan_does_not_see_moves_by_hand unit_coordinator
  cluster/coordinator/ownership_planner.cpp
  "!follows(*work.plan, key, map)" "false"
  "*does not reach one node*")
mutant(plan_does_not_look_back_for_what_failed unit_coordinator
  cluster/coordinator/ownership_placement.cpp
  "run.first = std::min(run.first, key.partition);" ""
  "*while the plan's moves go on*")
mutant(moves_are_not_counted_where_they_go unit_coordinator
  cluster/coordinator/move_traffic.hpp
  [==[    if (to != from)
      grow(nodes_[to]);
]==]
  ""
  cluster/coordinator/*.cpp "*moves at a time are counted*")
mutant(moves_under_way_are_not_counted unit_coordinator
  cluster/coordinator/ownership_placement.cpp
  "out.add(a->owner, final_owner(*a), {.moves = 1});" ";"
  "*moves at a time are counted*")

# What partitions want.
mutant(wishes_are_balanced_one_by_one unit_placement
  cluster/placement/by_wish.cpp "strategy_.improves()" "false"
  "*no partition could go*")
mutant(wishes_are_planned_from_the_last_round unit_placement
  cluster/placement/by_wish.cpp
  "before_.empty() ? all_[i] : before_[i]" "all_[i]"
  "*others share the rest*")
mutant(parked_partitions_never_spill unit_coordinator
  cluster/coordinator/ownership_input.cpp
  "&& !parking_.is_over({region.id, p})" ""
  "*then any takes them*")
mutant(next_leader_lets_them_wait_anew unit_coordinator
  cluster/coordinator/coordinator.cpp
  "view_.detector.lead(base, now);\n  look_at_all(now, map);"
  "  view_.detector.lead(base, now);\n  restored(now, map);"
  "*counts on from when*")
mutant(what_restarts_is_planned_elsewhere sim_cluster
  cluster/coordinator/ownership_input.cpp
  "!keeping.contains(a.owner)" "true"
  "*rolling restart moves and parks nothing*")

# What a node tells, and whom it hears.
mutant(routes_before_it_is_up unit_node cluster/node/map_applier.cpp
  "unreadable_ || !node_.joined())" "unreadable_)"
  "*before the map shows the node up*")
mutant(routes_of_the_past unit_node cluster/node/map_applier.cpp
  [==[    if (routing_)
      node_.emit(route_changed{key, route_of(*a)});]==]
  "    node_.emit(route_changed{key, route_of(*a)});"
  "*before the map shows the node up*")
mutant(retired_with_actors unit_node cluster/node/node_core_inputs.cpp
  [==[  if (node_.host.alive() > 0)
    return;
]==]
  ""
  "*begins nothing more when nothing runs*")
mutant(retired_and_starts unit_node cluster/node/node_core_inputs.cpp
  "  node_.host.retire();" ";" "*begins nothing more when nothing runs*")
mutant(heartbeat_of_another_start_counts unit_node
  cluster/node/leader_role.cpp
  [==[  if (!node || node->incarnation != started)
    return;
]==]
  [==[  if (!node)
    return;
]==]
  "*a heartbeat of another start*")
mutant(who_is_down_gets_an_echo unit_node cluster/node/leader_role.cpp
  "else if (node->liveness == liveness::up) {" "else {"
  "*who is down in the map gets no echo*")
mutant(echo_before_it_knows_all unit_node cluster/node/leader_role.cpp
  "if (!node_.leadership.caught_up)" "if (false)"
  "*no echo before it knows*")
mutant(own_streams_are_given_up unit_node cluster/node/map_applier.cpp
  [==[  for (auto id : what.lost)
    if (id != node_.self())
      lose(now, id);]==]
  [==[  for (auto id : what.lost)
    lose(now, id);]==]
  "*its own loss gives up no streams*")
mutant(snapshot_counts_with_an_earlier_batch unit_node
  cluster/raft/driver.cpp "|| installing_->first > batch" ""
  "*with what was written before it*")
mutant(snapshot_tells_of_no_new_start unit_node cluster/node/map_applier.cpp
  "!node || node->incarnation != started || node" "!node || node"
  "*routers hear of whoever went*")
mutant(snapshot_extends_no_lease unit_node cluster/node/map_applier.cpp
  [==[  publish_all(now, lost);
  if (node_.lease.applied(node_.applied()))
    node_.emit(lease_extended{node_.lease.end()});]==]
  "  publish_all(now, lost);"
  "*a lease is extended that waited*")
mutant(state_on_the_disk_is_for_nobody unit_node
  cluster/node/node_core_inputs.cpp
  [==[  if (auto* a = node_.map.find(key)) // of the snapshot on this disk
    node_.host.learn(key, *a);
]==]
  ""
  "*what its states are for*")
mutant(who_steps_down_keeps_what_it_proposed unit_node
  cluster/node/leader_role.cpp
  [==[    if (proposed_)
      node_.planner.failed]==]
  [==[    if (false)
      node_.planner.failed]==]
  "*a leader that steps down*")
mutant(who_steps_down_answers_nobody unit_node cluster/node/leader_role.cpp
  [==[    node_.planner.retire();
]==]
  ""
  "*a leader that steps down*")
mutant(leadership_goes_to_who_goes unit_node cluster/node/leader_role.cpp
  "        && node->intent == intent::none && !" "        && !"
  "*nobody who is about to go*")

# Nodes in the map.
mutant(word_about_another_start_counts unit_map cluster/map/shard_map_nodes.cpp
  [==[  if (i == nodes_.end() || i->second.incarnation.value != cmd.incarnation())
    return {};
  auto& node = i->second;
  bool restarting]==]
  [==[  if (i == nodes_.end())
    return {};
  auto& node = i->second;
  bool restarting]==]
  "*about another start of a node*")
mutant(new_start_keeps_partitions unit_map cluster/map/shard_map_nodes.cpp
  [==[    unassign_all(ctx, node.id, true);
    ctx]==]
  "    ctx"
  "*a new start loses*")
mutant(replaced_node_keeps_partitions unit_map cluster/map/shard_map_nodes.cpp
  [==[    unassign_all(ctx, id, false);
]==]
  ""
  "*under the name of a dead node*")
mutant(replaced_node_comes_back unit_map cluster/map/shard_map_nodes.cpp
  "if (i == nodes_.end() || i->second.liveness == liveness::removed)"
  "if (i == nodes_.end())"
  "*under the name of a dead node*")
mutant(id_is_free_while_it_votes unit_map cluster/map/shard_map.cpp
  "node.liveness == liveness::removed && !is_member(id)"
  "node.liveness == liveness::removed"
  "*an id is free when*")
mutant(assigned_to_who_is_down unit_map cluster/map/shard_map_partitions.cpp
  "if (!a || !owner || owner->liveness != liveness::up)" "if (!a || !owner)"
  "*nobody gets a partition who*")
mutant(failures_are_never_forgotten unit_map
  cluster/map/shard_map_partitions.cpp
  [==[    a->failures = 0;
]==]
  ""
  "*failures are counted until it runs*")
mutant(started_twice unit_map cluster/map/shard_map_partitions.cpp
  "if (!a || a->stage != stage::starting)" "if (!a)"
  "*until it runs*")

# Links.
mutant(resent_frames_are_taken_again unit_link cluster/link/inbox.cpp
  [==[  if (x.header.number <= received_) {
    ++counters_.pieces_duplicate;
    return std::nullopt;
  }
  if (x.header.number != received_ + 1)]==]
  "  if (x.header.number > received_ + 1)"
  "*numbers are taken once*")
mutant(damaged_blocks_are_believed unit_link cluster/link/wire.cpp
  "!length || block_head_of(there.substr(0, *length)) != head" "!length"
  "*each bit that is flipped*")
mutant(damaged_length_is_waited_for unit_link cluster/link/sums.cpp
  "get<std::uint32_t>(head.data() + 4) != ~length" "false"
  "*each bit that is flipped*")
mutant(damaged_hello_is_believed unit_link cluster/link/sums.cpp
  "== sum_of(what, rest)" "!= 0" "*no hello with a flipped bit*"
  "introduction: what is damaged*")
mutant(runs_outgrow_blocks unit_link cluster/link/outbox.cpp
  "x.takes(bytes)" "true" "*many small frames*")
mutant(links_have_no_sums unit_link runtime/link/connection.cpp
  "!seal_;" "false;" "fault: what is damaged*")
mutant(cleaning_ends_at_damage unit_events runtime/log/event_log_compaction.cpp
  "!read && read.error().code != errc::corrupt" "!read" "*cleaning waits until*")
mutant(damaged_file_stays unit_events runtime/log/event_log_compaction.cpp
  "damaged_.any_before(newest) ||" "false ||" "*whatever happens to its files*")
mutant(check_believes_a_beginning unit_events runtime/log/segment_log.cpp
  "whole >= upto.at" "whole > 0" "*whatever happens to its files*")
mutant(any_state_mends unit_events runtime/log/event_log_damage.cpp
  "|| !may_replace(key, piece.last())" "" "*only rows that are kept*")
mutant(unreadable_is_read_again unit_events runtime/log/event_log_compaction.cpp
  "guard{mutex_}; is_unreadable(key))" "guard{mutex_}; false)" "*is not read again*")
mutant(deleted_spare_file_is_fatal unit_events runtime/log/segment_supply.cpp
  "out.error != 0 && out.error != -ENOENT" "out.error != 0" "*all files are deleted*")
mutant(late_gift_is_taken unit_replication cluster/replication/repair_scheduler.cpp
  " || response.serial != serial_" "" "mender: asks one node*")
mutant(old_copy_stays_damaged actor_durable cluster/replication/replicator.cpp
  "if (is_intact_here)" "if (!is_intact_here)" "*a copy of long ago*")
mutant(mended_stays_in_quarantine actor_durable cluster/node/replica_supervisor.cpp
  "!assigned || !node ||" "assigned || !node ||" "*the only good copy*")
mutant(actor_takes_last_state_along actor_durable
  actors/partition/lifecycle_driver.cpp "&& waits_for_snapshot()" "&& false"
  "*an actor that stops leaves*")
mutant(actor_does_not_wait_for_last_state actor_durable
  actors/partition/lifecycle_driver.cpp "time_to_end() > boot_time{0}" "false"
  "*an actor that stops leaves*")
mutant(last_state_is_given_up unit_events runtime/log/event_log_compaction.cpp
  " && !damaged_.any())" ")" "*between its pieces")
mutant(half_state_keeps_damage actor_durable cluster/replication/replicator.cpp
  "  abandon_partial_snapshots(now);" "" "*whose rest does not come*")
mutant(only_owners_say_what_is_kept actor_durable cluster/replication/repair_scheduler.cpp
  "response.committed > needs_.front().last" "false" "*not heard of the last state*")
mutant(hole_in_the_middle_is_none unit_events runtime/log/salvaged_log.cpp
  "if (record.batch > next) {" "if ((next = record.batch) == 0) {" "remains: a partition is*")
mutant(hole_at_the_end_is_none unit_events runtime/log/salvaged_log.cpp
  "!marked || marked->next_batch > next" "!marked" "remains: a partition is*")
mutant(damaged_epoch_is_another unit_log runtime/log/partition_state_files.cpp
  "return sum_holds(*all);" "return false;" "*no flipped bit makes nothing*")
mutant(lease_is_missed actor_data_plane actors/partition/lifecycle_driver.cpp
  "lease_holds(now) && may_run(now)" "false" "*is not missed")
mutant(lost_command_is_waited_for unit_node cluster/node/command_client.cpp
  "now + std::chrono::seconds{1})" "one.deadline)" "*a command goes to one leader once*")
mutant(goodbye_is_not_counted unit_link runtime/link/peer_link.cpp
  "if (!out_.acknowledge(number)) {" "if (false) {"
  "*a goodbye says what was taken*")
mutant(next_start_gets_what_is_for_the_last unit_link
  runtime/link/peer_link.cpp
  "(untold_ && x.how == frame_class::data)" "false" "*expected anew*")
mutant(others_wait_for_the_end_of_the_work unit_link
  runtime/link/peer_link.cpp "!in_.loop.on_its_thread()" "false"
  "*need not wait for the end*")
mutant(others_write_into_what_is_half_written unit_link
  runtime/link/peer_link.cpp
  [==[    out.sums.swap(direct_batch_.sums);
    writing_ = writing::now;]==]
  "    out.sums.swap(direct_batch_.sums);"
  "*the rest of a frame*")
mutant(small_frames_overtake_what_has_their_order unit_link
  cluster/link/outbox.cpp "!large_.add_behind(x)" "true"
  "*holds up only what has its order*")
mutant(large_frames_wait_for_all_small_ones unit_link cluster/link/outbox.cpp
  "  feed(); // its share, however much waits in `data_`\n" ""
  "*leaves however much else there is*")
mutant(large_frames_of_one_order_go_on_for_ever unit_link
  cluster/link/large_frames.cpp "turn_bytes_ < turn_bytes_max" "true"
  "*take turns*")
mutant(goodbye_of_a_number_never_sent_is_believed unit_link
  cluster/link/outbox.cpp
  [==[  if (number > written_)
    return false;
]==]
  ""
  "*what was never written*")

# Actors: the gate, and what is counted.
mutant(lease_is_ignored_at_the_gate actor_partition
  actors/partition/lifecycle_driver.cpp "self_.region().keep_running || lease_holds(now)"
  "true" "*a closed gate lets nothing begin*")
mutant(budget_is_ignored_at_the_gate actor_partition
  actors/partition/lifecycle_driver.cpp
  "now + plane.cfg().settings.handler_budget < plane.clock().lease_end()"
  "now < plane.clock().lease_end()" "*a closed gate lets nothing begin*")
mutant(drop_is_not_counted actor_data_plane actors/plane/slots/refusal_handler.cpp
  "node_.counters().drop(letter.why);" ";" "*a drop is counted once*")
mutant(loss_is_not_counted actor_data_plane actors/plane/slots/slot_env.hpp
  "slots.node.counters().unknown.add(count);" ";" actors/plane/sending/remote_streams.cpp
  "*only what an owner had not reported*")

# How a node goes in order.
set(restart_back "*taken back while the node ends*")
mutant(restart_is_called_off_unheard sim_cluster
  cluster/coordinator/ownership_stages.cpp
  "told.seen() >= view_.nodes_at;" "true;" ${restart_back})
mutant(who_begins_nothing_more_speaks_of_maps unit_node
  cluster/node/status_reporter.cpp
  "if (looked_ && !node_.is_retired)" "if (looked_)" "*begins nothing more*")
mutant(restart_without_the_wish_for_it unit_node cluster/node/departure.cpp
  "bool wished = shows_intent(core);" "bool wished = true;"
  "*whose restart is taken back*")
mutant(who_had_gone_is_not_waited_for unit_coordinator
  cluster/coordinator/membership_planner.cpp
  "if (node.liveness == liveness::up && node.intent != intent::restart"
  "if (false"
  "*when a restart is called off*")
mutant(restart_is_forgotten_with_its_leader sim_cluster
  cluster/coordinator/membership_planner.cpp
  "&& awaits_return(b.map, node.id))\n    add"
  "      && false)\n    add"
  "*the leader that it told*")
mutant(gone_restart_is_taken_back unit_map cluster/map/shard_map_nodes.cpp
  "if (node.liveness != liveness::up && node.intent == intent::restart)"
  "if (false)" "*from who has gone for it*")
mutant(leader_goes_without_handing_over sim_cluster cluster/node/departure.cpp
  "if (leads(core) && !is_alone(core) && now < until_) {" "if (false) {"
  "*the leader hands over before it goes*")
mutant(leadership_is_handed_over_once sim_cluster cluster/node/departure.cpp
  ": core.config().settings.tick);" ": hand_over_max);"
  "*are told to stop at once*")
mutant(vote_goes_while_others_need_it actor_durable cluster/node/departure.cpp
  "if (quorum_without(core))" "if (true)" "*who saves slowly")
mutant(vote_goes_while_others_save actor_durable cluster/node/departure.cpp
  " || is_needed" "" "*who saves slowly")
mutant(wish_to_go_is_said_once sim_cluster cluster/node/departure.cpp
  "if (!shows_intent(core)) {" "if (false) {" "*wish is taken back*")
mutant(who_is_refused_later_does_not_stay sim_cluster
  cluster/node/departure.cpp
  "return not_let_go(now, core); // all others go by now"
  "return end(core, false);"
  "*taken back when all others drain*")
mutant(cut_off_node_waits_for_a_majority sim_cluster cluster/node/departure.cpp
  "return now - heard > election_span(core);"
  "return false;" "*cannot reach the others*")
mutant(refused_wish_is_not_said_again sim_cluster cluster/node/departure.cpp
  "if (in_time && seen && refused_at_ && may_leave(core)) {" "if (false) {"
  "*does once one of them stays*")
mutant(last_node_waits_for_no_restart actor_durable cluster/node/shutdown_checks.cpp
  "return is_alone(core) && !any_peer(core, is_awaited);"
  "return is_alone(core);" "*the only taker*")
mutant(restart_of_the_only_other_host_is_not_waited_for actor_durable
  cluster/node/shutdown_checks.cpp "return map.can_host(region, x);" "return false;"
  "*the only taker*")
mutant(departure_does_not_look_back sim_cluster cluster/node/departure.cpp
  "if (complete_ && !still && times_undone_ < undone_max) {" "if (false) {"
  "*drain is taken back when it has nothing left*")
mutant(silent_node_stays_asked_to_restart sim_cluster
  cluster/coordinator/membership_planner.cpp
  "if (!anew && was_thought_to_restart(node))" "if (false)"
  "*is not asked for another*")
mutant(who_leaves_takes_copies_along actor_durable cluster/node/shutdown_checks.cpp
  "&& placement.must_move_replica(self, a)" "&& false" "*keeps what others own*")
mutant(who_leaves_takes_states_along unit_node cluster/node/shutdown_checks.cpp
  ": placement.must_supply_state(self, a, core.planner().stopped())" ": false"
  "*who leaves stays until*")
mutant(who_leaves_waits_for_what_is_parked actor_durable
  cluster/coordinator/replica_placement.hpp "!a.parked || spills" "true || spills"
  cluster/node/shutdown_checks.cpp "*parked by now*")
mutant(late_answer_counts_for_the_next_question unit_node
  cluster/node/departure.cpp "if (is_current_)" "if (true)"
  "*late answer to the intent*")
mutant(vote_is_left_to_who_has_just_died unit_node cluster/raft/driver.cpp
  "has_answered(id, pursued_->round)" "has_answered(id, 0)"
  "*two of the five have died*")
mutant(vote_is_given_to_who_has_just_died unit_raft cluster/raft/driver.cpp
  "!lives(due.member)" "false" "*shown that they live*")
mutant(grave_command_is_logged_at_once unit_node
  cluster/node/leader_role.cpp "if (is_grave(request))"
  "if (is_grave(request) && false)" "*grave command*")
mutant(large_requests_share_an_entry unit_coordinator
  cluster/coordinator/coordinator_entry.cpp "b.bytes += bytes;" ";"
  "*larger than raft takes*")
mutant(voters_are_exchanged_until_the_leader_is_up unit_coordinator
  cluster/coordinator/voter_plan.cpp
  "if (good <= target)" "if (false)"
  "*that is not up yet*")
mutant(who_waits_for_answers_is_in_the_way unit_coordinator
  cluster/coordinator/move_traffic.hpp
  "drains ? x.lingering : 0" "std::uint32_t{0}"
  cluster/coordinator/*.cpp "*does not end for long*")
mutant(who_only_balances_is_in_a_hurry unit_coordinator
  cluster/coordinator/move_traffic.hpp
  "drains ? x.lingering : 0" "x.lingering"
  cluster/coordinator/*.cpp "*does not end for long*")
mutant(freed_from_quarantine_without_its_state unit_coordinator
  cluster/coordinator/coordinator_entry.cpp "known = ownership_.add_source(b, row, key_of(row), *a)"
  "known = true"
  "*quarantined after a move*")
mutant(cut_off_and_back_starts_at_once unit_coordinator
  cluster/coordinator/ownership_planner.cpp "if (!a || !a->epoch)" "if (!a)"
  "*back in the same entry*")
mutant(what_is_under_way_is_looked_at_too_late unit_coordinator
  cluster/coordinator/ownership_stages.cpp
  "next_overdue_ = b.full() ? b.now :" "next_overdue_ ="
  "*all of very many partitions*")
mutant(voter_goes_whose_vote_is_needed unit_coordinator
  cluster/coordinator/voter_plan.cpp
  "if (enough_without(id))" "if (true)" "*whose vote the others need*")
mutant(standby_that_loads_is_ready unit_coordinator
  cluster/coordinator/node_reports.hpp "!loading.contains(key)" "true"
  cluster/coordinator/node_reports.cpp "stand-ins*")
mutant(states_in_memory_are_not_waited_for unit_coordinator
  cluster/coordinator/node_reports.cpp
  "if (a.owner != node && (runs || a.source != node))"
  "if (a.owner != node || !a.replicas)" "stand-ins*")
mutant(restart_hands_over_what_needs_its_disk actor_durable
  cluster/coordinator/ownership_stages.cpp "< b.map.replicas_min(region))"
  "< 1)" "*no keeper is to take*")

# -- the run queue -------------------------------------------------------------
mutant(another_thread_puts_where_nobody_looks actor_scheduling
  actors/scheduling/run_queue.cpp "&by != mine_ || " ""
  "*another thread puts*")
mutant(many_messages_count_as_one_job actor_scheduling
  actors/scheduling/run_queue.cpp "who.count_turn() + messages_" "who.count_turn()"
  "*many messages of jobs*")
mutant(nobody_helps_while_all_are_busy actor_scheduling
  actors/scheduling/run_queue.cpp "if (since < 2 * patrol_interval)" "if (true)"
  "*while others never end*")
mutant(jobs_of_a_blocked_worker_wait actor_scheduling
  actors/scheduling/run_queue.cpp "stuck ? size" "false ? size"
  "*may wait for one that it has caused*")
mutant(open_rows_hold_their_file unit_events runtime/log/event_log_compaction.cpp
  "record_bytes_max / 2" "0" "*never said to be kept*")
mutant(own_disk_bounds_nothing actor_durable cluster/replication/replicator.cpp
  "to.own_bytes += part.size() - begin;" "" "*own disk is bounded*")
mutant(slow_learner_sets_the_pace actor_durable cluster/replication/replica_tracker_checks.cpp
  "!awaited.contains(node)" "false" "*set the pace*")
mutant(derived_event_counts_twice actor_durable actors/partition/journal.cpp
  "is_derived && is_loading" "false" "*follows from another*")
mutant(event_that_threw_is_kept actor_durable actors/partition/journal.cpp
  "events.is_torn()" "false" "*on_event has thrown*")
mutant(undoing_is_forgotten actor_durable actors/partition/journal.cpp
  "mode_ = mode::rolled_back;" "" "*what on_keys recorded*")
mutant(refused_message_counts_as_done actor_durable actors/partition/journal.cpp
  "!self_.feeds()->is_done(*place)" "false" "*is refused comes again*")
mutant(busy_actor_never_moves actor_durable actors/partition/lifecycle_driver.cpp
  "machine_.waits.only_commit_remains(work())" "false" "*without end*")
mutant(quarantine_is_a_rest actor_durable
  cluster/coordinator/membership_leaves.cpp "a && !a->is_set_aside()" "a"
  "*keep the cluster at rest*")
mutant(direct_answer_does_not_wait actor_durable actors/partition/message_runner.cpp
  "x.mid.is_request() &&" "false &&" "*came by no router*")
mutant(on_event_that_quits_is_kept actor_durable actors/partition/event_batch.cpp
  "self_.without_quit(\"on_event\"," "std::invoke(" "*an on_save that quits*")
mutant(on_start_that_quits_has_started actor_durable
  actors/partition/partition_hooks.cpp "self_.without_quit(\"on_start\","
  "std::invoke(" "*a start that quits*")
mutant(state_that_is_not_read_replaces_events actor_durable
  actors/partition/partition_hooks.cpp "if (strings.complaint().empty())" "if (true)"
  "*protobuf would not read*")
mutant(own_address_speaks_for_all unit_bootstrap
  cluster/bootstrap/seed_names.cpp "2 * size >= one.found" "size > 0"
  "*only some nodes have*")
mutant(second_steps_have_no_last_turns actor_testing cluster/handoff/stop_waits.cpp
  "is_final && !take(final_rounds_)" "is_final" "*second steps*")
mutant(what_has_waited_finds_the_link_full actor_testing
  actors/plane/sending/remote_streams.cpp "sent = send_as(link::frame_class::reserved);" ";"
  "*more than a link*")
mutant(replay_brings_what_was_skipped unit_feed cluster/feed/reader_core.cpp
  " || skipped_.contains(one.number)" "" "*in replays too*")
mutant(split_partitions_miss_nothing unit_feed cluster/feed/reader_core.cpp
  "before = has_grown ?" "before = has_grown && false ?"
  "*split into*")
mutant(crowded_outlet_slows_nothing actor_durable actors/partition/feed_offsets.cpp
  "!brake_.expired() &&" "false &&" "*slows a feed*")
mutant(kept_error_holds_a_feed actor_durable actors/partition/commands.cpp
  "known && !next.is_of_stream" "known" "*copy of a command*")
mutant(last_keeper_is_replaced unit_coordinator
  cluster/coordinator/membership_planner.cpp "stranded == 0" "true"
  "*not given anew*")
mutant(last_keeper_is_replaced_as_it_is_lost unit_coordinator
  cluster/coordinator/coordinator_entry.cpp "&& loses_nodes" "&& false"
  "*not given anew*")
mutant(moves_go_where_no_link_is unit_coordinator
  cluster/coordinator/node_reports.cpp "if (are_disconnected(a.owner, to))"
  "if (false)" "cuts:*")
mutant(other_keepers_end_a_plan unit_coordinator
  cluster/coordinator/ownership_placement.cpp "return bool{planned};"
  "return a->owner == planned;" "*not made again for the copies*")
mutant(moves_of_before_end_a_plan unit_coordinator
  cluster/coordinator/ownership_placement.cpp "if (is_idle || !to ||"
  "if (true || !to ||" "*made among moves*")
mutant(most_disks_get_learners_first unit_coordinator
  cluster/coordinator/replica_planner.cpp "1, most)\n                   == disks"
  "1, most) == 4 - disks" "*fewest disks*")
mutant(plan_ignores_keepers actor_durable
  cluster/coordinator/ownership_input.cpp "row.keepers = a.replicas->nodes;"
  "row.keepers = {};" "*move twice*")
mutant(data_outranks_zones unit_coordinator
  cluster/coordinator/replica_ranking.cpp "std::ranges::count(zones, x.zone)"
  "x.needs_copy ? std::ranges::count(zones, x.zone) + 3 : 0" "*each criterion*")
mutant(slow_learner_never_needed actor_durable cluster/replication/replica_tracker_checks.cpp
  "stuck + leaving > part.surplus" "0 > part.surplus" "*slow disk is waited for*")
mutant(keeper_goes_for_its_owner unit_coordinator
  cluster/coordinator/replica_candidates.cpp "id == of.owner && !placement_.is_leaving(id)"
  "id == of.owner"
  "*owner that goes*")
mutant(plan_among_starts_is_made_again unit_coordinator
  cluster/coordinator/ownership_placement.cpp "&& plan.assignments.empty();" ";"
  "*made among starts*")
mutant(time_without_lease_is_overrun unit_node cluster/node/partition_watch.cpp
  "if (closed < now)" "if (false && closed < now)" "*handler that does not return*")
mutant(heirs_wait_for_their_piece unit_coordinator
  cluster/coordinator/replica_planner.cpp "add_move_targets(b, out);"
  "{}"
  "*in pieces*")
mutant(slow_learner_holds_its_place actor_durable cluster/node/status_reporter.cpp
  "add_slow_disks(id.value)" "add_slow_disks(id.value * 0)" "*place of a slow learner*")
mutant(forgotten_voter_goes_at_once unit_coordinator cluster/coordinator/voter_plan.cpp
  "if (enough_without(id))" "if (!group.serves(id) || enough_without(id))"
  "*may make the majority*")
mutant(output_for_a_stream_overtakes actor_durable actors/partition/output_buffer.cpp
  "early_.next_index() <" "early_.next_index() <=" "*overtakes nothing*")
mutant(failure_is_told_before_last_words actor_durable
  actors/partition/output_buffer.cpp "gate_.is_confirmed() || will_be_confirmed"
  "false" "*nothing of earlier ones*")
mutant(broken_promise_does_not_wait actor_durable actors/partition/responder.cpp
  "request.source && self_.buffers_output()" "false" "*broken promise waits*")
mutant(state_is_saved_under_the_next_epoch actor_partition
  actors/partition/lifecycle_driver.cpp "  self_.set_epoch(next);"
  "  self_.set_epoch(next); machine_.retry_stop();" "*a rollback and its news*")
mutant(standby_commits actor_durable actors/partition/journal.cpp
  "if (mode_ == mode::loading) //" "if (false) //" "*make a standby record*")
mutant(start_ends_before_its_events_are_kept actor_durable
  actors/partition/lifecycle_driver.cpp
  "!self_.is_committed() && machine_.waits.take_round()" "false"
  "*moves while it starts*")
mutant(keys_come_before_the_start_is_over actor_durable cluster/handoff/lifecycle.cpp
  "  enter(state_ == restart_pending ? restarting : starting);"
  "  state_ = state_ == restart_pending ? running : starting;"
  "*on_keys waits for on_start after*")
mutant(full_disk_gets_partitions actor_durable
  cluster/coordinator/ownership_input.cpp "out.insert(node->id);" "{}"
  "*full disk gets no partitions*")
mutant(start_waits_for_room_for_ever unit_node cluster/node/replica_watch.cpp
  "yield_starts_without_space(now);" ";" "*finds no room*")
mutant(failed_read_is_the_last unit_replication cluster/replication/replica_tracker_checks.cpp
  "progress::stage::read_failed && part.too_few" "progress::stage::read_failed && false"
  "*after a failed read*")
mutant(full_keeper_stays actor_durable cluster/replication/replica_tracker_checks.cpp
  "stuck == 0 && should_drop_full" "false && should_drop_full"
  "*full keeper is dropped*")
mutant(full_keeper_takes_all actor_durable cluster/replication/replica_tracker_checks.cpp
  "out_of_space_.insert(key);" ";" "*keeper that is needed is full*")
mutant(full_keepers_are_not_replaced actor_durable
  cluster/coordinator/replica_candidates.cpp "placement_.is_blocked_by_full(a)"
  "false"
  "*take the place of full keepers*")
mutant(others_take_the_last_room actor_durable cluster/replication/replicator.cpp
  "starved_bytes_ <= half_a_file" "true || half_a_file" "*last room of a log*"
  "*a full disk does not take*")

mutant(sender_writes_over_a_rest unit_link runtime/link/peer_link.cpp
  "  if (is_behind())\n    return false;" ""
  "*left over*")
mutant(late_return_is_not_heard sim_cluster
  cluster/coordinator/ownership_placement.cpp
  "b.now - view_.came_up > view_.settings.move_step" "true"
  "*however late their node returns")
mutant(loss_is_accepted_before_a_newcomer_tells actor_durable
  cluster/coordinator/coordinator_requests.cpp
  "now - view_.came_up < view_.settings.move_step / 3" "false"
  "*just come up*")
mutant(needed_keeper_goes_first unit_coordinator
  cluster/coordinator/membership_leaves.cpp
  "round.needed.contains(id)" "false"
  "*goes once partitions rest")
mutant(one_disk_is_enough_after_full_ones actor_durable
  cluster/coordinator/replica_candidates.cpp "of.reachable >= std::max<std::size_t>(replicas_min_, 2)"
  "of.reachable >= replicas_min_"
  "*second copy at once")
mutant(owner_keeps_old_copies_min actor_durable cluster/node/replica_supervisor.cpp
  "minimum) == minimum)" "minimum) < 9)" "room: a greater copies_min*")
mutant(stop_waits_for_dead_keepers actor_durable
  cluster/node/replica_watch.cpp "before.contains(id)" "false"
  "durable stops: partitions that lack*")
mutant(rest_waits_for_dead_keepers actor_durable
  cluster/coordinator/membership_leaves.cpp "placement.is_stuck(a, view_.stopped)" "false"
  "durable stops: partitions that lack*")
mutant(waits_use_up_a_drain actor_durable
  actors/coordinator/coordinator_actor.cpp
  "core_->config().settings.drain)" "std::chrono::hours{1})" "*use up a drain")
mutant(who_quits_behind_before_stop_saves_nothing actor_durable
  actors/partition/lifecycle_driver.cpp "life_state::before_stop && !self_.journal()"
  "life_state::before_stop && false" "*cannot lose the state")
mutant(awaited_answer_stays_among_the_skipped actor_testing
  actors/partition/skipped_mail.cpp
  "<= last_answer_" "== 0" "awaits: all of*")
mutant(timers_outlive_a_rollback actor_partition actors/partition/mailbox_adapter.cpp
  ", .timer_epoch = actor_.epoch()" "" "*no timer of a stop*")
mutant(vote_goes_before_its_successor unit_coordinator cluster/coordinator/voter_plan.cpp
  "leaving.contains(id) && is_one_of_three(members, id)"
  "leaving.contains(id) && keeps_vote(map, members, id, leaving, settled)"
  "voters: one of three that stops*")
mutant(successor_is_awaited_for_ever unit_coordinator
  cluster/coordinator/membership_leaves.cpp "is_one_of_three(b.members, id)" "false"
  "*waits for a successor*")
mutant(owner_leaves_the_group_unsaved unit_coordinator
  cluster/coordinator/membership_leaves.cpp
  "!stays_member && must_save_first(b, *node)" "false" "*stays in the group")
mutant(voter_stops_while_the_group_changes unit_coordinator
  cluster/coordinator/membership_leaves.cpp "other_vote_goes(b, id)" "false"
  "*about to lose one")
mutant(failed_strategy_is_left_alone actor_durable
  cluster/coordinator/ownership_placement.cpp "work.retries.begin(b.now)" "false"
  "*fails for a while*")
mutant(killed_actor_waits_for_its_events actor_node actors/partition/output_buffer.cpp
  "bool is_killed = self_.life.is_killed();" "bool is_killed = false;" "*never kept*")
mutant(output_ends_with_a_lease actor_durable actors/partition/output_buffer.cpp
  "!has_lease && !is_early" "false" "*between two leases*")
mutant(vote_goes_where_no_disk_is unit_coordinator cluster/coordinator/voter_plan.cpp
  "node.keeps_disk &&" "false &&" "*to none without")
mutant(voters_that_are_up_stay actor_durable cluster/coordinator/membership_leaves.cpp
  "!majority_is_in_doubt(b, id)" "true" "*has died unnoticed" "*a voter is about to restart")
mutant(long_doubt_saves_nothing actor_durable cluster/coordinator/membership_leaves.cpp
  "if (lasts <= voters_timeout)" "if (lasts > voters_timeout) return add_stopped(b, id); else"
  "*has died unnoticed" "*a voter is about to restart")
mutant(old_lease_says_cut_off actor_durable cluster/node/departure.cpp
  "!until_ && core.leadership().leader" "false" "*only just back")
mutant(timers_end_with_a_lease actor_durable actors/partition/partition_runtime.cpp
  "journal_ && !is_gone()" "false" "*between two leases*")
mutant(mailbox_is_lost_behind_a_rollback actor_partition
  actors/partition/lifecycle_driver.cpp "self_.mailbox.give_back_skipped();" ""
  "*keeps its order if it cannot save")
mutant(mailbox_is_lost_before_a_rollback actor_partition
  actors/plane/receiving/message_receiver.cpp "e.actor()->epoch() == at" "false"
  "*keeps its order if it cannot save")
mutant(killed_actor_goes_on actor_partition actors/partition/lifecycle_driver.cpp
  "is_killed_ || !is_undecided_" "!is_undecided_" "*was killed does not go on*")
mutant(kill_reverses_what_is_urgent actor_partition
  actors/partition/mailbox_adapter.cpp "x.mid.is_urgent_message()" "false"
  "*order through a kill")
mutant(fence_passes_what_is_urgent actor_partition
  actors/partition/lifecycle_driver.cpp "self_.mailbox.has_earlier() ||"
  "self_.mailbox.skipped_count() > 0 ||" "*no fence passes*")
mutant(fetched_mail_overtakes actor_partition actors/partition/skipped_mail.cpp
  "queued() <= had" "true" "*size of a long mailbox")
mutant(urgent_mail_stays_behind_a_rollback actor_partition
  actors/partition/mailbox_adapter.cpp "take_front(); is_routed(*next)"
  "take_front(); false" "*what is urgent goes back*")
mutant(quiet_disk_stays_tight chaos_disks runtime/node/disk/entry_writer.cpp
  "5000ms" "5000000ms" "*room to spare again")
mutant(crashed_test_node_leaks actor_durable runtime/testing/process.cpp
  "if (coordinator)" "if (false)" "*its test node crashes")

# The cluster simulator runs the real replication.
mutant(commit_waits_for_no_replica sim_cluster cluster/replication/replica_tracker.cpp
  "committed = std::min(committed, replica.matched);" ";" "durable regions keep*")

mutant(links_take_no_detour sim_cluster cluster/link/path_finder.cpp
  "return step::take_detour;" "return step::none;" "*connected majority*")
mutant(strangers_are_relayed unit_link runtime/link/peer_detour.cpp
  "is_member_ && " "" "*or to a stranger*")
mutant(voters_shrink_at_once sim_cluster cluster/coordinator/voter_plan.cpp
  "group.voters_wanted(expected)" "group.voters_wanted()" "*three of five voters*")

mutant(await_forgets_stream_position actor_typed runtime/typed/typed_handlers.cpp
  "feeds.current = &feeds.resumed;" "" "*takes effect once*")
