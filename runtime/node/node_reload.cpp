// New options for a node that runs.
#include <troupe/cluster/text.hpp>
#include <troupe/runtime/logger.hpp>
#include <troupe/runtime/node/node_impl.hpp>

namespace troupe {

namespace {

void log_as_told(const node_options& options) {
  logger().set_level(!options.log.empty() ? spdlog::level::from_str(options.log)
                     : options.join.empty() ? spdlog::level::warn
                                            : spdlog::level::info);
}

} // namespace

// Other parts say what they take where they are opened.
void node::impl::expect_reloads() {
  live_.on_reload("log", [](const node_options& options, bool changed) {
    if (changed)
      log_as_told(options);
    return failure{};
  });
  live_.on_reload(
      "drain, stabilisation, restart_grace, rest_grace, forget_after, "
      "crash_grace, slow_grace, moves_max, starts_max, quarantine_after, "
      "keeper_replaced_after, restart_hands_over",
      [this](const node_options& options, bool changed) {
        if (changed)
          member_->post([next = options.settings](coordinator_actor& c) {
            c.core().adjust(next);
          });
        return failure{};
      });
}

node::reloaded node::impl::reload() {
  if (phase_ != phase::starting && phase_ != phase::started)
    return {{errc::wrong_state, "the node does not run",
             "read the options again after its start"}};
  files_.look(); // what is in the files that options name
  auto out = live_.reload();
  auto& name = identity_.name;
  if (out.why)
    logger().warn("{}: not all options are taken: {}; {}", name, out.why.detail,
                  out.why.hint);
  else
    logger().info("{}: the options are read again; new ones: {}", name,
                  list_of(out.taken, "none"));
  if (!out.waiting.empty())
    logger().warn("{}: these options wait for a restart: {}", name,
                  list_of(out.waiting));
  return out;
}

} // namespace troupe
