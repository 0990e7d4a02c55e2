#pragma once

#include <caf/mailbox_element.hpp>

namespace troupe {

class partition;

/// A request that came to a durable partition by no router, as from a child of
/// it, while it is handled. Its answer waits for its events too: it gets a
/// voucher, which is taken back if nobody has used it. [INV-KEEP-1]
///
/// Threads: the partition's.
class direct_request {
public:
  /// Leaves all other messages alone.
  direct_request(partition& to, caf::mailbox_element& x);
  ~direct_request();
  direct_request(const direct_request&) = delete;
  direct_request& operator=(const direct_request&) = delete;

private:
  caf::mailbox_element& x_;
  bool vouched_;
};

} // namespace troupe
