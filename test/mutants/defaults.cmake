# Timers and subscriptions of partition actors: planted bugs for the invariants
# of cluster/timer/README.md and for INV-TOPIC-6.
set(planned "registration simulation: planned*")
set(crashes "registration simulation: a crash*")
set(backlog "*a backlog moves*")
set(own actors/partition/own_subscriptions.cpp)

# INV-TIMER-1
mutant(timer_is_not_saved actor_defaults actors/partition/registrations.cpp
  "timers.save(to);" ";" ${planned})

# INV-TIMER-2
mutant(timer_end_is_not_logged actor_defaults cluster/timer/key_timers.cpp
  "return set({one->view()" "return load({one->view()" ${crashes})
mutant(timer_counts_before_its_handler actor_defaults
  actors/partition/timer_driver.cpp
  "if (!self_.journal())" "if (true)" ${crashes})

# INV-TOPIC-6
mutant(hub_forgets_its_backlog actor_defaults ${own}
  "row.backlog())" "proto::SavedHub::Member::default_instance().backlog())"
  ${backlog})
mutant(hub_counts_twice actor_defaults ${own}
  "records_.erase(hub_name);" ";" ${backlog})
mutant(hub_crash_is_no_gap actor_defaults ${own}
  "follow(name, !is_new && !members_.contains(name));" "follow(name, false);" ${crashes})
