#pragma once

#include <boost/system/error_code.hpp>

#include <cstddef>
#include <memory>
#include <utility>

namespace troupe::http {

/// What goes on after an operation of a `stream`, whatever its type: so that
/// the stream's own code is compiled once. Called once.
class io_handler {
public:
  using error_code = boost::system::error_code;

  template <class Handler>
  explicit io_handler(Handler handler)
      : it_(std::make_unique<held<Handler>>(std::move(handler))) {}

  void operator()(error_code ec, std::size_t bytes) {
    std::exchange(it_, nullptr)->run(ec, bytes);
  }

private:
  struct any {
    virtual ~any() = default;
    virtual void run(error_code ec, std::size_t bytes) = 0;
  };

  template <class Handler>
  struct held final : any {
    explicit held(Handler&& x) : handler(std::move(x)) {}
    void run(error_code ec, std::size_t bytes) override {
      std::move(handler)(ec, bytes);
    }
    Handler handler;
  };

  std::unique_ptr<any> it_;
};

} // namespace troupe::http
