#include <troupe/runtime/ctl/credentials/certs.hpp>

#include <troupe/cluster/text.hpp>
#include <troupe/runtime/config/text_file.hpp>
#include <troupe/runtime/ctl/output/failure.hpp>
#include <troupe/runtime/ctl/output/new_file.hpp>
#include <troupe/runtime/ctl/output/table.hpp>
#include <troupe/runtime/http/access/access_file.hpp>
#include <troupe/runtime/tls/issue.hpp>

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <format>
#include <random>

namespace troupe::ctl {

namespace {

namespace fs = std::filesystem;

constexpr std::chrono::days ca_days{3652};
constexpr std::chrono::days certificate_days{365};
constexpr std::chrono::days renewed_before{30};

/// One that is to be there at the end.
struct wanted_cert {
  std::string name;
  std::vector<std::string> hosts;
  tls::use what;
};

template <class T>
T taken(tls::result<T> x) {
  if (!x)
    throw failure{exit_code::refused, x.error().what, x.error().step};
  return std::move(*x);
}

failure usage_of(const std::string& option, const std::string& value,
                 const std::string& why, const std::string& hint) {
  return {exit_code::usage, option + " " + value + ": " + why, hint};
}

void check_name(const std::string& option, const std::string& name) {
  auto bad = [&](const std::string& why, const std::string& hint) {
    return usage_of(option, name, why, hint);
  };
  if (name.empty())
    throw bad("the name is missing", "write it after " + option);
  if (name.contains('/') || name[0] == '.' || name[0] == '-'
      || printable(name) != name || for_people(name) != name)
    throw bad("this cannot be the name of a file",
              "use letters, digits, dashes and dots");
  if (name.size() > tls::name_bytes_max)
    throw bad("the name is too long for a certificate",
              "use at most " + std::to_string(tls::name_bytes_max)
                  + " characters");
  if (name == "ca" || name == "client-ca")
    throw bad("that is the name of a CA's files", "use another name");
  if (name == "http-access")
    throw bad("that is the name of the access file", "use another name");
}

/// Also `*.example` for a name in a certificate.
bool is_dns_name(const std::string& host) {
  return !host.empty() && host.size() <= 253
         && std::all_of(host.begin(), host.end(), [](unsigned char c) {
              return (c < 0x80 && std::isalnum(c)) || c == '-' || c == '.'
                     || c == '_' || c == '*';
            });
}

void add_host(std::vector<std::string>& to, const std::string& host) {
  if (!std::ranges::contains(to, host))
    to.push_back(host);
}

/// NAME or NAME=HOST,HOST
wanted_cert parse_node(const std::string& text) {
  auto equals = std::min(text.find('='), text.size());
  wanted_cert out{text.substr(0, equals), {}, tls::use::servers_and_clients};
  check_name("--node", out.name);
  if (tls::is_ip(out.name) || is_dns_name(out.name))
    out.hosts.push_back(out.name);
  auto hosts = names_in(std::string_view{text}.substr(equals).substr(
      equals < text.size() ? 1 : 0));
  if (equals < text.size() && hosts.empty())
    throw usage_of("--node", text, "there is no host after the =",
                   "write NAME=HOST,HOST, or NAME alone");
  for (auto& host : hosts) {
    if (host.size() > 2 && host.front() == '[' && host.back() == ']')
      host = host.substr(1, host.size() - 2);
    if (!tls::is_ip(host) && !is_dns_name(host))
      throw usage_of("--node", text, "'" + host + "' is not a valid host",
                     "write a DNS name or an IP address, without a port; "
                     "international names as xn--...");
    add_host(out.hosts, host);
  }
  for (auto* host : {"localhost", "127.0.0.1", "::1"})
    add_host(out.hosts, host);
  return out;
}

/// The files of one directory, which nobody else changes meanwhile.
class cert_directory {
public:
  cert_directory(const std::string& path, session& with)
      : path_(path), with_(with) {
    std::error_code error;
    fs::create_directories(path_, error);
    fd_ = ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd_ < 0)
      throw failure{exit_code::refused,
                    path + " cannot be a directory of certificates: "
                        + (error ? error.message() : std::strerror(errno)),
                    "name a directory that you may write to"};
    path_ = fs::canonical(path_);
    ::flock(fd_, LOCK_EX);
  }
  cert_directory(const cert_directory&) = delete;
  ~cert_directory() { ::close(fd_); }

  std::string file(const std::string& name) const { return path_ / name; }

