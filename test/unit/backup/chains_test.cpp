#include <set>

#include <test/sim/seeds.hpp>
#include <troupe/cluster/raft/random.hpp>
#include <troupe/runtime/ctl/backup/backup_folder.hpp>

#include "cluster_history.hpp"
#include "memory_store.hpp"

namespace troupe::test {

namespace {

using namespace std::chrono_literals;
using namespace troupe::ctl;

constexpr const char* own_id = "aaaaaaaa00";
constexpr const char* other_id = "bbbbbbbb00";

struct restored {
  std::string data;
  std::string shortfall{};
  std::string error{};

  bool operator==(const restored&) const = default;
  friend std::ostream& operator<<(std::ostream& out, const restored& x) {
    return out << x.data << x.shortfall << x.error;
  }
};

restored restore(const store_ptr& store, const cut_choice& choice) try {
  auto cut = backup_folder{store}.open(choice);
  restored out{{}, cut.shortfall};
  cut.files.read(0, 0, [&](auto piece) { out.data += piece; });
  return out;
} catch (const ctl::failure& why) {
  return {{}, {}, why.what};
}

/// A folder into which one or two chains of a cluster, and perhaps another
/// cluster's, have been copied.
class copied_folder {
public:
  explicit copied_folder(std::uint64_t seed) : random_(seed) {
    other_.begin_chain(false);
    for (auto count = random_.below(2) * 3; count > 0; --count)
      other_.add_cut(false);
    add_chain(is_numbered_);
    if (chance(2))
      add_chain(false);
  }

  raft::random_engine& random() { return random_; }
  const std::shared_ptr<memory_store>& store() const { return store_; }
  const std::vector<cluster_history::cut>& cuts() const { return own_.cuts; }

  void spoil_a_file() {
    auto& files = store_->files;
    auto name = cuts()[random_.below(cuts().size())].file;
    if (!spoilt_.insert(name).second)
      return;
    auto& bytes = files.at(name);
    switch (random_.below(5)) {
    case 0:
      lost_.insert(name);
      return void(files.erase(name));
    case 1:
      return bytes.resize(random_.below(bytes.size()));
    case 2:
      return void(bytes[random_.below(bytes.size())] ^= 4);
    case 3: // any other file, of any cluster
      bytes = std::next(files.begin(),
                        static_cast<int>(random_.below(files.size())))
                  ->second;
      if (cut_name::parse(name)->chain.empty()) // such a name fits any chain
        lost_.insert(name);
      return;
    default: // the same cut of a cluster that has the same id, but other data
      return void(bytes = twin_of(name));
    }
  }

  void add_strays() {
    auto& name = cuts().back().file;
    for (auto& stray :
         {name + ".part", "copy of " + name, std::string{"README"}})
      store_->files[stray] = store_->files.begin()->second;
  }

  /// Restores to a time shortly after the one of that cut; none: the last.
  void check_restore(std::optional<std::size_t> after) {
    auto meant = after.value_or(cuts().size() - 1);
    cut_choice choice{.cluster = own_id};
    if (after)
      choice.time_ms = cuts()[meant].true_time_ms + 1000;
    auto got = restore(store_, choice);
    CAPTURE(listing(), after.has_value(), meant, got.data, got.shortfall,
            got.error);
    if (!got.error.empty())
      return check_error(got.error, meant);
    auto found =
        std::ranges::find(cuts(), got.data, &cluster_history::cut::data);
    REQUIRE(found != cuts().end());
    auto at = static_cast<std::size_t>(found - cuts().begin());
    if (at > meant)
      REQUIRE((has_lost_a_true_time() && !got.shortfall.empty()));
    if (spoilt_.empty() && !is_numbered_ && cuts()[meant].has_true_time)
      REQUIRE(at == meant);
    // Nothing shows that the last files of a chain are missing. An unreadable
    // numbered file counts to the chain of the one before it.
    for (auto next = at + 1; next <= meant && got.shortfall.empty(); ++next)
      REQUIRE((is_numbered_ && next > at + 1 ? spoilt_ : lost_)
                  .contains(cuts()[next].file));
  }

