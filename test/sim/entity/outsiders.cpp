#include "outsiders.hpp"

#include <troupe/cluster/protocol/batch_codec.hpp>

namespace probe {

namespace protocol = troupe::protocol;
namespace v1 = troupe::v1;
using troupe::errc;
using troupe::entities::outcome;

// All clients have the same id, so only their callers keep them apart.
outside_client::outside_client(world& in, std::string caller)
    : world_(in),
      caller_(std::move(caller)),
      core_({std::string(16, 'c'), {"0", "1"}}, *this) {
}

errc outside_client::start(troupe::entities::call&& request) {
  core_.add_call(world_.now().steady, std::move(request), world_.now().steady);
  return errc::none;
}

void outside_client::dial(std::uint64_t id, const std::string& address) {
  auto& added = links_[id] =
      std::make_shared<link>(link{address == "0" ? 0u : 1u});
  v1::NodeFrame frame;
  frame.mutable_welcome()->set_node_id(added->node + 1);
  answer(*added, frame);
}

void outside_client::send(std::uint64_t id, std::string frame) {
  links_.at(id)->to_node.push_back(std::move(frame));
}

void outside_client::close(std::uint64_t id) {
  abandoned_.push_back(links_.extract(id).mapped());
}

void outside_client::answer(link& to, v1::NodeFrame frame) {
  frame.set_time_ms(world_.now().wall.time_since_epoch().count());
  frame.set_map_version(world_.map_version_of(to.node));
  to.to_client.push_back(frame.SerializeAsString());
}

static void describe_to(troupe::key_layout layout, std::size_t version,
                        v1::Region& out) {
  out.set_map_version(version);
  out.set_base(layout.base);
  out.set_count(layout.count);
  for (unsigned p = 0; p < layout.count; ++p)
    out.add_owners(1 + (p + version) % world::nodes);
  for (unsigned node = 0; node < world::nodes; ++node) {
    auto& host = *out.add_hosts();
    host.set_id(node + 1);
    host.set_address(std::to_string(node));
  }
}

void outside_client::serve(const link_ptr& from) {
  auto bytes = std::move(from->to_node.front());
  from->to_node.pop_front();
  if (from->has_left)
    return;
  v1::ClientFrame frame;
  REQUIRE(from->reader.read(bytes, frame).detail.empty());
  for (auto& request : frame.requests()) {
    v1::NodeFrame reply;
    reply.add_responses()->set_id(request.id());
    if (request.has_describe()) {
      describe_to(world_.map_of(from->node).layout_of({}),
                  world_.map_version_of(from->node),
                  *reply.mutable_responses(0)->mutable_region());
      answer(*from, reply);
      continue;
    }
    auto& batch = request.batch();
    world_.request(
        batch.partition(), troupe::entities::request_kind::batch,
        protocol::to_host_batch(
            batch, batch.calls_size(),
            {caller_, from->reader.client_id(), world_.now().wall, nullptr}),
        [this, from, reply](const outcome& result) mutable {
          auto& response = *reply.mutable_responses(0);
          if (result.code != errc::none)
            protocol::write_error(result.code, {}, *response.mutable_error());
          else
            REQUIRE(protocol::from_host_reply(result.bytes,
                                              *response.mutable_results()));
          answer(*from, reply);
        });
  }
}

bool outside_client::deliver(std::uint64_t id, bool to_node) {
  auto found = links_.find(id);
  if (found == links_.end())
    return false;
  auto one = found->second;
  if ((to_node ? one->to_node : one->to_client).empty())
    return false;
  if (to_node) {
    serve(one);
  } else {
    core_.received(world_.now().steady, id, one->to_client.front());
    one->to_client.pop_front();
  }
  return true;
}

void outside_client::step(bool with_faults) {
  auto& random = world_.random;
  core_.tick(world_.now().steady);
  core_.flush(world_.now().steady);
  if (links_.empty())
    return;
  auto [id, one] = *std::next(links_.begin(),
                              static_cast<long>(random.below(links_.size())));
  auto choice = random.below(with_faults ? 23 : 20);
  if (choice < 20) {
    while (deliver(id, choice % 2 == 0) && random.below(4) > 0)
      ;
  } else if (choice == 20) {
    core_.closed(world_.now().steady, id, {errc::no_owner, "injected", {}});
  } else if (choice == 21 && !std::exchange(one->has_left, true)) {
    v1::NodeFrame frame;
    frame.mutable_goodbye()->set_last_request(one->reader.last_request());
    answer(*one, frame);
  } else {
    for (auto& old : std::exchange(abandoned_, {}))
      while (!old->to_node.empty())
        serve(old);
  }
}

void outside_client::run() {
  for (auto& [id, one] : links_)
    answer(*one, {}); // a heartbeat
  for (bool more = true; std::exchange(more, false);) {
    core_.tick(world_.now().steady);
    core_.flush(world_.now().steady);
    for (auto& [id, one] : std::map{links_})
      while (deliver(id, true) || deliver(id, false))
        more = true;
  }
}

// -- watchers -----------------------------------------------------------------

watchers::watchers(world& in) : world_(in) {
  for (unsigned node = 0; node < world::nodes; ++node)
    hubs_.emplace_back(std::to_string(node), in.map_of(node));
}

void watchers::step() {
  auto& random = world_.random;
  if (all_.size() < 8 && random.below(4) == 0) {
    auto node = static_cast<unsigned>(random.below(world::nodes));
    auto key = ledger::key_of(random.below(ledger::keys));
    all_.push_back({node, key, hubs_[node].add(recorder::name, key)});
  } else if (!all_.empty()) {
    auto& one = all_[random.below(all_.size())];
    hubs_[one.node].resume(one.id);
    if (random.below(4) == 0) { // it goes on at the other node
      hubs_[one.node].remove(one.id);
      one.node = 1 - one.node;
      one.id = hubs_[one.node].add(recorder::name, one.key);
    }
  }
  exchange();
}

void watchers::run() {
  for (auto& one : all_)
    hubs_[one.node].resume(one.id);
  exchange();
}

void watchers::exchange() {
  for (unsigned node = 0; node < world::nodes; ++node) {
    hubs_[node].tick(world_.now().steady);
    for (auto& poll : hubs_[node].take_polls())
      world_.request(
          poll.partition, troupe::entities::request_kind::watch, poll.bytes,
          [this, node, id = poll.id](const outcome& result) {
            auto now = world_.now().steady;
            if (result.code == errc::none)
              deliver(node, hubs_[node].answered(now, id, result.bytes));
            else
              hubs_[node].failed(now, id);
          });
  }
}

void watchers::deliver(unsigned node,
                       const troupe::entities::watch_hub::deliveries& states) {
  for (auto& [id, state] : states)
    for (auto& one : all_)
      if (one.node == node && one.id == id)
        REQUIRE(one.seen.emplace_back().ParseFromString(state->bytes));
}

void watchers::audit(std::map<std::string, Record> records) const {
  auto begins_with = [](const auto& all, const auto& part) {
    return part.size() <= all.size()
           && std::equal(part.begin(), part.end(), all.begin());
  };
  for (auto& one : all_) {
    auto& last = records[one.key];
    REQUIRE_FALSE(one.seen.empty());
    REQUIRE(one.seen.back().ByteSizeLong()
            == last.ByteSizeLong()); // [INV-WATCH-2]
    for (std::size_t i = 0; i < one.seen.size(); ++i) {
      auto& next = i + 1 < one.seen.size() ? one.seen[i + 1] : last;
      REQUIRE(
          begins_with(next.steps(), one.seen[i].steps())); // [INV-WATCH-1,3]
      REQUIRE(begins_with(next.notes(), one.seen[i].notes()));
    }
  }
}

} // namespace probe
