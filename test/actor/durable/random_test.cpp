// Crashes, moves, drains, cuts, slow, lost, damaged and restored disks at
// random: each acknowledged event is there once, in its order, and no refused
// one. So is each message of a stream.
#include <test/sim/seeds.hpp>

#include <algorithm>
#include <array>
#include <numeric>
#include <optional>
#include <random>
#include <set>
#include <sstream>

#include "accounts.hpp"

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;
using testing::cluster;

namespace {

constexpr char throws = '!'; // at the end of a note, once that is recorded

// Some notes make the handler throw.
bool may_fail(std::uint64_t seed) {
  return seed % 4 == 3;
}

// Clients say notes again, whatever came of them.
bool repeats(std::uint64_t seed) {
  return seed % 3 == 1;
}

struct notes {
  std::string text;        // each followed by a blank
  std::size_t ballast = 0; // of what it saves, which then goes in pieces
};

/// Notes what it is told, and answers how many bytes it has. `Total{}` asks for
/// all of it.
caf::behavior notebook(stateful_partition<notes>* self, std::uint64_t seed) {
  if (repeats(seed))
    self->once([](const Add& what) { return what.counter(); });
  if (seed % 7 > 4) // so a start that never runs has events, too
    self->on_start([=](epoch at) {
      Add what;
      what.set_counter('e' + std::to_string(at.value));
      self->persist("k", what);
    });
  self->on_event([=](const std::string&, const Add& event) {
    self->state.text += event.counter() + ' ';
    self->state.ballast = event.blob().size();
  });
  self->on_save([=] {
    return self->state.text + std::string(self->state.ballast / 2, '.');
  });
  self->on_load([=](std::string_view saved) {
    self->state.text = saved.substr(0, saved.find('.'));
    self->state.ballast = 2 * (saved.size() - self->state.text.size());
  });
  return {
      [=](const std::string& key, const Add& what) {
        self->persist(key, what);
        if (what.counter().ends_with(throws))
          throw std::runtime_error{"too late"};
        return total(static_cast<std::int64_t>(self->state.text.size()));
      },
      [=](const std::string&, const Total&) {
        Add out;
        out.set_counter(self->state.text);
        return out;
      },
  };
}

testing::node_traits traits_of(std::uint64_t seed, std::mt19937_64& random,
                               bool suits = true) {
  testing::node_traits out;
  if (seed % 3 == 0)
    out.labels["zone"] = std::to_string(random() % 3);
  if (suits)
    out.labels["suits"] = "yes";
  return out;
}

region_options region_of(std::uint64_t seed, std::size_t nodes) {
  region_options out{.partitions = 2,
                     .durability = durability::replicated,
                     .standby = seed % 2 == 0};
  if (nodes > 3 && seed % 13 < 3)
    out.copies_min = 3;
  if (seed % 11 < 2) { // some keepers may not own
    out.wants = {{"0", "suits=yes"}};
    out.spill = never_spills;
  }
  return out;
}

testing::cluster_options options_of(std::uint64_t seed, std::size_t nodes,
                                    std::mt19937_64& random) {
  testing::cluster_options out;
  out.seed = seed;
  out.settings.restart_hands_over = seed % 5 < 3;
  out.settings.keeper_replaced_after = 5s;
  if (seed % 17 < 6) // so that partitions pause, and learners are spared
    out.settings.unkept_bytes_max = 64u << 10;
  if (seed % 7 < 2) // others have a row before its owner has
    out.disk_delay_max = 3ms;
  for (std::size_t i = 0; i < nodes; ++i)
    out.nodes.push_back(traits_of(seed, random, i < 2));
  return out;
}

class ordeal {
public:
  explicit ordeal(std::uint64_t seed)
      : seed_(seed),
        random_(seed),
        in_(1 + any(seed % 8 == 0 ? 7 : 5)),
        c_(in_.size(), options_of(seed, in_.size(), random_)),
        book_(c_.spawn_region(
            "book",
            [seed](stateful_partition<notes>* self) {
              return notebook(self, seed);
            },
            region_of(seed, in_.size()))) {
    std::iota(in_.begin(), in_.end(), std::size_t{0});
    if (any(2) == 0)
      stream_.emplace(c_, "notes", book_);
    c_.settle();
  }

