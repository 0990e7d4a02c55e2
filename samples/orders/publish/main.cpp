// The shop: publishes orders, and knows nothing of troupe.
#include <nats/nats.h>

#include <chrono>
#include <iostream>
#include <string>
#include <thread>
#include <utility>

#include <CLI/CLI.hpp>

#include "orders.pb.h"

static int publish(const char* server, int count, int customers, int rate) {
  using namespace std::chrono_literals;
  natsOptions* options = nullptr;
  natsConnection* connection = nullptr;
  jsCtx* streams = nullptr;
  natsOptions_Create(&options);
  natsOptions_SetURL(options, server);
  natsOptions_SetMaxReconnect(options, -1);
  natsOptions_SetReconnectWait(options, 100);
  if (natsConnection_Connect(&connection, options) != NATS_OK
      || natsConnection_JetStream(&streams, connection, nullptr) != NATS_OK) {
    std::cerr
        << "orders_publish: no connection to NATS; is nats-server running?\n";
    return 1;
  }
  // Not `*`: a customer's name may have dots.
  for (auto [name, subject] :
       {std::pair{"ORDERS", "orders.>"}, std::pair{"RECEIPTS", "receipts.>"}}) {
    jsStreamConfig stream;
    jsStreamConfig_Init(&stream);
    stream.Name = name;
    stream.Subjects = &subject;
    stream.SubjectsLen = 1;
    js_AddStream(nullptr, streams, &stream, nullptr, nullptr); // or it is there
  }
  auto next = std::chrono::steady_clock::now();
  auto run = std::to_string(
      std::chrono::system_clock::now().time_since_epoch().count());
  for (int i = 0; i < count; ++i) {
    orders::Placed order;
    order.set_count(static_cast<std::uint64_t>(i / customers + 1));
    order.set_cents(100);
    auto bytes = order.SerializeAsString();
    auto subject = "orders.c" + std::to_string(i % customers);
    auto size = static_cast<int>(bytes.size());
    if (rate == 0) { // as fast as it goes, while nothing fails
      while (
          js_PublishAsync(streams, subject.c_str(), bytes.data(), size, nullptr)
          != NATS_OK)
        std::this_thread::sleep_for(1ms);
      continue;
    }
    // Repeated until it is stored; the stream drops what has the same id, also
    // of an earlier run.
    auto id = run + '.' + std::to_string(i);
    jsPubOptions once;
    jsPubOptions_Init(&once);
    once.MsgId = id.c_str();
    once.MaxWait = 500;
    while (js_Publish(nullptr, streams, subject.c_str(), bytes.data(), size,
                      &once, nullptr)
           != NATS_OK)
      std::this_thread::sleep_for(20ms);
    std::this_thread::sleep_until(next += 1'000'000'000ns / rate);
  }
  if (rate == 0) {
    jsPubOptions wait;
    jsPubOptions_Init(&wait);
    wait.MaxWait = 60'000;
    if (js_PublishAsyncComplete(streams, &wait) != NATS_OK)
      return 1;
  }
  jsCtx_Destroy(streams);
  natsConnection_Destroy(connection);
  natsOptions_Destroy(options);
  return 0;
}

int main(int argc, char** argv) {
  CLI::App app{"Publishes orders to a NATS stream", "orders_publish"};
  std::string server = "nats://127.0.0.1:4222";
  int count = 1000, customers = 100, rate = 0;
  app.add_option("--nats", server, "The server's address");
  app.add_option("--orders", count, "Number of orders");
  app.add_option("--customers", customers, "Number of customers")
      ->check(CLI::PositiveNumber);
  app.add_option("--rate", rate, "Orders per second; 0: unlimited");
  CLI11_PARSE(app, argc, argv);
  return publish(server.c_str(), count, customers, rate);
}
