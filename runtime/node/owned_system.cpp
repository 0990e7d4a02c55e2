#include <troupe/runtime/node/owned_system.hpp>

#include <chrono>
#include <condition_variable>
#include <mutex>
#include <optional>
#include <thread>

#include <caf/logger.hpp>
#include <caf/thread_hook.hpp>

#include <troupe/actors/error.hpp>
#include <troupe/actors/scheduling/module.hpp>

namespace troupe {

struct owned_system::parts {
  class thread_counter final : public caf::thread_hook {
  public:
    explicit thread_counter(parts* of) : of_(*of) {}
    void init(caf::actor_system&) override {}
    void thread_started() override {
      of_.change([&] { ++of_.threads; });
    }
    void thread_terminates() override {
      of_.change([&] { --of_.threads; });
    }

  private:
    parts& of_;
  };

  template <class F>
  void change(F f) {
    std::lock_guard guard{mutex};
    f();
    changed.notify_all();
  }

  std::mutex mutex; // guards the next two
  int threads = 0;
  bool has_ended = false;
  std::condition_variable changed;
  caf::actor_system_config config;
  std::optional<caf::actor_system> system;
};

owned_system::owned_system(
    const std::function<void(caf::actor_system_config&)>& configure)
    : parts_(std::make_shared<parts>()) {
  auto& config = parts_->config;
  config.load<module>();
  add_error_category(config); // also if the module is replaced
  if (configure)
    configure(config);
  // Last, so that a thread has run the program's hooks when it counts as ended.
  config.add_thread_hook<parts::thread_counter>(parts_.get());
  parts_->system.emplace(config);
}

owned_system::~owned_system() {
  constexpr std::chrono::milliseconds last_steps{100};
  release_thread();
  std::thread ending{[all = parts_] {
    all->system.reset();
    all->change([&] { all->has_ended = true; });
  }};
  std::unique_lock guard{parts_->mutex};
  auto has_ended = [&] { return parts_->has_ended; };
  do
    parts_->changed.wait(guard,
                         [&] { return has_ended() || parts_->threads == 0; });
  while (!parts_->changed.wait_for(guard, last_steps, has_ended)
         && parts_->threads > 0);
  has_ended() ? ending.join() : ending.detach();
}

caf::actor_system& owned_system::get() const {
  return *parts_->system;
}

void owned_system::release_thread() const {
  if (caf::logger::current_logger() == &get().logger())
    CAF_SET_LOGGER_SYS(nullptr);
}

} // namespace troupe
