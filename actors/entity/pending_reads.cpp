#include <troupe/actors/entity/pending_reads.hpp>

#include <caf/send.hpp>

#include <troupe/actors/entity/entity_runtime.hpp>
#include <troupe/actors/plane/message/request_scope.hpp>

namespace troupe::entities {

namespace {

using reply_ready_atom = caf::atom_constant<caf::atom("gathered")>;
using batch_due_atom = caf::atom_constant<caf::atom("read_ahead")>;

// Giving up earlier would cost a disk with usual latencies two round trips.
constexpr std::chrono::milliseconds patience_for_reads{1};

} // namespace

caf::message_handler pending_reads::handlers(const batch_runner& run) {
  return {[this](reply_ready_atom, std::uint64_t ticket,
                 const caf::message& reply) {
            answer(ticket, [&] { return reply; });
          },
          [this, run](batch_due_atom, std::uint64_t ticket,
                      const std::string& batch, std::uint8_t kind,
                      std::int64_t sent) {
            request_scope::current()->request.limit.began = boot_time{sent};
            answer(ticket, [&] { return run(batch, request_kind{kind}); });
          }};
}

void pending_reads::gather(std::string_view region, const std::string& query) {
  runtime_.finds().gather(
      region, query,
      [self = caf::actor_cast<caf::actor>(&self_),
       ticket = add(self_.make_response_promise())](const outcome& page) {
        std::string bytes{page.bytes};
        caf::anon_send(self, reply_ready_atom::value, ticket,
                       page.code == errc::none
                           ? caf::make_message(std::move(bytes))
                           : caf::make_message(make_error(page.code, bytes)));
      });
}

bool pending_reads::await_records(partition_key partition, request_kind kind,
                                  const std::string& batch,
                                  const std::set<record_name>& missing) {
  auto ticket = next_ticket();
  std::int64_t sent = request_scope::current()->request.limit.began.count();
  auto run_as = kind == request_kind::index ? kind : request_kind::batch;
  auto next = kind == request_kind::read_ahead
                  ? caf::make_message(reply_ready_atom::value, ticket,
                                      caf::make_message(std::string{}))
                  : caf::make_message(batch_due_atom::value, ticket, batch,
                                      static_cast<std::uint8_t>(run_as), sent);
  if (!runtime_.reader().start(runtime_.records(), partition, missing,
                               [self = caf::actor_cast<caf::actor>(&self_),
                                next] { caf::anon_send(self, next); }))
    return false;
  add(self_.make_response_promise());
  if (kind == request_kind::impatient_batch)
    self_.delayed_send(&self_, patience_for_reads, batch_due_atom::value,
                       ticket, batch, static_cast<std::uint8_t>(kind), sent);
  return true;
}

} // namespace troupe::entities
