#include <troupe/runtime/http/server/http_server.hpp>

#include <troupe/actors/scheduling/after_messages.hpp>
#include <troupe/actors/scheduling/thread_name.hpp>
#include <troupe/runtime/http/server/connection.hpp>
#include <troupe/runtime/http/server/door.hpp>
#include <troupe/runtime/http/server/spare_descriptor.hpp>
#include <troupe/runtime/support/own_sockets.hpp>

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>

#include <algorithm>
#include <future>
#include <thread>
#include <vector>

namespace troupe::http {

namespace net = boost::asio;
using net::ip::tcp;

static std::string address_of(std::string host, std::uint16_t port) {
  if (host.contains(':'))
    host = '[' + host + ']';
  return host + ':' + std::to_string(port);
}

/// From a start to its stop: the acceptor and the threads.
class http_server::running {
public:
  running(const http_settings& settings, api_backend& backend,
          metrics::registry& metrics)
      : backend_(backend),
        core_(std::make_shared<server_core>(settings, backend, metrics)),
        acceptor_(core_->contexts().front().io),
        retry_(acceptor_.get_executor()) {}

  /// What stands in the way, if anything does.
  boost::system::error_code listen() {
    auto& settings = core_->settings();
    boost::system::error_code ec;
    tcp::resolver resolver(acceptor_.get_executor());
    auto found = resolver.resolve(settings.host, std::to_string(settings.port),
                                  tcp::resolver::passive, ec);
    if (ec)
      return ec;
    tcp::endpoint where = *found.begin();
    open_own(acceptor_, where.protocol(), ec);
    if (!ec)
      acceptor_.set_option(tcp::acceptor::reuse_address(true), ec);
    if (!ec)
      acceptor_.bind(where, ec);
    if (!ec)
      acceptor_.listen(net::socket_base::max_listen_connections, ec);
    if (!ec)
      port_ = acceptor_.local_endpoint(ec).port();
    return ec;
  }

  void run() {
    net::post(acceptor_.get_executor(), [this] { accept(); });
    for (auto& context : core_->contexts()) {
      keep_running_.emplace_back(context.io.get_executor());
      threads_.emplace_back([this, &context] { work(context.io); });
    }
  }

  void stop() {
    auto& settings = core_->settings();
    net::post(acceptor_.get_executor(), [this] { close_door(); });
    door_closed_.get_future().wait();
    backend_.messages().refuse_held(false);
    if (!core_->wait_empty(settings.stop_grace)) {
      backend_.messages().refuse_held(true);
      for (auto& x : core_->connections())
        x->give_up();
      if (!core_->wait_empty(settings.linger_timeout))
        for (auto& x : core_->connections())
          x->abort();
    }
    keep_running_.clear();
    for (auto& thread : threads_)
      thread.join();
  }

  void serve_last_requests() { core_->is_draining = true; }

  std::uint16_t port() const { return port_; }

private:
  /// What a handler throws (no memory, as a rule) costs its connection.
  void work(net::io_context& io) {
    name_thread("troupe.http");
    for (;;) {
      try {
        while (run_round(io)) {
        }
        return;
      } catch (const std::exception&) {
        core_->count_closed("internal");
      }
    }
  }

  /// The calls of all requests that are ready leave together, and so share
  /// batches. A single request waits for nothing.
  bool run_round(net::io_context& io) {
    constexpr int handlers_max = 512;
    after_messages::burst frames;
    if (io.run_one() == 0)
      return false;
    for (int i = 1; i < handlers_max && io.poll_one() > 0; ++i) {
    }
    backend_.messages().flush();
    return true;
  }

  void accept() {
    spare_.keep();
    acceptor_.async_wait(tcp::acceptor::wait_read,
                         [this](boost::system::error_code ec) {
                           if (stopping_)
                             return;
                           if (!ec)
                             ec = accept_one();
                           if (ec && ec != net::error::would_block
                               && ec != net::error::connection_aborted)
                             accept_later();
                           else
                             accept();
                         });
  }

  boost::system::error_code accept_one() {
    boost::system::error_code ec;
    auto& context =
        *std::ranges::min_element(core_->contexts(), {}, [](auto& one) {
          return one.in_use.use_count();
        });
    tcp::socket socket(context.io);
    accept_own(acceptor_, socket, ec);
    if (out_of_descriptors(ec)) {
      backend_.out_of_descriptors();
      if (spare_.give())
        accept_own(acceptor_, socket, ec);
      if (out_of_descriptors(ec))
        make_room();
    }
    if (!ec)
      enter(std::move(socket), context.in_use);
    return ec;
  }

