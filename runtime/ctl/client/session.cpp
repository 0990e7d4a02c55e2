#include <troupe/runtime/ctl/client/session.hpp>

#include <troupe/runtime/ctl/client/own_token.hpp>
#include <troupe/runtime/ctl/output/failure.hpp>
#include <troupe/runtime/ctl/output/table.hpp>

#include <unistd.h>

#include <cstdio>
#include <cstdlib>

namespace troupe::ctl {

namespace {

std::chrono::milliseconds to_ms(double seconds) {
  return std::chrono::milliseconds(static_cast<std::int64_t>(seconds * 1000));
}

} // namespace

session::milliseconds session::request_timeout() const {
  return to_ms(timeout.value_or(10));
}

session::milliseconds session::wait_timeout() const {
  return to_ms(timeout.value_or(120));
}

client& session::node() {
  if (!client_)
    client_ = std::make_unique<client>(parse_addresses(addr), own_token());
  return *client_;
}

session session::fork() {
  session other;
  other.addr = addr;
  other.as_json = as_json;
  other.timeout = timeout;
  for (auto left = parse_addresses(addr).size();
       left > 0 && other.node().where() != node().where(); --left)
    other.node().pass_over();
  return other;
}

std::vector<address> session::ways_to(const std::string& advertised) const {
  auto given = parse_addresses(addr);
  auto direct = parse_address(advertised);
  // The map has addresses alone: all nodes speak as the one that was named.
  direct.tls = direct.tls || given.front().tls;
  return direct.tls || own_token().empty() ? std::vector{direct} : given;
}

std::string session::get_text(std::string_view target) {
  return node().get(target, request_timeout());
}

json session::get(std::string_view target) {
  return parse(get_text(target));
}

std::string session::post_text(std::string_view target, std::string_view body,
                               effect changes) {
  // A little longer than the node's own limit: its words say more.
  return node().post(target, body, request_timeout() + milliseconds(1000),
                     changes);
}

json session::parse(std::string_view text) {
  auto out = json::parse(text, nullptr, false);
  if (!out.is_object())
    throw failure{exit_code::unreachable,
                  node().where() + " answers, but not as a troupe node does",
                  "name the HTTP port of a node with --addr"};
  return out;
}

void session::progress(const std::string& line) {
  if (!as_json)
    write_line(printable(line));
}

void session::warn_of_age(const json& view) {
  if (!view.is_object() || view.value("quorum", true)
      || !view.contains("age_ms") || !view.value("has_map", true))
    return;
  auto seconds = number_of(view, "age_ms") / 1000;
  std::fprintf(
      stderr,
      "troupectl: no majority of the voters is reachable: this information is "
      "from %llu s ago\n  hint: troupectl health says what to do\n",
      static_cast<unsigned long long>(seconds));
}

void session::write(std::string_view text) {
  std::fwrite(text.data(), 1, text.size(), stdout);
  std::fflush(stdout);
}

void session::write_line(std::string_view text) {
  while (!text.empty() && text.back() == '\n')
    text.remove_suffix(1);
  write(std::string(text) + '\n');
}

bool session::colours() const {
  auto* none = std::getenv("NO_COLOR");
  auto* term = std::getenv("TERM");
  return ::isatty(STDOUT_FILENO) && (!none || !*none)
         && (!term || std::string_view(term) != "dumb");
}

} // namespace troupe::ctl
