#pragma once

#include <concepts>
#include <cstdint>
#include <functional>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <troupe/proto/map.pb.h>
#include <troupe/runtime/entity/access.hpp>

namespace troupe {

class node;
struct node_options;
using event = proto::Event;

/// The process that `troupe::run` sets up. Valid until `run` returns.
///
/// Threads: any may call entities and `stop`; the rest belongs to the set-up.
class program : public entities::host_access<program> {
public:
  class impl;
  explicit program(impl& parts) : impl_(parts) {}

  /// For partition actors, NATS and all else; needs <troupe/troupe.hpp>.
  troupe::node& node();
  bool hosts(const std::string& region);

  /// A value of the table `[app]` in the node's TOML file, or `fallback`. A dot
  /// in the name leads into a subtable. The program does not start if a value
  /// has another type, or if the set-up has not asked for it.
  std::string setting(std::string_view name, std::string_view fallback);
  template <class T>
  requires std::is_arithmetic_v<T> T setting(std::string_view name,
                                             T fallback) {
    if constexpr (std::same_as<T, bool>) {
      return read_flag(name).value_or(fallback);
    } else if constexpr (std::floating_point<T>) {
      return static_cast<T>(read_real(name).value_or(fallback));
    } else {
      auto found = read_integer(name, std::numeric_limits<T>::min(),
                                std::numeric_limits<T>::max());
      return found ? static_cast<T>(*found) : fallback;
    }
  }

  /// Calls `f` for each event that happens after the start of this process, in
  /// order, or for a `gap` in place of several. `f` must not block.
  void on_event(std::function<void(const event&)> f);
  /// Calls `f` on the main thread once the node has joined its cluster. It may
  /// block; signals are handled after it returns.
  void on_start(std::function<void()> f);
  /// Has the same effect as SIGTERM.
  void stop();

private:
  friend host_access;
  friend caller_access;
  friend ask_access;
  calls::ask_origin asks();
  entities::call_port& entity_port();
  void add_entity(const entities::entity_type& type,
                  const entity_options& options, entities::presence role);
  void add_effect(const entities::effect& function);
  void add_mirror(std::string_view region, std::string_view name,
                  const entities::effect& function);

  std::optional<bool> read_flag(std::string_view name);
  std::optional<double> read_real(std::string_view name);
  std::optional<std::int64_t> read_integer(std::string_view name,
                                           std::int64_t min, std::uint64_t max);

  impl& impl_;
};

using program_setup = std::function<void(program&)>;

namespace detail {

int run_program(int argc, char** argv, const node_options* defaults,
                const program_setup& setup);

// `App` is a parameter because `node` is incomplete here.
template <class T, class App>
void host_unless_hosted(App& app) {
  if constexpr (calls::entity_class<T>) {
    if (!app.hosts(T::name))
      app.template host<T>();
  } else if (!app.hosts(T::declaration::name)) {
    app.node().template spawn_region<T>();
  }
}

template <class... Types>
program_setup with_types(const program_setup& setup) {
  return [&setup](program& app) {
    if (setup)
      setup(app);
    (host_unless_hosted<Types>(app), ...);
  };
}

} // namespace detail

/// A complete `main`: reads the node's options, calls `setup`, hosts those
/// `Types` that `setup` has not, and runs the node until it is stopped. Each
/// type is an entity class or a `typed_partition`.
/// SIGTERM and SIGINT drain it; SIGHUP reloads its options.
///
/// Returns 0 after a clean stop, 1 if the node has failed, and 2 for invalid
/// options.
template <class... Types>
int run(int argc, char** argv, const program_setup& setup = {}) {
  return detail::run_program(argc, argv, nullptr,
                             detail::with_types<Types...>(setup));
}

/// The same with other defaults, which flags, variables and the file override.
template <class... Types>
int run(int argc, char** argv, const node_options& defaults,
        const program_setup& setup = {}) {
  return detail::run_program(argc, argv, &defaults,
                             detail::with_types<Types...>(setup));
}

} // namespace troupe
