#include <troupe/runtime/client/credentials.hpp>

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <stdexcept>
#include <utility>

#include <troupe/cluster/text.hpp>
#include <troupe/runtime/socket/address.hpp>
#include <troupe/runtime/tls/certificate.hpp>
#include <troupe/runtime/tls/trust.hpp>

namespace troupe {

client_options client_options::from_environment() {
  client_options options;
  for (auto [name, field] : {std::pair{"TROUPE_ADDR", &options.addresses},
                             {"TROUPE_TOKEN", &options.token},
                             {"TROUPE_TOKEN_FILE", &options.token_file},
                             {"TROUPE_CA", &options.ca},
                             {"TROUPE_CERT", &options.cert},
                             {"TROUPE_KEY", &options.key}})
    if (auto* value = std::getenv(name); value && *value)
      *field = value;
  return options;
}

} // namespace troupe

namespace troupe::clients {

template <class T>
static T checked(tls::result<T> read) {
  if (!read)
    throw std::invalid_argument{read.error().what + "; " + read.error().step};
  return std::move(*read);
}

credentials::credentials(const client_options& options) : options_(options) {
  for (auto& text : names_in(options.addresses)) {
    auto found = http::read_address(text);
    if (!found)
      throw std::invalid_argument{found.error()};
    if (std::exchange(uses_tls_, found->tls) != found->tls && !seeds_.empty())
      throw std::invalid_argument{
          "either all addresses or none must use https://"};
    seeds_.push_back(to_string(*found));
  }
  if (seeds_.empty())
    throw std::invalid_argument{"a client needs the address of a node"};
  if (options.calls_max == 0)
    throw std::invalid_argument{"calls_max must be at least 1"};
  if (!uses_tls_ && !(options.ca.empty() && options.cert.empty()))
    throw std::invalid_argument{"a CA or certificate is set, but the addresses "
                                "do not begin with https://"};
  token();
  if (uses_tls_)
    read_context();
}

bool credentials::may_dial(const std::string& address) const {
  bool has_token = !options_.token.empty() || !options_.token_file.empty();
  return options_.direct
         && (uses_tls_ || !has_token
             || std::ranges::count(seeds_, address) > 0);
}

std::string credentials::token() const {
  auto text = options_.token;
  if (!options_.token_file.empty()) {
    std::ifstream file{options_.token_file};
    text.resize(16 * 1024);
    file.read(text.data(), static_cast<std::streamsize>(text.size()));
    text.resize(static_cast<std::size_t>(file.gcount()));
    if (text.empty()) // the name may be a misplaced token, so it is not shown
      throw std::invalid_argument{"the token file is missing or empty"};
  }
  text = std::string{trimmed(without_byte_order_mark(text))};
  if (!std::ranges::all_of(text, [](char x) { return x > ' ' && x < 0x7f; }))
    throw std::invalid_argument{
        "the token must be one word of ASCII characters"};
  return text;
}

tls::context_ptr credentials::read_context() const {
  tls::store_ptr cas;
  if (!options_.ca.empty())
    cas = tls::store_of(checked(tls::read_certificates(options_.ca)));
  auto context = tls::client_context(std::move(cas));
  if (options_.cert.empty())
    return context;
  auto chain = checked(tls::read_certificates(options_.cert));
  auto key = checked(
      tls::read_key(options_.key.empty() ? options_.cert : options_.key));
  if (SSL_CTX_use_cert_and_key(context.get(), chain.front().get(), key.get(),
                               nullptr, 1)
      != 1)
    throw std::invalid_argument{"the key does not belong to the certificate in "
                                + options_.cert + ": " + tls::last_error()};
  for (std::size_t i = 1; i < chain.size(); ++i)
    SSL_CTX_add1_chain_cert(context.get(), chain[i].get());
  return context;
}

tls::session_ptr credentials::session_for(const std::string& host) const {
  return uses_tls_ ? tls::session_to_server(*read_context(), host) : nullptr;
}

} // namespace troupe::clients
