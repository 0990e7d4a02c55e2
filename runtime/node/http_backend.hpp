#pragma once

#include <troupe/actors/member/member.hpp>
#include <troupe/runtime/backup/storage_service.hpp>
#include <troupe/runtime/http/http_server.hpp>
#include <troupe/runtime/no_descriptors.hpp>
#include <troupe/runtime/node/activity_recorder.hpp>
#include <troupe/runtime/node/caller_log.hpp>
#include <troupe/runtime/node/clock_watch.hpp>
#include <troupe/runtime/node/cluster_entry.hpp>
#include <troupe/runtime/node/event_feed.hpp>
#include <troupe/runtime/node/inquiries.hpp>
#include <troupe/runtime/node/live_options.hpp>
#include <troupe/runtime/node/map_mirror.hpp>
#include <troupe/runtime/node/node_metrics.hpp>
#include <troupe/runtime/node/open_asks.hpp>
#include <troupe/runtime/node/own_identity.hpp>
#include <troupe/runtime/node_options.hpp>

namespace troupe {

/// A node's HTTP server, and what it asks, answered by the node's parts.
///
/// Threads: as api_backend says; commands pass through the coordinator. Answers
///          may come after the server's end, until that of the actor system.
class http_backend final : public http::api_backend,
                           private http::client_backend {
public:
  struct parts {
    const node_options& options;
    const live_options& live;
    std::function<node::reloaded()> reload;
    const own_identity& self;
    const std::string& address; // for other nodes
    const std::string& data;    // directory
    const std::atomic<bool>& little_room;
    /// What is wrong beside all that this looks at itself.
    std::function<std::vector<http::problem>()> problems;
    std::function<bool()> is_stopping;
    activity_recorder& activity;
    inquiries& others;
    storage_service& storage;
    const cluster_entry& entry;
    const map_mirror& map;
    event_feed& events;
    metrics::registry& metrics;
    caf::actor_system& system;
    member& actors;
  };

  http_backend(parts node, http::http_settings settings);

  http::http_server& server() { return server_; }

  /// By which others reach it; after its start.
  std::string address() const;
  std::string url() const;

  http::node_status status() override;
  std::uint64_t time_ms() override { return cluster_ms(node_.actors.plane()); }
  std::vector<http::node_row> nodes() override;
  std::vector<http::region_row> regions() override;
  std::vector<std::string> region_names() override;
  std::optional<http::region_view> region(std::string_view name) override;
  std::optional<http::partition_row> partition(std::string_view region,
                                               std::uint64_t number) override;
  std::optional<std::uint32_t>
  partition_count(std::string_view region) override;
  bool has_map() override { return node_.map.version() != log_index{}; }
  std::vector<http::setting_row> settings() override;
  http::health health() override;
  http::client_backend* clients() override { return this; }
  std::string entity_state_type(const std::string& region) override;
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
  void ping(http::ping_request request,
            http::callback<http::ping_reply> done) override;
  void control_entity(http::send_request request,
                      http::callback<http::send_reply> done) override;
  void send(http::send_request request,
            http::callback<http::send_reply> done) override;
  void flush() override;
  void load(std::string region, std::uint32_t limit,
            http::callback<http::load_view> done) override;
  void plan(std::string region, http::callback<http::plan_view> done) override;
  void plan_drain(std::string node,
                  http::callback<http::plan_view> done) override;
  void rebalance(const http::caller& by, std::string region,
                 http::callback<http::plan_view> done) override;
  void move(const http::caller& by, http::move_request request,
            http::callback<http::move_accepted> done) override;
  void configure(const http::caller& by, http::region_change change,
                 http::callback<http::region_changed> done) override;
  void try_region(http::region_change change,
                  http::callback<http::region_trial> done) override;
  void delete_region(const http::caller& by, std::string region, bool force,
                     http::callback<http::region_changed> done) override;
  void finish_upgrade(const http::caller& by,
                      http::callback<http::upgrade_finished> done) override;
  void remove(const http::caller& by, std::string node,
              http::callback<http::node_command_accepted> done) override;
  void suspend(const http::caller& by, http::suspend_request request,
               http::callback<http::region_changed> done) override;
  void forget(const http::caller& by, std::string node,
              http::callback<http::node_command_accepted> done) override;
  void drain(const http::caller& by, std::string node,
             http::callback<http::node_command_accepted> done) override;
  void undrain(const http::caller& by, std::string node,
               http::callback<http::node_command_accepted> done) override;
  void restart(const http::caller& by, std::string node,
               http::callback<http::node_command_accepted> done) override;
  void reload(std::string node,
              http::callback<http::options_reloaded> done) override;
  http::event_page events(http::event_sequence sequence, std::uint64_t since,
                          std::size_t count_max) override;
  std::shared_ptr<void> on_events(http::event_sequence sequence,
                                  std::function<void()> wake) override;
  void judged(const http::judgement& what) override;
  void out_of_descriptors() override { warn_of_no_descriptors(); }
  void refuse_held(bool at_last) override;

  /// Each tick: who waited long enough for an answer is told so.
  void ticked(boot_time now, boot_time lease_end);
  /// Nobody waits for one.
  bool rests() { return asks_.rest(); }

private:
  // http_backend_clients.cpp
  std::optional<v1::Welcome> welcome() override;
  std::uint64_t map_version() override { return node_.map.version().value; }
  failure describe(const std::string& region, v1::Region& out) override;
  failure schema(const std::string& region, v1::Schema& out) override;
  failure run_batch(const std::string& region, partition_id partition,
                    std::string batch, entities::completion done) override;
  void invoke(const std::string& region, entities::call request,
              bool hides_exceptions) override;
  std::unique_ptr<entities::key_watch>
  watch(const std::string& region, std::string key,
        entities::watch_callback callback) override;
  /// Why this node cannot serve the region as an entity type.
  failure explain_unserved(const std::string& region);
  failure ask_actor(const std::string& region, entities::call& request,
                    bool hides_exceptions);

  // http_backend_entities.cpp
  const entities::entity_type* entity_type_of(const std::string& region);
  void call_entity(const entities::entity_type& type, entities::item_kind kind,
                   http::send_request request,
                   http::callback<http::send_reply> done);

  http::node_state state_of(const node_record& node,
                            const map_mirror::summary& now) const;
  /// No majority is heard for longer than an election takes: what needs one is
  /// refused at once, with this.
  std::optional<http::api_error> cut_off() const;
  /// The same for messages to the region. One that runs on without a lease
  /// takes them.
  std::optional<http::api_error> cut_off(const std::string& region) const;
  /// The same for one message, which is counted as an error.
  std::optional<http::api_error> refuse_if_cut_off(const std::string& region);
  void command(const http::caller& by, proto::CommandRequest what,
               std::function<void(const proto::CommandReply&)> done);
  void planned(const http::caller& by, std::string region, bool apply,
               http::callback<http::plan_view> done);
  http::node_command_accepted accepted_for(const node_record& node) const;
  void intend(const http::caller& by, std::string node, proto::Intent intent,
              http::callback<http::node_command_accepted> done);
  /// Tells why the router does not take the message.
  errc accept(const std::string& region, const http::target& target,
              std::unique_ptr<google::protobuf::Message> message,
              boot_time expires = {}, caf::strong_actor_ptr sink = nullptr);
  using traced = std::function<void(traced_answer, std::vector<std::string>)>;
  void ask(const std::string& region, const http::target& target,
           std::unique_ptr<google::protobuf::Message> message,
           std::chrono::milliseconds timeout, trace_context trace, traced done);

  /// Once the majority is lost, nothing good comes of what was asked before:
  /// who waits is told so.
  void answer_if_cut_off();
  std::vector<http::partition_row> partition_rows(const region_record& region,
                                                  partition_id first,
                                                  std::size_t count) const;
  /// Who has left may return with its disk, but nobody is to count on that.
  static bool is_member(const std::map<node_id, node_record>& all, node_id id) {
    auto found = all.find(id);
    return found != all.end() && found->second.is_member();
  }

  const parts node_;
  const boot_time started_at_;
  std::atomic<bool> has_unflushed_calls_{false};
  open_asks asks_;
  caller_log callers_;
  node_metrics gauges_;
  std::vector<std::shared_ptr<void>> process_; // more of them
  http::http_server server_;
};

} // namespace troupe
