#pragma once

#include <memory>
#include <utility>

#include <caf/behavior.hpp>
#include <caf/detail/behavior_impl.hpp>
#include <caf/message_id.hpp>

#include <troupe/cluster/call/ticket_table.hpp>

namespace troupe {

/// The response handlers of a partition's typed asks. CAF searches a list for
/// each response, whereas these are found by their tickets.
struct ask_table : ticket_table<caf::behavior> {
  /// Sets tickets apart from CAF's own request IDs, and from
  /// `reply_batch::mark`.
  static constexpr std::uint64_t mark = std::uint64_t{2} << ticket_bits;

  static bool has_ticket(caf::message_id id) {
    return (id.integer_value() & mark) != 0;
  }
  static ticket ticket_of(caf::message_id id) {
    return id.integer_value() & (mark - 1);
  }
  static caf::message_id id_of(ticket name) {
    return caf::make_message_id(mark | name);
  }

  /// Stands for all open asks in CAF's list. They then keep the actor alive,
  /// and a `quit` ends them before it destroys the actor's state.
  class anchor final : public caf::detail::behavior_impl {
  public:
    explicit anchor(std::shared_ptr<ask_table> asks) : asks_(std::move(asks)) {
      begin_ = end_ = nullptr;
    }
    ~anchor() override {
      if (!asks_->empty())
        for (auto name : asks_->select([](auto&) { return true; }))
          asks_->take(name);
    }
    static caf::message_id id() { return id_of(0).response_id(); }

  private:
    std::shared_ptr<ask_table> asks_;
  };
};

} // namespace troupe