  static bool out_of_descriptors(const boost::system::error_code& ec) {
    namespace errc = boost::system::errc;
    return ec == errc::too_many_files_open
           || ec == errc::too_many_files_open_in_system;
  }

  /// Ends those that have been idle for longest, a quarter of them: others may
  /// wait behind the next one. Until they are gone they are the same again.
  void make_room() {
    using idle = std::pair<std::chrono::steady_clock::time_point,
                           std::shared_ptr<connection>>;
    std::vector<idle> all;
    for (auto& x : core_->connections())
      if (auto since = x->idle_since())
        all.emplace_back(*since, std::move(x));
    std::sort(all.begin(), all.end());
    all.resize((all.size() + 3) / 4);
    for (auto& [since, x] : all)
      x->make_room();
  }

  /// Who has a connection, as far as the kernel is concerned, is to be heard.
  void close_door() {
    stopping_ = true;
    for (auto& x : core_->connections())
      x->finish();
    let_no_more_in(acceptor_.native_handle());
    retry_.expires_after(core_->settings().door_grace);
    retry_.async_wait([this](boost::system::error_code) {
      accept_rest();
      boost::system::error_code ignored;
      acceptor_.close(ignored);
      door_closed_.set_value();
    });
  }

  void accept_rest() try {
    boost::system::error_code ec;
    while (!ec || ec == net::error::connection_aborted)
      ec = accept_one();
  } catch (const std::exception&) {
    core_->count_closed("internal");
  }

  /// Still out of descriptors, as a rule: to try again at once would only burn
  /// time.
  void accept_later() {
    core_->count_closed("accept_failed");
    retry_.expires_after(std::chrono::milliseconds(100));
    retry_.async_wait([this](boost::system::error_code) {
      if (!stopping_)
        accept();
    });
  }

  void enter(tcp::socket socket, std::shared_ptr<void> thread_use) {
    auto x = std::make_shared<connection>(core_, std::move(socket),
                                          std::move(thread_use));
    if (!x->start()) // an answer might make an EventSource give up
      core_->count_closed("too_many");
    else if (stopping_)
      x->finish();
  }

  api_backend& backend_;
  std::shared_ptr<server_core> core_;
  tcp::acceptor acceptor_;
  net::steady_timer retry_;
  std::vector<net::executor_work_guard<net::io_context::executor_type>>
      keep_running_;
  std::vector<std::thread> threads_;
  std::uint16_t port_ = 0;
  std::promise<void> door_closed_;
  // Seen on the acceptor's thread only:
  spare_descriptor spare_;
  bool stopping_ = false;
};

http_server::http_server(http_settings settings, api_backend& backend,
                         metrics::registry& metrics)
    : settings_(std::move(settings)), backend_(backend), metrics_(metrics) {
}

http_server::~http_server() {
  stop();
}

result<std::uint16_t> http_server::start() {
  std::lock_guard guard(mutex_);
  if (running_)
    return running_->port();
  if (settings_.threads < 1)
    return api_error{api_errc::refused,
                     "HTTP cannot be served by "
                         + std::to_string(settings_.threads) + " threads",
                     "set at least one"};
  auto x = std::make_unique<running>(settings_, backend_, metrics_);
  if (auto ec = x->listen())
    return api_error{
        api_errc::refused,
        "cannot listen for HTTP on "
            + address_of(settings_.host, settings_.port) + ": " + ec.message(),
        ec == boost::system::errc::too_many_files_open
            ? "raise the limit (ulimit -n)"
            : "choose another address, or stop the process that uses this one"};
  running_ = std::move(x);
  running_->run();
  return port_ = running_->port();
}

void http_server::drain() {
  if (std::lock_guard guard(mutex_); running_)
    running_->serve_last_requests();
  stop();
}

void http_server::stop() {
  std::lock_guard guard(mutex_);
  if (!running_)
    return;
  running_->stop();
  running_.reset();
  port_ = 0;
}

std::string http_server::url() const {
  auto how = settings_.safety ? settings_.safety->now() : protection{};
  return (how.takes_plain ? "http://" : "https://") + address() + '/';
}

std::string http_server::address() const {
  return address_of(settings_.host, port());
}

} // namespace troupe::http