  /// Its key may be elsewhere, as long as nothing has to be signed.
  tls::issued ca(const std::string& name, const std::string& whose) {
    auto cert = file(name + ".pem");
    auto key = file(name + ".key");
    if (!fs::exists(cert)) {
      auto made = tls::make_ca(
          tls::valid_for(ca_days, {"troupe " + whose + " " + random_name()}),
          nullptr, key_in(key));
      write_new_file(cert, tls::to_pem(made.cert), 0666);
      say(cert, made.cert, "made");
      return made;
    }
    auto all = taken(tls::read_certificates(cert));
    say(cert, all.front(), "kept");
    if (!fs::exists(key))
      return {all.front(), nullptr};
    tls::issued out{all.front(), taken(tls::read_key(key))};
    if (X509_check_private_key(out.cert.get(), out.key.get()) != 1)
      throw failure{exit_code::refused, key + " is not the key of " + cert,
                    "restore the matching key, or use another directory"};
    return out;
  }

  void ensure(const tls::issued& ca, wanted_cert what) {
    auto cert = file(what.name + ".pem");
    std::string done = "made";
    if (fs::exists(cert)) {
      auto old = taken(tls::read_certificates(cert)).front();
      if (X509_verify(old.get(), X509_get0_pubkey(ca.cert.get())) != 1)
        throw failure{exit_code::refused,
                      cert + " already exists, signed by " + old.issuer(),
                      "use another name, or another directory"};
      done = why_renewed(old, what);
      if (done.empty())
        return say(cert, old, "kept");
      auto hosts = old.hosts();
      if (what.what != tls::use::clients)
        for (auto& host : hosts)
          add_host(what.hosts, host);
    }
    if (!ca.key)
      throw failure{exit_code::refused,
                    "the CA's key is not in " + path_.string()
                        + ", so no certificate can be signed for " + what.name,
                    "restore the key while this command runs"};
    if (ca.cert.ends() < tls::date_now())
      throw failure{exit_code::refused,
                    "the CA " + ca.cert.name() + " expired on "
                        + tls::to_string(ca.cert.ends()),
                    "make another one, in another directory"};
    if (ca.cert.begins() > tls::date_now())
      throw failure{exit_code::refused,
                    "the CA " + ca.cert.name() + " is valid from "
                        + tls::to_string(ca.cert.begins()),
                    "check this machine's clock, or make another CA, in "
                    "another directory"};
    auto order =
        tls::valid_for(certificate_days, {what.name, what.hosts, what.what});
    order.ends = std::min(order.ends, ca.cert.ends());
    auto made =
        tls::make_certificate(ca, order, key_in(file(what.name + ".key")));
    write_new_file(cert, tls::to_pem(made.cert), 0666);
    say(cert, made.cert, done);
  }

  /// A file with a node's settings, unless there is one: its path.
  std::string add_settings(const std::string& node, const std::string& text) {
    auto path = file(node + ".toml");
    if (!fs::exists(path))
      write_new_file(path, text, 0666);
    return path;
  }

  /// Makes the names of new files durable.
  void sync() const { ::fsync(fd_); }

private:
  /// A run that was killed may have left a key without its certificate.
  tls::key_ptr key_in(const std::string& path) const {
    if (fs::exists(path))
      return taken(tls::read_key(path));
    auto out = tls::make_key();
    write_new_file(path, tls::to_pem(*out), 0600);
    return out;
  }

  std::string why_renewed(const tls::certificate& old,
                          const wanted_cert& what) const {
    auto now = tls::date_now();
    auto key = file(what.name + ".key");
    if (old.ends() < now + renewed_before)
      return "renewed: expiry was " + tls::to_string(old.ends());
    if (old.begins() > now)
      return "renewed: it was valid from " + tls::to_string(old.begins());
    auto has = old.hosts();
    for (auto& host : what.hosts)
      if (!std::ranges::contains(has, host))
        return "renewed for " + host;
    if (!fs::exists(key)
        || X509_check_private_key(old.get(), taken(tls::read_key(key)).get())
               != 1)
      return "renewed: its key was missing";
    return "";
  }

  static std::string random_name() {
    return std::format("{:08x}", std::random_device{}());
  }

  void say(const std::string& path, const tls::certificate& x,
           const std::string& done) {
    if (with_.as_json)
      return with_.write_line(json{{"file", path},
                                   {"done", done},
                                   {"name", x.name()},
                                   {"for", x.uses()},
                                   {"hosts", x.hosts()},
                                   {"ends", tls::to_string(x.ends())}}
                                  .dump());
    auto hosts = x.is_ca() || x.uses() == "clients" ? "" : list_of(x.hosts());
    with_.write_line(path + ": " + done + "; until "
                     + tls::to_string(x.ends()).substr(0, 10)
                     + (hosts.empty() ? "" : ", for " + hosts));
  }

