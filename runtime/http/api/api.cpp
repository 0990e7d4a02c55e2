#include <troupe/runtime/http/api/api.hpp>

#include <troupe/runtime/config/nearest_name.hpp>
#include <troupe/runtime/http/host.hpp>
#include <troupe/runtime/http/uri.hpp>

#include <algorithm>
#include <exception>

namespace troupe::http {

namespace {

/// Compares a decoded path with a pattern, and takes the arguments out.
bool matches(const route& to, const std::vector<std::string>& path,
             std::vector<std::string>& args) {
  auto is_argument = [](std::string_view segment) { return segment[0] == '{'; };
  if (!std::ranges::equal(to.segments, path, [&](auto segment, auto& text) {
        return is_argument(segment) ? !text.empty() : segment == text;
      }))
    return false;
  args.clear();
  for (std::size_t i = 0; i < path.size(); ++i)
    if (is_argument(to.segments[i]))
      args.push_back(path[i]);
  return true;
}

bool takes_parameter(const route& to, std::string_view name) {
  return std::ranges::any_of(to.params, [&](std::string_view one) {
    return one.ends_with('*') ? name.starts_with(one.substr(0, one.size() - 1))
                              : name == one;
  });
}

api_error unknown_parameter(const std::string& name, const route& where) {
  std::string known;
  for (auto param : where.params)
    known += (known.empty() ? "" : ", ") + std::string(param);
  auto hint = known.empty() ? "this route takes no parameters"
                            : "this route takes " + known;
  if (name.starts_with("amp;")) // copied out of a page's source
    hint = "write & in place of &amp;";
  return {api_errc::unknown_parameter,
          "'" + name + "' is not a parameter of " + std::string(where.pattern),
          hint};
}

// The hint for a path that differs from a route in one mistyped segment.
std::string nearest_route(const std::vector<route>& routes,
                          const std::vector<std::string>& path) {
  std::vector<std::string> args;
  for (std::size_t i = 0; i < std::min<std::size_t>(path.size(), 8); ++i)
    for (auto& one : routes) {
      auto& segments = one.segments;
      if (segments.size() != path.size() || path[i].size() > 40)
        continue;
      auto corrected = path;
      corrected[i] = segments[i];
      if (matches(one, corrected, args)
          && !config::nearest_name(path[i], {corrected[i]}).empty())
        return "did you mean " + std::string{one.pattern} + '?';
    }
  return {};
}

/// What a path takes, or the server at all.
api_answer options_answer(const std::string& allowed) {
  return {200, {}, "text/plain", {{"Allow", allowed + ", OPTIONS"}}};
}

std::chrono::system_clock::time_point cluster_now(api_backend& backend) {
  return std::chrono::system_clock::time_point{
      std::chrono::milliseconds(backend.time_ms())};
}

bool needs_map(const route& x) {
  return (x.method == "POST" && x.pattern != "/v1/nodes/{name}/reload")
         || x.pattern.starts_with("/v1/regions")
         || x.pattern.starts_with("/v1/feeds");
}

} // namespace

std::vector<route> all_routes() {
  std::vector<route> out;
  for (auto& group :
       {console_routes(), status_routes(), region_routes(), message_routes(),
        admin_routes(), event_routes(), feed_routes(), entity_routes(),
        pending_routes(), view_routes(), query_routes(), data_routes(),
        client_routes(), subscription_routes()})
    out.insert(out.end(), group.begin(), group.end());
  return out;
}

api::api(api_backend& backend, api_limits limits,
         std::shared_ptr<const guest_book> guests)
    : backend_(backend),
      limits_(limits),
      guests_(guests ? std::move(guests) : std::make_shared<guest_book>()),
      routes_(all_routes()) {
}

const route* api::find(const std::string& method,
                       const std::vector<std::string>& path,
                       std::vector<std::string>& args,
                       std::string& allowed) const {
  for (auto& x : routes_) {
    if (!matches(x, path, args))
      continue;
    if (x.method == method)
      return &x;
    allowed += (allowed.empty() ? "" : ", ") + std::string(x.method);
    if (x.method == "GET")
      allowed += ", HEAD";
  }
  return nullptr;
}

/// Who asks, if it may. A stranger is let in where no role is needed.
result<caller> api::admit(const route& to, const std::vector<std::string>& args,
                          const api_request& from) const {
  auto refuse = [&](const caller& who, api_error why) {
    backend_.judged(judgement_of(from, who, why));
    return why;
  };
  auto list = guests_->now();
  // A page can give its own name the address of this machine, after it was
  // loaded. Then the browser takes the node for the page's own server.
  if (!list->callers && to.needs != role::none && from.from_page
      && !is_own_name(from.host, list->names))
    return refuse({}, {api_errc::foreign_name,
                       "a web page asks for '" + from.host.substr(0, 300)
                           + "', which is not a known name of this node"});
  auto who = http::identify(std::move(list), from.shown, cluster_now(backend_));
  if (to.needs == role::none)
    return who ? *who : caller{};
  if (!who)
    return refuse({}, who.error());
  if (auto no = who->refusal(to.needs, args.empty() ? "" : args[0]))
    return refuse(*who, *no);
  return who;
}

result<caller> api::identify(const credentials& shown) const {
  return http::identify(guests_->now(), shown, cluster_now(backend_));
}

std::optional<api_refusal> api::refusal(const api_request& request) const {
  auto where = parse_uri(request.target);
  if (!where)
    return std::nullopt; // `handle` says so
  std::vector<std::string> args;
  std::string allowed;
  auto method = request.method == "HEAD" ? "GET" : request.method;
  auto* to = find(method, where->path, args, allowed);
  if (!to)
    return std::nullopt;
  auto who = admit(*to, args, request);
  if (who)
    return std::nullopt;
  return api_refusal{to->pattern, who.error()};
}

api_verdict api::handle(api_request request, respond done) {
  auto refuse = [&](const api_error& error, std::string_view pattern = {}) {
    done(to_answer(error));
    return api_verdict{pattern, {}};
  };
  bool asks_options = request.method == "OPTIONS";
  if (asks_options && request.target == "*") {
    done(options_answer("GET, HEAD, POST"));
    return {};
  }
  auto where = parse_uri(request.target);
  if (!where)
    return refuse(where.error());
  // A HEAD is a GET whose answer's body the server leaves out.
  auto method = request.method == "HEAD" ? "GET" : request.method;
  // HAProxy probes with OPTIONS.
  if (auto& path = where->path;
      asks_options && path.size() == 1
      && (path[0] == "readyz" || path[0] == "healthz")) {
    method = "GET";
    done = [done = std::move(done)](api_reply answer) {
      std::get<api_answer>(answer).headers.emplace_back("Allow",
                                                        "GET, HEAD, OPTIONS");
      done(std::move(answer));
    };
  }
  std::vector<std::string> args;
  std::string allowed;
  auto* to = find(method, where->path, args, allowed);
  if (!to && allowed.empty())
    return refuse({api_errc::unknown_path,
                   "there is nothing at " + request.target.substr(0, 200),
                   nearest_route(routes_, where->path)});
  if (!to && asks_options) {
    done(options_answer(allowed));
    return {};
  }
  if (!to) {
    auto answer = to_answer(
        {api_errc::method_not_allowed, "this path takes " + allowed + ", not "
                                           + request.method.substr(0, 32)});
    answer.headers.emplace_back("Allow", allowed);
    done(std::move(answer));
    return {};
  }
  auto who = admit(*to, args, request);
  if (!who)
    return refuse(who.error(), to->pattern);
  if (request.is_spare && to->needs == role::send)
    return refuse({api_errc::too_many_connections,
                   "this node has no connection left for messages"},
                  to->pattern);
  api_call call{backend_,
                limits_,
                request,
                *who,
                std::move(args),
                std::move(where->query),
                std::move(request.body)};
  for (auto& [name, value] : call.query)
    if (!takes_parameter(*to, name))
      return refuse(unknown_parameter(name, *to), to->pattern);
  if (needs_map(*to) && backend_.view().map_version() == 0)
    if (auto x = backend_.view().health(); !x.has_map) {
      // Nothing was begun: a client may ask another node.
      done(to_answer({api_errc::starting, x.full_reason(), x.step}, false));
      return {to->pattern, {}};
    }
  if (!who->name().empty() && to->method == "POST" && to->needs != role::send
      && to->needs != role::read)
    backend_.judged(judgement_of(request, *who));
  try {
    auto due = to->handle(call, done);
    return due ? api_verdict{to->pattern, *due}
               : refuse(due.error(), to->pattern);
  } catch (const std::exception& ex) {
    return refuse({api_errc::internal, ex.what()}, to->pattern);
  }
}

} // namespace troupe::http
