#pragma once

#include <troupe/runtime/node/node_parts.hpp>

namespace troupe {

/// Passes on what the links bring to a node, and decides whom they admit.
///
/// Threads: as `transport_handler`.
class link_handler final : public link::transport_handler {
public:
  explicit link_handler(node_parts& node) : node_(node) {}

  void on_frame(node_id peer, link::lane way, std::uint8_t kind,
                std::string_view payload) override;
  link::deferred_work* on_pause() override;
  void on_connected(const link::identity& peer) override;
  void on_path(node_id peer, node_id via) override;
  void on_disconnected(node_id peer, link::close_reason why) override;
  void on_session_ended(const link::session_end& end) override;
  std::optional<link::refusal> on_hello(const link::hello& from) override;
  bool runs(const link::identity& who) override;
  bool is_up() override { return node_.mirror.state().joined; }
  void on_refused(const link::refused_link& what) override;
  void on_early_hello(const link::identity& peer) override;
  void on_restored(const link::identity& peer) override;
  void on_malformed(std::string_view remote,
                    link::malformed_reason why) override;
  void on_introduction(std::string request, std::string remote,
                       introduction_reply reply) override;

private:
  job_batch& arrivals();

  node_parts& node_;
  boot_time refused_since_{0}; // while the node starts
};

} // namespace troupe
