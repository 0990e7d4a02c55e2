#include "member.hpp"

#include <algorithm>

#include "fields.hpp"

namespace troupe::model {

namespace {

using replication::log_record;

// There is no clock: whoever waits may have waited for long.
constexpr boot_time now_{std::chrono::seconds{1}};
constexpr boot_time later{std::chrono::seconds{10}};
constexpr boot_time patience{std::chrono::seconds{5}};

} // namespace

// -- frames -------------------------------------------------------------------

digest digest_of(const frame& x) {
  digester d;
  d.add(x.number, x.rows.has_value());
  if (x.rows)
    d.add(std::string_view{*x.rows});
  add(d, x.misfits);
  return d.get();
}

std::string to_text(const frame& x) {
  auto name = [](troupe::epoch epoch, std::uint64_t number) {
    return std::to_string(epoch.value) + "." + std::to_string(number);
  };
  auto out = "#" + std::to_string(x.number % (1ull << 40));
  if (!x.rows) {
    out += " kept";
    for (auto& one : x.misfits) {
      out += one.is_stale ? ", but it is late" : ", but has";
      for (auto& end : one.epoch_ends)
        out += " " + name(end.epoch, end.index);
    }
    return out;
  }
  std::string_view rows = *x.rows;
  while (auto row = replication::take_record(rows)) {
    constexpr const char* kinds[] = {"?",   "row", "state", "gone",
                                     "ask", "cut", "anew",  "kept"};
    out += std::string{" "} + kinds[static_cast<std::size_t>(row->type)] + " "
           + name(row->epoch, row->index);
    if (!row->body.empty())
      out += "=" + std::string{row->body};
  }
  return out;
}

// -- the actor ----------------------------------------------------------------

std::string member::letter_actor::upto(std::uint64_t number) const {
  return loaded + entries.substr(1, number - base.index - 1);
}

void member::start(outputs& out, epoch at) {
  if (starts_ != at)
    return; // the partition has another owner by now
  starts_ = {};
  actor_ = letter_actor{at, disk_.last(the_key), disk_.events()};
  actor_->gate.start_ends_at(actor_->base.index + 1);
  out.notes.push_back({note::kind::began, at, actor_->loaded});
  record(out, '-');
}

void member::record(outputs& out, char letter) {
  auto& a = *actor_;
  std::string_view body{&letter, letter == '-' ? 0u : 1u};
  auto previous =
      a.entries.empty() ? a.base : replication::entry_id{a.at, a.last()};
  a.entries += letter;
  core().append({the_key, a.at, previous, {&body, 1}});
  perform(out);
}

void member::release(outputs& out) {
  auto& a = *actor_;
  if (std::exchange(a.answered, a.free()) != a.free())
    out.notes.push_back({note::kind::answered, a.at, a.upto(a.free())});
  if (a.saves > 0 && a.saves <= a.free()) {
    core().add_snapshot(the_key, {a.at, a.saves},
                        std::make_shared<const std::string>(a.upto(a.saves)));
    a.saves = 0;
  }
  perform(out);
}

void member::save(outputs& out) {
  actor_->saves = actor_->last();
  release(out);
}

// -- the disk -----------------------------------------------------------------

void member::perform(outputs& out) {
  auto due = core().take_output(now_, !is_writing());
  if (due.write)
    for (auto& part : *due.write)
      writing_ += part;
  for (auto& one : due.requests)
    out.frames.push_back({one.to, {one.sequence, std::move(one.records), {}}});
  for (auto& [to, report] : due.acknowledgements)
    out.frames.push_back({to, {report.sequence, {}, report.rejections}});
  for (auto& gap : due.reads) {
    after_sync(
        read{gap, disk_.read_missing(the_key, gap.epoch_ends, gap.last_index)});
    perform(out);
  }
  if (actor_ && !due.commits.empty()) {
    actor_->gate.commit(due.commits.back().second);
    release(out);
  }
}

void member::after_sync(task next) {
  core().add_barrier();
  barriers_.push_back(std::move(next));
}

void member::disk_done(outputs& out) {
  auto had = disk_.applicable(); // [INV-KEEP-9], [INV-STORE-1]
  disk_.write(std::exchange(writing_, {}));
  if (auto has = disk_.events(); !has.starts_with(had) && !has.empty())
    out.notes.push_back({note::kind::undone, {}, had + " by " + has});
  auto barriers = core().write_done(now_).barriers;
  for (perform(out); barriers > 0; --barriers) {
    auto next = std::move(barriers_.front());
    barriers_.erase(barriers_.begin());
    if (auto* done = std::get_if<read>(&next))
      core().read_done(done->gap, std::vector{done->rows});
    else
      start(out, std::get<epoch>(next));
    perform(out);
  }
}

member member::restarted(std::uint64_t lacks) const {
  auto disk = disk_;
  if (auto last = disk.names().last(); lacks > 0) {
    std::string cut;
    replication::write({log_record::kind::truncate, the_key, last.epoch,
                        last.index + 1 - lacks},
                       cut);
    disk.write(cut);
  }
  return {self_, incarnation{started_.value + 1}, std::move(disk), wanted_,
          gives_way_};
}

void member::clean() {
  disk_.write(disk_.cleaned());
}

void member::rest(outputs& out) {
  core().announce_commits(now_);
  core().announce_commits(later);
  perform(out);
}

// -- the map ------------------------------------------------------------------

void member::learn(outputs& out, const assignment& now) {
  auto row = now;
  row.failures = gives_way_ ? 0 : 2;
  core().assign(now_, the_key, row, {.wanted = wanted_});
  perform(out);
  bool mine = now.owner == self_ && now.owner_incarnation == started_;
  if (!mine || actor() != now.epoch)
    actor_.reset();
  if (!mine || starts_ != now.epoch)
    starts_ = {};
  if (actor_ && now.stage == stage::running) {
    actor_->gate.confirm_owner();
    release(out);
  } else if (mine && now.stage == stage::starting && !actor_ && !starts_) {
    after_sync(starts_ = now.epoch);
    perform(out);
  }
}

void member::open(outputs& out, const assignment& now) {
  core().open(now_, replication::is_spare(now, self_, wanted_)
                        ? disk_.partitions()
                        : std::vector<partition_key>{});
  perform(out);
  learn(out, now);
}

// -- other nodes --------------------------------------------------------------

void member::receive(outputs& out, node_id from, const frame& what) {
  if (!what.rows)
    core().receive(now_, from, {what.number, what.misfits});
  else if (replication::for_each_record(*what.rows, [](auto&&...) {}))
    core().receive(now_, from, what.number, *what.rows);
  else
    out.notes.push_back({note::kind::senseless, {}, to_text(what)});
  perform(out);
}

void member::offered(outputs& out, node_id by) {
  core().receive(now_, by, {.spare = {the_key}});
  perform(out);
}

void member::connected(outputs& out, node_id peer) {
  core().connected(peer);
  perform(out);
}

void member::session_ended(node_id peer) {
  core().session_ended(now_, peer);
}

std::optional<replication::finding> member::look() const {
  auto copies = core_.replicas();
  auto found =
      copies.check_replicas(later, patience, [](node_id) { return false; });
  return found.empty() ? std::nullopt : std::optional{std::move(found.front())};
}

digest member::digest_of() const {
  digester d;
  d.add(self_, started_, starts_, std::string_view{writing_});
  disk_.add_to(d);
  add(d, core_);
  for (auto& one : barriers_)
    if (auto* found = std::get_if<read>(&one)) {
      add(d, found->gap);
      d.add(std::string_view{found->rows});
    } else {
      d.add(std::get<epoch>(one));
    }
  d.add(actor_.has_value());
  if (actor_) {
    add(d, actor_->base);
    d.add(actor_->at, std::string_view{actor_->loaded},
          std::string_view{actor_->entries}, actor_->gate.committed(),
          actor_->gate.is_confirmed(), actor_->saves);
  }
  return d.get();
}

} // namespace troupe::model
