// Messages a second that a stream of NATS brings to partitions, and the
// processor time of each, nodes and server together.
//
//   bench_feed [MESSAGES PARTITIONS memory|durable|consumers]
//                                              default: 200000 1000 memory
//
// The stream has all messages of 100 bytes before three nodes, in one process,
// begin. With "consumers" there is no troupe: each partition has a consumer of
// its own that the server keeps, and acknowledges each message.
#include <atomic>
#include <ctime>
#include <fstream>
#include <iomanip>
#include <iostream>
#include <memory>
#include <string>
#include <vector>

#include <nats/nats.h>
#include <test/bench/cluster_in_process.hpp>
#include <test/nats_server.hpp>
#include <test/protos/payload.pb.h>
#include <troupe/nats.hpp>
#include <unistd.h>

namespace {

using namespace troupe;
using clock_type = std::chrono::steady_clock;

std::atomic<int> done{0};

caf::behavior memory_clerk(partition*) {
  return {[](const std::string&, const test::Add&) { ++done; }};
}

struct total {
  std::int64_t value = 0;
};

caf::behavior durable_clerk(stateful_partition<total>* self) {
  self->on_event([=](const std::string&, const test::Add& what) {
    self->state.value += what.by_how_much();
  });
  self->on_save([=] { return std::to_string(self->state.value); });
  self->on_load([=](std::string_view saved) {
    self->state.value = std::stoll(std::string{saved});
  });
  return {[=](const std::string& key, const test::Add& what) {
    self->persist(key, what);
    self->when_kept([] { ++done; });
  }};
}

void check(natsStatus became, const char* what) {
  if (became == NATS_OK)
    return;
  std::cerr << what << ": " << natsStatus_GetText(became) << "\n";
  std::exit(1);
}

struct shop {
  explicit shop(const std::string& url) {
    natsOptions* how = nullptr;
    natsOptions_Create(&how);
    natsOptions_SetURL(how, url.c_str());
    natsOptions_UseGlobalMessageDelivery(how, true);
    check(natsConnection_Connect(&line, how), "connect");
    natsOptions_Destroy(how);
    check(natsConnection_JetStream(&streams, line, nullptr), "streams");
  }

  void publish(int messages, int partitions) const {
    const char* subject = "mail.*";
    jsStreamConfig mail;
    jsStreamConfig_Init(&mail);
    mail.Name = "MAIL";
    mail.Subjects = &subject;
    mail.SubjectsLen = 1;
    check(js_AddStream(nullptr, streams, &mail, nullptr, nullptr), "stream");
    test::Add what;
    what.set_by_how_much(1);
    what.set_blob(std::string(94, 'x'));
    auto bytes = what.SerializeAsString();
    for (int i = 0; i < messages; ++i)
      check(js_PublishAsync(
                streams, ("mail." + std::to_string(i % partitions)).c_str(),
                bytes.data(), static_cast<int>(bytes.size()), nullptr),
            "publish");
    jsPubOptions patience;
    jsPubOptions_Init(&patience);
    patience.MaxWait = 60'000;
    check(js_PublishAsyncComplete(streams, &patience), "publish");
  }

  void consume(int partitions) const {
    for (int i = 0; i < partitions; ++i) {
      natsSubscription* by = nullptr;
      jsSubOptions how;
      jsSubOptions_Init(&how);
      how.ManualAck = true;
      how.Config.AckPolicy = js_AckExplicit;
      auto subject = "mail." + std::to_string(i);
      auto name = "p" + std::to_string(i);
      how.Config.Durable = name.c_str();
      how.Stream = "MAIL";
      check(js_Subscribe(
                &by, streams, subject.c_str(),
                [](natsConnection*, natsSubscription*, natsMsg* what, void*) {
                  ++done;
                  natsMsg_Ack(what, nullptr);
                  natsMsg_Destroy(what);
                },
                nullptr, nullptr, &how, nullptr),
            "subscribe");
    }
  }

  natsConnection* line = nullptr;
  jsCtx* streams = nullptr;
};

double cpu_seconds(pid_t of) {
  std::ifstream in{"/proc/" + std::to_string(of) + "/stat"};
  std::string all{std::istreambuf_iterator<char>{in}, {}};
  std::istringstream rest{all.substr(all.rfind(')') + 2)};
  std::string skipped;
  for (int i = 0; i < 11; ++i)
    rest >> skipped;
  double user = 0, system = 0;
  rest >> user >> system;
  return (user + system) / static_cast<double>(sysconf(_SC_CLK_TCK));
}

} // namespace

int main(int argc, char** argv) {
  int messages = argc > 1 ? std::atoi(argv[1]) : 200'000;
  int partitions = argc > 2 ? std::atoi(argv[2]) : 1000;
  std::string how = argc > 3 ? argv[3] : "memory";
  test::nats_server server{NATS_SERVER};
  shop from{server.url()};
  from.publish(messages, partitions);
  nats::client nats{{.servers = {server.url()}}};
  chaos::scratch_directory data;
  std::vector<std::unique_ptr<node>> all;
  auto prepare = [&](node& by) {
    region_options what{.partitions = static_cast<std::uint32_t>(partitions)};
    if (how == "durable")
      what.durability = durability::replicated;
    auto to = how == "durable" ? by.spawn_region("bench", durable_clerk, what)
                               : by.spawn_region("bench", memory_clerk, what);
    nats::feed_options feed{
        .stream = "MAIL", .subject = "mail.{{key}}", .type = "troupe.test.Add"};
    if (auto why = nats.feed(by, to, feed)) {
      std::cerr << why.detail << "\n";
      std::exit(1);
    }
  };
  auto wait_for = [](int count) {
    if (chaos::eventually(chaos::seconds{600}, [&] { return done >= count; }))
      return;
    std::cerr << "after ten minutes only " << done << " messages were done\n";
    std::exit(1);
  };
  auto cpu = [&] {
    return std::pair{cpu_seconds(getpid()), cpu_seconds(server.server.id())};
  };
  if (how != "consumers") {
    all = start_cluster(3, data.path(), prepare);
    wait_for(messages / 10); // what begins does not count
  }
  int first = done;
  auto began = clock_type::now();
  auto before = cpu();
  if (how == "consumers")
    from.consume(partitions);
  wait_for(messages);
  std::chrono::duration<double> span = clock_type::now() - began;
  auto after = cpu();
  double count = messages - first;
  std::cout << std::fixed << std::setprecision(1) << "| `" << how << "` | "
            << partitions << " | " << static_cast<int>(count / span.count())
            << " | " << (after.first - before.first) / count * 1e6 << " | "
            << (after.second - before.second) / count * 1e6 << " |\n";
  std::cout.flush();
  server.server.kill();
  std::_Exit(0);
}
