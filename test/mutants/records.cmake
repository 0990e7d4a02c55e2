# Records, tickets and untracked handlers.
set(streams actors/plane/sending/remote_streams.cpp)

mutant(written_piece_grows unit_link cluster/link/outbox.cpp
  "last_ <= written_ever_" "last_ == 0" "*random cuts*")
mutant(record_passes_a_large_frame unit_link cluster/link/outbox.cpp
  "large_.has(x.order)" "false" "*random cuts*")
mutant(goodbye_returns_one_record actor_data_plane ${streams}
  "take(record);" "return take(record);" "*its own frames*")

# INV-STREAM-8
mutant(returned_ticket_is_dropped actor_typed ${streams}
  "&& tickets_->forget_stream(ticket))" "&& false)" "records: in planned*")
mutant(ticket_outlives_its_owner actor_data_plane ${streams}
  "fail_tickets(owner_lost_text, is_lost);" ";" "tickets: they fail*")
mutant(ticket_outlives_its_fence actor_data_plane actors/plane/data_plane.cpp
  "streams_.fail_lost_tickets();" ";" "tickets: they fail*")

mutant(promise_stays_untracked actor_typed actors/partition/partition.cpp
  "message_runner::track_current();" ";" "*may still take a promise*")
mutant(ask_passes_a_commit actor_typed actors/plane/sending/message_sender.cpp
  "(by && by->release_time() != partition_endpoint::release::now)" "false"
  "*wait for earlier events*")
