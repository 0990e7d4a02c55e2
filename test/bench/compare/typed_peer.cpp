// Typed asks to partition actors that echo them.
//
//   serve [--join ADDRESS] [--http 1]       prints ready ADDRESS HTTP
//   request --join ADDRESS --outstanding N  asks from a thread
//   one-way --join ADDRESS                  tells; each 500th is an ask
//
// `request` takes --hot 1 (one key), --nested 1, and --from, which is one of:
// thread, actors, handlers, all (ask_all), local (it hosts the region itself),
// and client (ADDRESS is that of HTTP). All take --partitions (1000), --payload
// BYTES (100), --certs DIRECTORY, and --durable 1 for an event with each ask.
#include <filesystem>

#include <unistd.h>

#include <google/protobuf/struct.pb.h>
#include <google/protobuf/wrappers.pb.h>

#include <troupe/client.hpp>

#include "../actor_load.hpp"

namespace {

using namespace compare;
using google::protobuf::BytesValue;
using google::protobuf::ListValue;
using google::protobuf::UInt64Value;

struct echo {
  static constexpr auto name = "bench";
  using api = troupe::messages<BytesValue(BytesValue), ListValue(ListValue)>;
};

struct echo_actor : troupe::typed_partition<echo> {
  using typed_partition::typed_partition;
  BytesValue on(const std::string&, const BytesValue& m) { return m; }
  ListValue on(const std::string&, const ListValue& m) { return m; }
};

// It is written for the API of 0.3, so that both releases can run it.
struct durable_actor : troupe::typed_partition<echo, UInt64Value> {
  using typed_partition::typed_partition;
  caf::behavior make_behavior() override {
    on_event([this](const std::string&, const BytesValue&) {
      state.set_value(state.value() + 1);
    });
    return {};
  }
  BytesValue on(const std::string& key, const BytesValue& m) {
    persist(key, m);
    return {};
  }
  ListValue on(const std::string&, const ListValue& m) { return m; }
};

struct askers {
  static constexpr auto name = "askers";
  using api = troupe::messages<void(BytesValue), void(ListValue)>;
};

// Each handler awaits one ask after the other.
struct asking_actor : troupe::typed_partition<askers> {
  asking_actor(caf::actor_config& cfg, troupe::partition_context context,
               load* measured)
      : typed_partition(cfg, std::move(context)),
        all(*measured),
        times(all.add_recorder()),
        random(number() + 1) {}

  void on(const std::string&, const ListValue&) {}
  troupe::task<void> on(const std::string&, const BytesValue& request) {
    while (!all.over()) {
      auto sent = steady_clock::now();
      auto key = std::to_string(random() % entity_keys);
      if (co_await ask<echo>(key, request))
        times.done_since(sent);
      else
        ++times.failed;
    }
  }

