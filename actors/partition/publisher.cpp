#include <troupe/actors/partition/publisher.hpp>

#include <algorithm>
#include <utility>

#include <troupe/actors/partition/partition_runtime.hpp>
#include <troupe/actors/plane/message/scratch_bytes.hpp>
#include <troupe/actors/protobuf/protobuf_parse.hpp>
#include <troupe/cluster/topic/partition_hubs.hpp>

namespace troupe {

namespace {

constexpr std::chrono::milliseconds topic_tick{500};

// An answer must fit into a frame.
topics::table_limits limits_for(const data_plane& plane) {
  topics::table_limits limits;
  limits.answer_bytes =
      std::min(limits.answer_bytes, plane.cfg().settings.frame_bytes_max / 2);
  return limits;
}

} // namespace

publisher::publisher(partition_runtime& self)
    : modulus([region = self.plane().find(self.region().name)] {
        return region->partitions.load();
      }),
      self_(self),
      table_(
          self.plane().cfg().cluster,
          [&plane = self.plane()](node_start node) {
            return plane.addresses().is_gone(node);
          },
          limits_for(self.plane())) {
  table_.is_absent = [&plane = self.plane()](node_start hub) {
    auto key = topics::partition_of_hub(hub.node);
    region_plane* region = nullptr;
    return key && plane.regions().find_slot(*key, &region) && !region->deleted
           && !region->running_epoch(key->partition);
  };
}

publisher::~publisher() {
  account(0, 0, false);
}

topics::topic_table& publisher::table() {
  table_.set_epoch(self_.epoch());
  table_.set_modulus(modulus());
  return table_;
}

void publisher::handle(const std::string& request) {
  table().handle(polls_.add(self_.mailbox.make_promise()), request);
}

std::string publisher::save() const {
  return table_.save([](std::string_view) { return true; });
}

// -- publications -------------------------------------------------------------

std::size_t publisher::publication_bytes_max() const {
  return std::min(topics::publication_bytes_max,
                  self_.plane().cfg().settings.frame_bytes_max / 2);
}

std::string publisher::why_it_cannot_travel(
    const google::protobuf::Message& message) const {
  std::string why;
  auto bytes = message.ByteSizeLong();
  if (bytes > publication_bytes_max())
    why = "has " + std::to_string(bytes) + " bytes, and the limit is "
          + std::to_string(publication_bytes_max());
  else if (bytes >= 2 * std::size_t{protobuf_depth_max} && is_too_deep(message))
    why = "is nested more than " + std::to_string(protobuf_depth_max) + " deep";
  return why.empty() ? why
                     : std::string{message.GetDescriptor()->full_name()}
                           + " cannot be published: it " + why;
}

// An exception after `persist` would restart the actor, and so affect all keys.
void publisher::publish(std::string_view key,
                        const google::protobuf::Message& message,
                        const Address* to) {
  if (auto why = why_it_cannot_travel(message); !why.empty()) {
    self_.report_failure("a publication",
                         make_error(errc::message_too_large, why));
    return table_.interrupt(key);
  }
  if (!table_.subscribers().find(key))
    return;
  scratch_bytes<publisher> encoded;
  (void)message.SerializePartialToString(&encoded.bytes);
  topics::encoded_message item{message.GetDescriptor()->full_name(),
                               encoded.bytes};
  to ? table_.publish_to(key, *to, item) : table_.publish(key, item);
}

caf::message publisher::accept(const proto::TopicJoin& join,
                               const std::string& key,
                               const google::protobuf::Message& request,
                               const google::protobuf::Message& welcome) {
  if (auto why = why_it_cannot_travel(welcome); !why.empty())
    return caf::make_message(make_error(errc::message_too_large, why));
  return caf::make_message(table().add(join, key,
                                       {request.GetDescriptor()->full_name(),
                                        request.SerializePartialAsString()},
                                       {welcome.GetDescriptor()->full_name(),
                                        welcome.SerializePartialAsString()}));
}

// -- between handlers ---------------------------------------------------------

// A move would wait for the polls, so they end when it begins.
void publisher::after_message() {
  TROUPE_ASSERT(handling_now() != &self_,
                "[INV-TOPIC-3] publications would leave before their handler's "
                "events are written");
  if (self_.mailbox.has_quit() || self_.life->is_ending())
    return;
  auto& node = self_.plane().counters();
  if (table_.queued_bytes() > counted_bytes_
      && node.topic_bytes > topics::node_queue_bytes_max)
    table_.shrink_to(topics::node_queue_bytes_max
                     / std::max<std::uint64_t>(node.topic_tables, 1));
  bool is_stopping = self_.life->is_stopping();
  if (table().has_answers() || (is_stopping && !polls_.empty()))
    for (auto& one : table_.take_answers(is_stopping))
      polls_.answer(one.ticket,
                    [&] { return caf::make_message(std::move(one.bytes)); });
  account(table_.subscribers().size(), table_.queued_bytes(),
          !table_.is_idle());
  post_changes();
  if (!table_.is_idle() && !std::exchange(has_tick_, true))
    self_.mailbox.post_after(topic_tick, partition_tick{[this] { tick(); }});
}

// Each change is a message of its own, like any other cause of events.
void publisher::post_changes() {
  if (self_.life->is_stopping()) // the next owner gets them
    return;
  for (; posted_changes_ + postponed_changes_
         < table_.subscribers().change_count();
       ++posted_changes_)
    self_.actor().send(&self_.actor(), partition_tick{[this] {
      --posted_changes_;
      auto before = table_.subscribers().change_count();
      if (before > 0)
        on_change();
      if (before > 0 && table_.subscribers().change_count() == before)
        ++postponed_changes_;
    }});
}

// A tick that is late counts as one, because requests have waited too. During a
// stop, the routers hold the polls.
void publisher::tick() {
  has_tick_ = false;
  postponed_changes_ = 0;
  if (self_.life->is_stopping())
    return;
  table_.tick(topic_tick);
  // At the limit itself, a table cannot tell which node has filled the others.
  if (self_.plane().counters().topic_bytes > topics::node_queue_bytes_max / 2)
    table_.end_stalled();
}

void publisher::account(std::size_t subscribers, std::size_t bytes,
                        bool has_sessions) {
  auto& meter = self_.region().meter;
  auto& node = self_.plane().counters();
  // The differences are added modulo 2^64.
  if (auto more =
          subscribers - std::exchange(counted_subscribers_, subscribers))
    meter.subscribers += more;
  if (auto more = bytes - std::exchange(counted_bytes_, bytes)) {
    meter.publication_bytes += more;
    node.topic_bytes += more;
  }
  auto total = table_.publications();
  if (auto more = total - std::exchange(counted_publications_, total))
    meter.publications.add(more);
  if (std::exchange(is_counted_, has_sessions) != has_sessions)
    has_sessions ? ++node.topic_tables : --node.topic_tables;
}

} // namespace troupe
