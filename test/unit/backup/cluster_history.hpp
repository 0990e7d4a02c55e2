#pragma once

#include <troupe/runtime/ctl/backup/cut_file.hpp>
#include <troupe/runtime/ctl/backup/timeline.hpp>

namespace troupe::test {

/// A cluster with one partition that changes before each cut, and its follower.
class cluster_history {
public:
  static constexpr std::chrono::milliseconds interval =
      std::chrono::seconds{20};

  struct cut {
    std::string file;
    std::string data;
    std::uint64_t true_time_ms;
    bool has_true_time;
  };

  cluster_history(ctl::backup_store& store, std::string id,
                  std::chrono::milliseconds age)
      : store_(store),
        id_(std::move(id)),
        now_(std::chrono::floor<std::chrono::milliseconds>(
                 std::chrono::system_clock::now().time_since_epoch())
             - age) {}

  std::vector<cut> cuts;
  std::chrono::milliseconds clock_error{};

  const std::string& id() const { return id_; }
  void wait(std::chrono::milliseconds span) { now_ += span; }

  /// As after the loss of the follower's disk. Version 0.2 numbers its files.
  void begin_chain(bool is_numbered) {
    auto start = ctl::new_chain_name(id_, (now_ + clock_error).count());
    last_ = {is_numbered ? "" : start};
  }

  /// The follower finds no change, and writes nothing.
  void look() {
    wait(interval);
    last_look_ = {now_,
                  static_cast<std::uint64_t>((now_ + clock_error).count())};
  }

  void add_cut(bool is_full) {
    wait(interval);
    ctl::cluster_look now{
        now_, static_cast<std::uint64_t>((now_ + clock_error).count())};
    auto name = last_.number == 0
                    ? ctl::cut_name{last_.chain, 1, now.cluster_time_ms}
                    : next_increment(last_, last_look_, now, interval);
    name.is_full = is_full || name.number == 1;
    auto change = id_ + ':' + std::to_string(cuts.size()) + ' ';
    data_ = (name.is_full ? "" : data_) + change;
    ctl::cut_writer file{store_, name.file(), header_of(name)};
    proto::ChainCut::Block block;
    block.set_starts_state(name.is_full);
    file.add(block, change);
    newest_ = file.commit();
    last_ = name;
    last_look_ = now;
    cuts.push_back({name.file(), data_,
                    static_cast<std::uint64_t>(now_.count()),
                    clock_error.count() == 0});
  }

private:
  proto::ChainCut header_of(const ctl::cut_name& name) const {
    proto::ChainCut header;
    auto& manifest = *header.mutable_manifest();
    manifest.set_time_ms(name.time_ms);
    manifest.set_map_version(cuts.size() + 1);
    manifest.add_regions()->mutable_settings()->set_partitions(1);
    header.set_number(name.number);
    header.set_base(name.is_full ? name.number : newest_.cut.base());
    header.set_cluster_id(id_);
    if (name.number > 1) {
      header.set_previous(newest_.digest);
      header.set_previous_file(name.chain.empty() ? "" : last_.file());
    }
    return header;
  }

  ctl::backup_store& store_;
  const std::string id_;
  std::chrono::milliseconds now_;
  std::string data_;
  ctl::cut_name last_;
  ctl::cut_index newest_;
  std::optional<ctl::cluster_look> last_look_;
};

} // namespace troupe::test
