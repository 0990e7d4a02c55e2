#include <troupe/runtime/ctl/disk/entity_checks.hpp>

#include <filesystem>

#include <troupe/cluster/entity/store/audit.hpp>
#include <troupe/cluster/replication/checkpoint.hpp>
#include <troupe/proto/keep.pb.h>
#include <troupe/runtime/ctl/output/disk_refusals.hpp>
#include <troupe/runtime/ctl/store/read_ahead.hpp>
#include <troupe/runtime/store/partition_image.hpp>
#include <troupe/runtime/store/rocks/rocks_store.hpp>
#include <troupe/runtime/store/state_format.hpp>

namespace troupe::ctl {

// Only the snapshot of a KeptState comes from a store. It ends at the first
// number.
static std::string
audit_state(partition_id partition,
            const std::function<void(const piece_sink&)>& read) {
  using fields = proto::KeptState;
  enum { before, inside, after, malformed } at = before;
  entities::snapshot_audit audit{partition};
  replication::field_buffer buffer;
  auto add = [&](const replication::wire_field& field) {
    if (at == before)
      at = field.id == fields::kSavedFieldNumber ? inside : after;
    if (field.id == fields::kNumberFieldNumber)
      at = after;
    if (at == inside)
      storage::each_write_in(field,
                             [&](auto... write) { audit.add(write...); });
  };
  read([&](std::string_view piece) {
    try {
      if (at < after)
        storage::each_field(buffer.add(piece), add);
    } catch (const entities::malformed_data&) {
      at = malformed; // a checksum may still name the cause
    }
  });
  return at == malformed ? "is malformed" : audit.result();
}

std::vector<std::string> audit_backup(const saved_cut& files) {
  std::vector<std::pair<int, int>> all; // regions and partitions
  for (int region = 0; region < files.manifest.regions_size(); ++region)
    for (int p = 0; p < files.manifest.regions(region).files_size(); ++p)
      all.emplace_back(region, p);
  read_ahead<std::string> flaws{
      all.size(), files.readers, [&](std::size_t index) -> std::string {
        auto [region, p] = all[index];
        auto read = std::bind_front(std::cref(files.read), region, p);
        if (files.manifest.regions(region).has_growth())
          return audit_state(p, read);
        read([](auto) {});
        return {};
      }};
  std::vector<std::string> found;
  for (std::size_t index = 0; auto [region, p] : all)
    if (auto flaw = flaws.take(index++); !flaw.empty())
      found.push_back("partition " + std::to_string(p) + " of region "
                      + files.manifest.regions(region).name() + ' ' + flaw);
  return found;
}

static void check_checkpoints(const disk::event_log& log,
                              const storage::record_store* records,
                              const std::string& path) {
  for (auto key : log.partitions()) {
    auto chain = log.locate(key);
    if (next_store_action(chain.summary,
                          records ? records->applied(key)
                                  : replication::entry_id{},
                          take(log.checkpoint_base(key, chain)))
        == replication::store_action::repair)
      throw storage::storage_error{
          path + " was damaged or deleted, and lacks partitions"};
  }
}

std::size_t verify_store(const disk::event_log& log,
                         const std::string& directory) try {
  auto path = directory + "/entities";
  if (!std::filesystem::exists(path)) {
    check_checkpoints(log, nullptr, path);
    return 0;
  }
  auto store = storage::read_rocks(path);
  scrub_all(*store);
  storage::record_store records{store};
  check_checkpoints(log, &records, path);
  for (auto key : records.partitions())
    if (records.applied(key).index > 0)
      if (auto flaw = audit_state(
              key.partition,
              [&](auto& sink) {
                each_piece(storage::image_stream{key}.add_records(store),
                           [&](auto& piece) { sink(*piece.bytes()); });
              });
          !flaw.empty())
        throw failure{exit_code::refused,
                      "partition " + std::to_string(key.partition)
                          + " of region number "
                          + std::to_string(key.region.value) + ' ' + flaw,
                      incomplete_copy_hint};
  return records.partitions().size();
} catch (const storage::storage_error& error) {
  throw failure{exit_code::refused, error.what(),
                "check the disk; a running node repairs a damaged store from "
                "other replicas"};
}

} // namespace troupe::ctl
