// Entities in memory, with the default of 64 partitions.
//
//   serve                                   prints ready ADDRESS
//   one-way --join ADDRESS                  calls with an empty reply
//   request --join ADDRESS --outstanding N  calls that echo their payload
//   idle                                    KiB per entity, with an empty state
#include <unistd.h>

#include <google/protobuf/empty.pb.h>
#include <google/protobuf/wrappers.pb.h>

#include "entity_load.hpp"
#include "envelope.pb.h"
#include "memory.hpp"

namespace {

using namespace compare;
using google::protobuf::BytesValue;
using google::protobuf::Empty;

// The handlers are not const, so every call is deduplicated.
struct echo : troupe::entity<echo, Empty> {
  static constexpr auto name = "bench";
  using api = troupe::messages<BytesValue, Envelope, Empty>;
  const BytesValue& on(const BytesValue& m) { return m; }
  void on(const Envelope&) {}
  void on(const Empty&) { edit(); }
};

void measure_memory(troupe::node& node) {
  constexpr std::size_t count = 1'000'000;
  node.scan<echo>().get().value();
  auto before = resident_bytes();
  for (std::size_t i = 1; i <= count; ++i) {
    if (node.tell<echo>("user-" + std::to_string(i), Empty{})
        != troupe::errc::none)
      fail("a call was refused");
    if (i % 5000 == 0) // waits for all partitions
      node.scan<echo>("none").get().value();
  }
  say_memory(resident_bytes() - before, count);
}

template <class Request>
void measure_calls(troupe::node& node, const arguments& args, Request request,
                   std::size_t outstanding) {
  node.scan<echo>().get().value();
  load all{args};
  auto calls = entity_load<echo>(node, all, std::move(request), outstanding);
  all.run();
}

} // namespace

int main(int argc, char** argv) {
  arguments args{argc, argv};
  troupe::node_options options;
  if (auto join = args.text("join"); !join.empty())
    options.join = {join};
  options.temporary_data = true;
  troupe::node node{options};
  troupe::entity_options in_memory{.durability = troupe::durability::none};
  options.join.empty() ? node.host<echo>(in_memory)
                       : node.proxy<echo>(in_memory);
  if (auto why = node.start())
    fail(why.detail);
  if (args.role() == "serve") {
    say_ready(node.address());
    ::pause();
  } else if (args.role() == "idle") {
    measure_memory(node);
  } else if (args.role() == "one-way") {
    Envelope request;
    request.set_payload(args.payload());
    measure_calls(node, args, request, args.window().messages);
  } else {
    BytesValue request;
    request.set_value(args.payload());
    measure_calls(node, args, request, args.count("outstanding", 1));
  }
  std::_Exit(0);
}
