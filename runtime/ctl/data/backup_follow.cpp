#include <future>
#include <set>

#include <troupe/runtime/ctl/backup/backup_files.hpp>
#include <troupe/runtime/ctl/backup/chain_folder.hpp>
#include <troupe/runtime/ctl/backup/timeline.hpp>
#include <troupe/runtime/ctl/data/backup.hpp>
#include <troupe/runtime/ctl/data/remote_cut.hpp>
#include <troupe/runtime/ctl/data/stop_signal.hpp>
#include <troupe/runtime/ctl/output/table.hpp>
#include <troupe/runtime/ctl/output/utc_text.hpp>
#include <troupe/runtime/ctl/output/warn.hpp>

namespace troupe::ctl {

namespace {

using std::chrono::milliseconds;

/// Of a remote chain, the first cut waits only for the indexes of so many.
constexpr std::size_t awaited_increments = 512;

/// No retry can succeed.
struct lasting_failure : failure {};

void refuse_single_backup(const backup_store& store,
                          const std::vector<stored_file>& files) {
  if (std::ranges::count(files, backup_files::manifest_name, &stored_file::name)
      > 0)
    throw lasting_failure{{exit_code::refused,
                           store.location() + " holds a single backup",
                           "give the chain a new directory"}};
}

using listing = std::optional<std::vector<stored_file>>;

// A wrong location or credential ends the command, but an outage does not.
listing claim(backup_store& store) try {
  store.prepare();
  auto files = store.list();
  refuse_single_backup(store, files);
  store.lock();
  // An earlier follower may have written until this one got the lock.
  return store.is_remote() ? listing{std::move(files)} : std::nullopt;
} catch (const failure& error) {
  if (error.code != exit_code::unreachable)
    throw;
  return std::nullopt;
}

class chain_follower {
public:
  chain_follower(session& with, store_ptr store, const follow_options& options)
      : with_(with),
        options_(options),
        store_(std::move(store)),
        needs_full_(options.begins_full),
        first_listing_(claim(*store_)) {}

  void add_cut() {
    check_cluster(std::exchange(first_listing_, std::nullopt));
    if (!options_.is_once
        && is_due(pruned_at_, 60)) // the cut may need the room
      begin_pruning();
    if (!needs_full_ && is_due(checked_at_, 1))
      check_presence();
    take_audit();
    remote_cut cut{with_, true};
    settle_doubts(cut);
    cluster_look now{std::chrono::floor<milliseconds>(
                         client::clock::now().time_since_epoch()),
                     cut.manifest().time_ms()};
    needs_full_ = needs_full_ || is_full_due(now.cluster_time_ms);
    auto name = next_name(now);
    bool records = is_due(recorded_at_, 1);
    if (records || name.follows_gap || name.follows_jump()
        || std::ranges::any_of(cut.partitions(), [&](auto& one) {
             return saved_entry(cut, one) != one.last();
           })) {
      check_foundation();
      name.is_full = needs_full_;
      write(cut, name);
    }
    last_look_ = now;
    cut.saved();
    if (records) {
      cut.record(options_.is_once ? milliseconds{}
                                  : std::max(options_.interval, idle_interval));
      recorded_at_ = client::clock::now();
    }
    if (name.is_full || options_.is_once)
      begin_pruning();
  }

  /// Throws if the last pruning has failed.
  void await_pruning() {
    if (pruning_.valid())
      pruning_.get();
  }

private:
  using instant = std::optional<client::clock::time_point>;

  static bool is_due(instant last, int minutes) {
    return !last || client::clock::now() - *last >= minutes * idle_interval;
  }

  void check_cluster(const listing& known) {
    auto status = with_.get("/v1/status");
    if (!status.value("quorum", false))
      throw failure{exit_code::refused,
                    with_.node().where() + " has no quorum"};
    if (auto id = text_of(status, "cluster_id"); id != cluster_id_)
      open_chain(id, known ? *known : store_->list());
  }

