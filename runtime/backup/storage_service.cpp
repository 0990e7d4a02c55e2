#include <troupe/runtime/backup/storage_service.hpp>

#include <troupe/cluster/node/frame_order.hpp>
#include <troupe/runtime/backup/cluster_cut.hpp>
#include <troupe/runtime/backup/step_runner.hpp>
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
  explicit workers(const surroundings& in)
      : node_{in.actors, in.log, in.links, is_stopping_},
        last_id_(in.actors.plane().cfg().started.value << 40) {}

  ~workers() {
    is_stopping_ = true;
    if (auto* applier = node_.log.applier())
      applier->records().store().cancel_compaction();
  }

  void request(std::string bytes, std::function<void(std::string)> done) {
    callers_.give([this, bytes = std::move(bytes), done = std::move(done)] {
      done(reply_or_error([&] {
             return route(parse_storage_request(bytes));
           }).SerializeAsString());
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
    proto::StorageReply lost;
    lost.set_error("the connection to the node was lost");
    lost.set_may_retry(true);
    std::lock_guard guard{mutex_};
    for (auto& [id, waiting] : std::exchange(pending_[peer], {}))
      waiting.set_value(lost);
  }

  void tick() {
    steps_.give([this] { runner_.expire(); });
  }

private:
  proto::StorageReply route(const proto::StorageRequest& request) {
    auto view = node_.view();

    if (view.map.level() < map_level_backups)
      throw std::runtime_error{
          "the cluster's map is at level " + std::to_string(view.map.level())
          + "; upgrade all nodes, then: troupectl upgrade finish"};
    if (request.step() == proto::StorageRequest::CUT)
      return cut_cluster(node_, request, std::bind_front(&workers::ask, this));
    auto to = request.node() == 0 ? node_.id() : node_id{request.node()};
    auto is_gone = [&](const shard_map& now) {
      return !now.is_up(to)
             || now.node(to)->incarnation != view.map.node(to)->incarnation;
    };
    if (is_gone(view.map))
      throw backup::temporary_error{"the node is not up"};
    auto reply = ask(to, request);
    node_.wait_until(std::chrono::seconds{100}, [&] {
      return reply.wait_for(std::chrono::milliseconds{250})
                 == std::future_status::ready
             || is_gone(node_.view().map);
    });
    return node_.await(std::move(reply), {}, "the node");
  }

  std::future<proto::StorageReply> ask(node_id to,
                                       proto::StorageRequest request) {
    std::unique_lock guard{mutex_};
    request.set_id(++last_id_);
    auto reply = pending_[to][last_id_].get_future();
    guard.unlock();
    send(to, frame_kind::storage_request, request.SerializeAsString());
    return reply;
  }

  void complete(node_id from, const std::string& bytes) {
    proto::StorageReply reply;
    if (!reply.ParseFromString(bytes))
      return;
    std::lock_guard guard{mutex_};
    if (auto waiting = pending_[from].extract(reply.id()))
      waiting.mapped().set_value(std::move(reply));
  }

  void send(node_id to, frame_kind kind, std::string bytes) {
    if (to == node_.id())
      return receive(to, kind, std::move(bytes));
    std::array parts{std::string_view{bytes}};
    node_.links.send(to,
                     {link::frame_class::reserved,
                      static_cast<std::uint8_t>(kind), order_of(kind), parts});
  }

  std::atomic<bool> is_stopping_{false};
  const backup::local_node node_;
  backup::step_runner runner_{node_};
  std::mutex mutex_; // guards the next two
  std::uint64_t last_id_;
  std::map<node_id, std::map<std::uint64_t, std::promise<proto::StorageReply>>>
      pending_;
  work_queue steps_;
  work_queue callers_; // waits for steps, here and on other nodes
};

storage_service::storage_service() = default;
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
    workers_ = std::make_unique<workers>(*in_);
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