  void step() {
    auto node = any_node();
    switch (any(34)) {
    case 0:
      return crash(node);
    case 1:
      for (bool all = any(3) == 0; auto n : in_)
        if (all || any(8) == 0)
          crash(n);
      return;
    case 2:
    case 3:
      return start(node);
    case 4:
      if (in_.size() > 1 && c_.running(node))
        c_.isolate(node);
      return;
    case 5:
      return c_.heal();
    case 6:
      return wait(3000ms);
    case 7: // what comes next may meet it on its way
      if (any(2) == 0)
        all_run();
      return command([&] { book_.move(any_partition(), node); });
    case 8:
      if (all_run())
        c_.restart(node, std::chrono::milliseconds{any(200)});
      return;
    case 9:
      return replace(node);
    case 10:
      if (auto other = any_node(); other != node)
        c_.cut(node, other);
      return;
    case 11:
      return pause(node);
    case 12:
      return fill(node, any(3) == 0);
    case 13:
      copied_.insert(node);
      return c_.copy_disk(node);
    case 14:
      return restore(node);
    case 15:
      for (auto n : in_)
        start(n);
      return;
    case 16:
      return stop_all();
    case 17:
      return drain(node);
    case 18:
      return command([&] { c_.undrain(node); });
    case 19:
      return c_.slow_disk(node, any(2) == 0 ? 20ms : 0ms);
    case 20:
      return stall(node);
    case 21:
      return command([&] {
        book_.set_copies_min(
            static_cast<std::uint32_t>(1 + any(in_.size() > 3 ? 3 : 2)));
      });
    case 22:
      return stream_ && any(3) == 0 ? stream_->interrupt() : publish();
    case 23:
      return damage(node);
    default:
      publish();
      return write(node);
    }
  }

  void check() {
    c_.heal();
    for (auto n : in_)
      start(n);
    all_are_whole();
    if (in_.size() > 2 && !has_lost_one_) {
      auto lost = any_node();
      std::erase(in_, lost);
      c_.crash(lost);
      c_.settle();
    }
    if (stream_)
      stream_->finish();
    INFO(c_.picture());
    for (partition_id p : {0u, 1u})
      check(p);
  }

private:
  struct said {
    std::string note; // none: it asked for all
    testing::answer answer;
  };

  std::uint64_t any(std::uint64_t below) { return random_() % below; }
  std::size_t any_node() { return in_[any(in_.size())]; }
  partition_id any_partition() { return static_cast<partition_id>(any(2)); }
  void wait(std::chrono::microseconds most) {
    c_.run_for(std::chrono::microseconds{any(most / 1us)});
  }

  void crash(std::size_t node) {
    if (c_.running(node))
      c_.crash(node);
  }
  void start(std::size_t node) {
    if (!c_.running(node))
      c_.start(node);
  }
  void fill(std::size_t node, bool full) {
    c_.fill_disk(node, full);
    any_full_ = any_full_ || full;
  }
  void pause(std::size_t node) {
    if (!c_.running(node))
      return;
    c_.pause(node);
    wait(2s);
    c_.resume(node);
  }

  // Its disk does nothing for a while, and the node goes on.
  void stall(std::size_t node) {
    c_.slow_disk(node, std::chrono::milliseconds{any(3000)});
    write(any_node());
    wait(50ms);
    c_.slow_disk(node, 0ms);
  }

