#pragma once

#include <troupe/runtime/http/api/api_backend.hpp>
#include <troupe/runtime/node/backend/open_asks.hpp>
#include <troupe/runtime/node/membership/node_view.hpp>

namespace troupe {

/// Delivers the messages of HTTP callers and clients, and awaits the replies.
///
/// Threads: any. Replies may arrive until it is destroyed.
class message_service final : public http::message_backend {
public:
  message_service(node_view& view, caf::actor_system& system)
      : view_(view), system_(system) {}
  ~message_service();

  void ping(http::send_request request,
            http::callback<http::ping_reply> done) override;
  void control_entity(http::send_request request,
                      http::callback<http::send_reply> done) override;
  void send(http::send_request request,
            http::callback<http::send_reply> done) override;
  void flush() override;
  bool entity_handles(const std::string& region,
                      const std::string& type) override;
  std::string entity_state_type(const std::string& region) override;
  bool is_singleton(const std::string& region) override;
  void refuse_held(bool at_last) override;

  /// Each tick: fails the requests that have timed out.
  void ticked(boot_time now, boot_time lease_end);
  /// No request awaits a reply.
  bool rests() { return asks_.rest(); }

  const entities::entity_type* entity_type_of(const std::string& region);
  /// Counts the message as an error if it is refused.
  std::optional<http::api_error> refuse_if_cut_off(const std::string& region);
  /// An encoded protobuf message.
  struct encoded {
    std::string_view type;
    std::string_view bytes;
  };
  void ask(const std::string& region, const http::target& target,
           encoded message, std::chrono::milliseconds timeout,
           trace_context trace, ask_sink::callback done);

private:
  /// A region that runs without a lease still takes messages.
  std::optional<http::api_error> cut_off(const std::string& region) const;
  void answer_if_cut_off();
  /// Tells why the router does not take the message.
  errc accept(const std::string& region, const http::target& target,
              encoded message, time_limit limit = {},
              caf::strong_actor_ptr sink = nullptr);
  std::vector<std::string> path_of(const traced_answer& answer) const;
  void call_entity(const entities::entity_type& type, entities::item_kind kind,
                   http::send_request request,
                   http::callback<http::send_reply> done);

  node_view& view_;
  const node_view::parts& node_ = view_.node;
  caf::actor_system& system_;
  open_asks asks_;
};

} // namespace troupe
