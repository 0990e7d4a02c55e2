#pragma once

#include <troupe/runtime/http/api/api_backend.hpp>
#include <troupe/runtime/node/membership/node_view.hpp>

namespace troupe {

/// Passes the commands of HTTP callers to the coordinator.
class command_service final : public http::command_backend {
public:
  explicit command_service(node_view& view) : view_(view) {}

  using node_callback = http::callback<http::node_command_accepted>;

  void submit(const http::caller& by, proto::CommandRequest request,
              http::callback<proto::CommandReply> done) override;
  void move(const http::caller& by, proto::MoveRequest request, bool empty,
            http::callback<http::move_view> done) override;
  void command_node(const http::caller& by, std::string name,
                    http::node_command command, node_callback done) override;
  void try_drain(std::string name,
                 http::callback<http::plan_view> done) override;
  void try_region(proto::ConfigureRegion change,
                  http::callback<http::region_reply> done) override;

private:
  void forget(const http::caller& by, std::string node, node_callback done);
  void remove(const http::caller& by, std::string node, node_callback done);
  void intend(const http::caller& by, std::string name, proto::Intent wish,
              node_callback done);
  http::node_command_accepted accepted_for(const node_record& node) const;

  node_view& view_;
  const node_view::parts& node_ = view_.node;
};

} // namespace troupe