  fs::path path_;
  session& with_;
  int fd_;
};

/// JSON's strings are TOML's too.
std::string in_quotes(const std::string& text) {
  return json(text).dump(-1, ' ', false, json::error_handler_t::replace);
}

template <class T>
T taken(config::result<T> x) {
  if (!x)
    throw failure{exit_code::refused, x.error().detail, x.error().hint};
  return std::move(*x);
}

constexpr std::size_t settings_bytes_max = 1u << 20;

void rewrite(const std::string& path, const std::string& text) {
  write_new_file(path, text,
                 fs::exists(path)
                     ? static_cast<mode_t>(fs::status(path).permissions())
                     : 0666);
}

/// Adds each new client as an administrator. Existing entries stay unchanged.
void admit_clients(const std::string& path,
                   const std::vector<wanted_cert>& clients) {
  std::string text;
  http::access_rules callers;
  if (fs::exists(path)) {
    text = taken(config::read_text(path, settings_bytes_max));
    callers = taken(http::parse_access(text, path, true));
  }
  for (auto& client : clients)
    if (std::ranges::none_of(callers, [&](auto& x) {
          return x.name == client.name && !x.token;
        })) {
      callers.push_back({client.name, {http::role::admin}});
      text += (text.empty() ? "" : "\n") + http::to_toml(callers.back());
    }
  rewrite(path, text);
}

/// Adds the line to node settings that were generated before the first client.
void restrict_nodes(const fs::path& directory, const std::string& line,
                    session& with) {
  for (const auto& entry : fs::directory_iterator{directory}) {
    const auto& path = entry.path();
    if (path.extension() != ".toml")
      continue;
    auto text = taken(config::read_text(path, settings_bytes_max));
    auto at = text.find("\nhttp.client_ca = ");
    if (at == text.npos || text.contains("http.access"))
      continue;
    rewrite(path, text.insert(at + 1, line));
    if (!with.as_json)
      with.write_line(path.string() + ": http.access added; reload the node");
  }
}

} // namespace

void make_certs(const certs_wanted& what, session& with) {
  std::vector<wanted_cert> nodes, clients;
  for (auto& x : what.nodes)
    nodes.push_back(parse_node(x));
  for (auto& x : what.clients) {
    check_name("--client", x);
    clients.push_back({x, {}, tls::use::clients});
    for (auto& node : nodes)
      if (node.name == x)
        throw usage_of("--client", x, "a node has this name",
                       "their files would have the same names: use another");
  }
  cert_directory directory{what.directory, with};
  auto ca = directory.ca("ca", "nodes");
  auto client_ca = directory.ca("client-ca", "clients");
  for (auto& x : nodes)
    directory.ensure(ca, x);
  for (auto& x : clients)
    directory.ensure(client_ca, x);
  auto file = [&](const std::string& name) {
    return in_quotes(directory.file(name));
  };
  auto access = directory.file("http-access.toml");
  auto access_line = "http.access = " + in_quotes(access) + '\n';
  if (!clients.empty()) {
    admit_clients(access, clients);
    restrict_nodes(directory.file(""), access_line, with);
    if (!with.as_json)
      with.write_line(access
                      + ": only these callers may use HTTP; new clients have "
                        "the role admin");
  }
  for (auto& x : nodes) {
    auto settings = "tls.cert = " + file(x.name + ".pem") + "\ntls.key = "
                    + file(x.name + ".key") + "\ntls.ca = " + file("ca.pem")
                    + "\nhttp.client_ca = " + file("client-ca.pem") + "\n"
                    + (fs::exists(access) ? access_line : "");
    auto path = directory.add_settings(x.name, settings);
    if (!with.as_json)
      with.write("\nsettings of " + x.name + ", for --config " + path + ":\n"
                 + settings);
  }
  directory.sync();
  if (with.as_json)
    return;
  for (auto& x : clients)
    with.write("\nenvironment of " + x.name + "'s troupectl:\n  TROUPE_CA="
               + file("ca.pem") + "\n  TROUPE_CERT=" + file(x.name + ".pem")
               + "\n  TROUPE_KEY=" + file(x.name + ".key") + "\n");
}

} // namespace troupe::ctl
