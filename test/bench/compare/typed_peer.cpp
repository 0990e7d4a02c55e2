// Typed asks from a thread to 1,000 partition actors.
//
//   serve                                   prints ready ADDRESS
//   request --join ADDRESS --outstanding N  asks that echo their payload
#include <unistd.h>

#include <google/protobuf/wrappers.pb.h>

#include "entity_load.hpp"

namespace {

using namespace compare;
using google::protobuf::BytesValue;

struct echo {
  static constexpr auto name = "bench";
  using api = troupe::messages<BytesValue(BytesValue)>;
};

struct echo_actor : troupe::typed_partition<echo> {
  using typed_partition::typed_partition;
  BytesValue on(const std::string&, const BytesValue& m) { return m; }
};

void measure_asks(troupe::node& node, const arguments& args) {
  BytesValue request;
  request.set_value(args.payload());
  auto ask = [&](const std::string& key, auto&&...) {
    return node.ask<echo>(key, request);
  };
  // Enough keys to wait for the start of every partition.
  for (auto key = 10 * args.partitions(); key > 0; --key)
    ask(std::to_string(key)).get().value();
  load all{args};
  call_load asks{all, ask, args.count("outstanding", 1)};
  all.run();
}

} // namespace

int main(int argc, char** argv) {
  arguments args{argc, argv};
  troupe::node_options options;
  if (auto join = args.text("join"); !join.empty())
    options.join = {join};
  troupe::node node{options};
  troupe::region_options region{.partitions = args.partitions()};
  if (args.role() == "serve")
    node.spawn_region<echo_actor>(region);
  else
    node.proxy_region<echo>(region);
  if (auto why = node.start())
    fail(why.detail);
  if (args.role() == "serve") {
    say_ready(node.address());
    ::pause();
  } else {
    measure_asks(node, args);
  }
  std::_Exit(0);
}
