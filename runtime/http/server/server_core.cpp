#include <troupe/runtime/http/server/server_core.hpp>

#include <sys/resource.h>

#include <algorithm>

namespace troupe::http {

server_core::server_core(const http_settings& settings, api_backend& backend,
                         metrics::registry& metrics)
    : settings_(settings),
      backend_(backend),
      api_(backend, settings.limits, settings.guests),
      metrics_(metrics),
      open_(metrics.level("troupe_http_connections", "Open HTTP connections.")),
      clients_(metrics.level("troupe_client_connections",
                             "Open connections of clients and watchers.")),
      contexts_(static_cast<std::size_t>(settings.threads)) {
}

// The node needs the other descriptors for its links and files.
static std::size_t descriptors_for_clients() {
  rlimit descriptors{};
  ::getrlimit(RLIMIT_NOFILE, &descriptors);
  return descriptors.rlim_cur / 2;
}

auto server_core::enter(std::weak_ptr<connection> x)
    -> std::pair<std::uint64_t, place> {
  constexpr std::size_t surplus_min = 32, surplus_max = 8192;
  std::lock_guard guard(mutex_);
  auto most = settings_.connections_max;
  auto taken = connections_.size() - promoted_;
  auto kind = taken < most              ? place::regular
              : taken < most + most / 8 ? place::spare
                                        : place::surplus;
  if (taken >= most + most / 8 + surplus_min
      && (taken >= most + surplus_max
          || connections_.size() >= descriptors_for_clients()))
    return {0, kind};
  connections_.emplace(++last_, std::move(x));
  open_.set(static_cast<double>(connections_.size()));
  return {last_, kind};
}

bool server_core::promote() {
  std::lock_guard guard(mutex_);
  if (promoted_ >= std::min(settings_.clients_max, descriptors_for_clients()))
    return false;
  clients_.set(static_cast<double>(++promoted_));
  return true;
}

void server_core::leave(std::uint64_t number, bool is_promoted) {
  std::lock_guard guard(mutex_);
  if (is_promoted)
    clients_.set(static_cast<double>(--promoted_));
  connections_.erase(number);
  open_.set(static_cast<double>(connections_.size()));
  left_.notify_all();
}

bool server_core::is_half_full() {
  std::lock_guard guard(mutex_);
  return 2 * (connections_.size() - promoted_) > settings_.connections_max;
}

std::vector<std::shared_ptr<connection>> server_core::connections() {
  std::vector<std::shared_ptr<connection>> out;
  std::lock_guard guard(mutex_);
  for (auto& [number, x] : connections_)
    if (auto ptr = x.lock())
      out.push_back(std::move(ptr));
  return out;
}

bool server_core::wait_empty(std::chrono::milliseconds limit) {
  std::unique_lock lock(mutex_);
  return left_.wait_for(lock, limit, [this] { return connections_.empty(); });
}

bool server_core::reserve(std::size_t bytes) {
  for (auto used = body_bytes_.load();
       bytes <= settings_.body_bytes_total_max - used;)
    if (body_bytes_.compare_exchange_weak(used, used + bytes))
      return true;
  return false;
}

void server_core::release(std::size_t bytes) {
  body_bytes_ -= bytes;
}

auto server_core::meter_for(std::string_view route, int status)
    -> request_meter {
  std::lock_guard guard(mutex_);
  auto& meter = requests_[{route, status}];
  if (!meter.count) {
    std::string where(route.empty() ? "none" : route);
    auto& duration = metrics_.distribution(
        "troupe_http_request_seconds",
        "Time from a complete HTTP request to its response.",
        metrics::latency_bounds_s(), {{"route", where}});
    auto& count = metrics_.count(
        "troupe_http_requests_total", "HTTP requests by route and status.",
        {{"route", where}, {"code", std::to_string(status)}});
    meter = {route, status, &count, &duration};
  }
  return meter;
}

void server_core::count_request(request_meter& last, std::string_view route,
                                int status, double seconds) {
  if (last.status != status || last.route != route)
    last = meter_for(route, status);
  last.count->inc();
  last.duration->observe(seconds);
}

void server_core::count_closed(const char* reason) {
  metrics_
      .count("troupe_http_closed_total", "HTTP connections closed abnormally.",
             {{"reason", reason}})
      .inc();
}

} // namespace troupe::http
