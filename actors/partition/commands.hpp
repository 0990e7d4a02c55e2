#pragma once

#include <chrono>
#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include <caf/actor_system.hpp>
#include <caf/mailbox_element.hpp>
#include <caf/message.hpp>

#include <troupe/cluster/map/settings.hpp>
#include <troupe/proto/keep.pb.h>

namespace troupe::replication {

/// Messages of a durable partition that take effect once, and what they were
/// answered: the newest ones, for some time.
///
/// Threads: the partition's; any calls `heard`.
class commands {
public:
  static constexpr boot_time kept = std::chrono::minutes{10};
  static constexpr std::size_t count_max = 65536;
  static constexpr std::size_t bytes_max = 16u << 20;

  /// Nothing for content of another type.
  using namer =
      std::function<std::optional<std::string>(const caf::type_erased_tuple&)>;

  explicit commands(caf::actor_system& sys) : sys_(sys) {}

  void name(const google::protobuf::Descriptor* type, namer f);
  void forget_namers() { namers_.clear(); }

  /// A message begins. If it has taken effect already, what it was answered.
  std::optional<caf::message> begin(const caf::mailbox_element& what);
  bool has_begun() const { return now_.has_value(); }
  /// An answer is on its way out.
  void heard(const caf::mailbox_element& answer);
  /// The message is done, and has recorded events: what goes into their row, if
  /// it is a command. Throws if there is no answer that could be given again.
  std::optional<proto::KeptCommand> end(boot_time now);
  /// It has changed nothing, so it may come again.
  void forget();

  void add(boot_time now, proto::KeptCommand what);
  void save(boot_time now, proto::KeptState& to);

private:
  struct handled {
    proto::KeptCommand what;
    caf::strong_actor_ptr asker;
    caf::message_id mid;
    std::optional<caf::message> answer;
  };
  struct entry {
    boot_time since; // or since this actor began
    std::unique_ptr<proto::KeptCommand> what;
  };

  void drop_oldest();

  caf::actor_system& sys_;
  std::vector<std::pair<const google::protobuf::Descriptor*, namer>> namers_;
  std::mutex mutex_;
  std::optional<handled> now_; // guarded by it
  std::deque<entry> all_;
  std::unordered_map<std::string, const proto::KeptCommand*> by_name_;
  std::size_t bytes_ = 0;
};

} // namespace troupe::replication
