#pragma once

#include <functional>
#include <future>
#include <memory>
#include <random>
#include <string>

#include <troupe/entity.hpp>
#include <troupe/troupe.hpp>

#include "load.hpp"

namespace compare {

inline constexpr unsigned entity_keys = 65536;

/// Keeps calls to random keys outstanding until the load is over.
/// `make(key, random)` returns a `pending_call`.
template <class Make>
class call_load {
public:
  call_load(load& all, Make make, std::size_t outstanding)
      : all_(all),
        recorder_(all.add_recorder()),
        make_(std::move(make)),
        open_(outstanding) {
    // From a callback, so that one thread at a time uses the members.
    make_("0", random_).then([this, outstanding](const auto&) {
      for (std::size_t i = 0; i < outstanding; ++i)
        call();
    });
  }

  ~call_load() { ended_.get_future().wait(); }

private:
  void call() {
    make_(std::to_string(random_() % entity_keys), random_)
        .then([this, sent = steady_clock::now()](const auto& reply) {
          if (reply)
            recorder_.done_since(sent);
          else
            ++recorder_.failed;
          if (!all_.over())
            call();
          else if (--open_ == 0)
            ended_.set_value();
        });
  }

  load& all_;
  recorder& recorder_;
  Make make_;
  std::size_t open_;
  std::minstd_rand random_;
  std::promise<void> ended_;
};

template <class Entity, class Request>
auto entity_load(troupe::node& node, load& all, Request request,
                 std::size_t outstanding) {
  return call_load{all,
                   [&node, request](const std::string& key, auto&) {
                     return node.call<Entity>(key, request);
                   },
                   outstanding};
}

} // namespace compare
