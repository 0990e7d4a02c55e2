#pragma once

// A connection of Boost.Asio for one thread: what is sent while a write is
// under way leaves with the next one.

#include <cstdint>
#include <cstring>
#include <functional>
#include <string>
#include <utility> // which Boost's header forgets
#include <vector>

#include <boost/asio.hpp>

#include "load.hpp"

namespace compare {

namespace asio = boost::asio;
using asio::ip::tcp;

/// `Message` is written and read as one of protobuf's; all are read into one,
/// which keeps its memory.
template <class Message>
class bare_connection {
public:
  using handler = std::function<void(Message&)>;

  explicit bare_connection(tcp::socket socket)
      : socket_(std::move(socket)), in_(256 << 10) {
    socket_.set_option(tcp::no_delay{true});
  }

  handler on_message;
  std::function<void()> on_burst = [] {};   // after all that was there to read
  std::function<void()> on_written = [] {}; // nothing waits

  void put(const Message& x) {
    auto size = static_cast<std::uint32_t>(x.ByteSizeLong());
    auto at = out_.size();
    out_.resize(at + sizeof size + size);
    std::memcpy(out_.data() + at, &size, sizeof size);
    x.SerializeWithCachedSizesToArray(
        reinterpret_cast<std::uint8_t*>(out_.data() + at + sizeof size));
  }
  std::size_t waiting_bytes() const { return out_.size(); }

  void flush() {
    if (writing_ || out_.empty())
      return;
    writing_ = true;
    under_way_.swap(out_);
    out_.clear();
    asio::async_write(socket_, asio::buffer(under_way_),
                      [this](boost::system::error_code e, std::size_t) {
                        if (e)
                          return;
                        writing_ = false;
                        if (out_.empty())
                          on_written();
                        flush();
                      });
  }

  void read() {
    socket_.async_read_some(
        asio::buffer(in_.data() + filled_, in_.size() - filled_),
        [this](boost::system::error_code e, std::size_t n) {
          if (e)
            std::_Exit(0);
          filled_ += n;
          take_all();
          on_burst();
          flush();
          read();
        });
  }

private:
  void take_all() {
    std::size_t at = 0;
    for (std::uint32_t size; filled_ - at >= sizeof size; at += size) {
      std::memcpy(&size, in_.data() + at, sizeof size);
      if (filled_ - at < sizeof size + size)
        break;
      at += sizeof size;
      if (!message_.ParseFromArray(in_.data() + at, static_cast<int>(size)))
        fail("no message");
      on_message(message_);
    }
    std::memmove(in_.data(), in_.data() + at, filled_ - at);
    filled_ -= at;
  }

  tcp::socket socket_;
  std::vector<char> in_;
  std::size_t filled_ = 0;
  std::vector<char> out_;
  std::vector<char> under_way_;
  bool writing_ = false;
  Message message_;
};

inline tcp::endpoint at(std::uint16_t port) {
  return {asio::ip::address_v4::loopback(), port};
}

inline tcp::socket accept_one(asio::io_context& io) {
  tcp::acceptor door{io, at(0)};
  say_ready(std::to_string(door.local_endpoint().port()));
  return door.accept();
}

inline tcp::socket dial(asio::io_context& io, const arguments& args) {
  tcp::socket out{io};
  out.connect(at(static_cast<std::uint16_t>(args.count("to", 0))));
  return out;
}

} // namespace compare
