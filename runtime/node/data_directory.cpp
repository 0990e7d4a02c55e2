#include <troupe/runtime/node/data_directory.hpp>

#include <algorithm>
#include <filesystem>

#include <troupe/cluster/upgrade/old_nodes.hpp>
#include <troupe/proto/raft.pb.h>
#include <troupe/runtime/log/copy_mark.hpp>
#include <troupe/runtime/log/first_snapshot.hpp>
#include <troupe/runtime/log/regions_file.hpp>
#include <troupe/runtime/log/temporary_directory.hpp>
#include <troupe/runtime/logger.hpp>
#include <troupe/runtime/node/default_directory.hpp>

namespace troupe {

failure open_directory(node_parts& node, bool keeps_state,
                       std::optional<partition_id> only) {
  disk::when_out_of_descriptors(warn_of_no_descriptors);
  auto usual = node.options.data.empty()
                   ? find_default_directory(node.options, keeps_state, only)
                   : default_directory{};
  node.data = usual.path.empty() ? node.options.data : usual.path;
  if (!usual.path.empty())
    logger().warn("this node keeps its data in {}: set another directory with "
                  "--data or node_options::data",
                  std::filesystem::absolute(node.data).string());
  if (node.data.empty()) {
    auto made = disk::make_temporary_directory();
    if (!made)
      return {errc::data_directory, made.error().what,
              "set a data directory, or TMPDIR"};
    node.data = *made;
    node.temporary = true;
  }
  std::error_code ignored;
  // The program may change its working directory.
  if (auto whole = std::filesystem::absolute(node.data, ignored);
      !whole.empty())
    node.data = whole.string();
  std::filesystem::create_directories(
      std::filesystem::path{node.data}.parent_path(), ignored);
  auto lock =
      disk::directory_lock::acquire(disk::posix_file_system(), node.data);
  if (!lock)
    return from_disk(lock.error());
  node.directory = std::make_unique<disk::directory_lock>(std::move(*lock));
  if (auto mark = disk::check_copy_mark(node.directory->fs(), node.data); !mark)
    return {errc::foreign_node, mark.error().what, ""};
  disk::identity_file file{*node.directory};
  auto found = file.load();
  if (!found)
    return from_disk(found.error());
  if (*found) {
    node.identity.change([&](auto& id) { id = **found; });
    if (!node.options.name.empty() && node.options.name != node.identity.name)
      return {errc::data_directory,
              "the data directory " + node.data + " belongs to node '"
                  + node.identity.name + "', not '" + node.options.name + "'",
              "start with that name, or choose an empty directory"};
  } else {
    node.identity.node_uuid = disk::random_uuid();
    node.identity.name = usual.name.empty() ? node.options.name : usual.name;
    if (node.identity.name.empty())
      node.identity.name =
          "node-" + disk::to_string(node.identity.node_uuid).substr(0, 6);
    if (auto stored = file.store(node.identity); !stored)
      return from_disk(stored.error());
  }
  if (!usual.path.empty())
    if (auto recorded = record_address(node.data, node.options); !recorded)
      return from_disk(recorded.error());
  return {};
}

// A founder starts from the map that all founders know. Who was admitted to
// another cluster meanwhile still has the set, and nothing comes of it.
static failure begin_as_founder(node_parts& node, disk::raft_store& store,
                                raft::recovered& found) {
  auto& snapshot = found.snapshot;
  bool empty = snapshot.index == raft::log_index{};
  auto set = boot::founding_set_from(node.identity.founding);
  if (!set)
    return !empty || node.identity.founding.empty()
               ? failure{}
               : failure{errc::data_directory,
                         "the list of initial members cannot be read",
                         "start with an empty data directory"};
  auto founding = boot::found(*set);
  auto& voters = snapshot.conf.voters;
  if (bytes_as<disk::uuid>(founding.cluster.bytes) != node.identity.cluster) {
    // Earlier releases began with it all the same.
    if (snapshot.index.value == founding.first_index && found.log.empty()
        && !std::ranges::contains(voters, node.identity.node))
      return {errc::data_directory,
              "its log contains only the start of another cluster, whose "
              "bootstrap never completed",
              "forget the node, and start it with an empty data directory"};
    return {};
  }
  if (!empty)
    return {};
  if (founding.first_index == 1)
    logger().warn("{}: the clock was not set at startup, so the epochs of this "
                  "new cluster begin at 1: an external store that has seen "
                  "epochs of an earlier cluster will reject them; if you use "
                  "such a store, set the clock and bootstrap the cluster again",
                  node.identity.name);
  std::vector<founder> founders;
  snapshot = {raft::log_index{founding.first_index}, raft::term{1}, {}};
  for (auto& m : founding.members) {
    founders.push_back({m.node, to_text(m.uuid.bytes), m.name, m.address});
    voters.push_back(m.node);
  }
  proto::MapSnapshot first;
  shard_map::found(to_text(node.identity.cluster), founders, snapshot.index, 0,
                   founding.map_level)
      .save(first);
  found.hard = {snapshot.term, {}, snapshot.index};
  auto saved =
      disk::install_first_snapshot(store, snapshot, first.SerializeAsString());
  return saved ? failure{} : from_disk(saved.error());
}

failure recover_map_log(node_parts& node,
                        std::unique_ptr<disk::raft_store>& store,
                        node_recovered& disk) {
  auto who = node.identity.copy();
  auto opened =
      disk::raft_store::open(*node.directory, {.marks_end = true}, who);
  if (!opened) {
    auto why = opened.error();
    if (why.code == disk::errc::corrupt
        && disk::load_regions(*node.directory, who))
      why.what += "; if no node has an intact copy: troupectl raft recover DIR";
    return from_disk(why);
  }
  auto& recovered = opened->state;
  if (auto why = begin_as_founder(node, *opened->store, recovered))
    return why;
  auto& admitted = node.entry->admitted();
  if (admitted && recovered.hard.term < admitted->term) {
    // It may have voted under an id that it now bears: it will not again in
    // the term in which it was admitted.
    raft::persist_batch vote;
    vote.id = 1;
    vote.hard = raft::hard_state{admitted->term, node.identity.node, {}};
    vote.must_sync = true;
    if (auto written = opened->store->write({&vote, 1}); !written)
      return from_disk(written.error());
    recovered.hard = *vote.hard;
  }
  if (recovered.snapshot.index != raft::log_index{}) {
    auto reader = opened->store->open_snapshot();
    if (!reader)
      return from_disk(reader.error());
    auto bytes = reader->read_all();
    if (!bytes)
      return from_disk(bytes.error());
    disk.snapshot = std::make_shared<const std::string>(std::move(*bytes));
    node.refuses_earlier_releases = upgrade::is_outside_level(
        map_level_oldest, *disk.snapshot, recovered.log);
  }
  disk.log = std::move(recovered);
  if (disk.log.hard.commit < disk.log.snapshot.index)
    disk.log.hard.commit = disk.log.snapshot.index;
  if (disk.log.hard.term < disk.log.snapshot.term)
    disk.log.hard = {disk.log.snapshot.term, {}, disk.log.hard.commit};
  store = std::move(opened->store);
  return {};
}

} // namespace troupe
