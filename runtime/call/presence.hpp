#pragma once

#include <string_view>
#include <vector>

#include <troupe/cluster/topic/notices.hpp>
#include <troupe/runtime/call/reply_codec.hpp>

/// Gives a publisher its subscribers with their C++ types.
namespace troupe::calls {

/// Notices are `subscriber`, `joined` and `left`.
template <template <class> class Notice, class M>
Notice<M> make_notice(const Address& address, std::string_view request) {
  Notice<M> out;
  out.address = address;
  decode(request, out.request);
  return out;
}

} // namespace troupe::calls
