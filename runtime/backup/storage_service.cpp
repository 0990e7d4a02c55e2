#include <troupe/runtime/backup/storage_service.hpp>

#include <troupe/cluster/node/frame_order.hpp>
#include <troupe/runtime/backup/cluster_cut.hpp>
#include <troupe/runtime/backup/step_runner.hpp>
#include <troupe/runtime/support/boot_clock.hpp>
#include <troupe/runtime/support/work_queue.hpp>

namespace troupe {

namespace {

template <class F>
proto::StorageReply reply_or_error(F step) try {
  return step();
} catch (const std::exception& error) {
  proto::StorageReply reply;
  reply.set_error(error.what());
  reply.set_may_retry(dynamic_cast<const backup::temporary_error*>(&error)
                      != nullptr);
  return reply;
}

proto::StorageRequest parse_storage_request(const std::string& bytes) {
  proto::StorageRequest request;
  if (!request.ParseFromString(bytes))
    throw std::runtime_error{"the body is not a troupe.proto.StorageRequest"};
  return request;
}

} // namespace

class storage_service::workers {
public:
  workers(const surroundings& in, const storage_service& service)
      : service_(service),
        node_{in.actors, in.log, in.links, is_stopping_},
        last_id_(in.actors.plane().cfg().started.value << 40) {}

  ~workers() {
    is_stopping_ = true;
    if (auto* applier = node_.log.applier())
      applier->records().store().cancel_compaction();
    callers_.stop();
    give_up("the node is stopping", [](auto&) { return true; });
  }

  void request(std::string bytes, std::function<void(std::string)> done) {
    callers_.give([this, bytes = std::move(bytes), done = std::move(done)] {
      auto answer = [done](const proto::StorageReply& reply) {
        done(reply.SerializeAsString());
      };
      auto refusal = reply_or_error([&] {
        route(parse_storage_request(bytes), answer);
        return proto::StorageReply{};
      });
      if (!refusal.error().empty())
        answer(refusal);
    });
  }

  void receive(node_id from, frame_kind kind, std::string bytes) {
    if (kind == frame_kind::storage_reply)
      return complete(from, bytes);
    steps_.give([this, from, bytes = std::move(bytes)] {
      proto::StorageRequest request;
      auto reply = reply_or_error(
          [&] { return runner_.run(request = parse_storage_request(bytes)); });
      reply.set_id(request.id());
      send(from, frame_kind::storage_reply, reply.SerializeAsString());
    });
  }

  void disconnected(node_id peer) {
    give_up("the connection to the node was lost",
            [peer](auto& one) { return one.to == peer; });
  }

  void tick() {
    steps_.give([this] { runner_.expire(); });
    callers_.give([this] {
      reply_or_error([this] {
        give_up_absent();
        return proto::StorageReply{};
      });
    });
  }

private:
  using completion = std::function<void(proto::StorageReply)>;
  struct pending_step {
    node_id to;
    incarnation process;
    boot_time deadline;
    completion done;
  };

  // Each piece of a backup is a request, and the map may be large.
  const shard_map& recent_map(boot_time age_max) {
    if (boot_now() - map_read_at_ >= age_max) {
      map_ = node_.view().map;
      map_read_at_ = boot_now();
    }
    return map_;
  }

  proto::StorageReply cut(const proto::StorageRequest& request) try {
    return cut_cluster(node_, request, std::bind_front(&workers::ask, this));
  } catch (const backup::no_cut& why) {
    service_.on_no_cut_(why.what());
    throw;
  }

  void route(const proto::StorageRequest& request, completion done) {
    auto& map =
        recent_map(std::chrono::milliseconds{request.has_piece() ? 250 : 0});
    if (request.step() == proto::StorageRequest::CUT)
      return done(cut(request));
    auto to = request.node() == 0 ? node_.id() : node_id{request.node()};
    if (!map.is_up(to))
      throw backup::temporary_error{"the node is not up"};
    start(to, request, std::move(done));
  }

