#include <troupe/runtime/ctl/credentials/certs.hpp>

#include <troupe/cluster/text.hpp>
#include <troupe/runtime/ctl/credentials/shown_chain.hpp>
#include <troupe/runtime/ctl/output/failure.hpp>
#include <troupe/runtime/ctl/output/table.hpp>
#include <troupe/runtime/tls/objections.hpp>

#include <filesystem>

namespace troupe::ctl {

namespace {

template <class T>
T read_or_fail(tls::result<T> x) {
  if (!x)
    throw failure{exit_code::refused, x.error().what, x.error().step};
  return std::move(*x);
}

json certificate_json(const tls::certificate& x) {
  return {{"name", x.name()},
          {"subject", x.subject()},
          {"hosts", x.hosts()},
          {"uris", x.uris()},
          {"for", x.uses()},
          {"begins", tls::to_string(x.begins())},
          {"ends", tls::to_string(x.ends())},
          {"issuer", x.issuer()}};
}

std::string certificate_text(const tls::certificate& x) {
  auto line = [](std::string name, const std::string& text) {
    name.resize(13, ' ');
    return name + printable(text) + '\n';
  };
  auto days = std::chrono::floor<std::chrono::days>(x.ends() - tls::date_now());
  auto hosts = x.is_ca() ? "" : list_of(x.names(), "-");
  return line("certificate", x.name())
         + (hosts.empty() ? "" : line("hosts", for_people(hosts, 2000)))
         + line("for", x.uses()) + line("begins", tls::to_string(x.begins()))
         + line("ends",
                tls::to_string(x.ends())
                    + (days.count() < 0
                           ? ": expired"
                           : ", in " + std::to_string(days.count()) + " days"))
         + line("signed by", x.issuer());
}

} // namespace

bool show_certs(const certs_asked& what, session& with) {
  tls::presented own;
  own.host = what.host;
  std::error_code ignored;
  if (std::filesystem::exists(what.what, ignored) || !what.what.contains(':')) {
    own.chain = read_or_fail(tls::read_certificates(what.what));
  } else {
    auto at = parse_address(what.what);
    own.chain = shown_chain(at, with.request_timeout());
    if (own.host.empty())
      own.host = at.host;
  }
  if (!what.ca.empty())
    own.cas = read_or_fail(tls::read_certificates(what.ca));
  tls::key_ptr key;
  if (!what.key.empty())
    key = read_or_fail(tls::read_key(what.key));
  own.key = key.get();
  // A file of CAs is no node's own.
  bool of_cas = own.chain.front().is_ca() && !key;
  auto against = of_cas ? std::vector<tls::refusal>{}
                        : tls::objections(own, tls::date_now());
  if (with.as_json) {
    json out{{"certificates", json::array()}, {"objections", json::array()}};
    for (auto& x : own.chain)
      out["certificates"].push_back(certificate_json(x));
    for (auto& x : against)
      out["objections"].push_back({{"what", x.what}, {"step", x.step}});
    with.write_line(out.dump(-1, ' ', false, json::error_handler_t::replace));
    return against.empty();
  }
  std::string out;
  for (auto& x : own.chain)
    out += certificate_text(x) + '\n';
  for (auto& x : against)
    out += "a node would reject it: " + printable(x.what) + "\n  "
           + printable(x.step) + '\n';
  std::vector<std::string> unknown;
  if (!of_cas && own.cas.empty())
    unknown.push_back("its CA (--ca)");
  if (!of_cas && own.host.empty())
    unknown.push_back("its host (--host)");
  if (against.empty() && !of_cas)
    out += "a node would accept it\n";
  if (!unknown.empty())
    out += "not checked: " + list_of(unknown) + '\n';
  with.write(out);
  return against.empty();
}

} // namespace troupe::ctl
