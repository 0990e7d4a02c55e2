#pragma once

#include <algorithm>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <boost/container/small_vector.hpp>
#include <google/protobuf/message.h>

#include <troupe/actors/partition/raised.hpp>

namespace troupe::keep {

/// What a partition's `on_event` was given, by the type of the event. One that
/// is given while another runs counts once that has returned.
///
/// Threads: the partition's.
class event_takers {
public:
  using message = google::protobuf::Message;
  using descriptor = google::protobuf::Descriptor;
  using function = std::function<void(const std::string& key, const message&)>;

  struct taker {
    const descriptor* type;
    std::unique_ptr<message> scratch; // for an event that is read
    function f;
  };

  void add(const message& prototype, function f) {
    next_.push_back({prototype.GetDescriptor(),
                     std::unique_ptr<message>{prototype.New()}, std::move(f)});
    if (!runs_) // else it would take away the one that runs, and its event
      change();
  }
  void clear() {
    all_.clear();
    next_.clear();
  }

  /// Null: there is none.
  const taker* find(const descriptor* type) const {
    return find_if([&](auto& one) { return one.type == type; });
  }
  const taker* find(const std::string& name) const {
    return find_if([&](auto& one) { return one.type->full_name() == name; });
  }
  /// There is one when the one that runs has returned.
  bool comes(const descriptor* type) const {
    return runs_ && std::ranges::count(next_, type, &taker::type) > 0;
  }

  /// `call` calls one of them.
  template <class F>
  void run(F call) {
    {
      raised meanwhile{runs_};
      call();
    }
    if (!next_.empty())
      change();
  }
  bool runs() const { return runs_; }

private:
  template <class Pred>
  const taker* find_if(Pred pred) const {
    auto i = std::find_if(all_.begin(), all_.end(), pred);
    return i == all_.end() ? nullptr : &*i;
  }
  void change() {
    for (auto& next : std::exchange(next_, {})) {
      if (const auto* before = find(next.type))
        all_.erase(all_.begin() + (before - all_.data()));
      all_.push_back(std::move(next));
    }
  }

  boost::container::small_vector<taker, 1> all_;
  std::vector<taker> next_;
  bool runs_ = false;
};

} // namespace troupe::keep
