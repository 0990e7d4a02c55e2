#pragma once

#include <troupe/runtime/http/api/route.hpp>

#include <string>
#include <string_view>
#include <vector>

namespace troupe::http {

/// What `api::handle` found out at once.
struct api_verdict {
  std::string_view route;            // its pattern; empty: none matched
  std::chrono::milliseconds timeout; // the reply is due within; 0: it was given
};

/// Why a request is refused, and its route.
struct api_refusal {
  std::string_view route;
  api_error why;
};

/// Maps requests to the backend by the tables of the route groups.
///
/// In:      any request, valid or not.
/// Out:     exactly one reply for each, provided that the backend calls back.
/// Errors:  always a reply: `{"error", "detail", "hint"}` with its status.
///          What a backend throws is `internal`.
/// Threads: any.
class api {
public:
  explicit api(api_backend& backend, api_limits limits = {},
               std::shared_ptr<const guest_book> guests = {});

  api_verdict handle(api_request request, respond done);

  /// What is wrong with who asks, if anything is: before the body has come, and
  /// as long as an answer goes on.
  std::optional<api_refusal> refusal(const api_request& request) const;

  /// The caller of a request that was admitted earlier, by the current rules.
  result<caller> identify(const credentials& shown) const;

  api_backend& backend() { return backend_; }

private:
  result<caller> admit(const route& to, const std::vector<std::string>& args,
                       const api_request& from) const;

  /// Nothing, and which methods the path takes instead: none if unknown.
  const route* find(const std::string& method,
                    const std::vector<std::string>& path,
                    std::vector<std::string>& args, std::string& allowed) const;

  api_backend& backend_;
  const api_limits limits_;
  const std::shared_ptr<const guest_book> guests_;
  std::vector<route> routes_;
};

/// All routes, in the order they are listed to users.
std::vector<route> all_routes();

} // namespace troupe::http
