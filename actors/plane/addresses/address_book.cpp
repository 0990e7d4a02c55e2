#include <troupe/actors/plane/addresses/address_book.hpp>

#include <stdexcept>
#include <utility>

#include <troupe/actors/payload/payload.hpp>
#include <troupe/actors/plane/addresses/remote_sender.hpp>
#include <troupe/actors/plane/message/data_frames.hpp>
#include <troupe/actors/plane/slots/slot_driver.hpp>
#include <troupe/cluster/node/frame_order.hpp>
#include <troupe/cluster/topic/partition_hubs.hpp>

namespace troupe {

static node_start home_of(const Address& address) {
  return {node_id{address.node()}, incarnation{address.incarnation()}};
}

class address_book::codec final : public handle_codec {
public:
  explicit codec(address_book& book)
      : book_(book), lifetime_(book.node_.lifetime()) {}

  payload_result<Address> encode(const caf::strong_actor_ptr& actor) override {
    return actor ? book_.address_of(actor) : Address{};
  }

  // A handle that returns to its node equals the original.
  caf::strong_actor_ptr decode(const Address& address) override {
    rundown::use node{*lifetime_};
    if (!node || !book_.node_.is_attached()
        || address.cluster() != book_.node_.cfg().cluster)
      return nullptr;
    auto local = home_of(address) == book_.self()
                     ? book_.senders().find(address.actor())
                     : nullptr;
    return local ? local : book_.resolve(address);
  }

private:
  address_book& book_;
  const std::shared_ptr<rundown> lifetime_; // of the node
};

address_book::address_book(slot_driver& slots)
    : node_(slots.node),
      slots_(slots),
      handles_(std::make_shared<codec>(*this)) {
  handle_codec::add(node_.system(), handles_);
  senders_->report_exits(
      [this, lifetime = node_.lifetime()](auto actor, auto& who, auto& reason) {
        if (rundown::use node{*lifetime})
          actor_ended(actor, who, reason);
      });
}

node_start address_book::self() const {
  return {node_.cfg().self, node_.cfg().started};
}

Address address_book::address_of(const caf::strong_actor_ptr& actor) {
  if (!actor)
    throw std::invalid_argument{"a null handle has no address"};
  if (!node_.is_attached())
    throw std::logic_error{
        "an actor has an address only after its node's start"};
  auto* remote = remote_sender::of(actor);
  auto home = remote ? remote->origin() : self();
  Address out;
  out.set_cluster(node_.cfg().cluster);
  out.set_node(home.node.value);
  out.set_incarnation(home.started.value);
  out.set_actor(remote ? remote->sender()
                       : senders_->remember(node_.system(), actor));
  return out;
}

// The stand-in for no node refuses all messages, and is down at once.
caf::strong_actor_ptr address_book::resolve(const Address& address) {
  if (!node_.is_attached())
    throw std::logic_error{"a node resolves addresses only after its start"};
  bool is_ours = address.cluster() == node_.cfg().cluster
                 && address.actor() != 0
                 && !topics::partition_of_hub(node_id{address.node()});
  return stand_in(is_ours ? home_of(address) : node_start{},
                  is_ours ? address.actor() : 1);
}

void address_book::set_ended_starts(std::map<node_id, incarnation> ended) {
  std::lock_guard guard{mutex_};
  ended_ = std::move(ended);
}

// A node that the others count as down still has its own actors.
bool address_book::is_gone(node_start node) const {
  if (node.node == self().node)
    return node != self();
  std::lock_guard guard{mutex_};
  auto found = ended_.find(node.node);
  return !node || (found != ended_.end() && node.started <= found->second);
}

// -- the monitor's node -------------------------------------------------------

void address_book::monitor(node_start home, std::uint64_t actor) {
  if (is_gone(home))
    return senders_->end_stand_in(home, actor,
                                  caf::exit_reason::remote_link_unreachable);
  if (actor == 0) // it stands for anonymous senders, and ends with their node
    return;
  if (home == self())
    return watch(home, home, actor);
  proto::Monitor request;
  request.set_incarnation(home.started.value);
  request.set_actor(actor);
  node_.send(home.node, frame_kind::monitor, link::frame_class::reserved,
             order_of(frame_kind::monitor), request);
}

void address_book::monitor_again(node_id home) {
  for (auto [node, actor] : senders_->monitored_stand_ins())
    if (node.node == home)
      monitor(node, actor);
}

void address_book::on_down(node_id from, std::string_view frame) {
  proto::Monitor ended;
  auto payload = read_header(frame, ended);
  if (!payload)
    return node_.count_malformed();
  auto decoded = decode_message(node_.system(), *payload);
  auto* reason = std::get_if<caf::message>(&decoded);
  senders_->end_stand_in({from, incarnation{ended.incarnation()}},
                         ended.actor(),
                         reason && reason->match_elements<caf::error>()
                             ? reason->get_as<caf::error>(0)
                             : caf::error{caf::exit_reason::unknown});
}

// -- the actor's node ---------------------------------------------------------

void address_book::on_monitor(node_start from, std::string_view frame) {
  proto::Monitor request;
  if (!read_header(frame, request))
    return node_.count_malformed();
  watch(from, {self().node, incarnation{request.incarnation()}},
        request.actor());
}

void address_book::watch(node_start watcher, node_start home,
                         std::uint64_t actor) {
  if (home != self())
    send_down(watcher, home, actor, caf::exit_reason::remote_link_unreachable);
  else if (!senders_->add_watcher(actor, watcher))
    send_down(watcher, home, actor, caf::exit_reason::unknown);
}

void address_book::actor_ended(std::uint64_t actor,
                               const sender_table::watchers& who,
                               const caf::error& reason) {
  if (who.is_subscriber)
    on_subscriber_exit(actor);
  if (who.nodes)
    for (auto node : *who.nodes)
      send_down(node, self(), actor, reason);
}

void address_book::send_down(node_start to, node_start home,
                             std::uint64_t actor, const caf::error& reason) {
  if (to == self())
    return senders_->end_stand_in(home, actor, reason);
  proto::Monitor ended;
  ended.set_incarnation(home.started.value);
  ended.set_actor(actor);
  // A large text would not fit into a frame.
  constexpr std::size_t reason_bytes_max = 4096;
  std::string payload;
  encode_payload(node_.system(), caf::make_message(reason), 0, payload);
  if (payload.size() > reason_bytes_max) {
    payload.clear();
    encode_payload(
        node_.system(),
        caf::make_message(caf::error{reason.code(), reason.category()}), 0,
        payload);
  }
  node_.send(to.node, frame_kind::down, link::frame_class::reserved,
             order_of(frame_kind::down), ended, payload);
}

} // namespace troupe
