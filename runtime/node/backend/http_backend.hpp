#pragma once

#include <troupe/runtime/backup/storage_service.hpp>
#include <troupe/runtime/http/server/http_server.hpp>
#include <troupe/runtime/node/backend/caller_log.hpp>
#include <troupe/runtime/node/backend/client_service.hpp>
#include <troupe/runtime/node/backend/command_service.hpp>
#include <troupe/runtime/node/checks/health_monitor.hpp>
#include <troupe/runtime/node/settings/live_options.hpp>
#include <troupe/runtime/node/telemetry/activity_recorder.hpp>
#include <troupe/runtime/node/telemetry/event_feed.hpp>
#include <troupe/runtime/node/telemetry/inquiries.hpp>
#include <troupe/runtime/node/telemetry/node_metrics.hpp>
#include <troupe/runtime/support/no_descriptors.hpp>

namespace troupe {

/// A node's HTTP server, connected to the parts of the node that answer it.
class http_backend final : public http::api_backend {
public:
  struct parts {
    node_view& view;
    health_monitor& health;
    const live_options& live;
    std::function<node::reloaded()> reload;
    activity_recorder& activity;
    inquiries& others;
    storage_service& storage;
    event_feed& events;
    metrics::registry& metrics;
    caf::actor_system& system;
  };

  http_backend(parts node, http::http_settings settings);

  http::http_server& server() { return server_; }

  /// By which others reach it; after its start.
  std::string address() const;
  std::string url() const;

  node_view& view() override { return node_.view; }
  message_service& messages() override { return messages_; }
  command_service& commands() override { return commands_; }
  client_service* clients() override { return &clients_; }

  std::uint64_t time_ms() override { return view().time_ms(); }
  std::vector<http::setting_row> settings() override;
  http::result<http::options_reloaded> reload(const std::string& node) override;
  health::problems problems() override { return node_.health.all_problems(); }
  bool storage_request(std::string bytes,
                       std::function<void(std::string)> done) override {
    return node_.storage.request(std::move(bytes), std::move(done));
  }
  void
  ask_others(std::chrono::milliseconds within,
             std::function<void(std::vector<http::problem>)> done) override;
  std::string metrics_text() override;
  void activity(const proto::ActivityQuery& query,
                std::chrono::milliseconds within,
                std::function<void(http::activity_by_node)> done) override;
  http::event_page events(http::event_sequence sequence, std::uint64_t since,
                          std::size_t count_max) override;
  http::event_position last_event(http::event_sequence sequence) override;
  std::shared_ptr<void> on_events(http::event_sequence sequence,
                                  std::function<void()> wake) override;
  void judged(const http::judgement& what) override;
  void out_of_descriptors() override {
    warn_of_no_descriptors();
    out_of_connections();
  }
  void out_of_connections() override {
    node_.health.table.set_for(
        std::chrono::minutes{1}, "node connections",
        health::make<health::connections_refused>(own_.self.name));
  }

private:
  const parts node_;
  const node_view::parts& own_ = node_.view.node;
  const std::string run_id_ = disk::to_string(disk::random_uuid());
  message_service messages_{node_.view, node_.system};
  command_service commands_{node_.view};
  client_service clients_{node_.view, messages_, node_.system};
  caller_log callers_;
  node_metrics gauges_;
  std::vector<std::shared_ptr<void>> process_; // more of them
  http::http_server server_;
};

} // namespace troupe
