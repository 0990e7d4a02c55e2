// Boost.Asio and protobuf with nothing behind: the limit of what a link of this
// kind can do. One thread a process.
//
//   serve                        prints ready PORT
//   relay --to PORT              the same, in between
//   one-way --to PORT
//   request --to PORT --outstanding N
#include <csignal>
#include <thread>
#include <utility>
#include <vector>

#include "bare_connection.hpp"
#include "envelope.pb.h"
#include "load.hpp"

namespace {

using namespace compare;
using connection = bare_connection<Envelope>;

// Answers what has an id, and says how many had none.
void serve(asio::io_context& io) {
  connection client{accept_one(io)};
  std::uint64_t plain = 0;
  client.on_message = [&](Envelope& x) {
    if (x.id() == 0)
      return void(++plain);
    x.set_epoch(plain);
    client.put(x);
  };
  client.read();
  io.run();
}

void relay(asio::io_context& io, const arguments& args) {
  connection owner{dial(io, args)};
  connection client{accept_one(io)};
  client.on_message = [&](Envelope& x) { owner.put(x); };
  client.on_burst = [&] { owner.flush(); };
  owner.on_message = [&](Envelope& x) { client.put(x); };
  owner.on_burst = [&] { client.flush(); };
  client.read();
  owner.read();
  io.run();
}

Envelope make_envelope(const arguments& args) {
  Envelope out;
  out.set_epoch(17);
  out.set_payload(args.payload());
  return out;
}

void one_way(asio::io_context& io, const arguments& args, load& of) {
  connection server{dial(io, args)};
  auto& into = of.add_recorder();
  auto message = make_envelope(args);
  Envelope question; // how many there were
  question.set_id(1);
  auto partitions = args.partitions();
  auto round = args.window().round;
  std::uint64_t sent = 0;
  std::uint64_t seen = 0;
  server.on_message = [&](Envelope& x) {
    into.done(x.epoch() - std::exchange(seen, x.epoch()));
  };
  server.on_written = [&] {
    while (server.waiting_bytes() < 64 << 10) {
      message.set_partition(static_cast<std::uint32_t>(++sent % partitions));
      server.put(message);
      if (sent % round == 0)
        server.put(question);
    }
  };
  server.on_written();
  server.flush();
  server.read();
  io.run();
}

void request(asio::io_context& io, const arguments& args, load& of) {
  connection server{dial(io, args)};
  auto& into = of.add_recorder();
  auto message = make_envelope(args);
  auto partitions = args.partitions();
  std::vector<steady_clock::time_point> sent(args.count("outstanding", 1));
  auto ask = [&](std::uint64_t id) {
    sent[id - 1] = steady_clock::now();
    message.set_id(id);
    message.set_partition(static_cast<std::uint32_t>(id % partitions));
    server.put(message);
  };
  server.on_message = [&](Envelope& x) {
    into.done_since(sent[x.id() - 1]);
    ask(x.id());
  };
  for (std::size_t i = 0; i < sent.size(); ++i)
    ask(i + 1);
  server.flush();
  server.read();
  io.run();
}

} // namespace

int main(int argc, char** argv) {
  arguments args{argc, argv};
  auto& role = args.role();
  std::signal(SIGPIPE, SIG_IGN);
  asio::io_context io{1};
  if (role == "serve")
    return serve(io), 0;
  if (role == "relay")
    return relay(io, args), 0;
  load all{args};
  std::thread client{[&] {
    role == "one-way" ? one_way(io, args, all) : request(io, args, all);
  }};
  all.run();
  std::_Exit(0);
}
