#include <troupe/runtime/tls/pem_file.hpp>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <optional>

#include <fcntl.h>
#include <openssl/err.h>
#include <openssl/pkcs12.h>
#include <sys/stat.h>
#include <unistd.h>

#include <troupe/cluster/text.hpp>
#include <troupe/runtime/tls/handles.hpp>

namespace troupe::tls {

namespace {

constexpr std::size_t pem_bytes_max = 4 << 20; // a system's CAs take 0.3

constexpr const char* name_a_pem_file =
    "specify a PEM file: text with -----BEGIN CERTIFICATE----- or similar";

struct descriptor {
  int fd;
  ~descriptor() { ::close(fd); }
};

result<std::string> read_small_file(const std::string& path) {
  auto refuse = [&](const std::string& why, const std::string& step) {
    return refusal{path + " " + why, step};
  };
  // Not to wait for who might write into a pipe.
  int fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  if (fd < 0 && errno == ENOENT)
    return refuse("does not exist", "specify the path as this process sees it");
  if (fd < 0)
    return refuse(std::string{"cannot be read: "} + std::strerror(errno),
                  "make it readable for the user of this process");
  descriptor owner{fd};
  struct stat info {};
  if (::fstat(fd, &info) != 0 || S_ISDIR(info.st_mode))
    return refuse("is a directory", "specify a file in it");
  if (!S_ISREG(info.st_mode))
    return refuse("is not a regular file", name_a_pem_file);
  std::string out;
  char part[16 * 1024];
  for (ssize_t n = 1; n != 0;) {
    n = ::read(fd, part, sizeof part);
    if (n < 0 && errno != EINTR)
      return refuse(std::string{"cannot be read: "} + std::strerror(errno),
                    "check the disk");
    out.append(part, static_cast<std::size_t>(std::max<ssize_t>(n, 0)));
    if (out.size() > pem_bytes_max)
      return refuse("is over " + std::to_string(pem_bytes_max >> 20) + " MiB",
                    name_a_pem_file);
  }
  return out;
}

template <auto Read, auto Free>
bool is_der(std::string_view bytes) {
  auto* at = reinterpret_cast<const unsigned char*>(bytes.data());
  auto* x = Read(nullptr, &at, static_cast<long>(bytes.size()));
  Free(x);
  ERR_clear_error();
  return x != nullptr;
}

refusal describe_other(std::string_view bytes, const std::string& path) {
  if (trimmed(bytes).empty())
    return {path + " is empty", name_a_pem_file};
  if (is_der<d2i_X509, X509_free>(bytes))
    return {path + " is a certificate in DER, not in PEM",
            "convert it: openssl x509 -inform DER -in " + path
                + " -out cert.pem"};
  if (is_der<d2i_AutoPrivateKey, EVP_PKEY_free>(bytes))
    return {path + " is a private key in DER, not in PEM",
            "convert it: openssl pkey -inform DER -in " + path
                + " -out key.pem"};
  if (is_der<d2i_PKCS12, PKCS12_free>(bytes))
    return {path + " is a PKCS #12 file (.p12, .pfx), not PEM",
            "convert it: openssl pkcs12 -nodes -in " + path + " -out all.pem"};
  if (auto text = as_text(bytes); !text)
    return {path + ':' + std::to_string(text.error()) + ' ' + is_not_utf8,
            save_as_utf8};
  return {path + " has no PEM block", name_a_pem_file};
}

/// "CERTIFICATE" of "-----BEGIN CERTIFICATE-----".
std::optional<std::string_view> marked(std::string_view line,
                                       std::string_view mark) {
  if (!line.starts_with(mark) || !line.ends_with("-----")
      || line.size() < mark.size() + 5)
    return std::nullopt;
  line.remove_prefix(mark.size());
  line.remove_suffix(5);
  return line;
}

} // namespace

result<std::vector<pem_block>> read_pem(std::string_view bytes,
                                        const std::string& path) {
  auto text = as_text(bytes);
  if (!text)
    return describe_other(bytes, path);
  std::vector<pem_block> out;
  bool open = false;
  std::size_t number = 0;
  auto unfinished = [&] {
    return refusal{path + ":" + std::to_string(out.back().line) + ": the "
                       + for_people(out.back().kind, 100)
                       + " that begins here has no end",
                   "copy the complete file again"};
  };
  for (std::string_view rest = *text; !rest.empty();) {
    auto end = std::min(rest.find('\n'), rest.size());
    auto line = trimmed(without_byte_order_mark(rest.substr(0, end)));
    rest.remove_prefix(std::min(end + 1, rest.size()));
    ++number;
    if (auto kind = marked(line, "-----BEGIN ")) {
      if (open)
        return unfinished();
      out.push_back({std::string{*kind}, number, {}});
      open = true;
    }
    if (open)
      out.back().text += std::string{line} + '\n';
    if (auto kind = marked(line, "-----END ")) {
      if (!open)
        return refusal{path + ":" + std::to_string(number) + ": the "
                           + for_people(*kind, 100)
                           + " that ends here has no beginning",
                       "put -----BEGIN at the start of a line of its own"};
      if (*kind != out.back().kind)
        return unfinished();
      open = false;
    }
  }
  if (open)
    return unfinished();
  if (out.empty())
    return describe_other(bytes, path);
  return out;
}

result<std::vector<pem_block>> read_pem_file(const std::string& path) {
  auto bytes = read_small_file(path);
  if (!bytes)
    return bytes.error();
  return read_pem(*bytes, path);
}

} // namespace troupe::tls
