#pragma once

#include <deque>
#include <string>
#include <string_view>

#include <troupe/cluster/client/link_table.hpp>
#include <troupe/cluster/entity/caller/dispatcher.hpp>

namespace troupe::clients {

/// A call, and the time by which it must end.
struct timed_call {
  entities::call request;
  time deadline{};
};

/// The regions that a client uses. It asks for their descriptions, and holds
/// the calls to a region until the first one arrives.
///
/// Threads: none of its own.
class region_directory final : public entities::dispatcher::directory {
public:
  region_directory(link_table& links, ports& out) : links_(links), out_(out) {}

  /// The result lives as long as the directory.
  region_view& find(std::string_view name) { return entry_of(name).view; }
  key_layout layout_of(std::string_view name) override;

  /// For a region that is not known.
  void hold(timed_call call);
  /// A request has failed in a way that a newer description may cure.
  void doubt(std::string_view name) { entry_of(name).is_doubted = true; }
  /// Asks for the descriptions that are missing or outdated.
  void flush(time now);

  /// Returns the calls that have waited for the description.
  std::deque<timed_call> described(time now, std::string_view name,
                                   const v1::Region& region);
  /// `seed_version` is the map version of the seed that has refused, if it was
  /// one. Returns true if a known region has been deleted.
  bool refused(time now, std::string_view name, const failure& why,
               std::optional<std::uint64_t> seed_version);

  void tick(time now);
  /// Ends all calls that it holds.
  void fail_all(const failure& why);

private:
  struct entry {
    region_view view;
    std::deque<timed_call> held;
    time next_deadline = time::max(); // no held call expires earlier
    bool is_asking = false;
    bool is_doubted = false;
    time next_ask{};
    unsigned failures = 0;
    std::string error;
  };

  entry& entry_of(std::string_view name);
  bool needs_description(time now, const entry& one) const;
  void fail_held(entry& one, const failure& why);

  link_table& links_;
  ports& out_;
  entities::text_map<entry> regions_;
  unsigned cluster_changes_ = 0;
};

} // namespace troupe::clients
