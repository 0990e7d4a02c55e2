#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include <troupe/cluster/ids.hpp>
#include <troupe/cluster/node/frame_kind.hpp>
#include <troupe/proto/health.pb.h>
#include <troupe/runtime/management/health.hpp>

namespace troupe {

/// Asks other nodes for their problems or activity, and answers them. Nothing
/// is sent or looked at while nobody asks.
///
/// Threads: any. One of its own looks at this node, since neither the links'
///          nor the workers may be needed for that.
class inquiries {
public:
  using problems = std::vector<management::problem>;
  /// Nothing: that node has not answered in time. Those without a connection
  /// are left out.
  using findings = std::map<node_id, std::optional<problems>>;
  using activities = std::map<node_id, proto::NodeActivity>;
  using activity_reader =
      std::function<proto::NodeActivity(const proto::ActivityQuery&)>;
  using sender = std::function<void(node_id, frame_kind, std::string_view)>;

  inquiries(std::function<problems()> own, sender send,
            activity_reader activity = {});
  inquiries(const inquiries&) = delete;
  inquiries& operator=(const inquiries&) = delete;
  inquiries(inquiries&&) = delete;
  inquiries& operator=(inquiries&&) = delete;
  ~inquiries() { stop(); }

  /// `done` is called once, from any thread, perhaps before this returns.
  void ask(const std::vector<node_id>& whom, std::chrono::milliseconds within,
           std::function<void(findings)> done);
  /// The same for the activity of all connected nodes that report it.
  void ask_activity(const proto::ActivityQuery& query,
                    std::chrono::milliseconds within,
                    std::function<void(activities)> done);
  /// Who waits gets what has come. Nothing is sent or looked at afterwards.
  void stop();

  // -- from the links ---------------------------------------------------------
  void connected(node_id peer);
  void disconnected(node_id peer);
  void receive(node_id from, frame_kind kind, std::string_view payload);

private:
  using clock = std::chrono::steady_clock;
  using answers = std::map<node_id, std::optional<proto::Findings>>;
  struct round {
    bool is_for_activity;
    clock::time_point end;
    std::set<node_id> awaited;
    answers found;
    std::function<void(answers)> done;
  };

  void begin_round(proto::Inquiry what, const std::vector<node_id>& whom,
                   std::chrono::milliseconds within,
                   std::function<void(answers)> done);
  void run();
  void answer(const std::map<node_id, std::uint64_t>& askers);

  const std::function<problems()> own_;
  const sender send_;
  const activity_reader activity_;
  std::mutex mutex_; // guards all but the thread
  std::condition_variable changed_;
  std::set<node_id> linked_;
  std::uint64_t last_number_ = 0;
  std::map<std::uint64_t, round> rounds_;
  std::map<node_id, std::uint64_t> askers_; // the last number of each
  std::deque<std::pair<node_id, proto::Inquiry>> activity_queries_;
  bool stopping_ = false;
  std::thread thread_;
};

} // namespace troupe