  // An operator's, whatever the cluster is at. One without a majority would
  // wait for that.
  template <class F>
  void command(F f) {
    auto runs =
        std::ranges::count_if(in_, [&](auto n) { return c_.running(n); });
    auto away = in_.size() - static_cast<std::size_t>(runs);
    if (away > (in_.size() > 3 && !has_lost_one_ ? 1u : 0u))
      return;
    c_.heal();
    try {
      f();
    } catch (const testing::refused&) {
      return; // it is so already, or cannot be now
    }
  }

  void drain(std::size_t node) {
    command([&] { c_.drain(node); });
    if (any(2) == 0)
      return;
    write(any_node());
    wait(any(2) == 0 ? 10ms : 500ms);
    command([&] { c_.undrain(node); });
  }

  void publish() {
    for (auto n = any(4); n > 0 && stream_; --n) {
      auto key = std::to_string(any(8));
      Add what;
      what.set_counter('s' + std::to_string(++notes_));
      published_[book_.partition_of(key)].push_back(what.counter());
      stream_->publish(key, what);
    }
  }

  // If so, they settle.
  bool all_run() {
    if (!std::ranges::all_of(in_, [&](auto n) { return c_.running(n); }))
      return false;
    c_.heal();
    // One that is drained takes no copy in place of one that is gone.
    if (c_.size() > in_.size())
      for (auto n : in_)
        command([&] { c_.undrain(n); });
    c_.settle();
    return true;
  }

  // The same, and each partition gets all its copies.
  bool all_are_whole() {
    if (!all_run())
      return false;
    for (auto n : in_) {
      c_.fill_disk(n, false);
      c_.slow_disk(n, 0ms);
      command([&] { c_.undrain(n); });
    }
    book_.set_copies_min(copies_min_);
    if (std::exchange(any_full_, false))
      c_.run_for(6s); // it counts as full for a while
    c_.settle();
    c_.run_for(2s);
    return true;
  }

  void write(std::size_t node, bool may_throw = true) {
    for (auto n = any(6); n > 0 && c_.running(node); --n) {
      auto p = any_partition();
      to_partition to{p, "k"};
      if (any(8) == 0) {
        said_[p].push_back({"", book_.request(node, to, Total{})});
        continue;
      }
      Add what;
      what.set_counter(std::to_string(++notes_));
      if (may_fail(seed_) && may_throw && any(12) == 0)
        what.set_counter(what.counter() + throws);
      if (auto& all = said_[p]; repeats(seed_) && !all.empty() && any(3) == 0)
        if (auto& old =
                all[all.size() - 1 - any(std::min<std::size_t>(all.size(), 8))]
                    .note;
            !old.empty() && !old.ends_with(throws))
          what.set_counter(old);
      auto most = seed_ % 16 == 1 ? 3'000'000u : 20'000u;
      what.set_blob(std::string(any(4) == 0 ? any(most) : 0, 'x'));
      said_[p].push_back({what.counter(), book_.request(node, to, what)});
    }
    wait(2ms);
  }

  // Another one takes its place. Once, it is lost with its disk.
  void replace(std::size_t node) {
    bool lost = in_.size() > 2 && !has_lost_one_ && any(2) == 0;
    if (in_.size() == 1 || c_.size() >= 9
        || !(lost ? all_are_whole() : all_run()))
      return;
    std::erase(in_, node);
    in_.push_back(c_.add_node(traits_of(seed_, random_)));
    write(any_node());
    if (!lost)
      return c_.stop(node);
    has_lost_one_ = true;
    c_.crash(node);
    write(any_node());
    c_.run_for(4s);
    if (any(2) == 0)
      c_.forget(node);
    c_.run_for(4s);
  }

