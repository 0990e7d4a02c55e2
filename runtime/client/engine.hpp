#pragma once

#include <atomic>
#include <condition_variable>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include <boost/asio/steady_timer.hpp>

#include <troupe/cluster/client/client_core.hpp>
#include <troupe/runtime/client/client_port.hpp>
#include <troupe/runtime/client/node_socket.hpp>

namespace troupe::clients {

/// Runs a `client_core` on a thread of its own. Calls reach the core through an
/// inbox, so callbacks never enter it, and calls made together share a batch.
///
/// Threads: any for `client_port`; its own for the rest.
class engine final : public client_port,
                     private ports,
                     public std::enable_shared_from_this<engine> {
public:
  explicit engine(client_options options);

  void run();

  errc start(entities::call&& request) override;
  void start_and_wait(entities::call&& request) override;
  std::string_view intern(std::string_view region) override;
  std::shared_ptr<const std::atomic<bool>>
  watch(std::string_view region, std::string_view key,
        watch_function callback) override;
  std::shared_ptr<const std::atomic<bool>>
  subscribe(entities::call request, item_function callback) override;
  void close() override;

private:
  struct watcher {
    std::string region;
    std::string key;
    watch_function callback; // or an `item_function`
    std::optional<v1::Subscribe> subscription{};
    std::recursive_mutex running{}; // held by the callback and by a cancel
    bool is_cancelled = false;
    std::atomic<bool> is_stale{true};
  };
  struct new_call {
    entities::call request;
    time made_at;
  };

  void dial(link_id link, const std::string& address) override;
  void send(link_id link, std::string frame) override;
  void close(link_id link) override;
  void finished(entities::call& request, std::size_t bytes,
                const entities::outcome& result) override;
  void watched(watch_id watch, bool stored,
               const entities::outcome& state) override;
  void published(watch_id watch, const v1::Item& item) override;
  void stale_changed(watch_id watch, bool is_stale) override;

  bool is_own_thread() const {
    return std::this_thread::get_id() == thread_id_;
  }
  std::shared_ptr<const std::atomic<bool>> open(std::shared_ptr<watcher> one);
  errc submit(entities::call&& request, bool may_wait);
  errc refuse(std::unique_lock<std::mutex> guard, entities::call&& request,
              failure why);
  void complete(const entities::call& request, const entities::outcome& result);
  void report(const client_failure& what) const;
  void post_flush();
  void flush();
  void schedule_tick(time at);
  void stop();

  const client_options options_;
  const credentials credentials_;
  boost::asio::io_context context_{1};
  std::thread thread_;
  std::atomic<std::thread::id> thread_id_;

  // Of its own thread.
  client_core core_;
  boost::asio::steady_timer timer_{context_};
  time next_tick_ = time::max();
  std::map<link_id, std::shared_ptr<node_socket>> sockets_;
  std::map<watch_id, std::shared_ptr<watcher>> watchers_;
  std::vector<new_call> taken_;
  bool is_stopped_ = false;

  std::atomic<watch_id> last_watch_{0};
  std::atomic<bool> flush_posted_{false};
  std::mutex mutex_; // guards the rest
  std::condition_variable has_room_;
  std::vector<new_call> inbox_;
  std::set<std::string, std::less<>> regions_;
  std::size_t calls_ = 0;
  std::size_t call_bytes_ = 0;
  bool is_closing_ = false;
  long late_refusals_left_ = 1L << 20;
};

} // namespace troupe::clients
