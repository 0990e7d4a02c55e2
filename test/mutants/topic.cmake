# Subscriptions: planted bugs for the invariants of cluster/topic/README.md.
set(planned "*cause no gap")
set(faults "*under any fault")

# INV-TOPIC-1
mutant(topic_move_forgets_queued_items sim_topic cluster/topic/topic_table_handover.cpp
  "saved.add_items(next->number);" ";" ${planned})
mutant(topic_poll_releases_unacknowledged_items sim_topic cluster/topic/topic_table.cpp
  " && in.items.front()->number <= in.acknowledged" "" ${planned})
mutant(topic_split_begins_a_new_session sim_topic cluster/topic/topic_hub.cpp
  "child.inherit(*parent);" ";" ${planned})
mutant(topic_seal_lacks_the_table sim_operator cluster/entity/splits/splitter.cpp
  "table->load_pieces(topic_bytes);" "table->load_pieces(0);" "*survives every action")
# INV-TOPIC-2
mutant(topic_lost_session_is_silent sim_topic cluster/topic/hub_session.cpp
  "deliver_to_all(one, {&run, 1});" "" ${faults})
mutant(topic_old_copy_continues sim_topic cluster/topic/topic_table.cpp
  "auto seen = std::ranges::find(in.epochs, at.epoch());" "auto seen = in.epochs.begin();"
  ${faults})
mutant(topic_logged_table_survives_a_crash actor_topic actors/partition/lifecycle_driver.cpp
  "journal->set_topics({});" ";" "*right after a move")
mutant(topic_skipped_items_are_silent sim_topic cluster/topic/hub_session.cpp
  "deliver(one, gap_item());" "" ${planned})
# INV-TOPIC-3
mutant(topic_rejection_publishes actor_topic cluster/entity/execution/change_set.cpp
  "  publications_.clear();" "" "*vanish with their handler*")
# INV-TOPIC-4
mutant(topic_queue_is_unbounded sim_topic cluster/topic/topic_table.cpp
  "while (queued_bytes_ > bytes) {" "while (false) {" ${faults})
mutant(topic_backlogs_are_unbounded actor_topic actors/subscriber/subscription_service.cpp
  "if (context_->bytes > node_queue_bytes_max)" "if (false)" "*sheds its oldest backlogs")
# INV-TOPIC-5
mutant(topic_late_join_stays sim_topic cluster/topic/hub_session.cpp
  "if (is_welcome)" "if (false)" ${faults})
mutant(topic_old_copy_forgets_a_leave sim_topic cluster/topic/topic_table.cpp
  "return one.epochs.front() == epoch_;" "return true;" ${faults})
