// The least that troupe's interface costs: the same CAF actors send, and the
// same handlers are called, with a bare connection in between. The receiver has
// no actors or mailboxes. There are no other types, threads, leases, bounds,
// checksums, moves or books.
//
//   serve                        prints ready PORT
//   one-way --to PORT
//   request --to PORT --outstanding N
#include <csignal>
#include <string_view>
#include <thread>

#include <caf/make_type_erased_tuple_view.hpp>
#include <google/protobuf/wrappers.pb.h>
#include <troupe/actors/payload/protobuf_inspect.hpp>
#include <troupe/actors/plain_actor.hpp>

#include "../own_turns.hpp"
#include "actors.hpp"
#include "bare_connection.hpp"
#include "envelope.pb.h"

namespace {

using namespace compare;
using google::protobuf::BytesValue;

// Written from `value`, read into `bytes`.
struct frame {
  struct {
    std::uint32_t request = 0; // 0: it is none
    std::uint16_t key_bytes = 0;
    bool is_count = false;
  } head;
  std::string_view key;
  const google::protobuf::Message* value = nullptr;
  std::string_view bytes;

  void carry(const caf::type_erased_tuple& xs, std::size_t at) {
    head.is_count = xs.match_element<Count>(at);
    if (head.is_count)
      value = &xs.get_as<Count>(at);
    else
      value = &xs.get_as<BytesValue>(at);
  }
  void parse_into(google::protobuf::Message& to) const {
    if (!to.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())))
      fail("no payload");
  }

  std::size_t ByteSizeLong() const {
    return sizeof head + key.size() + value->ByteSizeLong();
  }
  void SerializeWithCachedSizesToArray(std::uint8_t* to) const {
    std::memcpy(to, &head, sizeof head);
    to += sizeof head;
    to += key.copy(reinterpret_cast<char*>(to), key.size());
    value->SerializeWithCachedSizesToArray(to);
  }
  bool ParseFromArray(const char* from, int size) {
    std::string_view all{from, static_cast<std::size_t>(size)};
    std::memcpy(&head, from, sizeof head);
    key = all.substr(sizeof head, head.key_bytes);
    bytes = all.substr(sizeof head + head.key_bytes);
    return true;
  }
};

using connection = bare_connection<frame>;

// -- who answers --------------------------------------------------------------

struct answering final : caf::detail::invoke_result_visitor {
  explicit answering(connection& client) : to(client) {}

  using invoke_result_visitor::operator();
  void operator()() override {}
  void operator()(caf::error&) override { fail("a handler has failed"); }
  void operator()(const caf::none_t&) override {}
  void operator()(caf::message& result) override {
    frame out;
    out.head.request = request;
    out.carry(result.content(), 0);
    to.put(out);
  }

  connection& to;
  std::uint32_t request = 0;
  std::uint64_t plain = 0;
};

caf::behavior echo(answering& now) {
  return {
      [&](const std::string&, BytesValue& x) -> caf::result<BytesValue> {
        if (now.request != 0)
          return std::move(x);
        ++now.plain;
        return caf::delegated<BytesValue>{};
      },
      [&](const std::string&, const Count&) {
        Count out;
        out.set_messages(now.plain);
        return out;
      },
  };
}

void serve(asio::io_context& io, const arguments& args) {
  connection client{accept_one(io)};
  answering now{client};
  std::vector<caf::behavior> partitions(args.partitions());
  for (auto& one : partitions)
    one = echo(now);
  std::string key;
  BytesValue value;
  Count count;
  auto with_value = caf::make_type_erased_tuple_view(key, value);
  auto with_count = caf::make_type_erased_tuple_view(key, count);
  client.on_message = [&](frame& x) {
    key = x.key;
    now.request = x.head.request;
    auto& to = partitions[std::hash<std::string>{}(key) % partitions.size()];
    if (x.head.is_count)
      return void(to(now, with_count));
    x.parse_into(value);
    to(now, with_value);
  };
  client.read();
  io.run();
}

// -- who asks -----------------------------------------------------------------

class router final : public caf::monitorable_actor {
public:
  router(caf::actor_config& cfg, connection& to)
      : monitorable_actor(cfg), to_(to) {}

  void enqueue(caf::mailbox_element_ptr what, caf::execution_unit*) override {
    frame out;
    out.key = what->content().get_as<std::string>(0);
    out.head.key_bytes = static_cast<std::uint16_t>(out.key.size());
    out.carry(what->content(), 1);
    if (what->mid.is_request()) {
      out.head.request = ++last_;
      open_[last_ % open_.size()] = {std::move(what->sender), what->mid};
    }
    to_.put(out);
  }

  void answer(const frame& x, caf::execution_unit& by) {
    auto [asker, mid] = std::move(open_[x.head.request % open_.size()]);
    auto give = [&, &asker = asker, mid = mid](auto value) {
      x.parse_into(value);
      asker->enqueue(caf::make_mailbox_element(nullptr, mid.response_id(), {},
                                               std::move(value)),
                     &by);
    };
    x.head.is_count ? give(Count{}) : give(BytesValue{});
  }

  static constexpr std::size_t open_max = 1024; // they end in their order

private:
  connection& to_;
  std::uint32_t last_ = 0;
  std::array<std::pair<caf::strong_actor_ptr, caf::message_id>, 2 * open_max>
      open_;
};

void ask(asio::io_context& io, const arguments& args, load& of) {
  caf::actor_system_config cfg;
  cfg.set("scheduler.policy", caf::atom("sharing")); // its idle workers sleep
  caf::actor_system sys{cfg};
  bare::own_turns turns{sys};
  connection server{dial(io, args)};
  auto to = caf::actor_cast<caf::actor>(
      troupe::make_plain_actor<router>(sys, server));
  BytesValue payload;
  payload.set_value(args.payload());
  auto outstanding = args.count("outstanding", 0);
  if (outstanding > router::open_max)
    fail("too many are outstanding");
  if (args.role() == "one-way")
    turns.spawn<flood<BytesValue, Count, Count>>(
        std::vector{to}, std::ref(of), payload, args.window(),
        +[](const Count& x) {
          return progress{0, x.messages()};
        });
  for (std::size_t first = 0; first < outstanding; first += 16)
    turns.spawn<asker<BytesValue>>(
        to, std::ref(of), payload,
        std::min<std::size_t>(16, outstanding - first), first * 4);
  auto& answers = *caf::actor_cast<router*>(to);
  server.on_message = [&](frame& x) { answers.answer(x, turns); };
  server.on_burst = [&] {
    turns.run([&] {
      if (server.waiting_bytes() >= 32 << 10) // worth a write of its own
        server.flush();
    });
    server.flush();
  };
  server.on_burst();
  server.read();
  io.run();
}

} // namespace

int main(int argc, char** argv) {
  arguments args{argc, argv};
  std::signal(SIGPIPE, SIG_IGN);
  asio::io_context io{1};
  if (args.role() == "serve")
    return serve(io, args), 0;
  load all{args};
  std::thread client{[&] { ask(io, args, all); }};
  all.run();
  std::_Exit(0);
}
