#include <troupe/runtime/tls/certificate.hpp>

#include <ctime>
#include <format>
#include <new>

#include <arpa/inet.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <troupe/cluster/text.hpp>
#include <troupe/runtime/tls/pem_file.hpp>

namespace troupe::tls {

namespace {

using names_ptr = std::unique_ptr<GENERAL_NAMES, free_by<GENERAL_NAMES_free>>;

date to_date(const ASN1_TIME* x) {
  std::tm utc{};
  ASN1_TIME_to_tm(x, &utc);
  return date{std::chrono::seconds{::timegm(&utc)}};
}

std::string to_text(const X509_NAME* x) {
  bio_ptr out{BIO_new(BIO_s_mem())};
  // As RFC 2253 has it, in UTF-8 and with what a terminal would obey escaped.
  X509_NAME_print_ex(out.get(), x, 0,
                     (XN_FLAG_ONELINE & ~ASN1_STRFLGS_ESC_MSB));
  char* text = nullptr;
  auto size = BIO_get_mem_data(out.get(), &text);
  return {text, static_cast<std::size_t>(size)};
}

std::string to_text(const ASN1_OCTET_STRING* ip) {
  char text[INET6_ADDRSTRLEN] = "";
  auto size = ASN1_STRING_length(ip);
  if (size == 4 || size == 16)
    ::inet_ntop(size == 4 ? AF_INET : AF_INET6, ASN1_STRING_get0_data(ip), text,
                sizeof text);
  return text;
}

std::string bytes_of(const ASN1_STRING* x) {
  return {reinterpret_cast<const char*>(ASN1_STRING_get0_data(x)),
          static_cast<std::size_t>(ASN1_STRING_length(x))};
}

int no_passphrase(char*, int, int, void*) {
  return -1;
}

refusal none_in(const std::string& path, const std::string& wanted,
                const std::vector<pem_block>& blocks, const std::string& step) {
  return {path + " has no " + wanted + ", but a "
              + for_people(blocks.front().kind, 100),
          step};
}

bio_ptr reader_of(const pem_block& x) {
  return bio_ptr{
      BIO_new_mem_buf(x.text.data(), static_cast<int>(x.text.size()))};
}

refusal damaged(const std::string& path, const pem_block& x) {
  return {path + ":" + std::to_string(x.line) + ": the "
              + for_people(x.kind, 100)
              + " that begins here is damaged: " + last_error(),
          "copy the complete file again"};
}

} // namespace

std::string to_string(date x) {
  return std::format("{:%F %T} UTC", x);
}

bool is_ip(const std::string& host) {
  in6_addr ip;
  return ::inet_pton(AF_INET, host.c_str(), &ip) == 1
         || ::inet_pton(AF_INET6, host.c_str(), &ip) == 1;
}

std::string certificate::common_name() const {
  auto* all = X509_get_subject_name(get());
  auto at = X509_NAME_get_index_by_NID(all, NID_commonName, -1);
  if (at < 0)
    return {};
  unsigned char* text = nullptr;
  auto size = ASN1_STRING_to_UTF8(
      &text, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(all, at)));
  if (size < 0) {
    ERR_clear_error();
    return {};
  }
  std::string out{reinterpret_cast<char*>(text),
                  static_cast<std::size_t>(size)};
  OPENSSL_free(text);
  return out;
}

std::string certificate::name() const {
  if (auto out = common_name(); !out.empty())
    return for_people(out, 200);
  auto all = names();
  return for_people(all.empty() ? subject() : all.front(), 200);
}

std::string certificate::subject() const {
  return to_text(X509_get_subject_name(get()));
}

std::string certificate::issuer() const {
  return to_text(X509_get_issuer_name(get()));
}

std::vector<std::string> certificate::hosts() const {
  std::vector<std::string> out;
  bool named = false;
  names_ptr all{static_cast<GENERAL_NAMES*>(
      X509_get_ext_d2i(get(), NID_subject_alt_name, nullptr, nullptr))};
  for (int i = 0; all && i < sk_GENERAL_NAME_num(all.get()); ++i) {
    auto* x = sk_GENERAL_NAME_value(all.get(), i);
    if (x->type == GEN_DNS) {
      named = true;
      out.push_back(bytes_of(x->d.dNSName));
    } else if (x->type == GEN_IPADD) {
      out.push_back(to_text(x->d.iPAddress));
    }
  }
  if (auto own = common_name(); !named && !own.empty() && fits(own))
    out.push_back(own);
  return out;
}

