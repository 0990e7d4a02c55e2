#include <filesystem>
#include <iostream>
#include <thread>

#include <troupe/runtime/ctl/data/backup.hpp>
#include <troupe/runtime/ctl/data/remote_cut.hpp>
#include <troupe/runtime/ctl/disk/backup_chain.hpp>
#include <troupe/runtime/ctl/disk/disk_refusals.hpp>
#include <troupe/runtime/ctl/output/table.hpp>
#include <troupe/runtime/ctl/output/utc_text.hpp>

namespace troupe::ctl {

namespace {

/// No retry can succeed.
struct lasting_failure : failure {};

bool is_denied(const failure& error) {
  auto body = json::parse(error.json, nullptr, false);
  auto code = body.is_object() ? text_of(body, "error") : "";
  return code == "unauthenticated" || code == "forbidden";
}

std::unique_ptr<disk::file> lock_chain(const std::string& directory) {
  make_backup_directory(directory);
  if (std::filesystem::exists(directory + "/manifest.json"))
    throw failure{exit_code::refused, directory + " holds a single backup",
                  "give the chain a new directory"};
  auto lock = disk::posix_file_system().lock(directory + "/lock");
  if (lock.error == -EWOULDBLOCK)
    throw failure{exit_code::refused,
                  "another follower writes to " + directory};
  if (lock.error != 0)
    refuse(disk::failed_call("lock", directory, lock.error));
  return std::move(lock.handle);
}

class chain_follower {
public:
  chain_follower(session& with, const std::string& directory,
                 const follow_options& options)
      : with_(with),
        options_(options),
        lock_(lock_chain(directory)),
        chain_(directory),
        needs_full_(options.begins_full || chain_.empty()) {
    check_files([this] { state_ = chain_.state_at(chain_.last()); });
  }

  void add_cut() {
    constexpr std::chrono::minutes idle_interval{1};
    check_cluster();
    remote_cut cut{with_, true};
    needs_full_ = needs_full_ || is_full_due(cut.manifest().time_ms());
    bool records =
        !recorded_at_ || client::clock::now() - *recorded_at_ >= idle_interval;
    if (records)
      check_files([this] { chain_.check_presence(state_.newest.cut.base()); });
    if (records || std::ranges::any_of(cut.partitions(), [&](auto& one) {
          return saved_entry(cut, one) != one.last();
        }))
      write(cut);
    cut.saved(records);
    if (records)
      recorded_at_ = client::clock::now();
  }

private:
  void check_files(const std::function<void()>& check) try {
    if (!needs_full_)
      check();
  } catch (const failure& error) {
    std::cerr << "warning: " << printable(error.what)
              << "; the next cut is a full one\n";
    needs_full_ = true;
  }

  void check_cluster() {
    auto status = with_.get("/v1/status");
    auto id = text_of(status, "cluster_id");
    if (!status.value("quorum", false))
      throw failure{exit_code::refused,
                    with_.node().where() + " has no quorum"};
    if (!cluster_id_.empty() && cluster_id_ != id)
      throw lasting_failure{
          {exit_code::refused, "the chain belongs to another cluster",
           "give each cluster a new directory, also after a restore"}};
    if (number_of(status, "map_level") < map_level_streams)
      throw lasting_failure{
          {exit_code::refused,
           "a backup chain needs map level "
               + std::to_string(map_level_streams),
           "upgrade all nodes, then: troupectl upgrade finish"}};
    cluster_id_ = id;
  }

  // Full cuts bound the work of a restore, and let older cuts be pruned.
  bool is_full_due(std::uint64_t time_ms) const {
    constexpr std::uint64_t blocks_max = 2'000'000, bytes_min = 1u << 30;
    auto age_ms = std::max(time_ms, state_.full_time_ms)
                  - std::min(time_ms, state_.full_time_ms);
    return std::cmp_greater_equal(age_ms, options_.full_interval.count())
           || state_.added_blocks > blocks_max
           || state_.added_bytes > std::max(2 * state_.full_bytes, bytes_min);
  }

  replication::entry_id saved_entry(const remote_cut& cut,
                                    const remote_cut::partition& of) const {
    auto region = state_.regions.find(cut.manifest().regions(of.region).name());
    if (needs_full_ || region == state_.regions.end())
      return {};
    auto found = region->second.find(of.mark.partition());
    return found == region->second.end() ? replication::entry_id{}
                                         : found->second.last;
  }

  void write(remote_cut& cut) {
    auto number = chain_.last() + 1;
    proto::ChainCut header;
    *header.mutable_manifest() = cut.manifest();
    header.set_number(number);
    header.set_base(needs_full_ ? number : state_.newest.cut.base());
    header.set_previous(state_.newest.digest);
    header.set_cluster_id(cluster_id_);
    cut_writer file{chain_.path_of(number), std::move(header)};
    cut.copy_all([&](auto& one, auto& read) {
      if (auto after = saved_entry(cut, one); after != one.last())
        read(after,
             [&](auto piece) { file.add(block_of(one, piece), piece.bytes); });
    });
    file.commit();
    bool is_full = std::exchange(needs_full_, true); // in case these two fail
    chain_.extend();
    chain_.advance(state_, number);
    needs_full_ = false;
    json line{{"cut", number},
              {"time", exact_utc_text(cut.manifest().time_ms())},
              {"full", is_full},
              {"whole_partitions",
               std::ranges::count_if(state_.newest.cut.blocks(),
                                     &proto::ChainCut::Block::starts_state)},
              {"bytes", state_.newest.file_bytes}};
    with_.record(line.dump(), [&](const json&) {
      return (is_full ? "full cut " : "cut ") + text_of(line, "cut") + " of "
             + text_of(line, "time") + ": " + text_of(line, "bytes")
             + " bytes, " + text_of(line, "whole_partitions")
             + " whole partitions\n";
    });
  }

  static proto::ChainCut::Block block_of(const remote_cut::partition& of,
                                         const remote_cut::piece& piece) {
    proto::ChainCut::Block block;
    block.set_region(of.region);
    block.set_partition(of.mark.partition());
    block.set_starts_state(piece.starts_state);
    if (piece.is_last) {
      block.set_epoch(of.mark.epoch());
      block.set_number(of.mark.number());
    }
    return block;
  }

  session& with_;
  const follow_options& options_;
  std::unique_ptr<disk::file> lock_;
  backup_chain chain_;
  std::string cluster_id_ = chain_.cluster_id();
  chain_state state_;
  bool needs_full_;
  std::optional<client::clock::time_point> recorded_at_;
};

} // namespace

void follow_cluster(session& with, const std::string& directory,
                    const follow_options& options) {
  chain_follower follower{with, directory, options};
  if (options.is_once)
    return follower.add_cut();
  for (;;) {
    auto next = client::clock::now() + options.interval;
    try {
      follower.add_cut();
    } catch (const lasting_failure&) {
      throw;
    } catch (const failure& error) {
      if (error.code == exit_code::usage || is_denied(error))
        throw;
      std::cerr << "warning: no cut was added: " << printable(error.what)
                << '\n';
      with.node().pass_over();
      next = client::clock::now()
             + std::min<session::milliseconds>(options.interval,
                                               std::chrono::seconds{5});
    }
    std::this_thread::sleep_until(next);
  }
}

} // namespace troupe::ctl