  // After a restore or recovery the cluster has another id, and so a new chain.
  void open_chain(const std::string& cluster_id,
                  const std::vector<stored_file>& files) {
    refuse_single_backup(*store_, files);
    auto all = chains_in(store_, files);
    cluster_chains own{all, cluster_tag(cluster_id)};
    last_ = {};
    last_look_.reset();
    recorded_at_.reset();
    state_ = {};
    if (!own.chains().empty())
      continue_chain(own.latest(), files);
    needs_full_ = needs_full_ || last_.number == 0;
    checked_at_ = client::clock::now();
    cluster_id_ = cluster_id;
  }

  void continue_chain(cluster_chains::position end,
                      const std::vector<stored_file>& files) try {
    auto next = end.name();
    ++next.number;
    if (next.chain.empty() && store_->is_remote())
      return; // without a lock, two followers would overwrite each other
    if (std::ranges::count(files, next.file(), &stored_file::name) > 0)
      return; // another chain has such numbers too
    last_ = end.name();
    series_.clear();
    for (auto at = end.chain->base_of(end.at); at <= end.at; ++at)
      series_.push_back(end.chain->cuts[at].file());
    if (needs_full_)
      return;
    state_ = end.chain->state_at(end.at, awaited_increments);
    if (store_->is_remote() && series_.size() > awaited_increments + 1
        && !options_.is_once && !audit_.valid()) {
      audited_ = series_.front();
      audit_ =
          std::async(std::launch::async,
                     [chain = *end.chain, at = end.at] { chain.state_at(at); });
    }
  } catch (const failure& error) {
    if (error.code == exit_code::unreachable)
      throw;
    begin_anew(error.what);
  }

  void take_audit() try {
    if (audit_.valid()
        && audit_.wait_for(milliseconds{}) == std::future_status::ready)
      audit_.get();
  } catch (const failure& error) {
    if (error.code == exit_code::unreachable)
      warn("the chain was not checked: " + error.what);
    else if (!needs_full_ && series_.front() == audited_)
      begin_anew(error.what);
  }

  void check_presence() {
    auto& full = series_.front();
    auto files = store_->list_after(full.substr(0, full.size() - 1));
    checked_at_ = client::clock::now();
    for (auto& name : series_)
      if (!std::ranges::binary_search(files, name, {}, &stored_file::name))
        return begin_anew(store_->path_of(name) + " is missing");
  }

  // The files in between are left to the listing, which takes longer.
  void check_foundation() {
    if (needs_full_)
      return;
    for (auto& name : std::set{series_.front(), series_.back()})
      if (!store_->has(name))
        return begin_anew(store_->path_of(name) + " is missing");
  }

  // A partition whose last entry is still that of the full cut has not changed
  // in the cuts that were not read. Any other must be copied whole.
  void settle_doubts(const remote_cut& cut) {
    for (auto& one : cut.partitions())
      if (auto saved = saved_entry(cut, one);
          saved == one.last() && saved != replication::entry_id{})
        state_
            .regions[cut.manifest().regions(one.region).name()]
                    [one.mark.partition()]
            .is_doubtful = false;
    for (auto& [name, partitions] : state_.regions)
      std::erase_if(partitions,
                    [](auto& one) { return one.second.is_doubtful; });
  }