std::vector<std::string> certificate::uris() const {
  std::vector<std::string> out;
  names_ptr all{static_cast<GENERAL_NAMES*>(
      X509_get_ext_d2i(get(), NID_subject_alt_name, nullptr, nullptr))};
  for (int i = 0; all && i < sk_GENERAL_NAME_num(all.get()); ++i)
    if (auto* x = sk_GENERAL_NAME_value(all.get(), i); x->type == GEN_URI)
      out.push_back(bytes_of(x->d.uniformResourceIdentifier));
  return out;
}

std::vector<std::string> certificate::names() const {
  auto out = hosts();
  for (auto& uri : uris())
    out.push_back(std::move(uri));
  return out;
}

bool certificate::fits(std::string_view host) const {
  std::string name{host.substr(0, host.find('%'))}; // fe80::1%eth0
  if (is_ip(name))
    return X509_check_ip_asc(get(), name.c_str(), 0) == 1;
  if (name.ends_with('.')) // of a name that is whole
    name.pop_back();
  // OpenSSL takes one that begins with a dot for all names below it.
  return !name.empty() && name.front() != '.'
         && X509_check_host(get(), name.data(), name.size(), 0, nullptr) == 1;
}

bool certificate::is_for(purpose what) const {
  auto id = what == purpose::server ? X509_PURPOSE_SSL_SERVER
                                    : X509_PURPOSE_SSL_CLIENT;
  return X509_check_purpose(get(), id, 0) == 1;
}

bool certificate::is_ca() const {
  return X509_check_ca(get()) != 0;
}

date certificate::begins() const {
  return to_date(X509_get0_notBefore(get()));
}

date certificate::ends() const {
  return to_date(X509_get0_notAfter(get()));
}

std::string certificate::uses() const {
  if (is_ca())
    return "CA";
  bool servers = is_for(purpose::server), clients = is_for(purpose::client);
  return servers && clients ? "servers and clients"
         : servers          ? "servers"
         : clients          ? "clients"
                            : "neither servers nor clients";
}

result<certificates> read_certificates(const std::string& path) {
  auto blocks = read_pem_file(path);
  if (!blocks)
    return blocks.error();
  certificates out;
  for (auto& x : *blocks) {
    if (x.kind != PEM_STRING_X509 && x.kind != PEM_STRING_X509_OLD
        && x.kind != PEM_STRING_X509_TRUSTED)
      continue;
    certificate_ptr one{
        PEM_read_bio_X509_AUX(reader_of(x).get(), nullptr, nullptr, nullptr)};
    if (!one)
      return damaged(path, x);
    out.emplace_back(std::move(one));
  }
  if (!out.empty())
    return out;
  auto request = blocks->front().kind.ends_with("CERTIFICATE REQUEST");
  return none_in(
      path, "certificate", *blocks,
      request ? "have a CA sign it, and use the certificate that the CA returns"
              : "specify the file that contains the certificate");
}

result<key_ptr> read_key(const std::string& path) {
  auto blocks = read_pem_file(path);
  if (!blocks)
    return blocks.error();
  for (auto& x : *blocks) {
    if (!x.kind.ends_with("PRIVATE KEY"))
      continue;
    if (x.kind.starts_with("ENCRYPTED")
        || x.text.contains("Proc-Type: 4,ENCRYPTED"))
      return refusal{path + " has a key that requires a passphrase",
                     "write it without one, for this user only: openssl pkey "
                     "-in "
                         + path + " -out key.pem"};
    key_ptr out{PEM_read_bio_PrivateKey(reader_of(x).get(), nullptr,
                                        no_passphrase, nullptr)};
    if (!out)
      return damaged(path, x);
    return out;
  }
  return none_in(path, "private key", *blocks,
                 "specify the file that contains the key");
}

store_ptr store_of(const certificates& cas) {
  store_ptr out{X509_STORE_new()};
  if (!out)
    throw std::bad_alloc{};
  for (auto& x : cas)
    X509_STORE_add_cert(out.get(), x.get());
  X509_STORE_set_flags(out.get(), X509_V_FLAG_PARTIAL_CHAIN);
  return out;
}

} // namespace troupe::tls