  load& all;
  recorder& times;
  std::minstd_rand random;
};

// Each list has a text of 10 bytes, a number and another list.
ListValue nested(std::size_t bytes) {
  ListValue out;
  for (std::size_t i = 0; i < bytes; i += 25) {
    auto& inner = *out.add_values()->mutable_list_value();
    inner.add_values()->set_string_value(std::string(10, 'x'));
    inner.add_values()->set_number_value(static_cast<double>(i));
    inner.add_values()->mutable_list_value();
  }
  return out;
}

void measure_asks(auto& caller, const arguments& args, load& all,
                  const auto& request) {
  auto ask = [&, is_hot = args.count("hot", 0) != 0,
              hot = std::string{"hot"}](const std::string& key, auto&) {
    return caller.template ask<echo>(is_hot ? hot : key, request);
  };
  call_load asks{all, ask, args.count("outstanding", 1)};
  all.run();
}

void measure_tells(troupe::node& node, const arguments& args, load& all,
                   const BytesValue& request) {
  auto window = args.window();
  auto& told = all.add_recorder();
  auto round = [&](const std::string& last_key, auto& random) {
    for (auto left = window.round; left > 1; --left)
      if (node.tell<echo>(std::to_string(random() % entity_keys), request)
          == troupe::errc::none)
        told.done(1);
      else
        ++told.failed;
    return node.ask<echo>(last_key, request);
  };
  call_load rounds{all, round, window.messages / window.round};
  all.run();
}

// It counts the ask of each partition.
void measure_ask_all(troupe::node& node, const arguments& args, load& all,
                     const BytesValue& request) {
  auto& asked = all.add_recorder();
  auto ask = [&](const std::string&, auto&) {
    asked.done(args.partitions() - 1);
    return node.ask_all<echo>(request);
  };
  call_load asks{all, ask, args.count("outstanding", 1)};
  all.run();
}

void measure_from(const std::string& from, troupe::node& node,
                  const arguments& args, load& all, const BytesValue& request) {
  auto outstanding = args.count("outstanding", 1);
  if (args.role() == "one-way") {
    measure_tells(node, args, all, request);
  } else if (from == "all") {
    measure_ask_all(node, args, all, request);
  } else if (from == "handlers") {
    node.ask_all<askers>(ListValue{}).get().value(); // waits for their start
    for (std::size_t i = 0; i < outstanding; ++i)
      node.tell<askers>(std::to_string(i), request);
    all.run();
  } else if (from == "actors") {
    run_actors(
        node.system(), outstanding, all, [&] { all.run(); },
        [&,
         region = node.proxy_region<echo>({.partitions = args.partitions()})](
            auto* self, const std::string& key, auto done) {
          region.ask(self, key, request).then([done](const auto& result) {
            done(static_cast<bool>(result));
          });
        });
  } else if (args.count("nested", 0) != 0) {
    measure_asks(node, args, all, nested(args.payload().size()));
  } else {
    measure_asks(node, args, all, request);
  }
}

// Waits for the start of every partition.
void warm_up(auto& caller) {
  auto replies = caller.template ask_all<echo>(BytesValue{}).get().value();
  for (auto& one : replies)
    one.value();
}

troupe::node_options options_of(const arguments& args) {
  troupe::node_options out;
  if (auto join = args.text("join"); !join.empty())
    out.join = {join};
  if (args.count("http", 0) != 0)
    out.http = "127.0.0.1:0";
  if (args.role() == "serve" && args.count("durable", 0) != 0)
    out.data =
        std::filesystem::temp_directory_path() / std::to_string(::getpid());
  if (auto certs = args.text("certs"); !certs.empty())
    out.tls = {
        certs + "/cert.pem", certs + "/key.pem", certs + "/ca.pem", {}, {}};
  return out;
}

} // namespace

int main(int argc, char** argv) {
  arguments args{argc, argv};
  auto from = args.text("from", "thread");
  BytesValue request;
  request.set_value(args.payload());
  load all{args};
  if (from == "client" && args.role() == "request") {
    troupe::client client{args.text("join")};
    warm_up(client);
    measure_asks(client, args, all, request);
    std::_Exit(0);
  }
  troupe::node node{options_of(args)};
  troupe::region_options region{.partitions = args.partitions()};
  bool is_durable = args.count("durable", 0) != 0;
  if (is_durable)
    region.durability = troupe::durability::replicated;
  if (args.role() != "serve" && from != "local")
    node.proxy_region<echo>(region);
  else if (is_durable)
    node.spawn_region<durable_actor>(region);
  else
    node.spawn_region<echo_actor>(region);
  if (args.role() == "request" && from == "handlers")
    node.spawn_region<asking_actor>({.partitions = 64}, &all);
  if (auto why = node.start())
    fail(why.detail);
  if (args.role() == "serve") {
    say_ready(node.address() + " " + node.http_address());
    ::pause();
  } else {
    warm_up(node);
    measure_from(from, node, args, all, request);
  }
  std::_Exit(0);
}
