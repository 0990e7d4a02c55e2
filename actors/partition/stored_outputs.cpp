#include <troupe/actors/partition/stored_outputs.hpp>

#include <format>
#include <utility>

#include <troupe/actors/partition/partition_runtime.hpp>
#include <troupe/actors/payload/payload.hpp>
#include <troupe/actors/payload/protobuf_types.hpp>
#include <troupe/actors/plain_actor.hpp>
#include <troupe/actors/plane/endpoint/ask_sink.hpp>
#include <troupe/actors/protobuf/protobuf_parse.hpp>
#include <troupe/actors/router/outlet.hpp>
#include <troupe/cluster/text.hpp>

namespace troupe {

namespace {

constexpr auto output_kind = moving_records::kind::output;
constexpr std::size_t unanswered_outputs_max = 1024;
constexpr std::size_t output_bytes_max = 64u << 20;
constexpr std::size_t output_overhead_bytes = 160;

// The outlet has reported these, and can never deliver the message.
bool is_undeliverable(errc code) {
  return code == errc::malformed_message || code == errc::message_too_large
         || code == errc::key_too_long || code == errc::conflict;
}

} // namespace

// Handlers that persist nothing are not refused, so they get a reserve.
bool stored_outputs::add(std::string_view outlet,
                         const caf::type_erased_tuple& content) {
  proto::KeptOutput row;
  auto* message = as_protobuf(content, 1);
  if (bytes_ > 2 * output_bytes_max || (message && is_too_deep(*message))
      || encode_payload(self_.plane().system(), content, 1,
                        *row.mutable_payload()))
    return false;
  row.mutable_outlet()->assign(outlet);
  row.set_key(content.get_as<std::string>(0));
  auto value = row.SerializeAsString();
  auto bytes = value.size() + output_overhead_bytes;
  records_.put(
      moving_records::name_of(
          output_kind,
          std::format("{:016x}.{:012x}", self_.epoch().value, ++last_number_)),
      std::move(value));
  account(count_ + 1, bytes_ + bytes);
  send_more();
  return true;
}

bool stored_outputs::is_full() const {
  return bytes_ > output_bytes_max;
}

void stored_outputs::resume() {
  std::size_t count = 0, bytes = 0;
  for (auto& [name, value] : records_.all(output_kind)) {
    ++count;
    bytes += value.size() + output_overhead_bytes;
  }
  account(count, bytes);
  round_ = std::make_shared<char>();
  last_sent_.clear();
  unanswered_ = 0;
  send_more();
}

void stored_outputs::end() {
  round_.reset();
  account(0, 0);
}

void stored_outputs::account(std::size_t count, std::size_t bytes) {
  bytes_ = bytes;
  self_.region().meter.pending_outputs += count - std::exchange(count_, count);
  if (count <= unanswered_outputs_max)
    brake_.reset();
  else if (!brake_)
    brake_ = self_.pause_feeds(); // [INV-FEED-11]
}

void stored_outputs::send_more() {
  for (auto& [name, value] : records_.all(output_kind, last_sent_)) {
    if (!round_ || unanswered_ >= unanswered_outputs_max)
      return;
    if (!send(name, value))
      return retry_later();
    last_sent_ = name;
    ++unanswered_;
  }
}

bool stored_outputs::send(const std::string& name, const std::string& value) {
  auto& plane = self_.plane();
  proto::KeptOutput row;
  (void)row.ParseFromString(value);
  auto to = plane.outlets().find(row.outlet());
  auto decoded = decode_message(plane.system(), row.payload(), row.key());
  auto* message = std::get_if<caf::message>(&decoded);
  if (!to || !message) {
    self_.report_failure("its output to '" + for_people(row.outlet()) + "'",
                         to ? "this program cannot read a stored message"
                            : "this program has no such outlet, so the "
                              "messages stay stored");
    return false;
  }
  auto done = [this, name, round = std::weak_ptr{round_},
               actor = caf::weak_actor_ptr{self_.address()}](
                  const traced_answer& answer) {
    auto error = answer.content.match_elements<caf::error>()
                     ? answer.content.get_as<caf::error>(0)
                     : caf::error{};
    mailbox_adapter::post_to(actor, [=, this] {
      if (!round.expired())
        answered(name, error);
    });
  };
  auto leave = [to, message = std::move(*message),
                wanted = std::weak_ptr{round_},
                id = std::format("{}/{}/{}", self_.region().name,
                                 self_.key().partition, name),
                sink = make_plain_actor<ask_sink>(
                    plane.system(), plane.cfg().self, std::move(done)),
                trace = current_trace()] {
    trace_scope scope{trace};
    auto request =
        caf::make_mailbox_element(sink, caf::make_message_id(1), {}, message);
    caf::actor_cast<outlet*>(to)->send_committed(*request, id, wanted, true);
  };
  if (self_.buffers_output())
    self_.buffer(std::move(leave));
  else
    leave();
  return true;
}

void stored_outputs::answered(const std::string& name,
                              const caf::error& error) {
  if (self_.life->is_ending() || self_.life->is_finishing())
    return; // the next owner repeats it
  if (error && !is_undeliverable(code_of(error)))
    return retry_later();
  --unanswered_;
  account(count_ - 1,
          bytes_ - records_.find(name)->size() - output_overhead_bytes);
  records_.erase(name);
  send_more();
}

// The later messages are withdrawn, so that they keep their order.
void stored_outputs::retry_later() {
  round_.reset();
  self_.mailbox.post_after(std::chrono::seconds{1}, [this] {
    if (!round_ && self_.life.state() == life_state::running)
      resume();
  });
}

} // namespace troupe
