#pragma once

#include <troupe/runtime/http/access/role.hpp>
#include <troupe/runtime/http/api_error.hpp>

#include <array>
#include <chrono>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::http {

/// SHA-256 of a token. Tokens have 256 random bits: nobody guesses one that
/// fits.
using token_digest = std::array<unsigned char, 32>;

token_digest digest_of(std::string_view token);

/// One who may use HTTP, as the file of `http.access` says it.
struct access_entry {
  std::string name;
  std::vector<role> roles;
  std::vector<std::string> regions = {};  // that it may send to; none: all
  std::optional<token_digest> token = {}; // none: a certificate says the name
  std::optional<std::chrono::sys_seconds> ends = {}; // nobody from then on
};

/// "2027-06-30": the last day before that.
std::string last_day(std::chrono::sys_seconds end);

using access_rules = std::vector<access_entry>;

/// Whom a server serves.
struct guest_list {
  /// None: everybody may do everything, but for pages on this machine that ask
  /// under other names than its own.
  std::optional<access_rules> callers = {};
  /// Such names, beside what `is_own_name` knows.
  std::vector<std::string> names = {};
};

/// Who asks, as far as a node knows, and what it may do.
class caller {
public:
  /// A stranger, to whom only `role::none` is open.
  caller() = default;

  /// Where nobody is kept out: may do everything. The name may be unknown.
  static caller anybody(std::string name = {});

  /// All that these say of it; there is one at least. `list` holds them.
  caller(std::shared_ptr<const guest_list> list,
         std::vector<const access_entry*> entries);

  /// Empty: nobody has asked for it.
  const std::string& name() const { return name_; }

  /// Why it may not do that, if it may not. `region`: of a message.
  std::optional<api_error> refusal(role needed,
                                   std::string_view region = {}) const;

  bool may(role needed, std::string_view region) const;
  /// It may learn the region's owners and message types.
  bool may_use(std::string_view region) const;
  bool has_same_rights(const caller& other) const;

private:
  std::string name_;
  bool everything_ = false;
  std::shared_ptr<const guest_list> list_;
  std::vector<const access_entry*> entries_;
};

/// What a request shows of its caller.
struct credentials {
  std::string authorization;            // the header, as it came
  std::vector<std::string> certificate; // names in it; none: it showed none
};

/// Who shows that; `unauthenticated` with the reason when nobody knows it. What
/// a token was is never said.
result<caller> identify(std::shared_ptr<const guest_list> list,
                        const credentials& shown,
                        std::chrono::system_clock::time_point now);

/// The list of a server, which may change while it runs: the next request goes
/// by the new one.
///
/// Threads: any.
class guest_book {
public:
  explicit guest_book(guest_list x = {}) { set(std::move(x)); }

  void set(guest_list x) {
    auto next = std::make_shared<const guest_list>(std::move(x));
    std::lock_guard guard(mutex_);
    now_ = std::move(next);
  }

  std::shared_ptr<const guest_list> now() const {
    std::lock_guard guard(mutex_);
    return now_;
  }

private:
  mutable std::mutex mutex_;
  std::shared_ptr<const guest_list> now_;
};

} // namespace troupe::http
