#pragma once

#include <span>

#include <caf/behavior.hpp>
#include <caf/detail/behavior_impl.hpp>

#include <troupe/actors/partition/handler_traits.hpp>

namespace troupe {

/// The behavior of a typed partition. It finds the handlers of the region's
/// `api` in a table, and leaves all other messages to a behavior of CAF.
class declared_behavior final : public caf::detail::behavior_impl {
public:
  using match = caf::match_case::result;
  using visitor = caf::detail::invoke_result_visitor;

  /// `others` may be empty.
  static caf::behavior make(partition& actor,
                            std::span<const handler_traits> handlers,
                            caf::behavior others);

  using behavior_impl::invoke;
  match invoke(visitor& result, caf::type_erased_tuple& message) override {
    return invoke(result, message, false);
  }
  /// `is_routed` is as in `handler_traits::run`.
  match invoke(visitor& result, caf::type_erased_tuple& message,
               bool is_routed);
  void handle_timeout() override { others_.handle_timeout(); }
  /// Null unless the type's handler has a `run_encoded`.
  const handler_traits* find_encoded(std::string_view type) const {
    for (const auto& one : handlers_)
      if (one.run_encoded && one.type == type)
        return &one;
    return nullptr;
  }

private:
  declared_behavior(partition& actor, std::span<const handler_traits> handlers,
                    caf::behavior others);

  partition& actor_;
  std::span<const handler_traits> handlers_;
  caf::behavior others_;
};

/// Responds to the current routed message. False: the reply must be returned to
/// CAF instead.
bool try_respond(partition& actor, std::string_view type,
                 const google::protobuf::Message& reply);
/// Responds to that message with any result of its handler.
void respond(partition& actor, caf::message& response);

} // namespace troupe
