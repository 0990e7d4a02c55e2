#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <troupe/cluster/bootstrap/types.hpp>

namespace troupe::boot {

/// A name may stand for hundreds of nodes: so many are asked at a time.
inline constexpr std::size_t asked_by_name_max = 16;

/// The name in an entry "dns+host:port" of a join list, which stands for all of
/// its addresses. None: the entry is an address.
std::optional<address> name_in(std::string_view entry);

/// At most `max` of them, others in each turn.
std::vector<address> some_of(const std::set<address>& all, std::size_t max,
                             std::size_t turn);

/// The names in a join list: when they are looked up, whom of their addresses
/// to ask, and whether a founder may take it that there is no cluster.
///
/// View:       cluster; held by `bootstrap`.
/// In:         answers of the lookup, what addresses said; time as `now`.
/// Out:        answers only; `bootstrap` sends what is due.
/// Invariants: [INV-BOOT-7] in README.md.
/// Errors:     a lookup that failed is tried again, and told by `status`.
/// Threads:    none of its own; used inside one actor, never shared.
class seed_names {
public:
  /// What an address said of a cluster.
  enum class word : std::uint8_t {
    nothing,    // it has not been heard yet
    silent,     // it cannot be reached
    no_cluster, // a node there is no member of any
    rival,      // nor that, but would found one with others
  };

  explicit seed_names(const bootstrap_config& config);

  bool empty() const { return names_.empty(); }

  /// The names to look up now, each once at a time.
  std::vector<address> take_due(time_point now);
  /// None: no name, or all are being looked up.
  std::optional<time_point> wake_at() const;

  void take(const looked_up& x, time_point now);

  /// Whom to ask until the next lookup.
  std::set<address> addresses() const;
  /// By which an address was found; empty: by none.
  address name_of(const address& at) const;

  void hear(const address& from, word what);

  /// Why a founder has to wait; empty: it need not. One that founds alone has
  /// nobody to say that there was a cluster: for it silence is no answer.
  progress objection(bool alone) const;

  /// "nodes.example:7101 (3 addresses)", for people.
  std::vector<std::string> status() const;
  /// What to do about a name without addresses; empty: there is none.
  std::string hint() const;

private:
  struct entry {
    address name;
    time_point due{};
    bool open = false;
    std::string why; // it has no addresses
    std::size_t found = 0;
    std::size_t found_v6 = 0;   // of those
    std::vector<address> asked; // of those that were found
  };

  word said_by(const address& at) const;

  std::vector<entry> names_;
  std::map<address, word> said_;
  std::size_t turn_; // differs between nodes, which do not all ask the same
  settings timing_;
};

} // namespace troupe::boot
