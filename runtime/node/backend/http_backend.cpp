#include <troupe/runtime/node/backend/http_backend.hpp>

#include <troupe/cluster/text.hpp>
#include <troupe/runtime/logger.hpp>
#include <troupe/runtime/node/backend/http_errors.hpp>
#include <troupe/runtime/node/telemetry/cluster_metrics.hpp>
#include <troupe/runtime/node/telemetry/process_metrics.hpp>

namespace troupe {

http_backend::http_backend(parts node, http::http_settings settings)
    : node_(node),
      gauges_(node.metrics, node.view.plane().counters(), own_.map, own_.self),
      process_(process_metrics(node.metrics, own_.data)),
      server_(std::move(settings), *this, node.metrics) {
}

std::string http_backend::address() const {
  auto listens = server_.address();
  auto port = listens.substr(listens.rfind(':'));
  auto& told = own_.options.http_advertise;
  if (!told.empty())
    return told.ends_with(":0") ? told.substr(0, told.size() - 2) + port : told;
  // Nobody can ask for a wildcard: then HTTP is where the links are.
  if (listens.starts_with("0.0.0.0:") || listens.starts_with("[::]:"))
    return own_.address.substr(0, own_.address.rfind(':')) + port;
  return listens;
}

std::string http_backend::url() const {
  auto url = server_.url();
  return url.substr(0, url.find("//") + 2) + address() + '/';
}

std::vector<http::setting_row> http_backend::settings() {
  std::vector<http::setting_row> out;
  for (auto& s : node_.live.rows())
    out.push_back({s.name, s.value, s.unit, s.standard, s.description,
                   s.applies, s.from, s.next});
  return out;
}

http::result<http::options_reloaded>
http_backend::reload(const std::string& node) {
  if (node != own_.self.name) {
    for (auto& [id, other] : own_.map.nodes())
      if (other.name == node && other.liveness != liveness::removed)
        return http::api_error{
            http::api_errc::refused,
            "this is " + own_.self.name + ", and " + for_people(node)
                + " reads its own options",
            other.http_address.empty() ? "send it SIGHUP: it has no HTTP"
                                       : "ask it at " + other.http_address};
    return http::api_error{http::api_errc::unknown_node,
                           "there is no node '" + for_people(node) + "'"};
  }
  auto out = node_.reload();
  if (out.why)
    return http::api_error{to_api(out.why.code), out.why.detail, out.why.hint};
  return http::options_reloaded{node, out.taken, out.waiting};
}

std::string http_backend::metrics_text() {
  return metrics_with_cluster(node_.metrics, view(),
                              node_.health.recent_problems());
}

void http_backend::activity(const proto::ActivityQuery& query,
                            std::chrono::milliseconds within,
                            std::function<void(http::activity_by_node)> done) {
  node_.others.ask_activity(
      query, within,
      [this, own = node_.activity.read(query),
       done = std::move(done)](inquiries::activities others) {
        http::activity_by_node all{{own_.self.copy().name, own}};
        for (auto& [id, activity] : others)
          if (auto name = own_.map.name_of(id); !name.empty())
            all.emplace(name, std::move(activity));
        done(std::move(all));
      });
}

// A node that is down may still know why, but its silence is not reported.
void http_backend::ask_others(
    std::chrono::milliseconds within,
    std::function<void(std::vector<http::problem>)> done) {
  auto now = own_.map.state();
  std::vector<node_id> whom;
  std::map<node_id, std::string> up;
  for (auto& [id, node] : own_.map.nodes()) {
    if (node.is_member())
      whom.push_back(id);
    if (view().state_of(node, now) == http::node_state::up)
      up[id] = node.name;
  }
  auto tell = [up, done = std::move(done)](const inquiries::findings& found) {
    std::vector<http::problem> all;
    std::vector<std::string> silent;
    for (auto& [id, said] : found)
      if (said)
        all.insert(all.end(), said->begin(), said->end());
      else if (up.contains(id))
        silent.push_back(up.at(id));
    if (!silent.empty())
      all.push_back(health::make<health::no_report>(list_of(silent)));
    done(std::move(all));
  };
  node_.others.ask(whom, within, std::move(tell));
}

void http_backend::judged(const http::judgement& what) {
  if (what.refused)
    node_.metrics
        .count("troupe_http_refused_total",
               "HTTP requests rejected by access control.",
               {{"reason", std::string{http::to_string(what.refused->code)}}})
        .inc();
  if (auto line = callers_.add(what, boot_now()))
    logger().log(line->level, "{}: {}", own_.self.name, line->text);
}

// -- events -------------------------------------------------------------------

http::event_page http_backend::events(http::event_sequence sequence,
                                      std::uint64_t since,
                                      std::size_t count_max) {
  return node_.events.ring(sequence).after(since, count_max);
}

// A lease shows that the node has applied all entries from before its start.
http::event_position http_backend::last_event(http::event_sequence sequence) {
  if (sequence == http::event_sequence::local)
    return {run_id_, node_.events.ring(sequence).last()};
  auto cluster = own_.self.copy().cluster;
  auto lease_end = own_.map.state().lease_end; // first, so that it is not newer
  return {cluster == disk::uuid{} ? "" : disk::to_string(cluster),
          node_.events.ring(sequence).last(),
          lease_end - own_.options.settings.lease};
}

std::shared_ptr<void> http_backend::on_events(http::event_sequence sequence,
                                              std::function<void()> wake) {
  return node_.events.ring(sequence).on_change(std::move(wake));
}

} // namespace troupe