  std::string listing() const {
    std::string text;
    for (auto& one : cuts())
      text += one.file + (one.has_true_time ? "" : " false")
              + (!spoilt_.contains(one.file)        ? "\n"
                 : store_->files.contains(one.file) ? " spoilt\n"
                                                    : " lost\n");
    return text;
  }

private:
  bool chance(std::uint64_t one_in) { return random_.below(one_in) == 0; }

  void add_chain(bool is_numbered) {
    own_.wait(chance(2) ? 0h : 2h);
    own_.begin_chain(is_numbered);
    own_.add_cut(true);
    for (auto steps = random_.below(8); steps > 0; --steps) {
      if (chance(6)) {
        own_.clock_error = chance(2) ? 25h : -25h;
        for (auto count = 1 + random_.below(2); count > 0; --count)
          own_.add_cut(chance(2));
        own_.clock_error = {};
      } else if (chance(6)) {
        own_.wait(1h);
      }
      own_.add_cut(chance(4));
    }
  }

  std::string twin_of(const std::string& name) {
    auto& bytes = store_->files.at(name);
    auto cut = cut_reader{*store_, {name, bytes.size()}}.index().cut;
    if (cut.base() == cut.number()) // nothing could tell it from the right one
      return {};
    memory_store elsewhere{false};
    cut.set_previous("another");
    cut.clear_blocks();
    cut_writer file{elsewhere, name, cut};
    file.add({}, "other data");
    file.commit();
    return elsewhere.files.at(name);
  }

  // Without it, the false time next to it may pass for true.
  bool has_lost_a_true_time() const {
    return std::ranges::adjacent_find(
               cuts(),
               [&](auto& one, auto& next) {
                 return spoilt_.contains((one.has_true_time ? one : next).file)
                        && one.has_true_time != next.has_true_time;
               })
           != cuts().end();
  }

  void check_error(const std::string& error, std::size_t meant) {
    bool names_a_file = std::ranges::any_of(
        spoilt_, [&](auto& name) { return error.find(name) != error.npos; });
    bool has_earlier_cut = std::any_of(
        cuts().begin(), cuts().begin() + static_cast<int>(meant) + 1,
        [&](auto& one) {
          return one.has_true_time && !spoilt_.contains(one.file);
        });
    REQUIRE((names_a_file || !has_earlier_cut
             || (has_lost_a_true_time()
                 && error.find("no cut before") != error.npos)));
  }

