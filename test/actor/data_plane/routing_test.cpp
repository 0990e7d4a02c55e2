#include "local_only.hpp"
#include <test/actor/plane_world.hpp>
#include <test/catch.hpp>

#include <troupe/proto/message.pb.h>

using namespace troupe;
using namespace troupe::test;

namespace {

world::behavior_function doubler(lines* log = nullptr) {
  return [log](partition*) -> caf::behavior {
    return {
        [log](const std::string& key, int x) {
          if (log)
            log->push_back(key + " " + std::to_string(x));
          return x * 2;
        },
        [](std::string& key, std::string& x) { return key += x; },
        [](std::string, double) -> caf::result<int> {
          return caf::make_error(caf::sec::invalid_argument);
        },
        [](const std::string&, float) -> caf::result<int> {
          return make_error(errc::conflict, "not now");
        },
    };
  };
}

bool is_dead(world::host& h, errc why) {
  return h.letters.size() == 1 && h.letters[0].why == why;
}

} // namespace

TEST_CASE("routing: handlers take key and payload by value, constant and "
          "mutable reference, here and from another node",
          "[actor][routing]") {
  world w{2};
  w.place(1, epoch{5}, doubler());
  auto from = GENERATE(1, 2);
  w.ask(from, std::string{"k"}, 21);
  w.ask(from, std::string{"k"}, std::string{"v"});
  w.run();
  CHECK(w.answers == lines{"42", "kv"});
}

TEST_CASE("routing: what a partition's worker tells who asked comes before "
          "its answer",
          "[actor][routing]") {
  world w{2};
  auto worker = w.sys->spawn([](caf::event_based_actor* self) -> caf::behavior {
    return {[self](const std::string&, int x) {
      self->send(caf::actor_cast<caf::actor>(self->current_sender()),
                 std::string{"half done"});
      return x * 2;
    }};
  });
  w.place(1, epoch{5}, [worker](partition* self) -> caf::behavior {
    return {[=](const std::string& key, int x) {
      return self->delegate(worker, key, x);
    }};
  });
  auto client = w.sys->spawn([&](caf::event_based_actor* self) {
    self->request(w.router(2), caf::infinite, std::string{"k"}, 21)
        .then([&](int x) { w.answers.push_back(std::to_string(x)); });
    return caf::behavior{[&](const std::string& x) { w.answers.push_back(x); }};
  });
  w.clients.insert(w.clients.end(), {worker, client});
  w.run();
  CHECK(w.answers == lines{"half done", "42"});
}

TEST_CASE("routing: errors of handlers keep category and code",
          "[actor][routing]") {
  world w{2};
  w.place(1, epoch{5}, doubler());
  auto from = GENERATE(1, 2);
  w.ask(from, std::string{"k"}, 1.5);
  w.ask(from, std::string{"k"}, 1.5f);
  w.ask(from, std::string{"k"}, caf::atom("what"));
  w.run();
  auto sec = "error of system "
             + std::to_string(static_cast<int>(caf::sec::invalid_argument));
  CHECK(w.answers == lines{sec, "error conflict", "error handler_failed"});
}

TEST_CASE("routing: many requests to another node are answered in order",
          "[actor][routing]") {
  world w{2};
  w.place(1, epoch{5}, doubler());
  lines expected;
  for (int i = 0; i < 500; ++i) {
    w.ask(2, std::string{"k"}, i);
    expected.push_back(std::to_string(2 * i));
  }
  w.run();
  CHECK(w.answers == expected);
}

TEST_CASE(
    "routing: who did not ask is sent nothing, neither answers nor errors",
    "[actor][routing]") {
  world w{2};
  w.place(1, epoch{5}, doubler());
  auto from = GENERATE(1, 2);
  w.tell(from, std::string{"k"}, 4);
  w.tell(from, std::string{"k"}, 1.5);                          // an error
  w.tell(from, std::string{"k"}, caf::atom("what"));            // no handler
  w.tell(from, to_partition{99, "k"}, 4);                       // no partition
  w.tell(from, std::string(w.settings.key_bytes_max + 1, 'k')); // no message
  w.run();
  CHECK(w.answers.empty());
  CHECK(w.on(static_cast<std::size_t>(from)).letters.size() == 2);
  CHECK(w.on(1).plane->counters().processed == 3);
  CHECK(w.on(1).plane->counters().answered == 0);
}

TEST_CASE("routing: a message may name its partition", "[actor][routing]") {
  world w{2, 4};
  lines log;
  w.place(1, epoch{5}, doubler(&log), 3);
  auto from = GENERATE(1, 2);
  w.ask(from, to_partition{3, "k"}, 4);
  w.ask(from, to_partition{4, "k"}, 4);
  w.run();
  std::sort(w.answers.begin(), w.answers.end());
  CHECK(w.answers == lines{"8", "error partition_out_of_range"});
  CHECK(log == lines{"k 4"});
  CHECK(is_dead(w.on(from), errc::partition_out_of_range));
}

