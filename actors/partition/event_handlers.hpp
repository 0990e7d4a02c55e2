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

namespace troupe::replication {

/// A partition's `on_event` handlers, by event type. A handler that is added
/// while another runs takes effect after that one returns.
///
/// Threads: the partition's.
class event_handlers {
public:
  using message = google::protobuf::Message;
  using descriptor = google::protobuf::Descriptor;
  using function = std::function<void(const std::string& key, const message&)>;

  struct entry {
    const descriptor* type;
    std::unique_ptr<message> scratch; // for parsing a stored event
    function f;
  };

  void add(const message& prototype, function f) {
    pending_.push_back({prototype.GetDescriptor(),
                        std::unique_ptr<message>{prototype.New()},
                        std::move(f)});
    if (!runs_) // the running handler and its event must stay alive
      apply_pending();
  }
  void clear() {
    all_.clear();
    pending_.clear();
  }
  bool empty() const { return all_.empty(); }

  const entry* find(const descriptor* type) const {
    return find_if([&](auto& one) { return one.type == type; });
  }
  const entry* find(const std::string& name) const {
    return find_if([&](auto& one) { return one.type->full_name() == name; });
  }
  /// The type will have a handler once the running handler returns.
  bool is_pending(const descriptor* type) const {
    return runs_ && std::ranges::count(pending_, type, &entry::type) > 0;
  }

  /// `call` invokes one of the handlers.
  template <class F>
  void run(F call) {
    {
      raised meanwhile{runs_};
      call();
    }
    if (!pending_.empty())
      apply_pending();
  }
  bool runs() const { return runs_; }

private:
  template <class Pred>
  const entry* find_if(Pred pred) const {
    auto i = std::find_if(all_.begin(), all_.end(), pred);
    return i == all_.end() ? nullptr : &*i;
  }
  void apply_pending() {
    for (auto& next : std::exchange(pending_, {})) {
      if (const auto* before = find(next.type))
        all_.erase(all_.begin() + (before - all_.data()));
      all_.push_back(std::move(next));
    }
  }

  boost::container::small_vector<entry, 1> all_;
  std::vector<entry> pending_;
  bool runs_ = false;
};

} // namespace troupe::replication
