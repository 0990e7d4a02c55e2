#pragma once

#include <test/actor/topic/beats.hpp>

#include "alarms.hpp"

/// A partition actor that subscribes and monitors.
namespace alarms {

struct follower {
  static constexpr auto name = "follower";
  using api = troupe::messages<void(beats::Follow), void(beats::Befriend)>;
};

/// What all owners have got, by the publisher's key.
struct diary {
  std::map<std::string, troupe::test::stream_check> streams;
  std::vector<std::uint64_t> boards;
  std::vector<troupe::Address> downs;
  std::function<void(troupe::typed_partition<follower, Sums>&)> on_start;
  bool handles_ticks = true;
  bool fails_to_save = false;
  bool fails_to_stop = false;
};

struct follower_actor : troupe::typed_partition<follower, Sums> {
  follower_actor(caf::actor_config& cfg, troupe::partition_context context,
                 std::shared_ptr<diary> to)
      : typed_partition(cfg, std::move(context)), seen(std::move(to)) {}

  caf::behavior make_behavior() override {
    on_event([](key_type, const Reset&) {});
    on_save([this] {
      return seen->fails_to_save ? throw std::runtime_error{"not now"} : "";
    });
    before_stop([this] {
      if (seen->fails_to_stop)
        throw std::runtime_error{"not now"};
    });
    on_start([this](troupe::epoch) {
      if (seen->on_start)
        seen->on_start(*this);
    });
    set_down_handler([this](caf::down_msg& m) {
      seen->downs.push_back(address_of(m.source));
    });
    caf::message_handler notices{
        [this](key_type key, const beats::Welcome& m) {
          seen->streams[key].welcome(m.last());
        },
        [this](key_type, const beats::Board& m) {
          seen->boards.push_back(m.last());
        },
        [this](key_type key, const troupe::gap&) { seen->streams[key].gap(); },
        [this](key_type key, const troupe::unsubscribed&) {
          seen->streams[key].end();
        }};
    if (!seen->handles_ticks)
      return notices;
    return notices.or_else([this](key_type key, const beats::Tick& m) {
      seen->streams[key].publication(m.previous(), m.id());
    });
  }

  void on(key_type key, const beats::Follow& m) {
    if (m.name() == "leave")
      unsubscribe<beats::drum>(this, key);
    else if (m.name() == "watch")
      watch<beats::gong>(this, key);
    else if (m.name() == "gong")
      subscribe<beats::gong>(this, key, m);
    else
      subscribe<beats::drum>(this, key, m);
  }
  void on(key_type, const beats::Befriend& m) { monitor(resolve(m.address())); }

  std::shared_ptr<diary> seen;
};

} // namespace alarms