  void start(node_id to, proto::StorageRequest request, completion done) {
    auto* record = map_.node(to);
    std::unique_lock guard{mutex_};
    request.set_id(++last_id_);
    pending_[last_id_] = {to, record ? record->incarnation : incarnation{},
                          boot_now() + std::chrono::seconds{100},
                          std::move(done)};
    guard.unlock();
    send(to, frame_kind::storage_request, request.SerializeAsString());
  }

  std::future<proto::StorageReply> ask(node_id to,
                                       proto::StorageRequest request) {
    auto reply = std::make_shared<std::promise<proto::StorageReply>>();
    start(to, std::move(request),
          [reply](auto answer) { reply->set_value(std::move(answer)); });
    return reply->get_future();
  }

  void give_up(const char* reason,
               const std::function<bool(const pending_step&)>& is_lost) {
    proto::StorageReply lost;
    lost.set_error(reason);
    lost.set_may_retry(true);
    std::lock_guard guard{mutex_};
    std::erase_if(pending_, [&](auto& one) {
      if (!is_lost(one.second))
        return false;
      one.second.done(lost);
      return true;
    });
  }

  void give_up_absent() {
    if (std::lock_guard guard{mutex_}; pending_.empty())
      return;
    auto& map = recent_map({});
    give_up("the node has not answered", [&](auto& one) {
      return one.deadline < boot_now() || !map.is_up(one.to)
             || map.node(one.to)->incarnation != one.process;
    });
  }

  void complete(node_id from, const std::string& bytes) {
    proto::StorageReply reply;
    if (!reply.ParseFromString(bytes))
      return;
    std::lock_guard guard{mutex_};
    if (auto found = pending_.find(reply.id());
        found != pending_.end() && found->second.to == from)
      pending_.extract(found).mapped().done(std::move(reply));
  }

  void send(node_id to, frame_kind kind, std::string bytes) {
    if (to == node_.id())
      return receive(to, kind, std::move(bytes));
    std::array parts{std::string_view{bytes}};
    node_.links.send(to,
                     {link::frame_class::reserved,
                      static_cast<std::uint8_t>(kind), order_of(kind), parts});
  }

  const storage_service& service_;
  std::atomic<bool> is_stopping_{false};
  const backup::local_node node_;
  backup::step_runner runner_{node_};
  std::mutex mutex_; // guards the next two
  std::uint64_t last_id_;
  std::map<std::uint64_t, pending_step> pending_;
  shard_map map_{0}; // for `callers_`, as is the next
  boot_time map_read_at_{};
  work_queue steps_{"troupe.backup"};
  work_queue callers_{"troupe.backup"}; // routes requests, and waits for cuts
};

storage_service::storage_service(
    std::function<void(const std::string&)> on_no_cut)
    : on_no_cut_(std::move(on_no_cut)) {
}
storage_service::~storage_service() = default;

void storage_service::start(surroundings in) {
  std::lock_guard guard{mutex_};
  in_.emplace(in);
}

void storage_service::stop() {
  std::unique_ptr<workers> ending; // is destroyed without the lock
  std::lock_guard guard{mutex_};
  in_.reset();
  ending.swap(workers_);
}

auto storage_service::running() -> workers* {
  if (in_ && !workers_)
    workers_ = std::make_unique<workers>(*in_, *this);
  return workers_.get();
}

bool storage_service::request(std::string bytes,
                              std::function<void(std::string)> done) {
  std::lock_guard guard{mutex_};
  if (running())
    workers_->request(std::move(bytes), std::move(done));
  return workers_ != nullptr;
}

void storage_service::receive(node_id from, frame_kind kind,
                              std::string_view payload) {
  if (std::lock_guard guard{mutex_}; running())
    workers_->receive(from, kind, std::string{payload});
}

void storage_service::disconnected(node_id peer) {
  if (std::lock_guard guard{mutex_}; workers_)
    workers_->disconnected(peer);
}

void storage_service::tick() {
  if (std::lock_guard guard{mutex_}; workers_)
    workers_->tick();
}

} // namespace troupe
