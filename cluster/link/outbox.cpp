#include <troupe/cluster/link/outbox.hpp>

#include <algorithm>
#include <limits>
#include <utility>

#include <troupe/cluster/assert.hpp>
#include <troupe/cluster/in_place.hpp>
#include <troupe/cluster/little_endian.hpp>
#include <troupe/cluster/prefetch.hpp>

namespace troupe::link {

std::size_t room_for(frame_class how, std::size_t messages_bytes_max,
                     std::size_t reserved_bytes) {
  return how == frame_class::reserved ? std::numeric_limits<std::size_t>::max()
         : how == frame_class::answer ? 2 * messages_bytes_max + reserved_bytes
                                      : messages_bytes_max;
}

void batch::clear() {
  slices.clear();
  chunks.clear();
  bytes = 0;
}

void outbox::open(std::uint64_t serial) {
  TROUPE_ASSERT(!is_open(), "session {} is still open", serial_);
  TROUPE_ASSERT(serial != 0, "a session needs a number, got {}", serial);
  serial_ = serial;
}

outbox::totals outbox::close() {
  totals result{frames_accepted_, frames_accepted_};
  each_untaken([&](auto&&...) { --result.frames_acknowledged; });
  disconnect();
  // Not recycled: a batch may still be writing them.
  data_.clear();
  large_.clear();
  spare_.clear(); // its peer may never return
  data_bytes_ = reserved_bytes_ = 0;
  cursor_run_ = cursor_offset_ = 0;
  last_ = acknowledged_ = written_ = written_ever_ = 0;
  frames_accepted_ = 0;
  joinable_ = {};
  serial_ = 0;
  return result;
}

// The last piece of each frame that the peer has not taken whole.
void outbox::each_untaken(
    function_ref<void(const run&, const piece_header&, std::string_view)> f)
    const {
  auto look = [&](const run& x) {
    each_piece(x, [&](const piece_header& header, std::string_view payload) {
      if (!header.more()
          && (header.number == 0 || header.number > acknowledged_))
        f(x, header, payload);
    });
  };
  std::ranges::for_each(data_, look);
  large_.each(look);
}

std::vector<untaken_frame> outbox::untaken() const {
  std::vector<untaken_frame> out;
  each_untaken([&](const run& x, const piece_header& last,
                   std::string_view payload) {
    out.push_back({last.kind, {}});
    auto& frame = out.back();
    if (last.first())
      frame.payload = payload;
    else // it has a chunk of its own
      each_piece({x.in, 0, x.in->size},
                 [&](auto&, std::string_view part) { frame.payload += part; });
  });
  return out;
}

TROUPE_IN_PLACE send_result outbox::judge(frame_class how,
                                          std::size_t size) const {
  if (!is_open())
    return send_result::unknown_peer;
  if (size > (is_users(how) ? settings_->frame_bytes_max
                            : settings_->received_frame_bytes_max))
    return send_result::too_large;
  if (how == frame_class::control || how == frame_class::relay) {
    if (!connected_)
      return send_result::not_connected;
    bool fits =
        how == frame_class::control
            ? control_bytes_ + wire_size(size) <= settings_->control_bytes_max
            : relay_bytes_ + wire_size(size) <= settings_->relay_bytes_max;
    return fits ? send_result::accepted : send_result::overloaded;
  }
  return data_bytes_ + wire_size(size) > room_for(
             how, settings_->unacknowledged_bytes_max, reserved_bytes_)
             ? send_result::overloaded
             : send_result::accepted;
}

send_result outbox::append(const outgoing_frame& x, chunk_ptr&& laid_out) {
  auto result = judge(x.how, x.size);
  if (result != send_result::accepted)
    counters_.overloaded += result == send_result::overloaded;
  else if (!x.joins || !try_join(x))
    add_frame(x, std::move(laid_out));
  return result;
}

[[gnu::noinline]] void outbox::add_frame(const outgoing_frame& x,
                                         chunk_ptr laid_out) {
  if (x.how == frame_class::control) {
    append_to(control_, x);
    control_bytes_ += wire_size(x.size);
    ++counters_.control_frames;
    counters_.control_bytes += x.size;
    return;
  }
  if (x.how == frame_class::relay) {
    append_to(relay_, x);
    relay_bytes_ += wire_size(x.size);
    return;
  }
  if (is_large(x)) {
    large_.add(x.order,
               laid_out ? std::move(laid_out) : large_frames::lay_out(x));
  } else if (!large_.add_behind(x)) {
    append_to(data_, x);
    auto& tail = data_.back();
    if (x.joins)
      joinable_ = read_header(tail.data() + tail.size() - wire_size(x.size));
  }
  count_data(x, wire_size(x.size));
  ++frames_accepted_;
  ++counters_.data_frames;
}

TROUPE_IN_PLACE void outbox::count_data(const outgoing_frame& x,
                                        std::size_t bytes) {
  data_bytes_ += bytes;
  if (x.how == frame_class::reserved)
    reserved_bytes_ += bytes;
  counters_.data_bytes += x.size;
}

// A piece that was handed out must not change: the peer may have taken it. Nor
// may a frame pass a large one of its order.
TROUPE_IN_PLACE bool outbox::try_join(const outgoing_frame& x) {
  constexpr std::size_t joined_bytes_max = 16 << 10;
  auto length = joinable_.length + x.size;
  if (joinable_.number != last_ || last_ <= written_ever_
      || joinable_.kind != x.kind || large_.has(x.order)
      || length > std::min(joined_bytes_max, settings_->frame_bytes_max))
    return false;
  auto& tail = data_.back();
  auto& in = *tail.in;
  if (in.capacity - tail.end < x.size || !tail.takes(x.size))
    return false;
  char* to = in.bytes.get() + tail.end;
  char* header = to - joinable_.length - header_bytes;
  joinable_.length = static_cast<std::uint16_t>(length);
  little_endian::put(header, joinable_.length); // its first field
  for (auto part : x.payload)
    to = std::ranges::copy(part, to).out;
  tail.end = in.size += x.size;
  count_data(x, x.size);
  prefetch(to + 192, 128); // for the next ones
  return true;
}

TROUPE_IN_PLACE void outbox::append_to(run_queue& to, const outgoing_frame& x) {
  piece_writer from{x};
  for (bool more = true; more;) {
    auto& end = room(to, from.size());
    if (&to == &data_)
      end.last = ++last_;
    more = from.write(*end.in, end.last);
    end.end = end.in->size;
    prefetch(end.in->bytes.get() + end.end, 320); // for the next ones
  }
}

// A run that can grow by so much.
TROUPE_IN_PLACE run& outbox::room(run_queue& in, std::size_t bytes) {
  if (!in.empty()) {
    auto& x = in.back();
    if (x.end == x.in->size && x.in->capacity - x.end >= bytes)
      return x.takes(bytes) ? x : in.emplace_back(run{x.in, x.end, x.end});
  }
  if (spare_.empty()) {
    in.push_back({std::make_shared<chunk>(settings_->chunk_bytes)});
  } else {
    in.push_back({std::move(spare_.back())});
    spare_.pop_back();
  }
  return in.back();
}

bool outbox::connect(std::uint64_t peer_received, bool sums) {
  if (peer_received < acknowledged_ || peer_received > written_ever_)
    return false;
  disconnect();
  written_ = written_ever_;
  acknowledge(peer_received);
  cursor_run_ = cursor_offset_ = 0;
  if (!data_.empty())
    each_piece(data_.front(), [&](const piece_header& header, auto payload) {
      if (header.number <= peer_received)
        cursor_offset_ += header_bytes + payload.size();
    });
  counters_.pieces_resent += written_ever_ - peer_received;
  written_ = peer_received;
  ack_sent_ = 0;
  connected_ = true;
  sums_ = sums;
  return true;
}

void outbox::disconnect() {
  connected_ = false;
  for (auto& x : control_)
    each_piece(x, [&](const piece_header& header, auto) {
      counters_.control_dropped += !header.more();
    });
  control_.clear();
  relay_.clear();
  control_bytes_ = relay_bytes_ = 0;
}

void outbox::take_back(batch& out) {
  for (auto& x : out.chunks)
    recycle(std::move(x));
  out.clear();
}

void outbox::collect(batch& out, const signals& what) {
  take_back(out);
  if (!connected_)
    return;
  out.slices.emplace_back(); // for the signals
  // [INV-DETOUR-2]
  control_bytes_ -= take_runs(control_, settings_->batch_bytes_max, out);
  relay_bytes_ -= take_runs(relay_, settings_->batch_bytes_max, out);
  collect_data(out);
  std::size_t head = 0;
  bool speaks = what.ack_due || what.ping_due || out.bytes > 0;
  bool ack = speaks && what.received > ack_sent_;
  if (ack) {
    write_header(
        {.type = piece_type::ack, .flags = flag_first, .number = what.received},
        out.head.data());
    head += header_bytes;
    ack_sent_ = what.received;
  }
  if (what.ping_due && !ack && out.bytes == 0) {
    write_header({.type = piece_type::ping, .flags = flag_first},
                 out.head.data());
    head += header_bytes;
  }
  out.bytes += head;
  if (head > 0)
    out.slices.front() = {out.head.data(), head};
  else
    out.slices.erase(out.slices.begin());
  if (sums_)
    make_blocks(out.slices, out.sums);
  counters_.writes += !out.empty();
}

std::size_t outbox::take_runs(run_queue& from, std::size_t bytes_max,
                              batch& out) {
  std::size_t bytes = 0;
  while (!from.empty() && bytes < bytes_max) {
    auto x = std::move(from.front());
    from.pop_front();
    bytes += x.size();
    out.slices.emplace_back(x.data(), x.size());
    out.chunks.push_back(std::move(x.in));
  }
  out.bytes += bytes;
  return bytes;
}

void outbox::collect_data(batch& out) {
  std::size_t bytes = 0;
  feed(); // its share, however much waits in `data_`
  while (cursor_run_ < data_.size() && bytes < settings_->batch_bytes_max) {
    auto& x = data_[cursor_run_];
    if (auto n = x.size() - cursor_offset_; n > 0) {
      out.slices.emplace_back(x.data() + cursor_offset_, n);
      out.chunks.push_back(x.in);
      bytes += n;
      cursor_offset_ = x.size();
      written_ = x.last;
    }
    if (cursor_run_ + 1 < data_.size()) {
      ++cursor_run_;
      cursor_offset_ = 0;
    } else if (!feed()) { // the last run may still grow
      break;
    }
  }
  written_ever_ = std::max(written_ever_, written_);
  out.bytes += bytes;
}

bool outbox::acknowledge(std::uint64_t number) {
  if (number > written_)
    return false;
  acknowledged_ = std::max(acknowledged_, number);
  while (!data_.empty() && data_.front().last <= number) {
    data_bytes_ -= data_.front().size();
    reserved_bytes_ -= std::min(reserved_bytes_, data_.front().size());
    recycle(std::move(data_.front().in));
    data_.pop_front();
    if (cursor_run_ > 0)
      --cursor_run_;
    else
      cursor_offset_ = 0;
  }
  return true;
}

void outbox::recycle(chunk_ptr x) {
  if (x.use_count() != 1 || x->capacity != settings_->chunk_bytes
      || spare_.size() >= settings_->spare_chunks_max)
    return;
  x->size = 0;
  spare_.push_back(std::move(x));
}

bool outbox::idle() const {
  return control_bytes_ == 0 && relay_bytes_ == 0 && last_ == acknowledged_
         && large_.empty();
}

} // namespace troupe::link
