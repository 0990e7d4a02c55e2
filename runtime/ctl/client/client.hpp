#pragma once

#include <troupe/runtime/ctl/client/wire.hpp>
#include <troupe/runtime/ctl/output/failure.hpp>

#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/verb.hpp>

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::ctl {

/// Of a request's body, if it can be divided. nginx refuses more than 1 MiB.
inline constexpr std::size_t request_bytes_max = 1'000'000;

/// A node gave no answer; another one may.
struct no_answer : failure {
  bool sent = false; // the request may have taken effect
};

/// What a request may change. Whatever changes nothing is sent again, to the
/// next node, when its answer was lost.
enum class effect { none, some };

/// Talks HTTP, or HTTPS, to one of several nodes over one connection, one
/// request at a time. The one that answered is kept until it does not answer
/// any more; then the others are asked in turn.
///
/// In:      requests, each with the time it may take.
/// Out:     the body of an answer with a status below 300.
/// Errors:  throws `failure`: refused, or deadline, with the node's detail and
///          hint; `no_answer` when no node answers, with a reason for each.
class client {
public:
  using clock = std::chrono::steady_clock;
  using milliseconds = std::chrono::milliseconds;

  /// `token`: who asks; empty: nobody in particular.
  explicit client(std::vector<address> nodes, std::string token = {});

  /// For all following requests.
  void set_idempotency_key(std::string key) {
    idempotency_key_ = std::move(key);
  }

  std::string get(std::string_view target, milliseconds timeout);

  std::string post(std::string_view target, std::string_view body,
                   milliseconds timeout, effect changes);

  /// Calls `on_line` for each line of an answer, until it returns false or the
  /// answer ends. Only the header must be there in `timeout`, the rest by
  /// `until`. Returns why the answer broke off, if it did. `any_node`: all
  /// would say the same, so one of several that is silent for `timeout` has
  /// broken off: it may stand still, or be cut off.
  std::optional<no_answer>
  follow(std::string_view target, milliseconds timeout, clock::time_point until,
         const std::function<bool(std::string_view)>& on_line,
         bool any_node = false);

  /// The node that is asked, as HOST:PORT.
  std::string where() const;

  /// Also asks the other client's nodes, if its own do not answer.
  void add_fallbacks(const std::vector<address>& others) {
    nodes_.insert(nodes_.end(), others.begin(), others.end());
  }

  /// Goes on with the next node. False if there is no other.
  bool pass_over();

private:
  /// Calls `ask` with a connection, and the time by which a node that is only
  /// read from has to answer, until one does.
  template <class Ask>
  void ask_in_turn(milliseconds timeout, effect changes, Ask ask);

  void connect(clock::time_point until);
  void shake_hands();
  void disconnect();
  std::string request(boost::beast::http::verb method, std::string_view target,
                      std::string_view body, milliseconds timeout,
                      effect changes);
  void send(boost::beast::http::verb method, std::string_view target,
            std::string_view body);

  no_answer lost(boost::system::error_code why);

  /// Turns an answer that is no success into the node's own words.
  [[noreturn]] void refuse(unsigned status, const std::string& body) const;

  std::vector<address> nodes_;
  const std::string token_;
  std::string idempotency_key_;
  std::size_t at_ = 0;       // who is asked
  tls::context_ptr context_; // once it is needed
  const SSL* session_ = nullptr;
  wire wire_;
  boost::beast::flat_buffer buffer_;
  clock::time_point used_at_;
  bool connected_ = false;
  bool answered_ = false; // on this connection
};

} // namespace troupe::ctl
