#include <troupe/runtime/ctl/data/storage_client.hpp>

#include <future>
#include <random>
#include <thread>

#include <troupe/runtime/backup/command_timeout.hpp>

namespace troupe::ctl {

bool is_denied(const failure& error) {
  auto body = json::parse(error.json, nullptr, false);
  auto code = body.is_object() ? text_of(body, "error") : "";
  return code == "unauthenticated" || code == "forbidden";
}

storage_client::storage_client(session& with, std::string hint)
    : with_(with), hint_(std::move(hint)), session_(std::random_device{}()) {
}

// A backup must soon notice a node that has frozen, in any of its steps.
session::milliseconds storage_client::timeout_of(step::Step next) const {
  using namespace std::chrono_literals;
  if (next == step::FINISH)
    return with_.request_timeout();
  bool is_short = next == step::DESCRIBE || next == step::COMMAND
                  || next == step::CUT || next == step::READ;
  return is_short ? troupe::backup::command_timeout + 2s : 125s;
}

proto::StorageReply storage_client::ask(step::Step next, node_id node,
                                        proto::StorageRequest request) {
  if (is_cancelled_ && *is_cancelled_)
    throw failure{exit_code::refused, "another step has failed"};
  if (next == step::CUT)
    ++session_; // late steps of an earlier attempt must not count
  request.set_step(next);
  request.set_node(node.value);
  request.set_session(session_);
  proto::StorageReply reply;
  auto bytes = with_.node().post(
      "/v1/storage", request.SerializeAsString(), timeout_of(next),
      next == step::FINISH ? effect::none : effect::some);
  if (!reply.ParseFromString(bytes)
      || (reply.has_map() && !map_.restore(reply.map())))
    throw failure{exit_code::refused,
                  "cannot read the answer of " + with_.node().where(),
                  "use the same release as the cluster"};
  if (reply.error().empty())
    return reply;
  auto text = (node ? "on " + map_.name_of(node) + ", " : "") + reply.error();
  if (reply.may_retry())
    throw temporary_failure{{exit_code::refused, text, hint_}};
  throw failure{exit_code::refused, text, hint_};
}

std::uint64_t storage_client::command(const proto::MapCommand& command) {
  proto::StorageRequest request;
  *request.mutable_command() = command;
  auto version = ask(step::COMMAND, {}, request).map_version();
  wait_for("the map", [&] { return map_.version().value >= version; });
  return version;
}

void storage_client::wait_for(const std::string& subject,
                              const std::function<bool()>& holds) {
  auto deadline = client::clock::now() + with_.wait_timeout();
  auto refresh = [&] {
    try {
      ask(step::DESCRIBE);
      return true;
    } catch (const temporary_failure&) {
      return false; // such as an election
    }
  };
  while (!refresh() || !holds()) {
    if (client::clock::now() > deadline)
      throw failure{exit_code::deadline, "timed out waiting for " + subject,
                    "check troupectl health"};
    std::this_thread::sleep_for(std::chrono::milliseconds{200});
  }
}

void storage_client::for_each_node(
    const std::set<node_id>& nodes,
    const std::function<void(storage_client&, node_id)>& work,
    const std::function<void()>& report) {
  std::atomic<bool> has_failed{false};
  std::vector<std::future<void>> running;
  running.reserve(nodes.size());
  for (auto node : nodes)
    running.push_back(
        std::async(std::launch::async,
                   [&, node, own = with_.fork(), map = map_]() mutable {
                     storage_client lane{own, hint_};
                     lane.session_ = session_;
                     lane.map_ = std::move(map);
                     lane.is_cancelled_ = &has_failed;
                     try {
                       work(lane, node);
                     } catch (...) {
                       if (!has_failed.exchange(true))
                         throw;
                     }
                   }));
  for (auto& one : running) {
    while (one.wait_for(std::chrono::seconds{1}) == std::future_status::timeout)
      report();
    one.get();
  }
}

std::vector<node_id> storage_client::running_nodes() const {
  std::vector<node_id> running;
  for (auto& [id, node] : map_.nodes())
    if (node.liveness == liveness::up)
      running.push_back(id);
  return running;
}

} // namespace troupe::ctl
