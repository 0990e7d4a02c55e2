// Our own part.
//
//   serve [--join ADDRESS]         hosts `bench`; prints ready ADDRESS HTTP
//   relay --join ADDRESS           hosts `entry`, which hands on to `bench`
//   one-way --join ADDRESS
//   request --join ADDRESS --outstanding N [--region entry]
//   paced --join ADDRESS --rate N  requests, whether answers come or not
//   local [--ways direct]          sends within one process, beside those to an
//                                  actor of the node (direct) and of CAF alone
//   idle                           KiB that an idle partition takes
//   certs --to DIRECTORY           writes the files that --certs takes
//
// All take --partitions (1000), --payload BYTES (100), --workers, where CAF's
// own number is not meant, and --certs DIRECTORY for encrypted links. `serve`
// and `relay` end at any input, or its end, with --until-input 1.
#include <unistd.h>

#include <chrono>
#include <cstdio>
#include <fstream>
#include <numeric>

#include <google/protobuf/wrappers.pb.h>
#include <troupe/actors/scheduling/sharded_counter.hpp>
#include <troupe/runtime/tls/issue.hpp>
#include <troupe/troupe.hpp>

#include "actors.hpp"
#include "envelope.pb.h"
#include "memory.hpp"
#include "pacer.hpp"

// Of GCC's library, if the build makes a profile: see `guided`.
extern "C" [[gnu::weak]] void dump_profile() asm("__gcov_dump");

