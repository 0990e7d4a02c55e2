#include <troupe/runtime/typed/typed_publisher.hpp>

#include <troupe/actors/partition/partition_runtime.hpp>
#include <troupe/actors/partition/publisher.hpp>
#include <troupe/actors/payload/protobuf_types.hpp>
#include <troupe/actors/plane/message/session_request.hpp>

namespace troupe::detail {

static publisher& publisher_of(const partition& self) {
  return partition_runtime::of(self).own_topics();
}

void publish(partition& self, std::string_view key,
             const google::protobuf::Message& message, const Address* to) {
  publisher_of(self).publish(key, message, to);
}

void each_subscriber(
    const partition& self, std::string_view key, std::string_view type,
    const std::function<void(const Address&, std::string_view request)>&
        visit) {
  publisher_of(self).table().subscribers().each(key, type, visit);
}

std::size_t subscriber_count(const partition& self, std::string_view key) {
  auto* all = publisher_of(self).table().subscribers().find(key);
  return all ? all->size() : 0;
}

std::vector<std::string> subscribed_keys(const partition& self) {
  return publisher_of(self).table().subscribers().keys();
}

void start_publisher(
    partition& self, const std::vector<std::string_view>& types,
    std::function<void(const proto::PresenceChange&)> on_change) {
  auto& topics = publisher_of(self);
  auto& subscribers = topics.table().subscribers();
  for (auto type : types)
    subscribers.report_changes_of(type);
  topics.on_change = [&self, &subscribers, on_change = std::move(on_change)] {
    auto change = subscribers.take_change();
    auto tell = [on_change, change] {
      user_code running{[&](user_call& call) {
        call.key = change.key();
        call.type = change.type();
      }};
      on_change(change);
    };
    auto* turns = partition_runtime::of(self).turns();
    if (!turns || !turns->takes(change.key(), tell))
      tell();
  };
}

caf::message_handler session_handler(partition& self) {
  return {[&self](const std::string&, topic_atom, const std::string& request) {
    publisher_of(self).handle(request);
    return caf::delegated<std::string>{};
  }};
}

std::optional<caf::message> refuse_join(partition& self,
                                        const proto::TopicJoin& join,
                                        const std::string& key) {
  if (auto answer = publisher_of(self).table().check_join(join, key))
    return caf::make_message(std::move(*answer));
  return std::nullopt;
}

caf::message finish_join(partition& self, const proto::TopicJoin& join,
                         const std::string& key,
                         const google::protobuf::Message& request,
                         caf::message response) {
  auto* welcome = as_protobuf(std::as_const(response).content(), 0);
  return welcome ? publisher_of(self).accept(join, key, request, *welcome)
                 : response;
}

} // namespace troupe::detail
