// Forwards TCP connections, and delays their bytes in both directions.
//
//   bench_relay DELAY_US HOST PORT=TARGET_PORT...
//
// For each line of input it prints the median and the p99 of the round trips,
// in microseconds, that a probe has made through it since the last line.
#include <sched.h>

#include <algorithm>
#include <array>
#include <deque>
#include <iostream>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>

namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;
using std::chrono::microseconds;
using std::chrono::steady_clock;
using socket_ptr = std::shared_ptr<tcp::socket>;

/// One direction of a connection. An empty chunk is the end of the stream.
class delay_line : public std::enable_shared_from_this<delay_line> {
public:
  delay_line(socket_ptr from, socket_ptr to, microseconds delay)
      : from_(std::move(from)),
        to_(std::move(to)),
        delay_(delay),
        timer_(to_->get_executor()) {
    to_->set_option(tcp::no_delay{true});
  }

  void read() {
    from_->async_read_some(
        asio::buffer(buffer_),
        [self = shared_from_this()](error_code, std::size_t bytes) {
          self->arrived(bytes);
        });
  }

private:
  static constexpr std::size_t chunks_max = 256;

  void arrived(std::size_t bytes) {
    chunks_.emplace_back(steady_clock::now() + delay_,
                         std::string{buffer_.data(), bytes});
    if (chunks_.size() == 1)
      wait();
    if (bytes > 0 && chunks_.size() < chunks_max)
      read();
  }

  void wait() {
    timer_.expires_at(chunks_.front().first);
    timer_.async_wait(
        [self = shared_from_this()](error_code) { self->write(); });
  }

  void write() {
    auto& bytes = chunks_.front().second;
    error_code ignored;
    if (bytes.empty())
      return void(to_->shutdown(tcp::socket::shutdown_send, ignored));
    asio::async_write(
        *to_, asio::buffer(bytes),
        [self = shared_from_this()](error_code failed, std::size_t) {
          self->written(failed);
        });
  }

  void written(error_code failed) {
    if (failed)
      return void(from_->close(failed));
    if (chunks_.size() == chunks_max && !chunks_.back().second.empty())
      read();
    chunks_.pop_front();
    if (!chunks_.empty())
      wait();
  }

  socket_ptr from_, to_;
  microseconds delay_;
  asio::steady_timer timer_;
  std::array<char, 64u << 10> buffer_{};
  std::deque<std::pair<steady_clock::time_point, std::string>> chunks_;
};

class route {
public:
  route(asio::io_context& io, const tcp::endpoint& at, tcp::endpoint target,
        microseconds delay)
      : acceptor_(io, at), target_(std::move(target)), delay_(delay) {
    accept();
  }

  tcp::endpoint address() const { return acceptor_.local_endpoint(); }

private:
  void accept() {
    acceptor_.async_accept([this](error_code failed, tcp::socket accepted) {
      auto in = std::make_shared<tcp::socket>(std::move(accepted));
      auto out = std::make_shared<tcp::socket>(in->get_executor());
      if (!failed && !out->connect(target_, failed)) {
        std::make_shared<delay_line>(in, out, delay_)->read();
        std::make_shared<delay_line>(out, in, delay_)->read();
      }
      accept();
    });
  }

  tcp::acceptor acceptor_;
  tcp::endpoint target_;
  microseconds delay_;
};

/// Sends a byte back and forth through a route of its own.
class probe {
public:
  probe(asio::io_context& io, const asio::ip::address& host, microseconds delay)
      : acceptor_(io, {host, 0}),
        route_(io, {host, 0}, acceptor_.local_endpoint(), delay) {}

  [[noreturn]] void run() {
    asio::io_context own;
    tcp::socket near{own}, far{own};
    near.connect(route_.address());
    acceptor_.accept(far);
    for (std::array<char, 1> byte{};;) {
      std::this_thread::sleep_for(std::chrono::milliseconds{10});
      auto began = steady_clock::now();
      for (auto [from, to] : {std::pair{&near, &far}, {&far, &near}}) {
        asio::write(*from, asio::buffer(byte));
        asio::read(*to, asio::buffer(byte));
      }
      std::lock_guard guard{mutex_};
      times_.push_back((steady_clock::now() - began) / microseconds{1});
    }
  }

  void report() {
    std::unique_lock guard{mutex_};
    auto times = std::exchange(times_, {});
    guard.unlock();
    times.resize(std::max<std::size_t>(times.size(), 1));
    std::sort(times.begin(), times.end());
    std::cout << times[times.size() / 2] << ' '
              << times[times.size() * 99 / 100] << std::endl;
  }

private:
  tcp::acceptor acceptor_;
  route route_;
  std::mutex mutex_;
  std::vector<std::int64_t> times_; // guarded
};

} // namespace

int main(int argc, char** argv) try {
  std::vector<std::string> words{argv + 1, argv + argc};
  microseconds delay{std::stoi(words.at(0))};
  auto host = asio::ip::make_address(words.at(1));
  auto at = [&](const std::string& port) {
    return tcp::endpoint{host, static_cast<std::uint16_t>(std::stoi(port))};
  };
  // A network does not wait for a processor.
  if (sched_param first{1}; ::sched_setscheduler(0, SCHED_FIFO, &first) != 0)
    std::cerr << "without real-time priority, the delay grows with the load\n";
  asio::io_context io{1};
  std::deque<route> routes;
  for (auto word = words.begin() + 2; word != words.end(); ++word)
    routes.emplace_back(io, at(*word), at(word->substr(word->find('=') + 1)),
                        delay);
  probe round_trips{io, host, delay};
  std::thread{[&] { io.run(); }}.detach();
  std::thread{[&] { round_trips.run(); }}.detach();
  for (std::string line; std::getline(std::cin, line);)
    round_trips.report();
  std::_Exit(0);
} catch (const std::exception& error) {
  std::cerr << "bench_relay: " << error.what() << '\n';
  return 1;
}
