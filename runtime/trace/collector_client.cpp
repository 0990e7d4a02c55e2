#include <troupe/runtime/trace/collector_client.hpp>

#include <optional>
#include <stdexcept>
#include <utility>

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/write.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/read.hpp>
#include <boost/beast/http/string_body.hpp>

#include <troupe/runtime/link/name_lookup.hpp>
#include <troupe/runtime/socket/stream.hpp>
#include <troupe/runtime/tls/trust.hpp>
#include <troupe/runtime/trace/retry_after.hpp>

namespace troupe::tracing {

namespace net = boost::asio;
namespace beast = boost::beast;

class collector_client::impl {
public:
  using clock = std::chrono::steady_clock;

  explicit impl(const export_settings& settings)
      : url_(settings.collector.value()), timeout_(settings.timeout) {
    for (auto& [name, value] : settings.headers)
      headers_.append(name).append(": ").append(value).append("\r\n");
    if (url_.uses_tls)
      tls_ = tls::client_context();
  }

  /// Throws the cause if there is no response.
  auto post(const std::string& body) {
    deadline_ = clock::now() + timeout_;
    auto endpoints = resolve();
    http::stream stream{net::ip::tcp::socket{io_}};
    await(stream, [&](auto done) {
      stream.connect(endpoints, http::io_handler{done});
    });
    if (tls_)
      await(stream, [&](auto done) {
        stream.shake_hands(tls::session_to_server(*tls_, url_.address.host),
                           http::io_handler{done});
      });
    auto request =
        "POST " + url_.target + " HTTP/1.1\r\nHost: " + url_.authority + "\r\n"
        + headers_
        + "User-Agent: troupe\r\nContent-Type: application/json\r\nConnection: "
          "close\r\nContent-Length: "
        + std::to_string(body.size()) + "\r\n\r\n" + body;
    await(stream, [&](auto done) {
      net::async_write(stream, net::buffer(request), done);
    });
    beast::flat_buffer input;
    beast::http::response_parser<beast::http::string_body> response;
    await(stream, [&](auto done) {
      beast::http::async_read(stream, input, response, done);
    });
    return response.release();
  }

  void give_up_at(clock::time_point time) {
    net::post(io_, [this, time] { last_deadline_ = time; });
  }

  const collector_url url_;

private:
  using endpoint_list = net::ip::tcp::resolver::results_type;

  /// False after the deadline.
  bool run_one() {
    return io_.run_one_until(std::min(deadline_, last_deadline_)) > 0;
  }

  endpoint_list resolve() {
    auto answer = std::make_shared<std::optional<link::name_lookup::answer>>();
    names_.find(url_.address, [answer](auto& found) { *answer = found; });
    while (!*answer)
      if (!run_one())
        throw std::runtime_error{"timeout"};
    auto& [error, found] = **answer;
    if (error)
      throw std::runtime_error{error.message()};
    return endpoint_list::create(found.begin(), found.end(), "", "");
  }

  template <class Start>
  void await(http::stream& stream, Start start) {
    std::optional<beast::error_code> result;
    start([&result](beast::error_code error, std::size_t) { result = error; });
    while (!result && run_one()) {
    }
    if (!result) {
      for (; !result; io_.run_one())
        stream.close();
      throw std::runtime_error{"timeout"};
    }
    if (auto trouble = stream.trouble(); *result)
      throw std::runtime_error{trouble.empty() ? result->message()
                                               : "it " + trouble};
  }

  const std::chrono::milliseconds timeout_;
  std::string headers_;
  net::io_context io_;
  net::executor_work_guard<net::io_context::executor_type> work_{
      io_.get_executor()};
  link::name_lookup names_{io_};
  tls::context_ptr tls_;
  clock::time_point deadline_;
  clock::time_point last_deadline_ = clock::time_point::max();
};

collector_client::collector_client(const export_settings& settings)
    : impl_(std::make_unique<impl>(settings)) {
}

collector_client::~collector_client() = default;

static std::string explain(const collector_url& url, const std::string& cause) {
  constexpr std::uint16_t grpc_port = 4317;
  return "the collector at " + url.authority + " failed: " + cause
         + (url.address.port == grpc_port ? "; this is the usual port of "
                                            "OTLP/gRPC, and OTLP/HTTP has 4318"
                                          : "");
}

auto collector_client::post(const std::string& body) -> response try {
  auto answer = impl_->post(body);
  auto status = answer.result_int();
  if (status / 100 == 2)
    return {.body = std::move(answer.body())};
  response out{explain(impl_->url_, "status " + std::to_string(status)),
               status == 429 || (status >= 502 && status <= 504)};
  if (out.is_retryable)
    out.retry_after =
        retry_delay(std::string{answer[beast::http::field::retry_after]},
                    std::string{answer[beast::http::field::date]},
                    std::chrono::system_clock::now());
  return out;
} catch (const std::exception& error) {
  return {explain(impl_->url_, error.what()), true};
}

void collector_client::give_up_after(std::chrono::milliseconds time) {
  impl_->give_up_at(impl::clock::now() + time);
}

} // namespace troupe::tracing
