#pragma once

#include <cstddef>
#include <utility>

#include <caf/mailbox_element.hpp>
#include <caf/message.hpp>

#include <troupe/actors/scheduling/block_pool.hpp>

namespace troupe::topics {

/// A one-way message whose content many mailboxes share.
class delivery_element : public caf::mailbox_element {
public:
  explicit delivery_element(caf::message shared) : shared_(std::move(shared)) {}

  // CAF copies a shared tuple before a handler may change it.
  caf::type_erased_tuple& content() override {
    return const_cast<caf::detail::message_data&>(*shared_.cvals());
  }
  const caf::type_erased_tuple& content() const override {
    return *shared_.cvals();
  }
  caf::message move_content_to_message() override { return shared_; }
  caf::message copy_content_to_message() const override { return shared_; }

  static void* operator new(std::size_t size) { return take_block(size); }
  static void operator delete(void* block) { give_block(block); }

private:
  caf::message shared_;
};

/// Calls `F` when its actor is done with it, whatever the handler has done.
template <class F>
class last_delivery_element final : public delivery_element {
public:
  last_delivery_element(caf::message shared, F done)
      : delivery_element(std::move(shared)), done_(std::move(done)) {}
  ~last_delivery_element() override { done_(); }

private:
  F done_;
};

} // namespace troupe::topics
