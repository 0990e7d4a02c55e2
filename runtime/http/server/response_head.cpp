#include <troupe/runtime/http/server/response_head.hpp>

#include <array>
#include <ctime>
#include <iomanip>
#include <locale>
#include <sstream>

#include <boost/beast/http/status.hpp>

namespace troupe::http {

static const std::string& date_now() {
  thread_local std::time_t second = 0;
  thread_local std::string text;
  if (auto now = std::time(nullptr); std::exchange(second, now) != now) {
    std::tm parts{};
    std::ostringstream out;
    out.imbue(std::locale::classic());
    out << std::put_time(::gmtime_r(&now, &parts), "%a, %d %b %Y %H:%M:%S GMT");
    text = out.str();
  }
  return text;
}

// Beast's serializer would take a tenth of the time of a small request.
std::string response_headers(const api_answer& answer, unsigned version,
                             bool keep_alive) {
  namespace beast_http = boost::beast::http;
  auto reason = beast_http::obsolete_reason(
      static_cast<beast_http::status>(answer.status));
  std::string out;
  out.reserve(320 + answer.body.size());
  out.append(version == 10 ? "HTTP/1.0 " : "HTTP/1.1 ")
      .append(std::to_string(answer.status));
  out.append(" ").append(reason.data(), reason.size());
  out.append("\r\nServer: troupe\r\nDate: ").append(date_now());
  out.append("\r\nContent-Type: ").append(answer.content_type);
  out.append("\r\nCache-Control: no-store\r\nX-Content-Type-Options: nosniff");
  for (auto& [name, value] : answer.headers)
    out.append("\r\n").append(name).append(": ").append(value);
  if (keep_alive == (version == 10))
    out.append(keep_alive ? "\r\nConnection: keep-alive"
                          : "\r\nConnection: close");
  out.append("\r\n");
  return out;
}

std::string response_head(const api_answer& answer, unsigned version,
                          bool keep_alive) {
  auto out = response_headers(answer, version, keep_alive);
  out.append("Content-Length: ").append(std::to_string(answer.body.size()));
  out.append("\r\n\r\n");
  return out;
}

} // namespace troupe::http
