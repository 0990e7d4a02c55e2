# Handlers that wait: planted bugs for the invariants of cluster/turn/README.md.
set(table cluster/turn/turn_table.cpp)
set(planned "turn simulation: without cycles*")
set(cycles "turn simulation: cycles*")
set(faults "turn simulation: with overload*")

# INV-TURN-1
mutant(turn_is_not_held actor_turns ${table}
  "holders.push_back({turn});" ";" ${planned})
mutant(turn_blocks_its_own_chain actor_turns ${table}
  "if (request.chain.contains(one.turn))" "if (false)" ${planned})

# INV-TURN-2
mutant(turn_queue_starts_with_its_last actor_turns ${table}
  "out.value_or(last_), *one->begin())" "out.value_or(last_), *one->rbegin())"
  ${planned})
mutant(turn_read_overtakes_a_held_message actor_turns ${table}
  "!is_held && key.queue.empty() &&" "!is_held &&" "serving stop: other keys*")

# INV-TURN-3
mutant(turn_deadlock_is_not_broken actor_turns cluster/turn/deadlock_finder.cpp
  "turns_.blocking_since(now - patience)" "turns_.blocking_since({})" ${cycles})
mutant(turn_cycle_has_several_victims unit_turn cluster/turn/deadlock_finder.cpp
  "turn <= origin" "true" "deadlock finder*")

# INV-TURN-4
mutant(turn_late_request_stays_queued actor_turns ${table}
  "if (request.limit)" "if (false)" "deadline: an ask behind*")

# INV-TURN-5
mutant(turn_waiting_handler_is_not_counted actor_turns
  actors/partition/turn_driver.cpp
  "holds_turns() ? std::exchange" "false ? std::exchange"
  "turns: a key that hangs*,${faults}")

# INV-TURN-7
mutant(turn_stop_holds_nothing actor_turns ${table}
  "stop_ && request.can_wait && !has_begun(request.chain)" "false"
  "serving stop*")

# INV-TURN-8
mutant(turn_running_id_starts_again actor_turns actors/partition/commands.cpp
  "if (running == open_.end() && !known)" "if (!known)" "once: a duplicate waits*")