TEST_CASE("routing: [SF-9] what is no message to a region is refused at once",
          "[actor][routing]") {
  world w;
  w.place(1, epoch{5}, doubler());
  SECTION("no payload") {
    w.ask(1, std::string{"k"});
    CHECK(w.answers == lines{"error malformed_message"});
    CHECK(is_dead(w.on(1), errc::malformed_message));
  }
  SECTION("another first element") {
    w.ask(1, 1, 2);
    CHECK(w.answers == lines{"error malformed_message"});
    CHECK(is_dead(w.on(1), errc::malformed_message));
  }
  SECTION("a long key") {
    w.ask(1, std::string(w.settings.key_bytes_max, 'k'), 1);
    w.ask(1, std::string(w.settings.key_bytes_max + 1, 'k'), 1);
    CHECK(w.answers == lines{"2", "error key_too_long"});
    CHECK(is_dead(w.on(1), errc::key_too_long));
  }
  SECTION("a long key beside a partition") {
    w.ask(1, to_partition{0, std::string(w.settings.key_bytes_max + 1, 'k')},
          1);
    CHECK(w.answers == lines{"error key_too_long"});
  }
}

TEST_CASE("routing: before the start and after the stop messages are refused",
          "[actor][routing]") {
  world w;
  world::host late{w, node_id{9}};
  auto ask = [&] {
    w.clients.push_back(w.sys->spawn([&](caf::event_based_actor* self) {
      auto mid = self->new_request_id(caf::message_priority::normal);
      self->add_multiplexed_response_handler(
          mid.response_id(), caf::behavior{[&](caf::error& x) {
            w.answers.push_back(show(caf::make_message(x)));
          }});
      late.region->router->enqueue(self->ctrl(), mid,
                                   caf::make_message(std::string{"k"}, 1),
                                   self->context());
    }));
    w.run_actors();
  };
  ask();
  CHECK(w.answers == lines{"error wrong_state"});
  late.attach();
  ask(); // is held: nobody owns the partition
  CHECK(w.answers.size() == 1);
  late.plane->stop();
  ask();
  CHECK(w.answers
        == lines{"error wrong_state", "error stopping", "error stopping"});
  w.run();
}

TEST_CASE("routing: a type that cannot travel is refused before it does",
          "[actor][routing]") {
  world w{2};
  w.place(1, epoch{5}, doubler());
  w.ask_message(2, caf::make_message(std::string{"k"}, local_only{}));
  w.run();
  CHECK(w.answers == lines{"error unknown_type"});
}

TEST_CASE("routing: an answer that cannot travel says that the outcome is "
          "unknown",
          "[actor][routing]") {
  world w{2};
  w.place(1, epoch{5}, [](partition*) -> caf::behavior {
    return {[](const std::string&, int) { return local_only{}; }};
  });
  w.ask(2, std::string{"k"}, 1);
  w.run();
  CHECK(w.answers == lines{"error outcome_unknown"});
}

TEST_CASE("routing: messages and answers over the frame limit are errors",
          "[actor][routing]") {
  world w{2};
  w.place(1, epoch{5}, doubler());
  auto max = w.on(1).net.bytes_max;
  w.ask(2, std::string{"k"}, std::string(w.settings.frame_bytes_max, 'x'));
  w.ask(2, std::string{"k"}, std::string(max, 'x')); // for the link
  w.on(1).net.bytes_max = 1000;
  w.ask(2, std::string{"k"}, std::string(2000, 'x')); // on the way back
  w.run();
  CHECK(w.answers
        == lines{"error message_too_large", "error message_too_large",
                 "error outcome_unknown"}); // it was processed
}

TEST_CASE("routing: a full link tells who asks, and leaves dead letters",
          "[actor][routing]") {
  world w{2};
  w.place(1, epoch{5}, doubler());
  w.on(2).net.refuse[node_id{1}] = link::send_result::overloaded;
  w.ask(2, std::string{"k"}, 1);
  w.tell(2, std::string{"k"}, 1);
  w.run();
  CHECK(w.answers == lines{"error overloaded"});
  CHECK(w.on(2).letters.size() == 2);
  w.on(2).net.refuse.clear();
  w.ask(2, std::string{"k"}, 1);
  w.run();
  CHECK(w.answers.back() == "2");
}

TEST_CASE("routing: what is sent to an owner that has left goes to the next",
          "[actor][routing]") {
  world w{3};
  w.place(1, epoch{5}, doubler());
  w.on(2).net.refuse[node_id{1}] = link::send_result::unknown_peer;
  w.ask(2, std::string{"k"}, 1);
  w.ask(2, std::string{"k"}, 2);
  w.run();
  CHECK(w.answers.empty());
  CHECK(w.on(2).letters.empty());
  w.on(2).plane->streams().owner_lost(node_id{1}, incarnation{1},
                                      log_index{1000});
  w.run();
  CHECK(w.answers.empty());
  w.place(3, epoch{9}, doubler());
  w.run();
  CHECK(w.answers == lines{"2", "4"});
}

