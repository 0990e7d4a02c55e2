#pragma once

#include <deque>
#include <random>

#include <caf/event_based_actor.hpp>
#include <caf/scoped_actor.hpp>

#include "compare/entity_load.hpp"

namespace compare {

/// Keeps requests to random keys outstanding. `send(self, key, done)` makes
/// one, and calls `done(has_succeeded)`. Each actor has 16 requests at most,
/// because CAF searches them linearly.
template <class Send>
void run_actors(caf::actor_system& system, std::size_t outstanding, load& all,
                const std::function<void()>& measure, Send send) {
  struct requester {
    void ask() {
      send(self, std::to_string(random() % entity_keys),
           [this, sent = steady_clock::now()](bool has_succeeded) {
             if (!has_succeeded)
               return void(++times.failed);
             times.done_since(sent);
             if (!all.over())
               ask();
           });
    }
    Send& send;
    load& all;
    recorder& times;
    std::minstd_rand random;
    caf::event_based_actor* self = nullptr;
  };
  caf::scoped_actor self{system};
  std::deque<requester> requesters;
  std::vector<caf::actor> actors;
  for (std::size_t first = 0; first < outstanding; first += 16) {
    requesters.push_back(
        {send, all, all.add_recorder(), std::minstd_rand(first * 7919 + 1)});
    actors.push_back(
        self->spawn([one = &requesters.back(),
                     count = std::min<std::size_t>(16, outstanding)](
                        caf::event_based_actor* actor) {
          one->self = actor;
          for (std::size_t i = 0; i < count; ++i)
            one->ask();
        }));
  }
  measure();
  self->wait_for(actors);
}

template <class Send>
void measure_actors(caf::actor_system& system, std::size_t outstanding,
                    load& all, load::result& to, Send send) {
  run_actors(
      system, outstanding, all, [&] { all.measure(to, [] {}); }, send);
}

/// The same with CAF's `request`.
template <class Reply, class Request>
void measure_requests(caf::actor_system& system, const caf::actor& router,
                      const Request& request, std::size_t outstanding,
                      load& all, load::result& to) {
  measure_actors(system, outstanding, all, to,
                 [&](auto* self, std::string key, auto done) {
                   self->request(router, std::chrono::seconds{30},
                                 std::move(key), request)
                       .then([done](const Reply&) { done(true); },
                             [done](const caf::error&) { done(false); });
                 });
}

} // namespace compare
