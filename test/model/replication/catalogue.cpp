#include "catalogue.hpp"

namespace troupe::model {

auto catalogue::keep(member&& m) -> member_ref {
  auto [i, fresh] = member_numbers_.insert(
      {m.digest_of(), static_cast<member_ref>(members_.size())});
  if (fresh)
    members_.push_back(std::move(m));
  return i->second;
}

auto catalogue::keep(const frame& f) -> frame_ref {
  auto [i, fresh] = frame_numbers_.insert(
      {digest_of(f), static_cast<frame_ref>(frames_.size())});
  if (fresh)
    frames_.push_back(f);
  return i->second;
}

// The rest of a link is known when it is made: it is shorter by one.
auto catalogue::push(link_ref to, frame_ref last) -> link_ref {
  auto key = static_cast<std::uint64_t>(to) << 32 | last;
  if (auto i = link_numbers_.find(key); i != link_numbers_.end())
    return i->second;
  link made = to == 0 ? link{last, 0} : link{front(to), push(rest(to), last)};
  links_.push_back(made);
  return link_numbers_[key] = static_cast<link_ref>(links_.size() - 1);
}

auto catalogue::take(member_ref who, input what, std::uint32_t with)
    -> const turn& {
  auto key = static_cast<std::uint64_t>(who) << 32
             | static_cast<std::uint64_t>(what) << 27 | with;
  auto& known = turn_numbers_[key];
  if (!known) {
    turns_.push_back(make(members_[who], what, with));
    known = &turns_.back();
  }
  return *known;
}

auto catalogue::make(member m, input what, std::uint32_t with) -> turn {
  outputs out;
  switch (what) {
  case input::learn:
    m.learn(out, logs_.at_row(with));
    break;
  case input::open:
    m.open(out, logs_.at_row(with));
    break;
  case input::from_a:
  case input::from_b:
  case input::from_c:
    m.receive(out,
              node_id{1 + static_cast<std::uint64_t>(what)
                      - static_cast<std::uint64_t>(input::from_a)},
              frames_[with]);
    break;
  case input::connected:
    m.connected(out, node_id{with});
    break;
  case input::ended:
    m.session_ended(node_id{with});
    break;
  case input::offered:
    m.offered(out, node_id{with});
    break;
  case input::disk_done:
    m.disk_done(out);
    break;
  case input::record:
    m.record(out, static_cast<char>(with));
    break;
  case input::save:
    m.save(out);
    break;
  case input::clean:
    m.clean();
    break;
  case input::rest:
    m.rest(out);
    break;
  case input::restart:
    m = m.restarted(with);
    break;
  }
  turn done;
  for (auto& [to, f] : out.frames)
    done.sent.emplace_back(static_cast<std::uint8_t>(to.value - 1), keep(f));
  done.notes = std::move(out.notes);
  done.next = keep(std::move(m));
  return done;
}

} // namespace troupe::model