  void begin_anew(const std::string& reason) {
    warn(reason + "; the next cut is a full one");
    needs_full_ = true;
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

  cut_name next_name(cluster_look now) const {
    auto name = last_.number == 0
                    ? cut_name{new_chain_name(cluster_id_, now.cluster_time_ms),
                               1, now.cluster_time_ms}
                    : next_increment(last_, last_look_, now,
                                     options_.is_once ? milliseconds{}
                                                      : options_.interval);
    name.is_full = needs_full_;
    return name;
  }

  /// None: the next cut needs its whole state.
  std::optional<replication::entry_id>
  saved_entry(const remote_cut& cut, const remote_cut::partition& of) const {
    auto region = state_.regions.find(cut.manifest().regions(of.region).name());
    if (needs_full_ || region == state_.regions.end())
      return std::nullopt;
    auto found = region->second.find(of.mark.partition());
    return found == region->second.end() ? std::nullopt
                                         : std::optional{found->second.last};
  }

  void write(remote_cut& cut, const cut_name& name) {
    proto::ChainCut header;
    *header.mutable_manifest() = cut.manifest();
    header.set_number(name.number);
    header.set_base(name.is_full ? name.number : state_.newest.cut.base());
    header.set_previous(state_.newest.digest);
    header.set_previous_file(last_.number > 0 ? last_.file() : "");
    header.set_cluster_id(cluster_id_);
    cut_writer file{*store_, name.file(), std::move(header)};
    cut.copy_all([&](auto& one, auto& read) {
      if (auto after = saved_entry(cut, one); after != one.last())
        read(after.value_or(replication::entry_id{}), [&](auto piece) {
          if (stop_signal::has_arrived())
            throw failure{exit_code::refused, "the follower was stopped"};
          file.add(block_of(one, piece), piece.bytes);
        });
    });
    auto id = std::exchange(cluster_id_,
                            {}); // after a failure, the file may be there
    auto index = file.commit();
    cluster_id_ = std::move(id);
    if (name.is_full)
      series_.clear();
    state_.add(series_.size(), std::move(index));
    series_.push_back(name.file());
    last_ = name;
    needs_full_ = false;
    report();
  }

  void report() {
    json line{{"cut", last_.number},
              {"time", exact_utc_text(last_.time_ms)},
              {"full", last_.is_full},
              {"whole_partitions",
               std::ranges::count_if(state_.newest.cut.blocks(),
                                     &proto::ChainCut::Block::starts_state)},
              {"bytes", state_.newest.file_bytes},
              {"file", last_.file()}};
    with_.record(line.dump(), [&](const json&) {
      return (last_.is_full ? "full cut " : "cut ") + text_of(line, "cut")
             + " of " + text_of(line, "time") + ": " + text_of(line, "bytes")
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

  // It reads a full cut, for which the next cuts must not wait.
  void begin_pruning() {
    if (!options_.kept_span
        || (pruning_.valid()
            && pruning_.wait_for(milliseconds{})
                   == std::future_status::timeout))
      return;
    pruned_at_ = client::clock::now();
    pruning_ = std::async(
        std::launch::async,
        [store = store_, cluster = cluster_tag(cluster_id_),
         span = *options_.kept_span, is_once = options_.is_once] {
          try {
            auto all = chains_in(store, store->list());
            if (cluster_chains own{all, cluster}; !own.chains().empty())
              if (prune_before(own, own.time_before_latest(span)).are_kept)
                warn(kept_versions_text);
          } catch (const failure& error) {
            if (is_once)
              throw;
            warn("the chain was not pruned: " + error.what);
          }
        });
  }

  session& with_;
  const follow_options& options_;
  const store_ptr store_;
  std::string cluster_id_;          // empty: the folder must be read
  cut_name last_;                   // with the number 0: a new chain begins
  std::vector<std::string> series_; // the files since the last full cut
  chain_state state_;
  bool needs_full_;
  listing first_listing_;                 // only for the first attempt
  std::optional<cluster_look> last_look_; // that has found the chain up to date
  instant recorded_at_;
  instant checked_at_;
  instant pruned_at_;
  std::future<void> pruning_;
  std::future<void> audit_; // of all indexes
  std::string audited_;     // the full cut of that series
};

} // namespace

void follow_cluster(session& with, const store_ptr& store,
                    const follow_options& options) {
  stop_signal::install(options.is_once ? 1 : 0);
  chain_follower follower{with, store, options};
  if (options.is_once) {
    follower.add_cut();
    return follower.await_pruning();
  }
  while (!stop_signal::has_arrived()) {
    auto next = client::clock::now() + options.interval;
    try {
      follower.add_cut();
    } catch (const lasting_failure&) {
      throw;
    } catch (const failure& error) {
      if (error.code == exit_code::usage || is_denied(error))
        throw;
      warn("no cut was added: " + error.what);
      with.node().pass_over();
      next =
          client::clock::now()
          + std::min<milliseconds>(options.interval, std::chrono::seconds{5});
    }
    stop_signal::sleep_until(next);
  }
}

} // namespace troupe::ctl