  raft::random_engine random_;
  const bool is_numbered_ = chance(3);
  const std::shared_ptr<memory_store> store_ =
      std::make_shared<memory_store>(chance(2));
  // A false future is still ahead of the younger one.
  cluster_history own_{*store_, own_id, chance(2) ? 22h : 240h};
  cluster_history other_{*store_, other_id, 1h};
  std::set<std::string> spoilt_;
  std::set<std::string> lost_; // some of those
};

} // namespace

TEST_CASE("chains: a restore has the right data, or names the defective file",
          "[unit][backup]") {
  for (auto seed : seeds_of(20'000, 2000)) {
    INFO(replay_of(seed));
    copied_folder folder{seed};
    for (auto count = folder.random().below(4); count > 0; --count)
      folder.spoil_a_file();
    if (!folder.store()->files.empty())
      folder.add_strays();
    folder.check_restore(std::nullopt);
    for (std::size_t at = 0; at < folder.cuts().size(); ++at)
      folder.check_restore(at);
  }
}

TEST_CASE(
    "chains: pruning changes no later restore, and leaves other clusters alone",
    "[unit][backup]") {
  std::size_t deleted = 0;
  for (auto seed : seeds_of(5000, 500)) {
    INFO(replay_of(seed));
    copied_folder folder{seed};
    auto first = folder.random().below(folder.cuts().size());
    auto later_restores = [&] {
      std::vector all{restore(folder.store(), {.cluster = other_id}),
                      restore(folder.store(), {.cluster = own_id})};
      for (auto at = first; at < folder.cuts().size(); ++at)
        all.push_back(restore(folder.store(),
                              {folder.cuts()[at].true_time_ms, {}, own_id}));
      return all;
    };
    auto before = later_restores();
    backup_folder files{folder.store()};
    auto own = files.chains_of(own_id);
    auto time_ms = folder.cuts()[first].true_time_ms;
    for (auto& one : own.needless_before(own.find(time_ms).value(), time_ms))
      deleted += folder.store()->files.erase(one.name);
    INFO(folder.listing() << first);
    REQUIRE(later_restores() == before);
  }
  CHECK(deleted > 0);
}

TEST_CASE("chains: among several clusters the operator must choose",
          "[unit][backup]") {
  auto store = std::make_shared<memory_store>(false);
  for (auto* id : {own_id, other_id}) {
    cluster_history history{*store, id, 1h};
    history.begin_chain(false);
    history.add_cut(true);
  }
  CHECK_THAT(restore(store, {}).error, has_text("several clusters: aaaaaaaa"));
  CHECK(restore(store, {.cluster = "bb"}).data == "bbbbbbbb00:0 ");
}

TEST_CASE("chains: a time that was right for a moment counts once the clock is "
          "corrected",
          "[unit][backup]") {
  auto store = std::make_shared<memory_store>(false);
  cluster_history history{*store, own_id, 5h};
  history.begin_chain(false);
  for (auto error : {-1h, 0h, 0h, -1h, -1h, 0h}) {
    history.clock_error = error;
    history.add_cut(false);
  }
  CHECK(restore(store, {history.cuts[1].true_time_ms}).data
        == history.cuts[1].data);
}

TEST_CASE(
    "chains: a time that goes back in an idle cluster brings no later change",
    "[unit][backup]") {
  auto store = std::make_shared<memory_store>(false);
  cluster_history history{*store, own_id, 5h};
  history.begin_chain(false);
  history.add_cut(true);
  history.look();
  history.look();
  history.clock_error = -45s;
  history.add_cut(false);
  auto& first = history.cuts[0];
  CHECK(restore(store, {first.true_time_ms + 30'000}).data == first.data);
}

TEST_CASE("chains: the time that a clock skips uses up no retention",
          "[unit][backup]") {
  auto store = std::make_shared<memory_store>(false);
  cluster_history history{*store, own_id, 500h};
  history.begin_chain(false);
  for (auto error : {0h, 0h, 0h, 0h, 400h, 400h}) {
    history.clock_error = error;
    history.add_cut(true);
  }
  backup_folder folder{store};
  auto own = folder.chains_of({});
  CHECK(own.time_before_latest(history.interval)
        == own.latest_time_ms() - 20'000);
  CHECK(own.time_before_latest(3 * history.interval)
        == history.cuts[1].true_time_ms);
}

TEST_CASE("chains: the listing alone finds a time in a week",
          "[unit][backup]") {
  auto store = std::make_shared<memory_store>(true);
  cluster_history history{*store, own_id, 200h};
  history.begin_chain(false);
  for (int n = 0; n < 7 * 24 * 6; ++n) {
    history.wait(10min - history.interval);
    history.add_cut(n % (24 * 6) == 0);
  }
  backup_folder folder{store};
  auto& meant = history.cuts[500];
  CHECK(folder.chains_of({}).find(meant.true_time_ms + 1)->name().file()
        == meant.file);
  CHECK(store->requests == 1);
}

TEST_CASE("chains: a follower reads only the latest increments of a remote one",
          "[unit][backup]") {
  auto store = std::make_shared<memory_store>(true);
  cluster_history history{*store, own_id, 200h};
  history.begin_chain(false);
  for (int n = 0; n < 300; ++n)
    history.add_cut(false);
  backup_folder folder{store};
  auto& chain = folder.chains().at(0);
  auto whole = chain.state_at(299);
  store->requests = 0;
  auto brief = chain.state_at(299, 10);
  CHECK(store->requests == 12);
  CHECK(brief.newest.digest == whole.newest.digest);
  CHECK(brief.added_bytes == whole.added_bytes);
  CHECK(brief.added_blocks == whole.added_blocks);
  CHECK(brief.full_time_ms == whole.full_time_ms);
}

} // namespace troupe::test
