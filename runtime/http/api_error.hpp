#pragma once

#include <ostream>
#include <string>
#include <string_view>

#include <troupe/cluster/map/error.hpp>
#include <troupe/cluster/result.hpp>

namespace troupe::http {

/// Why a request was refused or failed. The name of a code is what clients see
/// in `"error"`; its HTTP status stands beside it in api_error.cpp.
enum class api_errc {
  /// 400: the request is invalid for this route; see the detail.
  malformed,
  /// 400: the body is not valid JSON.
  invalid_json,
  /// 400: a query parameter is given twice.
  duplicate_parameter,
  /// 400: the route has no query parameter of that name.
  unknown_parameter,
  /// 400: a `%` is not followed by two hexadecimal digits.
  bad_percent_encoding,
  /// 400: neither a partition nor a key is given.
  missing_target,
  /// 400: both a partition and a key are given.
  ambiguous_target,
  /// 400: the partition is not a number.
  malformed_partition,
  /// 400: the JSON does not match the message type.
  wrong_message,
  /// 401: the request has no valid token or client certificate.
  unauthenticated,
  /// 403: the caller lacks the required role, which the detail names.
  forbidden,
  /// 403: a web page of another origin sent a command.
  cross_origin,
  /// 403: a browser used a host name that the node does not recognise.
  foreign_name,
  /// 404: no route has this path.
  unknown_path,
  /// 404: no region has this name.
  unknown_region,
  /// 404: no node has this name.
  unknown_node,
  /// 404: no message type of that name is linked into the node.
  unknown_type,
  /// 404: the partition number is not below the region's partition count.
  partition_out_of_range,
  /// 405: the path does not support this method.
  method_not_allowed,
  /// 409: the cluster rejected the request; the detail says why.
  refused,
  /// 409: the partition's handler failed or replied with an error.
  handler_failed,
  /// 422: an entity has rejected the call, as a business error.
  rejected,
  /// 413: the key is longer than `key_bytes_max`.
  key_too_large,
  /// 413: the body or the message exceeds its size limit.
  body_too_large,
  /// 429: a queue is full, and the message was not accepted.
  overloaded,
  /// 431: the request line and headers exceed their size limit.
  header_too_large,
  /// 500: an internal error in troupe. Report it with the node's log.
  internal,
  /// 503: the node has no contact with a leader supported by a majority.
  no_quorum,
  /// 503: the partition has no running owner yet.
  no_owner,
  /// 503: the node has not joined its cluster yet and did not act on the
  /// request.
  starting,
  /// 503: the node is shutting down and did not act on the request.
  stopping,
  /// 503: the node has reached its connection limit.
  too_many_connections,
  /// 504: the request timed out, and the message was not processed.
  deadline,
  /// 504: the message may or may not have been processed.
  outcome_unknown,
};

/// All of them, in the order above, so that tests and tables can walk them.
inline constexpr int api_errc_count =
    static_cast<int>(api_errc::outcome_unknown) + 1;

/// The name in `"error"`, for example `unknown_region`.
std::string_view to_string(api_errc code);

/// The HTTP status, for example 404.
int status_of(api_errc code);

api_errc to_api(errc code);

/// A refusal: what happened, with the values, and what to do next. An empty
/// hint is filled with the code's own.
struct api_error {
  api_errc code = api_errc::internal;
  std::string detail;
  std::string hint = {};
  std::string quote = {}; // the part of `detail` that needs the role `data`
};

inline std::ostream& operator<<(std::ostream& to, const api_error& x) {
  return to << x.detail;
}

/// What to do next when an error of this code says nothing better.
std::string_view default_hint(api_errc code);

template <class T>
using result = basic_result<T, api_error>;

} // namespace troupe::http
