#include <troupe/actors/partition/feed_offsets.hpp>

#include <algorithm>
#include <cstring>

#include <troupe/actors/plane/endpoint/ledger.hpp>
#include <troupe/proto/keep.pb.h>

namespace troupe {

// If both have timestamps, these identify new messages, even if the reader does
// not know that the stream was restored. [INV-FEED-6]
static bool have_times(const stream_place& one, const stream_place& other) {
  return one.stored != 0 && other.stored != 0;
}

static bool covers(const stream_place& done, std::uint64_t number,
                   std::int64_t stored) {
  return number <= done.number && (done.stored == 0 || stored <= done.stored);
}

// The stream's clock may go backwards. Unknown (0) if `next` has no timestamp.
static std::int64_t latest(const stream_place& done, const stream_place& next) {
  return next.stored == 0 ? 0 : std::max(done.stored, next.stored);
}

auto feed_offsets::find(const std::string& name) -> stream& {
  auto i = std::find_if(all_.begin(), all_.end(),
                        [&](auto& one) { return one.done.stream == name; });
  return i != all_.end() ? *i : all_.emplace_back(stream{{name}});
}

bool feed_offsets::remembers(const std::string& name) const {
  return std::any_of(all_.begin(), all_.end(), [&](auto& one) {
    return one.done.stream == name && !one.lost;
  });
}

auto feed_offsets::begin(const stream_place& what,
                         const caf::actor_control_block* by,
                         caf::message_id mid, ledger& owed) -> verdict {
  std::lock_guard guard{mutex_};
  if (what.replays && !remembers(what.stream)) {
    std::erase_if(all_,
                  [&](auto& one) { return one.done.stream == what.stream; });
    return verdict::state_lost;
  }
  auto& at = find(what.stream);
  if (what.number == 0) // only a query
    return verdict::done;
  if (what.modulus > 0 && what.modulus != modulus_) // [INV-SPLIT-1]
    return verdict::early;
  bool is_old = what.series < at.done.series; // or its reader began empty
  if (is_old && !have_times(what, at.done))
    return verdict::stale;
  if (what.series > at.done.series
      && (what.queued || !have_times(what, at.done))) {
    at.done = {what.stream, what.series};
    at.begun = 0;
  }
  if (covers(at.done, what.number, what.stored))
    return verdict::done;
  if (is_old && what.stored < at.done.stored)
    return verdict::stale;
  // The last message may have persisted events while its response is pending.
  bool open = at.begun != 0 && owed.has(at.by, at.mid);
  if (!covers(at.done, what.after, what.after_stored)
      || (open && what.after == at.begun))
    return verdict::early;
  bool same = by == at.by && mid == at.mid; // it was skipped
  bool came_back = at.done.stored != 0 && what.stored > at.done.stored;
  if (what.number <= at.begun && !came_back && !same && open)
    return verdict::open;
  if (!brake_.expired() && !(same && at.begun != 0))
    return verdict::throttled;
  at.done.series = std::max(at.done.series, what.series);
  at.done.number = std::min(at.done.number, what.number - 1);
  at.done.stored = latest(at.done, what);
  at.begun = what.number;
  at.by = by;
  at.mid = mid;
  return verdict::begin;
}

void feed_offsets::answered(const caf::actor_control_block* by,
                            caf::message_id mid, bool with_error) {
  std::lock_guard guard{mutex_};
  for (auto& at : all_)
    if (at.begun != 0 && at.by == by && at.mid == mid) {
      if (!with_error)
        at.done.number = std::max(at.done.number, at.begun);
      at.begun = 0;
    }
}

stream_place feed_offsets::done(const stream_place& upto, bool lost) {
  std::lock_guard guard{mutex_};
  auto& at = find(upto.stream);
  at.lost = lost;
  bool timed = have_times(upto, at.done);
  if (upto.series > at.done.series) {
    at.done = upto;
  } else if (upto.series == at.done.series || timed) {
    bool is_later = timed && upto.stored > at.done.stored;
    at.done.number =
        is_later ? upto.number : std::max(at.done.number, upto.number);
    at.done.stored = latest(at.done, upto);
  }
  return at.done;
}

std::shared_ptr<void> feed_offsets::brake() {
  std::lock_guard guard{mutex_};
  auto out = brake_.lock();
  if (!out)
    brake_ = out = std::make_shared<char>();
  return out;
}

bool feed_offsets::is_open(const caf::actor_control_block* by,
                           caf::message_id mid) const {
  std::lock_guard guard{mutex_};
  return std::any_of(all_.begin(), all_.end(), [&](auto& at) {
    return at.begun != 0 && at.by == by && at.mid == mid;
  });
}

bool feed_offsets::is_done(const stream_place& what) {
  std::lock_guard guard{mutex_};
  auto& at = find(what.stream).done;
  return (at.series == what.series || have_times(at, what))
         && at.number >= what.number;
}

std::vector<stream_place> feed_offsets::all() const {
  std::vector<stream_place> out;
  std::lock_guard guard{mutex_};
  for (auto& at : all_)
    out.push_back(at.done);
  return out;
}

void write(const stream_place& from, proto::StreamPlace& to) {
  to.set_stream(from.stream);
  to.set_series(from.series);
  to.set_number(from.number);
  to.set_stored(from.stored);
}

stream_place read(const proto::StreamPlace& from) {
  return {.stream = from.stream(),
          .series = from.series(),
          .number = from.number(),
          .stored = from.stored()};
}

// -- snapshot trailer ---------------------------------------------------------

// The trailer is SavedPlaces, its size in 4 bytes, and this magic number. The
// chance that a snapshot of an earlier release ends with it is negligible.
static constexpr std::string_view magic{"\x9d\x1f\xb6\x42\xe7\x58\x0c\xa3"
                                        "\x6e\xf4\x21\x8b\xd0\x97\x35\xca",
                                        16};

std::string append_offsets(std::optional<std::string> saved,
                           const std::vector<stream_place>& offsets,
                           std::string topics, std::string extras) {
  bool nothing_saved = !saved;
  std::string out;
  if (saved)
    out = std::move(*saved);
  if (offsets.empty() && topics.empty() && extras.empty()
      && !out.ends_with(magic))
    return out;
  proto::SavedPlaces trailer;
  trailer.set_nothing_saved(nothing_saved);
  trailer.set_topics(std::move(topics));
  trailer.set_extras(std::move(extras));
  for (auto& one : offsets)
    write(one, *trailer.add_places());
  auto from = out.size();
  (void)trailer.AppendToString(&out);
  auto size = static_cast<std::uint32_t>(out.size() - from);
  for (int shift = 0; shift < 32; shift += 8)
    out.push_back(static_cast<char>(size >> shift));
  out += magic;
  return out;
}

saved_with_offsets split_offsets(std::string_view bytes) {
  constexpr std::size_t size_bytes = 4;
  auto whole = saved_with_offsets{bytes, {}};
  if (!bytes.ends_with(magic))
    return whole;
  bytes.remove_suffix(magic.size());
  if (bytes.size() < size_bytes)
    return whole;
  std::uint32_t size = 0;
  for (std::size_t i = 0; i < size_bytes; ++i)
    size |= std::uint32_t{static_cast<std::uint8_t>(
                bytes[bytes.size() - size_bytes + i])}
            << (8 * i);
  bytes.remove_suffix(size_bytes);
  proto::SavedPlaces trailer;
  if (size > bytes.size()
      || !trailer.ParseFromArray(bytes.data() + bytes.size() - size,
                                 static_cast<int>(size)))
    return whole;
  bytes.remove_suffix(size);
  saved_with_offsets out;
  if (!trailer.nothing_saved())
    out.saved = bytes;
  for (auto& one : trailer.places())
    out.offsets.push_back(read(one));
  out.topics = std::move(*trailer.mutable_topics());
  out.extras = std::move(*trailer.mutable_extras());
  return out;
}

} // namespace troupe
