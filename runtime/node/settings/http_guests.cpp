#include <troupe/runtime/node/settings/http_guests.hpp>

#include <utility>

#include <troupe/runtime/config/text_file.hpp>
#include <troupe/runtime/http/access/access_file.hpp>
#include <troupe/runtime/link/net.hpp>
#include <troupe/runtime/logger.hpp>

namespace troupe {

namespace {

constexpr std::size_t access_bytes_max = 1u << 20;

void add_host(const std::string& address, std::vector<std::string>& to) {
  if (auto where = link::parse_address(address))
    to.push_back(where->host);
}

} // namespace

failure http_guests::open(const node_options& from) {
  std::lock_guard guard{mutex_};
  bool first = own_names_.empty();
  if (first)
    for (auto* address :
         {&from.http, &from.http_advertise, &from.listen, &from.advertise})
      add_host(*address, own_names_);
  bool certificates = !from.http_client_ca.empty();
  http::guest_list next;
  std::string text;
  if (!from.http_access.empty()) {
    auto read = config::read_text(from.http_access, access_bytes_max);
    if (!first && read && text_ != *read)
      read = config::read_settled(from.http_access, access_bytes_max);
    if (!read)
      return read.error();
    auto rules = http::parse_access(*read, from.http_access, certificates);
    if (!rules)
      return rules.error();
    next.callers = std::move(*rules);
    text = std::move(*read);
  }
  next.names = own_names_;
  next.names.insert(next.names.end(), from.http_hosts.begin(),
                    from.http_hosts.end());
  path_ = from.http_access;
  certificates_ = certificates;
  names_ = next.names;
  text_ = std::move(text);
  trouble_ = {};
  book_->set(std::move(next));
  return {};
}

void http_guests::look() {
  std::unique_lock guard{mutex_};
  auto path = path_;
  if (path.empty())
    return;
  auto same = [&](const config::result<std::string>& text) {
    return path != path_ // there are new options, which have read theirs
           || (text ? text_ == *text : text.error().detail == trouble_.detail);
  };
  auto text = config::read_text(path, access_bytes_max);
  if (same(text))
    return;
  guard.unlock(); // nobody else waits for who writes it
  text = config::read_settled(path, access_bytes_max);
  guard.lock();
  if (same(text))
    return;
  text_.reset();
  auto rules =
      text ? http::parse_access(*text, path, certificates_) : text.error();
  if (text)
    text_ = std::move(*text);
  if (!rules) {
    trouble_ = rules.error();
    return;
  }
  trouble_ = {};
  logger().info("{}: HTTP access rules reloaded from {}; callers in it: {}",
                node_, path, rules->size());
  book_->set({std::move(*rules), names_});
}

failure http_guests::trouble() const {
  std::lock_guard guard{mutex_};
  return trouble_;
}

} // namespace troupe
