#include <troupe/cluster/link/large_frames.hpp>

#include <algorithm>
#include <utility>

#include <troupe/cluster/in_place.hpp>

namespace troupe::link {

namespace {

// A turn goes on for so long: a state is many frames, a message may be as large
// as all of them.
constexpr std::size_t turn_bytes_max = 4 << 20;

// Few frames wait behind a large one.
constexpr std::size_t small_chunk_bytes = 8 << 10;

/// What the next piece belongs to.
enum class part : std::uint8_t { none, small_frame, large_frame, its_rest };

part next_of(const run_queue& x) {
  if (x.empty())
    return part::none;
  auto header = read_header(x.front().data());
  return !header.first() ? part::its_rest
         : header.more() ? part::large_frame
                         : part::small_frame;
}

/// Moves the first piece of `from` to the end of `to`. Returns its size.
std::size_t move_piece(run_queue& from, run_queue& to, std::uint64_t number) {
  auto& x = from.front();
  auto header = read_header(x.data());
  header.number = number;
  if (header.first() && header.more())
    header.behind =
        static_cast<std::uint16_t>((x.in->size - 1) / piece_bytes_max);
  write_header(header, x.data());
  auto size = header_bytes + header.length;
  if (to.empty() || to.back().in != x.in || to.back().end != x.begin
      || !to.back().takes(size))
    to.push_back({x.in, x.begin, x.begin});
  x.begin = to.back().end += size;
  to.back().last = number;
  if (x.begin == x.end)
    from.pop_front();
  return size;
}

} // namespace

chunk_ptr large_frames::lay_out(const outgoing_frame& x) {
  auto out = std::make_shared<chunk>(wire_size(x.size));
  piece_writer from{x};
  while (from.write(*out, 0)) {
  }
  return out;
}

void large_frames::add(frame_order order, chunk_ptr laid_out) {
  auto& runs = waiting_[order];
  if (runs.empty())
    turns_.push_back(order);
  auto end = laid_out->size;
  runs.push_back({std::move(laid_out), 0, end});
}

TROUPE_IN_PLACE bool large_frames::add_behind(const outgoing_frame& x) {
  auto i = waiting_.find(x.order);
  if (i == waiting_.end())
    return false;
  auto& runs = i->second;
  piece_writer from{x};
  if (auto& in = *runs.back().in; in.capacity - in.size < from.size())
    runs.push_back(
        {std::make_shared<chunk>(std::max(from.size(), small_chunk_bytes))});
  auto& end = runs.back();
  from.write(*end.in, 0);
  end.end = end.in->size;
  return true;
}

bool large_frames::feed(run_queue& to, std::uint64_t& last) {
  if (waiting_.empty())
    return false;
  auto order = turns_.front();
  auto& from = waiting_.at(order);
  part next{};
  do {
    turn_bytes_ += move_piece(from, to, ++last);
    next = next_of(from);
  } while (next == part::small_frame);
  if (next == part::its_rest
      || (next == part::large_frame && turn_bytes_ < turn_bytes_max))
    return true;
  turns_.pop_front();
  turn_bytes_ = 0;
  if (next == part::none)
    waiting_.erase(order);
  else
    turns_.push_back(order);
  return true;
}

void large_frames::clear() {
  waiting_.clear();
  turns_.clear();
  turn_bytes_ = 0;
}

} // namespace troupe::link
