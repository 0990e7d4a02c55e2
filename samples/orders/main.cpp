// Counts the orders of a NATS stream. The setting `nats` in the table [app] of
// the node's file names the server. See the script `run`.
#include <optional>
#include <stdexcept>

#include <troupe/nats.hpp>

#include "customers.hpp"

namespace {

void check(const troupe::failure& why) {
  if (why)
    throw std::runtime_error{why.detail
                             + (why.hint.empty() ? "" : "; " + why.hint)};
}

// Each order goes by one stream to its customer, and by another to the books.
void spawn_regions(troupe::node& node, troupe::nats::client& nats) {
  auto receipts = nats.outlet(node, {.subject = "receipts.{{key}}"});
  if (!receipts)
    check(receipts.error());
  troupe::region_options options{.partitions = 256};
  auto customer =
      node.spawn_region<order_counter<customer_region>>(options, *receipts);
  auto book = node.spawn_region<order_counter<book_region>>(options);
  check(nats.feed(node, customer,
                  {.stream = "ORDERS",
                   .subject = "orders.{{key}}",
                   .type = "orders.Placed"}));
  check(nats.feed(node, book,
                  {.stream = "RECEIPTS", .subject = "receipts.{{key}}"}));
}

} // namespace

int main(int argc, char** argv) {
  std::optional<troupe::nats::client> nats; // must outlive the node
  return troupe::run(argc, argv, [&](troupe::program& app) {
    nats.emplace(troupe::nats::client_options{
        .servers = {app.setting("nats", "nats://127.0.0.1:4222")}});
    spawn_regions(app.node(), *nats);
  });
}
