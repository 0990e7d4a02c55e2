#include <troupe/runtime/program.hpp>

#include <sys/resource.h>

#include <cstdio>
#include <vector>

#include <troupe/actors/error.hpp>
#include <troupe/actors/payload/protobuf_inspect.hpp>
#include <troupe/cluster/text.hpp>
#include <troupe/runtime/logger.hpp>
#include <troupe/runtime/node.hpp>
#include <troupe/runtime/node/graceful_shutdown.hpp>
#include <troupe/runtime/node/node_impl.hpp>
#include <troupe/runtime/node/process/stop_signals.hpp>
#include <troupe/runtime/options/app_settings.hpp>
#include <troupe/runtime/options/sources.hpp>

namespace troupe {

class program::impl {
public:
  explicit impl(node_options options)
      : settings(options.sources->content), node(std::move(options)) {}

  program handle{*this}; // callbacks may use it until the node has ended
  app_settings settings;
  troupe::node node;
  std::vector<std::function<void()>> start_hooks;
  systemd_notifier systemd{[this] { return node.impl_->state_for_systemd(); }};
};

node& program::node() {
  return impl_.node;
}

calls::ask_origin program::asks() {
  return node().asks();
}

bool program::hosts(const std::string& region) {
  return node().hosts(region);
}

std::string program::setting(std::string_view name, std::string_view fallback) {
  return impl_.settings.read<std::string>(name, "a string")
      .value_or(std::string{fallback});
}

std::optional<bool> program::read_flag(std::string_view name) {
  return impl_.settings.read<bool>(name, "true or false");
}

std::optional<double> program::read_real(std::string_view name) {
  if (auto* value = impl_.settings.find(name);
      value && value->as<std::int64_t>())
    return static_cast<double>(*value->as<std::int64_t>());
  return impl_.settings.read<double>(name, "a number");
}

std::optional<std::int64_t> program::read_integer(std::string_view name,
                                                  std::int64_t min,
                                                  std::uint64_t max) {
  auto found = impl_.settings.read<std::int64_t>(name, "an integer");
  if (found && (*found < min || std::cmp_greater(*found, max)))
    impl_.settings.refuse(name, "between " + std::to_string(min) + " and "
                                    + std::to_string(max));
  return found;
}

void program::on_event(std::function<void(const event&)> f) {
  node().subscribe(node().system().spawn([f = std::move(f)]() -> caf::behavior {
    return {[f](const event& next) {
      try {
        f(next);
      } catch (...) {
        logger().error("the on_event callback has failed: {}",
                       text_of(error_of(std::current_exception())));
      }
    }};
  }));
}

void program::on_start(std::function<void()> f) {
  impl_.start_hooks.push_back(std::move(f));
}

void program::stop() {
  node().request_stop();
}

namespace {

constexpr int exit_failed = 1;
constexpr int exit_usage = 2;

int exit_with(int status, const std::string& name, const failure& why) {
  print_line(name + ": " + why.detail
                 + (why.hint.empty() ? "" : "; " + why.hint),
             spdlog::level::err);
  return status;
}

// A single node without addresses serves HTTP where troupectl looks for it.
void add_default_http(node_options& options) {
  if (!options.http.empty() || !options.join.empty()
      || options.listen != node_options{}.listen
      || options.sources->places.contains("http.listen"))
    return;
  auto sources = std::make_shared<option_sources>(*options.sources);
  options.http = sources->program.http = sources->values["http.listen"] =
      "127.0.0.1:8101";
  options.sources = std::move(sources);
}

failure run_start_hooks(program::impl& parts) try {
  for (auto& hook : std::exchange(parts.start_hooks, {}))
    hook();
  return {};
} catch (const std::exception& error) {
  parts.node.request_stop();
  return {errc::handler_failed, std::string{"on_start: "} + error.what(), {}};
}

// Each client and watcher needs a descriptor, and the usual soft limit is
// 1,024.
void raise_descriptor_limit() {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0)
    return;
  limit.rlim_cur = limit.rlim_max;
  ::setrlimit(RLIMIT_NOFILE, &limit);
}

failure serve_until_stopped(program::impl& parts) {
  auto& node = parts.node;
  raise_descriptor_limit();
  stop_signals signals{node};
  if (auto why = node.start())
    return why;
  parts.systemd.report();
  auto http = node.http_url();
  print_line("node " + node.name() + " is up: links on " + node.address()
             + (http.empty() ? "" : ", " + http));
  auto hook_failure = run_start_hooks(parts);
  auto end = node.wait();
  parts.systemd.report();
  if (!end.why)
    print_line("node " + node.name()
               + (end.how == node::stop_kind::restart ? " stops for a restart"
                                                      : " drains and stops"));
  node.stop(end.how);
  return hook_failure ? hook_failure : end.why ? end.why : node.left_behind();
}

} // namespace

int detail::run_program(int argc, char** argv, const node_options* defaults,
                        const program_setup& setup) {
  std::string name = argc > 0 ? argv[0] : "troupe";
  name.erase(0, name.rfind('/') + 1);
  auto options = defaults ? *defaults : node_options{};
  auto invalid = read_options(options, argc, argv);
  for (std::string_view argument : std::vector(argv + (argc > 0), argv + argc))
    if (argument == "--help" || argument == "-h") {
      std::printf("Runs one troupe node until it is stopped.\n"
                  "Usage: %s [OPTIONS]\n\n%s",
                  name.c_str(), options_help().c_str());
      return 0;
    }
  set_log_format(options.log_format);
  if (!invalid && argc > 1)
    invalid = {errc::invalid_setting,
               "unknown argument '" + for_people(argv[1], 100) + "'",
               "see " + name + " --help"};
  if (invalid)
    return exit_with(exit_usage, name, invalid);
  add_default_http(options);
  // `exit` would destroy what an abandoned thread uses.
  auto end_at_once = [&](const failure& why) {
    auto status = exit_with(exit_failed, name, why);
    std::fflush(nullptr);
    std::_Exit(status);
  };
  try {
    failure why;
    {
      program::impl parts{std::move(options)};
      setup(parts.handle);
      parts.settings.check_all_read();
      why = serve_until_stopped(parts);
      if (!parts.node.finish())
        end_at_once(why ? why : parts.node.left_behind());
    }
    if (graceful_shutdown::process_has_hung_threads())
      end_at_once(why ? why
                      : failure{errc::overrun,
                                "it has stopped without waiting any longer for "
                                "some actors or threads",
                                "see the lines above"});
    if (!why)
      return 0;
    return exit_with(why.code == errc::invalid_setting ? exit_usage
                                                       : exit_failed,
                     name, why);
  } catch (const invalid_app_setting& error) {
    return exit_with(exit_usage, name, {{}, error.what(), {}});
  } catch (const std::exception& error) {
    return exit_with(exit_failed, name, {{}, error.what(), {}});
  }
}

} // namespace troupe