namespace {

using namespace compare;
using google::protobuf::BytesValue;

using our_flood = flood<BytesValue, Count, Count>;

troupe::sharded_counter handled;

BytesValue payload_of(const arguments& args) {
  BytesValue out;
  out.set_value(args.payload());
  return out;
}

progress progress_of(const Count& x) {
  return {x.process(), x.messages()};
}

// Answers requests with what they hold, takes plain messages in silence, and
// says how many those were.
template <class Self>
caf::behavior echo(Self* self) {
  return {
      [=](const std::string&, BytesValue& x) -> caf::result<BytesValue> {
        if (!self->current_message_id().is_async())
          return std::move(x);
        handled.add(1);
        return caf::delegated<BytesValue>{};
      },
      [](const std::string&, const Count&) {
        Count out;
        out.set_messages(handled);
        out.set_process(static_cast<std::uint32_t>(::getpid()));
        return out;
      },
  };
}

caf::behavior echo_partition(troupe::partition* self) {
  self->on_save([] { return std::string(100, 's'); });
  self->on_load([](std::string_view) {});
  return echo(self);
}

troupe::region_options region_options(const arguments& args,
                                      const std::string& role) {
  troupe::region_options out;
  out.partitions = role == "entry" ? 64 : args.partitions();
  out.roles = {role};
  out.disposable = true;
  return out;
}

troupe::node_options node_options(const arguments& args,
                                  std::vector<std::string> roles) {
  troupe::node_options out;
  if (auto join = args.text("join"); !join.empty())
    out.join = {join};
  out.roles = std::move(roles);
  out.name = args.text("name");
  if (args.count("http", 0) != 0)
    out.http = "127.0.0.1:0";
  if (auto certs = args.text("certs"); !certs.empty())
    out.tls = {
        certs + "/cert.pem", certs + "/key.pem", certs + "/ca.pem", {}, {}};
  if (auto workers = args.count("workers", 0))
    out.configure_caf = [=](caf::actor_system_config& cfg) {
      cfg.set("scheduler.max-threads", workers);
    };
  return out;
}

void start(troupe::node& node) {
  if (auto why = node.start())
    fail(why.detail + "; " + why.hint);
}

[[noreturn]] void end_now() {
  if (dump_profile != nullptr)
    dump_profile();
  std::_Exit(0);
}

[[noreturn]] void last(const arguments& args) {
  while (args.count("until-input", 0) == 0)
    ::pause();
  (void)std::getchar();
  end_now();
}

// -- processes that answer ----------------------------------------------------

[[noreturn]] void serve(const arguments& args) {
  troupe::node node{node_options(args, {"owner"})};
  node.spawn_region("bench", echo_partition, region_options(args, "owner"));
  start(node);
  say_ready(node.address() + " " + node.http_address());
  last(args);
}

[[noreturn]] void relay(const arguments& args) {
  troupe::node node{node_options(args, {"entry"})};
  auto bench = node.proxy_region("bench", region_options(args, "owner"));
  auto hand_on = [to = bench.router()](troupe::partition* self) {
    return caf::behavior{[=](const std::string& key, BytesValue& x) {
      return self->delegate(to, key, std::move(x));
    }};
  };
  node.spawn_region("entry", hand_on, region_options(args, "entry"));
  start(node);
  say_ready(node.address());
  last(args);
}

// -- processes that ask -------------------------------------------------------

// Partitions start while the first requests wait for them.
void wait_for_all(troupe::node& node, const caf::actor& to,
                  std::uint32_t count) {
  caf::scoped_actor self{node.system()};
  constexpr std::uint32_t at_once = 64;
  // Those held for a partition that has no owner yet expire: asked again.
  auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds{120};
  auto ask = [&](std::uint32_t p) {
    return self->request(to, caf::infinite, troupe::to_partition{p, "k"},
                         BytesValue{});
  };
  for (std::uint32_t first = 0; first < count; first += at_once) {
    auto last = std::min(first + at_once, count);
    std::vector<std::uint32_t> left(last - first);
    std::iota(left.begin(), left.end(), first);
    while (!left.empty()) {
      std::vector<decltype(ask(0))> asked;
      for (auto p : left)
        asked.push_back(ask(p));
      std::vector<std::uint32_t> again;
      for (std::size_t i = 0; i < left.size(); ++i)
        asked[i].receive([](const BytesValue&) {},
                         [&](const caf::error& e) {
                           if (std::chrono::steady_clock::now() > deadline)
                             fail(node.system().render(e));
                           again.push_back(left[i]);
                         });
      left = std::move(again);
    }
  }
}

void ask(const std::string& role, const arguments& args) {
  troupe::node node{node_options(args, {})};
  auto name = args.text("region", "bench");
  auto options = region_options(args, name == "entry" ? "entry" : "owner");
  auto region = node.proxy_region(name, options);
  start(node);
  wait_for_all(node, region.router(), options.partitions);
  load all{args};
  auto& sys = node.system();
  auto payload = payload_of(args);
  if (role == "one-way")
    sys.spawn<our_flood>(std::vector<caf::actor>{region.router()},
                         std::ref(all), payload, args.window(), progress_of);
  else if (role == "request")
    ask_all(sys, region.router(), all, payload, args.count("outstanding", 1));
  else
    pace(sys, region.router(), all, payload, args.number("rate", 1000));
  all.run();
  end_now();
}

// -- within one process -------------------------------------------------------

struct way {
  const char* name;
  caf::actor_system& sys;
  std::vector<caf::actor> to;
  load::result sum;
};

void add_slice(const arguments& args, way& x) {
  using seconds = load::seconds;
  load slice{seconds{0.02}, seconds{0.1}};
  caf::scoped_actor self{x.sys};
  self->spawn<our_flood, caf::monitored>(
      x.to, std::ref(slice), payload_of(args), args.window(), progress_of);
  load::result one;
  slice.measure(one, [] {});
  x.sum.messages += one.messages;
  x.sum.wall += one.wall;
  x.sum.cpu += one.cpu;
  self->receive([](const caf::down_msg&) {}); // it ends with its last answer
}

// In turns, so that both run at the same times.
void local(const arguments& args) {
  troupe::node node{node_options(args, {"owner"})};
  auto options = region_options(args, "owner");
  auto region = node.spawn_region("bench", echo_partition, options);
  start(node);
  wait_for_all(node, region.router(), options.partitions);
  caf::actor_system_config plain;
  plain.set("scheduler.policy", caf::atom("sharing"));
  caf::actor_system alone{plain};
  way ways[] = {{"troupe", node.system(), {region.router()}, {}},
                {"direct", node.system(), {}, {}},
                {"caf", alone, {}, {}}};
  for (std::size_t i = 0; i < options.partitions; ++i)
    for (auto* x : {&ways[1], &ways[2]})
      x->to.push_back(x->sys.spawn(echo<caf::event_based_actor>));
  std::puts("begin");
  std::fflush(stdout);
  auto only = args.text("ways");
  for (double left = args.number("seconds", 2); left > 0;)
    for (auto& x : ways)
      if (only.empty() || only == x.name) {
        add_slice(args, x);
        left -= 0.1;
      }
  std::printf("end {");
  for (auto& x : ways)
    std::printf("%s\"%s\": {\"messages\": %llu, \"failed\": 0, \"seconds\": "
                "%.6f, \"cpu\": %.6f}",
                &x == ways ? "" : ", ", x.name,
                static_cast<unsigned long long>(x.sum.messages),
                x.sum.wall.count(), x.sum.cpu.count());
  std::puts("}");
  std::fflush(stdout);
  end_now();
}

void idle(const arguments& args) {
  troupe::node node{node_options(args, {"owner"})};
  start(node);
  auto before = resident_bytes();
  auto options = region_options(args, "owner");
  options.partitions =
      static_cast<std::uint32_t>(args.count("partitions", 200000));
  auto region = node.spawn_region("bench", echo<troupe::partition>, options);
  wait_for_all(node, region.router(), options.partitions);
  say_memory(resident_bytes() - before, options.partitions);
  end_now();
}

void write_certs(const std::string& to) {
  using std::chrono::days;
  auto ca = troupe::tls::make_ca(troupe::tls::valid_for(days{2}, {"bench"}));
  auto own = troupe::tls::make_certificate(
      ca, troupe::tls::valid_for(days{1}, {"n", {"127.0.0.1"}}));
  std::ofstream{to + "/ca.pem"} << troupe::tls::to_pem(ca.cert);
  std::ofstream{to + "/cert.pem"} << troupe::tls::to_pem(own.cert);
  std::ofstream{to + "/key.pem"} << troupe::tls::to_pem(*own.key);
}

} // namespace

int main(int argc, char** argv) {
  arguments args{argc, argv};
  auto& role = args.role();
  if (role == "serve")
    serve(args);
  if (role == "relay")
    relay(args);
  if (role == "certs")
    write_certs(args.text("to"));
  else if (role == "local")
    local(args);
  else if (role == "idle")
    idle(args);
  else
    ask(role, args);
}
