#pragma once

#include <troupe/cluster/protobuf_compat.hpp>
#include <troupe/runtime/http/api/redaction.hpp>

namespace troupe::http {

/// Sends a request of troupe's own to the entities of the route's region, and
/// converts the reply.
template <class T>
pending control_entities(api_call& call, result<std::string> key,
                         const google::protobuf::Message& request,
                         callback<T> done, auto convert) {
  auto timeout = parse_timeout(call);
  if (!key || !timeout)
    return key ? timeout.error() : key.error();
  call.backend.messages().control_entity(
      {call.args[0], std::move(*key), type_name_of(request),
       request.SerializeAsString(), send_mode::ask, *timeout},
      converting(redacting(call, std::move(done)), std::move(convert)));
  return timeout;
}

} // namespace troupe::http
