#include <troupe/runtime/node/option_reloader.hpp>

#include <troupe/cluster/text.hpp>
#include <troupe/runtime/logger.hpp>
#include <troupe/runtime/options/open_ports.hpp>
#include <troupe/runtime/options/option_table.hpp>
#include <troupe/runtime/tls/client_cas.hpp>

namespace troupe {

namespace {

void log_as_told(const node_options& options) {
  logger().set_level(!options.log.empty() ? spdlog::level::from_str(options.log)
                     : options.join.empty() ? spdlog::level::warn
                                            : spdlog::level::info);
}

} // namespace

void option_reloader::expect_reloads() {
  std::lock_guard guard{reloading_};
  node_.live.on_reload("log", [](const node_options& options, bool changed) {
    if (changed)
      log_as_told(options);
    return failure{};
  });
  node_.live.on_reload(
      "drain, stabilisation, restart_grace, rest_grace, forget_after, "
      "crash_grace, slow_grace, moves_max, starts_max, quarantine_after, "
      "keeper_replaced_after, restart_hands_over, memory_limit",
      [this](const node_options& options, bool changed) {
        if (changed)
          node_.actors->post([next = options.settings](coordinator_actor& c) {
            c.core().adjust(next);
          });
        return failure{};
      });
}

// Once the ports have their keys and guests.
void option_reloader::expect_safety_reloads() {
  std::lock_guard guard{reloading_};
  node_.live.on_reload("tls., http.client_ca, http.cert, http.key",
                       [this](const node_options& options, bool changed) {
                         return take_new_keys(options, changed);
                       });
  if (!node_.guests)
    return;
  for (const auto* name : {"http.access", "http.hosts"})
    node_.live.on_reload(name, [this](const node_options& options, bool) {
      auto why = refuse_open_ports(options);
      return why ? why : node_.guests->open(options);
    });
}

// Links and HTTP take them together, or neither does.
failure option_reloader::take_new_keys(const node_options& options,
                                       bool changed) {
  if (auto why = refuse_open_ports(options))
    return why;
  std::optional<tls::refusal> why;
  if (node_.https && tls::mode_of(options.tls) != tls::mode::off)
    if (auto known = tls::read_client_cas(options.http_client_ca, options.tls);
        !known)
      why = known.error();
  if (!why && node_.https && !options.http_cert.empty())
    if (auto own = tls::credentials::read_for_server(options.http_cert,
                                                     options.http_key);
        !own)
      why = own.error();
  if (!why
      && (options.tls != node_.live.now().tls
          || options.http_client_ca != node_.live.now().http_client_ca))
    why = node_.keys->open(options.tls, node_.address, options.http_client_ca);
  if (!why && node_.https)
    why = node_.https->open(options);
  if (auto trouble = node_.keys->trouble();
      !why && !changed && !trouble.empty())
    why = tls::refusal{trouble, "the previous files stay in use"};
  return why ? invalid_setting(why->what, why->step) : failure{};
}

void option_reloader::reload_if_asked() {
  if (node_.reload_asked.exchange(false))
    reload();
}

node::reloaded option_reloader::reload() {
  if (node_.phase != node_phase::starting && node_.phase != node_phase::started)
    return {{errc::wrong_state, "the node is not running",
             "reload the options after it has started"}};
  std::lock_guard one_at_a_time{reloading_};
  node_.files.look(); // what is in the files that options name
  auto out = node_.live.reload();
  if (!out.taken.empty())
    find_open_ports();
  if (!out.taken.empty() && node_.http)
    node_.links->set_http_address(node_.http->url());
  auto& name = node_.name();
  if (out.why)
    logger().warn("{}: not all options were applied: {}; {}", name,
                  out.why.detail, out.why.hint);
  else
    logger().info("{}: options reloaded; changed: {}", name,
                  list_of(out.taken, "none"));
  if (!out.waiting.empty())
    logger().warn("{}: these options require a restart: {}", name,
                  list_of(out.waiting));
  return out;
}

// A port that serves everybody is told of at each start, or the node does not
// start; nor is one opened later.
failure option_reloader::refuse_open_ports(const node_options& options) const {
  return node_.options.insecure ? failure{} : refusal_of(open_ports(options));
}

void option_reloader::find_open_ports() {
  auto found = open_ports(node_.live.now());
  health::problems problems;
  for (auto& port : found)
    problems.push_back(port.problem());
  node_.health.table.set("ports", std::move(problems), health::scope::local);
  for (std::string port : {"links", "http"})
    node_.metrics
        .level("troupe_insecure",
               "1 if the port serves other machines without authentication.",
               {{"port", port}})
        .set(std::ranges::count(found, port, &open_port::name) > 0);
}

} // namespace troupe
