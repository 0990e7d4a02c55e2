#include <troupe/actors/plane/endpoint/ask_sink.hpp>

#include <troupe/actors/plane/endpoint/partition_endpoint.hpp>

namespace troupe {

void ask_sink::enqueue(caf::mailbox_element_ptr what, caf::execution_unit*) {
  if (!what->mid.is_response())
    return;
  traced_answer answer;
  if (auto* from = partition_endpoint::find(what->sender))
    answer.at = from->epoch();
  answer.path = {self_.value};
  answer.content = what->move_content_to_message();
  finish(std::move(answer));
}

} // namespace troupe