  // One disk at a time, and another keeper is there to tell what it lacks.
  void restore(std::size_t node) {
    if (in_.size() == 1 || !all_are_whole())
      return;
    // Of two, one whose disk has stalled stays out for a while.
    auto disks = std::min(book_.keepers(0).size(), book_.keepers(1).size());
    if (disks < 2)
      return;
    if (copied_.insert(node).second || any(2) == 0)
      c_.copy_disk(node);
    write(any_node(), in_.size() > 2); // else one keeper would be left
    wait(8ms);
    // A voter must not forget an entry that just a majority has.
    if (may_fail(seed_))
      c_.run_for(500ms);
    for (bool all = any(2) == 0; auto n : in_)
      if (all || n == node)
        crash(n);
    c_.restore_disk(node);
    auto late = disks > 2 ? any_node() : c_.size();
    for (auto n : in_)
      if (n != late)
        start(n);
    wait(3s);
    for (auto n : in_)
      start(n);
    c_.settle();
    c_.run_for(2s);
  }

  // Whatever else happens meanwhile. Another disk is whole, or the actors run.
  void damage(std::size_t node) {
    if (!all_are_whole())
      return;
    write(any_node(), false);
    c_.damage_disk(node);
    bool others = book_.keepers(0).size() > 2 && book_.keepers(1).size() > 2;
    for (auto n = any(6); n > 0; --n) {
      write(any_node(), false);
      wait(any(2) == 0 ? 1ms : 100ms);
      if (others && any(3) == 0)
        crash(any_node());
      if (others && any(3) == 0)
        command([&] { book_.move(any_partition(), any_node()); });
      start(any_node());
    }
    for (auto n : in_)
      start(n);
    c_.run_until([&] { return !c_.is_damaged(node); }, 200s);
  }

  void stop_all() {
    if (!all_run())
      return;
    write(any_node());
    std::ranges::shuffle(in_, random_);
    for (auto n : in_)
      c_.stop(n, node::stop_kind::restart);
  }

  void check(partition_id p) {
    auto text = book_.ask<Add>(in_[0], to_partition{p, "k"}, Total{}).counter();
    INFO("partition " << p << " has " << text);
    std::istringstream words{text};
    std::set<std::string> has;
    std::vector<std::string> fed;
    for (std::string note; words >> note;) {
      REQUIRE((has.insert(note).second && !note.ends_with(throws)));
      if (note.starts_with('s'))
        fed.push_back(note);
    }
    REQUIRE(fed == published_[p]);
    for (auto& [note, answer] : said_[p])
      if (answer.ready())
        check(text, has.contains(note) && !repeats(seed_), note, answer);
  }

  static void check(const std::string& text, bool is_there,
                    const std::string& note, const testing::answer& answer) {
    INFO("note " << note << ' ' << answer.error());
    if (!answer.ok()) {
      REQUIRE((!is_there || answer.code() == errc::outcome_unknown));
    } else if (note.empty()) {
      REQUIRE_THAT(text,
                   Catch::Matchers::StartsWith(answer.get<Add>().counter()));
    } else { // how long the text was behind the note says where it must be
      auto end = static_cast<std::size_t>(answer.get<Total>().value());
      REQUIRE(end <= text.size());
      REQUIRE_THAT(text.substr(0, end), Catch::Matchers::EndsWith(note + ' '));
    }
  }

  std::uint64_t seed_;
  std::mt19937_64 random_;
  std::vector<std::size_t> in_; // all but those that are gone for good
  cluster c_;
  testing::region book_;
  std::uint32_t copies_min_ = region_of(seed_, in_.size()).copies_min;
  std::optional<testing::stream> stream_;
  std::array<std::vector<said>, 2> said_;
  std::array<std::vector<std::string>, 2> published_;
  std::uint64_t notes_ = 0;
  std::set<std::size_t> copied_; // nodes that have a backup
  bool has_lost_one_ = false;
  bool any_full_ = false; // since all were whole
};

} // namespace

TEST_CASE("durable: what was acknowledged is there once, whatever happened",
          "[actor][durable][random]") {
  for (auto seed : troupe::test::seeds_of(100, 50)) {
    INFO(troupe::test::replay_of(seed));
    ordeal one{seed};
    for (int step = 0; step < 80; ++step)
      one.step();
    one.check();
  }
}
