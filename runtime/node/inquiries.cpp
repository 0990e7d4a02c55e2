#include <troupe/runtime/node/inquiries.hpp>

#include <algorithm>
#include <utility>

#include <troupe/cluster/link/types.hpp>
#include <troupe/proto/health.pb.h>

namespace troupe {

inquiries::inquiries(std::function<problems()> own, sender send)
    : own_(std::move(own)), send_(std::move(send)), thread_([this] { run(); }) {
}

void inquiries::ask(const std::vector<node_id>& whom,
                    std::chrono::milliseconds within,
                    std::function<void(findings)> done) {
  round next{clock::now() + within, {}, {}, std::move(done)};
  std::unique_lock guard{mutex_};
  for (auto id : whom) {
    if (stopping_ || !linked_.contains(id))
      continue;
    next.found[id] = std::nullopt;
    if (protocols_[id] >= link::protocol_of_inquiries)
      next.awaited.insert(id);
  }
  if (next.awaited.empty()) {
    guard.unlock();
    return next.done(std::move(next.found));
  }
  proto::Inquiry what;
  what.set_number(++last_number_);
  auto asked = next.awaited;
  rounds_.emplace(what.number(), std::move(next));
  guard.unlock();
  changed_.notify_one();
  for (auto id : asked)
    send_(id, frame_kind::inquiry, what.SerializeAsString());
}

void inquiries::stop() {
  {
    std::lock_guard guard{mutex_};
    stopping_ = true;
  }
  changed_.notify_one();
  if (thread_.joinable())
    thread_.join();
}

void inquiries::greeted(node_id peer, std::uint32_t protocol) {
  std::lock_guard guard{mutex_};
  protocols_[peer] = protocol;
}

void inquiries::connected(node_id peer) {
  std::lock_guard guard{mutex_};
  linked_.insert(peer);
}

// What was on its way is lost with the connection.
void inquiries::disconnected(node_id peer) {
  std::lock_guard guard{mutex_};
  linked_.erase(peer);
  askers_.erase(peer);
  for (auto& [number, one] : rounds_)
    one.awaited.erase(peer);
  changed_.notify_one();
}

void inquiries::receive(node_id from, frame_kind kind,
                        std::string_view payload) {
  auto parses = [payload](auto& into) {
    return into.ParseFromArray(payload.data(),
                               static_cast<int>(payload.size()));
  };
  std::lock_guard guard{mutex_};
  if (proto::Inquiry x; kind == frame_kind::inquiry && parses(x))
    askers_[from] = std::max(askers_[from], x.number());
  if (proto::Findings x; kind == frame_kind::findings && parses(x)) {
    problems all;
    for (auto& one : x.problems())
      all.push_back({one.urgent(), one.what(), one.step(), one.remark()});
    for (auto& [number, one] : rounds_)
      if (number <= x.number() && one.awaited.erase(from) > 0)
        one.found[from] = all;
  }
  changed_.notify_one();
}

void inquiries::run() {
  std::unique_lock guard{mutex_};
  while (!stopping_ || !rounds_.empty()) {
    auto now = clock::now();
    auto over = std::ranges::find_if(rounds_, [&](auto& one) {
      return stopping_ || one.second.awaited.empty() || one.second.end <= now;
    });
    if (over != rounds_.end()) {
      auto ended = std::move(rounds_.extract(over).mapped());
      guard.unlock();
      ended.done(std::move(ended.found));
      guard.lock();
    } else if (!askers_.empty()) {
      auto askers = std::exchange(askers_, {});
      guard.unlock();
      answer(askers);
      guard.lock();
    } else if (rounds_.empty()) {
      changed_.wait(guard);
    } else {
      auto first = clock::time_point::max();
      for (auto& [number, one] : rounds_)
        first = std::min(first, one.end);
      changed_.wait_until(guard, first);
    }
  }
}

void inquiries::answer(const std::map<node_id, std::uint64_t>& askers) {
  proto::Findings out;
  for (auto& one : own_()) {
    auto& row = *out.add_problems();
    row.set_urgent(one.urgent);
    row.set_what(one.what);
    row.set_step(one.step);
    row.set_remark(one.remark);
  }
  for (auto& [id, number] : askers) {
    out.set_number(number);
    send_(id, frame_kind::findings, out.SerializeAsString());
  }
}

} // namespace troupe
