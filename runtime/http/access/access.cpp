#include <troupe/runtime/http/access/access.hpp>

#include <troupe/cluster/assert.hpp>
#include <troupe/cluster/text.hpp>

#include <openssl/crypto.h>
#include <openssl/evp.h>

#include <algorithm>
#include <cctype>

namespace troupe::http {

namespace {

template <class T, class U>
bool has(const std::vector<T>& all, const U& x) {
  return std::ranges::contains(all, x);
}

/// The token of `Bearer TOKEN`. None: it is something else, as proxies with
/// passwords of their own send it.
std::optional<std::string_view> bearer(std::string_view header) {
  constexpr std::string_view scheme = "bearer ";
  header = trimmed(header);
  auto same = [](unsigned char a, char b) { return std::tolower(a) == b; };
  if (header.size() <= scheme.size()
      || !std::equal(scheme.begin(), scheme.end(), header.begin(),
                     [&](char a, char b) { return same(b, a); }))
    return std::nullopt;
  return trimmed(header.substr(scheme.size()));
}

} // namespace

token_digest digest_of(std::string_view token) {
  token_digest out;
  unsigned size = 0;
  auto done = EVP_Digest(token.data(), token.size(), out.data(), &size,
                         EVP_sha256(), nullptr);
  TROUPE_ASSERT(done == 1, "OpenSSL has no SHA-256");
  return out;
}

std::string last_day(std::chrono::sys_seconds end) {
  using namespace std::chrono;
  year_month_day day{floor<days>(end - seconds{1})};
  auto two = [](unsigned n) {
    return (n < 10 ? "-0" : "-") + std::to_string(n);
  };
  return std::to_string(static_cast<int>(day.year()))
         + two(static_cast<unsigned>(day.month()))
         + two(static_cast<unsigned>(day.day()));
}

// -- caller -------------------------------------------------------------------

caller caller::anybody(std::string name) {
  caller out;
  out.everything_ = true;
  out.name_ = std::move(name);
  return out;
}

caller::caller(std::shared_ptr<const guest_list> list,
               std::vector<const access_entry*> entries)
    : name_(entries.front()->name),
      list_(std::move(list)),
      entries_(std::move(entries)) {
}

bool caller::may(role needed, std::string_view region) const {
  if (everything_ || needed == role::none)
    return true;
  return std::any_of(entries_.begin(), entries_.end(), [&](auto* x) {
    return needed == role::any || has(x->roles, role::admin)
           || (needed == role::read
               && (has(x->roles, role::operate) || has(x->roles, role::backup)))
           || (has(x->roles, needed)
               && (!is_per_region(needed) || x->regions.empty()
                   || has(x->regions, region)));
  });
}

bool caller::may_use(std::string_view region) const {
  return may(role::read, region) || may(role::send, region)
         || may(role::data, region);
}

bool caller::has_same_rights(const caller& other) const {
  return name_ == other.name_ && everything_ == other.everything_
         && std::ranges::equal(entries_, other.entries_, [](auto* x, auto* y) {
              return x->roles == y->roles && x->regions == y->regions;
            });
}

std::optional<api_error> caller::refusal(role needed,
                                         std::string_view region) const {
  if (may(needed, region))
    return std::nullopt;
  auto who = "'" + for_people(name_) + "'";
  bool has_role = std::any_of(entries_.begin(), entries_.end(),
                              [&](auto* x) { return has(x->roles, needed); });
  if (has_role)
    return api_error{api_errc::forbidden,
                     who
                         + (needed == role::send ? " may not send to region '"
                                                 : " may not read region '")
                         + for_people(region) + "'",
                     "add it to the regions of " + who
                         + " in the node's http.access file"};
  return api_error{
      api_errc::forbidden,
      who + " lacks the role '" + std::string(to_string(needed)) + "'",
      "add it to the roles of " + who + " in the node's http.access file"};
}

result<caller> identify(std::shared_ptr<const guest_list> list,
                        const credentials& shown,
                        std::chrono::system_clock::time_point now) {
  auto& certified = shown.certificate;
  if (!list->callers)
    return caller::anybody(certified.empty() ? "" : certified.front());
  auto no = [](std::string detail, std::string hint = {}) {
    return api_error{api_errc::unauthenticated, std::move(detail),
                     std::move(hint)};
  };
  auto token = bearer(shown.authorization);
  auto digest = token ? digest_of(*token) : token_digest{};
  std::vector<const access_entry*> found;
  const access_entry* over = nullptr;
  for (auto& x : *list->callers) {
    // All are compared, and in constant time: none tells how near a guess was.
    bool is = token ? x.token
                          && CRYPTO_memcmp(digest.data(), x.token->data(),
                                           digest.size())
                                 == 0
                    : !x.token && has(certified, x.name);
    if (is && x.ends
        && std::chrono::floor<std::chrono::seconds>(now) >= *x.ends)
      over = &x;
    else if (is)
      found.push_back(&x);
  }
  if (!found.empty())
    return caller(std::move(list), std::move(found));
  if (over)
    return no("the credentials of '" + for_people(over->name)
                  + "' were valid until " + last_day(*over->ends),
              "get a new token: troupectl token NAME --role ROLE");
  if (token)
    return no("unknown token",
              "check that its SHA-256 is in the node's http.access file, or "
              "get a new token: troupectl token NAME --role ROLE");
  if (!certified.empty())
    return no(
        "the node's http.access file has none of the certificate's names: "
            + for_people(list_of(certified), 300),
        "add one as the name of a [[caller]] without a token");
  return no("this node requires authentication");
}

} // namespace troupe::http
