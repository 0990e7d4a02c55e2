#include <troupe/runtime/node/telemetry/inquiries.hpp>

#include <algorithm>
#include <utility>

#include <boost/algorithm/string/replace.hpp>

#include <troupe/actors/scheduling/thread_name.hpp>

namespace troupe {

inquiries::inquiries(std::function<problems()> own, sender send,
                     activity_reader activity)
    : own_(std::move(own)),
      send_(std::move(send)),
      activity_(std::move(activity)),
      thread_([this] { run(); }) {
}

void inquiries::ask(const std::vector<node_id>& whom,
                    std::chrono::milliseconds within,
                    std::function<void(findings)> done) {
  begin_round({}, whom, within, [done = std::move(done)](const answers& all) {
    findings out;
    for (auto& [id, answer] : all) {
      auto& found = out[id];
      if (!answer)
        continue;
      found.emplace();
      for (auto& one : answer->problems())
        found->push_back(
            {one.urgent(),
             one.quote().empty() ? one.what() : one.what_with_quote(),
             one.step(), one.remark(), one.id(), one.subject(), one.quote(),
             one.quoted_region()});
    }
    done(std::move(out));
  });
}

void inquiries::ask_activity(const proto::ActivityQuery& query,
                             std::chrono::milliseconds within,
                             std::function<void(activities)> done) {
  proto::Inquiry what;
  *what.mutable_activity() = query;
  std::unique_lock guard{mutex_};
  std::vector whom(linked_.begin(), linked_.end());
  guard.unlock();
  begin_round(what, whom, within, [done = std::move(done)](const answers& all) {
    activities out;
    for (auto& [id, answer] : all)
      if (answer && answer->has_activity())
        out[id] = answer->activity();
    done(std::move(out));
  });
}

void inquiries::begin_round(proto::Inquiry what,
                            const std::vector<node_id>& whom,
                            std::chrono::milliseconds within,
                            std::function<void(answers)> done) {
  round next{
      what.has_activity(), clock::now() + within, {}, {}, std::move(done)};
  std::unique_lock guard{mutex_};
  for (auto id : whom) {
    if (stopping_ || !linked_.contains(id))
      continue;
    next.found[id] = std::nullopt;
    next.awaited.insert(id);
  }
  if (next.awaited.empty()) {
    guard.unlock();
    return next.done(std::move(next.found));
  }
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
  if (proto::Inquiry x; kind == frame_kind::inquiry && parses(x)) {
    constexpr std::size_t queries_max = 256;
    if (!x.has_activity() || !activity_)
      askers_[from] = std::max(askers_[from], x.number());
    else if (activity_queries_.size() < queries_max)
      activity_queries_.emplace_back(from, std::move(x));
  }
  if (proto::Findings x; kind == frame_kind::findings && parses(x)) {
    for (auto& [number, one] : rounds_) {
      bool is_answer = one.is_for_activity || x.has_activity()
                           ? number == x.number()
                           : number <= x.number();
      if (is_answer && one.awaited.erase(from) > 0)
        one.found[from] = x;
    }
  }
  changed_.notify_one();
}

void inquiries::run() {
  name_thread("troupe.inquiry");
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
    } else if (!activity_queries_.empty()) {
      auto [from, query] = std::move(activity_queries_.front());
      activity_queries_.pop_front();
      guard.unlock();
      proto::Findings out;
      out.set_number(query.number());
      *out.mutable_activity() = activity_(query.activity());
      send_(from, frame_kind::findings, out.SerializeAsString());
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
    row.set_id(one.id);
    row.set_subject(one.subject);
    if (!one.quote.empty()) {
      boost::replace_all(*row.mutable_what(), one.quote,
                         management::hidden_text);
      row.set_what_with_quote(one.what);
      row.set_quote(one.quote);
      row.set_quoted_region(one.quoted_region);
    }
  }
  for (auto& [id, number] : askers) {
    out.set_number(number);
    send_(id, frame_kind::findings, out.SerializeAsString());
  }
}

} // namespace troupe
