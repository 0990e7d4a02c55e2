#include <troupe/cluster/entity/views/mirror_run.hpp>

#include <troupe/cluster/assert.hpp>
#include <troupe/cluster/entity/format/mirror_batch.hpp>
#include <troupe/cluster/entity/views/mirror_guards.hpp>
#include <troupe/cluster/text.hpp>
#include <troupe/cluster/user_code.hpp>

namespace troupe::entities {

using namespace std::chrono_literals;

// Changes within this time share a batch.
static constexpr auto sweep_pause = 50ms;
// An idle partition asks this often whether its latest batch is still there.
static constexpr auto check_period = 20s;

// -- sending ------------------------------------------------------------------

bool mirror_run::is_up() const {
  return answered_at_ && context_.now.steady - *answered_at_ < 1s;
}

auto mirror_run::due_time(task kind) -> time {
  auto& erasure = mirror_.stored.erasure();
  bool has_marks = views_.count_of(mirror_) > 0;
  switch (kind) {
  case task::changed:
  case task::failed: {
    // An aborted split can return keys without a new mark.
    auto lane = static_cast<std::size_t>(kind);
    return has_marks
               ? sweeps_.at(lane).rests_until
                     + (mirror_.may_have_keys.at(lane) ? 0ms : 10 * sweep_pause)
               : time::max();
  }
  case task::refused:
    return views_.count_of(mirror_, refused_keys) > 0
               ? sweeps_[refused_keys].rests_until
               : time::max();
  case task::probe:
    return mirror_.doubtful.empty() ? time::max() : probe_at_;
  case task::erasure:
    return erasure.through() > 0 && !erasure.is_done() ? erasure_at_
                                                       : time::max();
  case task::check:
    return mirror_.stored.guard().checkpoints().empty() ? time::max()
                                                        : check_at_;
  }
  return time::max();
}

// The task that has waited longest goes first.
auto mirror_run::time_to_send() -> time {
  if (data_.window().entries().contains(number_)) // [INV-VIEW-5]
    return time::max();
  task_ = task::check;
  auto first = due_time(task_);
  for (auto kind : work)
    if (auto due = due_time(kind); due < first) {
      first = due;
      task_ = kind;
    }
  return first == time::max() ? first : first - context_.now.steady;
}

bool mirror_run::is_idle() {
  return data_.window().entries().contains(number_)
         || std::ranges::all_of(
             work, [this](task kind) { return due_time(kind) == time::max(); });
}

void mirror_run::send() {
  if (task_ == task::probe)
    return send_probe();
  if (task_ == task::check)
    return enqueue(next_version(mirror_, context_.now.wall), {}, {}, {});
  if (task_ != task::erasure)
    return send_rows();
  auto& erasure = mirror_.stored.erasure();
  if (std::exchange(erasure_through_, erasure.through()) != erasure.through())
    erasure_cursor_.clear();
  enqueue(0, joined_fields(erasure.below(), erasure_cursor_), {}, {});
}

void mirror_run::send_rows() {
  std::string rows;
  if (task_ == task::failed && sweep().is_at_start())
    settles_until_ = swept_until_;
  keys_ = sweep().read(context_, mirror_, rows);
  if (task_ != task::refused && (!keys_.empty() || sweep().is_at_start()))
    mirror_.may_have_keys.at(sweep().lane) =
        !keys_.empty() || sweep().has_more();
  if (!keys_.empty())
    return enqueue_rows(rows);
  advance();
}

// Sends a row again to learn whether the destination is up. One without a mark
// was stored before, so it is the best probe, but a duplicate. An owner that
// has never had an answer assumes an outage, and sends none in its first
// minute.
void mirror_run::send_probe() {
  std::string row;
  std::size_t left = data_.limits.page_records;
  keys_.clear();
  first_probe_at_ = std::min(first_probe_at_, context_.now.steady);
  bool may_duplicate =
      answered_at_ || context_.now.steady - first_probe_at_ > 1min;
  data_.states().scan(probe_from_, {}, [&](auto key, auto state) {
    bool is_marked = std::ranges::any_of(
        std::array{changed_keys, failed_keys, refused_keys},
        [&](mark_lane lane) {
          return views_.find_mark(mirror_, lane, key).has_value();
        });
    if (!context_.own().has(key) || mirror_.doubtful.contains(key)
        || !(is_marked || may_duplicate))
      return left > 0 && --left > 0;
    keys_ = {std::string{key}};
    row.clear();
    mirror_row{key, true, state}.write(row);
    return --left > 0 && is_marked;
  });
  if (!keys_.empty()
      && !has_crashed(views_.find_mark(mirror_, refused_keys, keys_[0])))
    return enqueue_rows(row);
  probe_at_ = context_.now.steady + 1s;
  if (std::exchange(probe_from_, keys_.empty() ? "" : keys_[0] + '\0').empty())
    mirror_.doubtful.clear();
}

// A crash is blamed on the key of a single row, and else on the batch's id.
void mirror_run::enqueue_rows(const std::string& rows) {
  mirror_.unchanged = {keys_.begin(), keys_.end()};
  for (auto& key : keys_)
    TROUPE_ASSERT(context_.own().has(key),
                  "[INV-VIEW-4] a batch has a key of another partition");
  auto version = next_version(mirror_, context_.now.wall);
  TROUPE_ASSERT(version > mirror_.sent_version,
                "[INV-VIEW-6] the version does not rise");
  mirror_.sent_version = version;
  mirror_.stored.set_version(version);
  views_.save(mirror_);
  bool is_alone = keys_.size() == 1;
  enqueue(version, rows, is_alone ? keys_[0] : "",
          is_alone ? "" : std::to_string(mirror_.stored.crash_round() + 1));
}

void mirror_run::enqueue(std::uint64_t version, const std::string& rest,
                         std::string key, std::string id) {
  reload_ = mirror_.stored.reload().version();
  check_at_ = context_.now.steady + check_period;
  has_state_ = false;
  std::string_view rows = version > 0 ? std::string_view{rest} : "";
  for (mirror_row row; !has_state_ && row.read(rows);)
    has_state_ = row.is_stored;
  auto type = mirror_type(mirror_.name());
  destination to{target_kind::effect, 0, type};
  TROUPE_ASSERT(data_.window().bytes_for(to) == 0,
                "[INV-VIEW-5] a mirror has two batches");
  number_ = outbox_.enqueue(
      {.to = std::move(to),
       .key = std::move(key),
       .type = type,
       .payload = header_for(context_, mirror_, version) + rest,
       .id = std::move(id),
       .queued_at = item_position{{}, data_.next_item_number()}});
}

// -- results ------------------------------------------------------------------

std::vector<std::string> mirror_run::finished(std::string_view result) {
  auto size = result.size();
  result = take_checkpoints(result);
  bool has_checkpoint = result.size() < size;
  mirror_.unchecked_since.reset();
  auto kind = static_cast<mirror_result>(result.at(0));
  auto detail = result.substr(1);
  std::vector<std::string> partial;
  if (kind == mirror_result::behind) {
    found_behind();
  } else if (kind == mirror_result::taken) {
    found_taken(detail);
  } else if (kind == mirror_result::refused) {
    failed(detail, true);
  } else if (task_ == task::check) {
    if (views_.count_of(mirror_) == 0)
      mirror_.error.clear();
  } else if (task_ == task::erasure) {
    erased(result);
  } else {
    for (std::string key; take_fields(detail, key);)
      if (mirror_.unchanged.contains(key) && context_.own().has(key))
        partial.push_back(key);
    stored();
  }
  // Users may delete the rows of erased entities, and another partition's write
  // would hide a loss.
  if (has_checkpoint && kind != mirror_result::behind && !has_own_state())
    renew_checkpoint(context_, mirror_);
  return partial;
}

bool mirror_run::has_own_state() const {
  return has_state_ && std::ranges::all_of(keys_, [this](auto& key) {
           return context_.own().has(key);
         });
}

// They share a log entry with the erasure of the marks. [INV-VIEW-12]
std::string_view mirror_run::take_checkpoints(std::string_view result) {
  if (!result.starts_with(static_cast<char>(mirror_result::checkpoints)))
    return result;
  result.remove_prefix(1);
  auto& guard = *mirror_.stored.mutable_guard();
  read_fields(result, *guard.mutable_checkpoints());
  if (!guard.checkpoints().empty())
    guard.set_claim(std::max(guard.claim(), proto::MirrorGuard::CLAIM_UNOWNED));
  views_.save(mirror_);
  return result;
}

// The batch was not stored. A reload that has begun since covers the loss.
void mirror_run::found_behind() {
  if (mirror_.stored.reload().version() <= reload_)
    views_.mark_stale(mirror_);
  mirror_.unchanged.clear();
  probe_at_ = context_.now.steady + sweep_pause;
  for (auto& one : sweeps_)
    one.rests_until = std::max(one.rests_until, probe_at_);
}

// A reload goes on waiting for the destination. The mirror loses its claim, in
// case the owner's mark gets lost. [INV-VIEW-13]
void mirror_run::found_taken(std::string_view error) {
  auto& stored = mirror_.stored;
  if (stored.reload().version() <= reload_
      && (!stored.is_stale()
          || stored.guard().claim() != proto::MirrorGuard::CLAIM_NOTHING)) {
    stored.set_is_stale(true);
    stored.mutable_guard()->clear_claim();
    views_.save(mirror_);
  }
  failed(error, false);
  mirror_.error = for_people(error);
}

void mirror_run::stored() {
  suspects_outage_ = false;
  answered_at_ = context_.now.steady;
  for (auto& [key, error] : std::exchange(mirror_.doubtful, {}))
    if (error.empty() || mirror_.unchanged.contains(key)) // it gets another try
      sweeps_[failed_keys].rests_until = context_.now.steady;
    else
      refuse(key, error);
  auto unchanged = std::exchange(mirror_.unchanged, {});
  if (task_ == task::probe) {
    probe_from_ = keys_[0];
    probe_at_ = context_.now.steady + 100ms;
    return;
  }
  auto& current = sweep();
  for (auto& key : keys_) {
    bool is_settled = unchanged.contains(key);
    bool returns =
        !is_settled && current.lane != changed_keys && context_.own().has(key);
    if (returns) // otherwise a hot key would stay apart
      views_.set_mark(mirror_, changed_keys, key, "");
    if (is_settled || returns)
      views_.set_mark(mirror_, current.lane, key, std::nullopt);
  }
  current.failures = 0;
  current.rows_max = std::min<std::size_t>(2 * current.rows_max, page_keys_max);
  advance();
}

void mirror_run::erased(std::string_view result) {
  erasure_at_ = context_.now.steady;
  erasure_cursor_ = result.substr(1);
  mirror_.error.clear();
  if (!erasure_cursor_.empty()
      || mirror_.stored.erasure().through() != erasure_through_)
    return;
  auto& erasure = *mirror_.stored.mutable_erasure();
  erasure.set_is_done(true);
  erasure.set_is_unsupported(result
                             == result_text(mirror_result::cannot_erase));
  views_.save(mirror_);
}

void mirror_run::failed(std::string_view error, bool is_refusal) {
  auto now = context_.now.steady;
  if (task_ == task::check) {
    check_at_ = now + check_period / 4;
    mirror_.unchecked_since =
        mirror_.unchecked_since.value_or(context_.now.wall);
    mirror_.error = "checking the destination: " + for_people(error);
    return;
  }
  bool is_blocked = error.ends_with(blocked_message_text);
  auto text = is_blocked
                  ? std::string{crashed_row_text}.append(context_.type.name)
                        + ' ' + std::to_string(context_.partition)
                  : for_people(error.empty() ? "no reason" : error);
  if (task_ == task::erasure) {
    mirror_.error = "erasing obsolete rows: " + text;
    erasure_at_ = now + 2s;
    return;
  }
  if (is_refusal)
    answered_at_ = now;
  else if (task_ == task::changed || task_ == task::probe)
    suspects_outage_ = true;
  if (task_ == task::probe) {
    probe_from_ = keys_[0] + '\0';
    probe_at_ = now + std::min<time>(20ms * data_.split.modulus, 2s);
    if (!is_refusal)
      mirror_.doubtful.clear();
  } else if (keys_.size() == 1) {
    failed_alone(std::move(text), is_refusal || is_blocked);
  } else {
    if (is_blocked)
      run_alone();
    else
      mirror_.error = std::move(text);
    sweeps_[std::max(sweep().lane, failed_keys)].rows_max =
        (keys_.size() + 1) / 2;
    if (task_ == task::changed) {
      for (auto& key : keys_)
        set_aside(key);
      advance();
    }
    if (!is_blocked)
      rest_after_failure();
  }
  mirror_.unchanged.clear();
}

// The new mark comes first, so that the lag does not begin again.
void mirror_run::set_aside(const std::string& key) {
  if (!context_.own().has(key) || !views_.find_mark(mirror_, changed_keys, key))
    return;
  views_.set_mark(mirror_, failed_keys, key, "");
  views_.set_mark(mirror_, changed_keys, key, std::nullopt);
}

// The batch that has crashed had the first marks of some lane. [INV-VIEW-8]
void mirror_run::run_alone() {
  auto& next = sweeps_[std::max(sweep().lane, failed_keys)];
  if (!std::exchange(next.runs_alone, true))
    next.restart();
  next.rests_until = context_.now.steady;
}

void mirror_run::failed_alone(std::string error, bool is_refusal) {
  auto& key = keys_[0];
  bool is_current = mirror_.unchanged.contains(key) || has_crashed(error);
  if (task_ != task::refused)
    mirror_.error = "key '" + for_people(key, 200) + "': " + error;
  if (task_ == task::changed)
    set_aside(key);
  else
    sweep().rows_max = 1;
  // Without the function's word, a refusal is a second failure between two
  // successes. During an outage, a refused row keeps its own error.
  bool is_refused = is_current && is_refusal;
  if (is_refused)
    refuse(key, error);
  else if (is_current && task_ != task::refused
           && mirror_.doubtful.size() < page_keys_max)
    mirror_.doubtful[key] = is_up() && !suspects_outage_ ? error : "";
  if (task_ == task::failed && !is_refused)
    settles_until_ = {};
  advance();
  rest_after_failure();
}

// An operator may have skipped the key meanwhile.
void mirror_run::refuse(const std::string& key, std::string_view error) {
  if (!context_.own().has(key)
      || !(views_.find_mark(mirror_, failed_keys, key)
           || views_.find_mark(mirror_, refused_keys, key)))
    return;
  if (views_.count_of(mirror_, refused_keys) == 0) {
    refused_sweeps_ = 0;
    sweeps_[refused_keys].rests_until = context_.now.steady + 1s;
  }
  views_.set_mark(mirror_, refused_keys, key, error);
  views_.set_mark(mirror_, failed_keys, key, std::nullopt);
  views_.set_mark(mirror_, changed_keys, key, std::nullopt);
}

// An outage looks like a long run of refused keys. Within a sweep, a region
// therefore goes on trying 50 keys per second in each lane.
void mirror_run::rest_after_failure() {
  auto& current = sweep();
  ++current.failures;
  if (task_ == task::refused ? hurries_ && is_up() : is_up())
    return;
  time longest = 2s;
  if (task_ == task::changed || !current.is_at_start() || keys_.size() > 1)
    longest = std::min<time>(10s, 20ms * data_.split.modulus);
  current.rests_until =
      std::max(current.rests_until,
               context_.now.steady + backoff(current.failures, 1ms, longest));
}

void mirror_run::advance() {
  auto& current = sweep();
  current.rests_until = context_.now.steady;
  if (!current.advance())
    return;
  current.rests_until += keys_.empty() ? 0ms : sweep_pause;
  if (task_ == task::refused) {
    hurries_ = false;
    current.rests_until += backoff(++refused_sweeps_, 1s, 1min);
  }
  if (current.runs_alone) {
    current.runs_alone = false;
    mirror_.stored.set_crash_round(mirror_.stored.crash_round() + 1);
    views_.save(mirror_);
  }
  if (!mirror_.may_have_keys[failed_keys] || views_.count_of(mirror_) == 0)
    mirror_.error.clear();
  if (task_ == task::changed)
    swept_until_ = current.began;
  if (!mirror_.may_have_keys[failed_keys])
    caught_up_until(swept_until_);
  else if (task_ == task::failed)
    caught_up_until(settles_until_);
}

void mirror_run::caught_up_until(wall_time when) {
  // The stored time is later only if it is that of a newer first mark, or if
  // the clocks were ahead.
  if (auto ms = when.time_since_epoch().count(),
      before = mirror_.stored.behind_since_ms();
      ms > before
      || (ms > 0 && before > context_.now.wall.time_since_epoch().count())) {
    mirror_.stored.set_behind_since_ms(ms);
    views_.save(mirror_);
  }
}

void mirror_run::retry_refused() {
  hurries_ = true;
  refused_sweeps_ = 0;
  for (auto lane : {failed_keys, refused_keys})
    sweeps_[lane].rests_until = context_.now.steady;
  sweeps_[refused_keys].restart();
  sweeps_[refused_keys].rows_max = page_keys_max;
}

} // namespace troupe::entities
