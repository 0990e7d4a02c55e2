#include <troupe/actors/partition/handler_watch.hpp>

#include <mutex>

namespace troupe {

// Threads may end later than static objects: this one has nothing to destroy.
struct threads_at_work {
  std::mutex mutex; // guards what follows, and what each says of its mark
  watched_thread* first = nullptr;

  void add(watched_thread& x) {
    std::lock_guard guard{mutex};
    x.next_ = first;
    if (first)
      first->before_ = &x;
    first = &x;
  }

  void remove(watched_thread& x) {
    std::lock_guard guard{mutex};
    (x.before_ ? x.before_->next_ : first) = x.next_;
    if (x.next_)
      x.next_->before_ = x.before_;
  }

  std::vector<long_handler> look(std::chrono::nanoseconds limit) {
    std::vector<long_handler> out;
    auto now = std::chrono::steady_clock::now();
    std::lock_guard guard{mutex};
    for (auto* one = first; one; one = one->next_) {
      if (!one->slot_.is_same())
        one->since_ = now;
      else if (now - one->since_ >= limit)
        out.push_back({handling_slot::partition_of(one->slot_.load()),
                       one->since_, one->key_.get()});
    }
    return out;
  }
};

static constinit threads_at_work threads;

watched_thread::watched_thread() {
  threads.add(*this);
}

watched_thread::~watched_thread() {
  threads.remove(*this);
}

std::vector<long_handler> handlers_at_work(std::chrono::nanoseconds limit) {
  return threads.look(limit);
}

} // namespace troupe
