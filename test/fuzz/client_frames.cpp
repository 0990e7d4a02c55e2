#include "fuzz.hpp"

#include <string>

#include <troupe/cluster/client/client_core.hpp>
#include <troupe/cluster/entity/format/control.hpp>
#include <troupe/cluster/map/partitioning.hpp>
#include <troupe/cluster/protocol/batch_codec.hpp>
#include <troupe/cluster/protocol/frame_reader.hpp>

namespace troupe::fuzz {

namespace {

// Whatever a node accepts, a host gets only public calls under the caller's
// name.
void check_host_batch(const v1::Batch& batch) {
  const std::string id(protocol::client_id_bytes, 'c');
  auto bytes = protocol::to_host_batch(
      batch, batch.calls_size(),
      {"ci", id, wall_time{std::chrono::hours{400'000}},
       [](std::string_view, std::string_view) { return std::uint64_t{1}; }});
  std::string_view rest = bytes;
  entities::batch_header header;
  must(header.read(rest) && header.modulus > 0
       && header.oldest_call <= header.sent);
  must(header.client == entities::joined_fields(0, std::string_view{"ci"}, id));
  for (auto& call : batch.calls()) {
    entities::batch_item item;
    must(item.read(rest) && item.key == call.key()
         && item.payload == call.payload());
    must(hash_of(item.key) % header.modulus == batch.partition());
    must(item.kind == entities::item_kind::call
         || (item.kind == entities::item_kind::control
             && item.type == entities::erase_type));
    must(item.idempotency_key.empty()
         || item.idempotency_key.starts_with(std::string_view{"nci\0", 4}));
  }
  must(rest.empty());
}

void read_as_node(protocol::frame_reader& reader, std::string_view bytes) {
  v1::ClientFrame frame;
  if (auto why = reader.read(bytes, frame))
    return must(!why.detail.empty());
  for (auto& request : frame.requests())
    if (request.has_batch())
      check_host_batch(request.batch());
}

/// A client with open calls and a watch, whose frames must all be valid.
class fuzzed_client : private clients::ports {
public:
  fuzzed_client() {
    for (auto* type : {"a.Add", "a.Add", "a.Compose", "troupe.v1.Scan"})
      core_.add_call(now_, {.region = "r", .key = "k", .type = type}, now_);
    core_.watches().add(1, "r", "k");
    core_.flush(now_);
  }
  ~fuzzed_client() {
    core_.tick(now_ + std::chrono::minutes{1});
    must(finished_ == 4);
  }

  void receive(std::string_view frame) {
    core_.received(now_, link_, frame);
    core_.tick(now_ += std::chrono::milliseconds{200});
    core_.flush(now_);
  }

private:
  void dial(clients::link_id link, const std::string&) override {
    link_ = link;
  }
  void send(clients::link_id link, std::string frame) override {
    v1::ClientFrame parsed;
    must(!readers_[link].read(frame, parsed));
  }
  void close(clients::link_id) override {}
  void finished(entities::call&, std::size_t,
                const entities::outcome&) override {
    ++finished_;
  }
  void watched(clients::watch_id, bool, const entities::outcome&) override {}

  clients::time now_{};
  clients::link_id link_ = 0;
  int finished_ = 0;
  std::map<clients::link_id, protocol::frame_reader> readers_;
  clients::client_core core_{{std::string(16, 'c'), {"seed"}}, *this};
};

} // namespace

void client_frames(std::string_view input) {
  protocol::frame_reader reader;
  fuzzed_client client;
  for (std::string_view frame; entities::take_fields(input, frame);) {
    read_as_node(reader, frame);
    client.receive(frame);
  }
}

} // namespace troupe::fuzz