TEST_CASE(
    "routing: [R-22] an answer that finds no room says that the outcome is "
    "unknown",
    "[actor][routing]") {
  world w{2};
  int done = 0;
  w.place(1, epoch{5}, [&](partition*) -> caf::behavior {
    return {[&](const std::string&, int size) {
      ++done;
      return std::string(static_cast<std::size_t>(size), 'x');
    }};
  });
  w.on(1).net.full.insert(node_id{2});
  w.ask(2, std::string{"k"}, 1000);
  w.ask(2, std::string{"k"}, 1); // no larger than the error
  w.run();
  CHECK(done == 2);
  CHECK(w.answers == lines{"error outcome_unknown", "x"});
}

TEST_CASE(
    "routing: who asked can be sent messages later, from another node too",
    "[actor][routing]") {
  world w{2};
  caf::strong_actor_ptr subscriber;
  w.place(1, epoch{5}, [&](partition* self) -> caf::behavior {
    return {[&, self](const std::string&, int x) {
              subscriber = self->current_sender();
              return x;
            },
            [&, self](const std::string&, const std::string& news) {
              self->send(caf::actor_cast<caf::actor>(subscriber), news);
            }};
  });
  auto from = GENERATE(1, 2);
  w.clients.push_back(
      w.sys->spawn([&, from](caf::event_based_actor* self) -> caf::behavior {
        self->request(w.router(from), caf::infinite, std::string{"k"}, 1)
            .then([&](int x) { w.answers.push_back(std::to_string(x)); });
        return {[&](const std::string& news) { w.answers.push_back(news); }};
      }));
  w.run();
  w.tell(1, std::string{"k"}, std::string{"news"});
  w.run();
  subscriber = nullptr;
  CHECK(w.answers == lines{"1", "news"});
}

TEST_CASE("routing: an asker that ends with its request may send to the same "
          "partition as its last word",
          "[actor][routing]") {
  struct visitor {
    caf::actor to;
    ~visitor() {
      if (to)
        caf::anon_send(to, std::string{"k"}, 2);
    }
  };
  world w{2};
  auto from = GENERATE(1, 2);
  w.sys->spawn([&](caf::stateful_actor<visitor>* self) {
    self->state.to = w.router(from);
    self->request(self->state.to, caf::infinite, std::string{"k"}, 1)
        .then([](int) {});
  });
  w.run(); // nobody owns the partition: it waits
  SECTION("until it expires") {
    w.pass(w.settings.held_message + 1ms);
    w.run();
    CHECK(w.on(from).letters.size() == 1);
  }
  SECTION("until it is processed") {
    int sum = 0;
    w.place(1, epoch{5}, [&](partition*) -> caf::behavior {
      return {[&](const std::string&, int x) { return sum += x; }};
    });
    w.run();
    CHECK(sum == 3);
  }
}

TEST_CASE("routing: [R-21] malformed frames are counted and harm nothing",
          "[actor][routing]") {
  world w{2};
  w.place(1, epoch{5}, doubler());
  auto& plane = *w.on(1).plane;
  auto before = plane.malformed();
  for (auto kind :
       {frame_kind::message, frame_kind::answer, frame_kind::give_back,
        frame_kind::fence, frame_kind::fenced, frame_kind{99}}) {
    plane.receive(node_id{2}, incarnation{1}, kind, "");
    plane.receive(node_id{2}, incarnation{1}, kind, "\xff\xff\xff\xff");
    plane.receive(node_id{2}, incarnation{1}, kind,
                  std::string("\2\0\0\0\xff\xff", 6));
  }
  CHECK(plane.malformed() == before + 18);
  // A number that CAF would take for flags of a response.
  proto::Message header;
  header.set_region(1);
  header.set_epoch(5);
  header.set_request(~0ull);
  auto bytes = header.SerializeAsString();
  std::string frame(4, '\0');
  frame[0] = static_cast<char>(bytes.size());
  plane.receive(node_id{2}, incarnation{1}, frame_kind::message, frame + bytes);
  CHECK(plane.malformed() == before + 19);
  std::string record{
      head_of(message_record{.region = 1, .epoch = 5, .request = ~0ull})};
  for (auto& [kind, broken] : {std::pair{frame_kind::messages, record},
                               {frame_kind::messages, record.substr(1)},
                               {frame_kind::answers, record.substr(30)}})
    plane.receive(node_id{2}, incarnation{1}, kind, broken);
  CHECK(plane.malformed() == before + 22);
  w.ask(2, std::string{"k"}, 1);
  w.run();
  CHECK(w.answers == lines{"2"});
}

TEST_CASE("routing: a deletion refuses what waits for the region",
          "[actor][plane]") {
  world w;
  w.ask(1, std::string{"k"}, 1);
  CHECK(w.answers.empty());
  w.on(1).plane->region_deleted(region_id{1});
  w.run();
  CHECK(w.answers == lines{"error unknown_region"});
}
