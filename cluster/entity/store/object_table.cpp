#include <troupe/cluster/entity/store/object_table.hpp>

#include <algorithm>
#include <set>
#include <vector>

namespace troupe::entities {

void object_table::start() {
  pins_.clear();
  sweep_from_.reset();
  if (!chores_.check_if_empty())
    sweep_soon();
  chores_.on_change = [this](auto, auto, record_value value) {
    if (value) // also one that a split brings
      sweep_soon();
  };
}

// A child that has lost its seal lacks the counter of its parent.
object_head object_table::head_of(std::string_view key) {
  auto head = object_head::from(data_.states().find(key));
  data_.skip_item_numbers(std::max(head.first_event, head.last_event));
  return head;
}

// -- changes ------------------------------------------------------------------

void object_table::put_head(std::string_view key, const object_head& head) {
  data_.replace_state(key, data_.states().find(key), head.text());
}

void object_table::append(std::string_view key, std::string_view events,
                          std::uint64_t cost) {
  auto head = head_of(key);
  if (head.number == 0)
    head.first_event = head.number = data_.next_item_number();
  if (head.snapshot.size() > data_.limits.object_head_bytes) // a plain state
    add_pages(key, head.number, 0, std::exchange(head.snapshot, {}));
  if (!events.empty()) {
    head.last_event = data_.next_item_number();
    head.event_bytes += events.size();
    head.event_cost += cost;
    records.replace(events_key(key, head.last_event), std::nullopt, events);
  }
  put_head(key, head);
}

void object_table::replace(std::string_view key, std::string_view snapshot) {
  object_head next{data_.next_item_number(), true, snapshot.size()};
  if (snapshot.size() <= data_.limits.object_head_bytes)
    next.snapshot = snapshot;
  else
    add_pages(key, next.number, 0, snapshot);
  switch_to(key, next);
}

void object_table::add_pages(std::string_view key, std::uint64_t number,
                             std::uint64_t offset, std::string_view bytes) {
  auto page_bytes = data_.limits.object_page_bytes;
  for (std::size_t at = 0; at < bytes.size(); at += page_bytes)
    records.replace(pages_key(key, number) + ordered_key(offset + at),
                    std::nullopt, bytes.substr(at, page_bytes));
}

void object_table::switch_to(std::string_view key, const object_head& next) {
  auto before = head_of(key);
  put_head(key, next);
  clean_up(key, before);
}

void object_table::erase(std::string_view key) {
  auto before = head_of(key);
  data_.replace_state(key, data_.states().find(key), std::nullopt);
  if (chore_of(key).number > 0)
    set_chore(key, {});
  clean_up(key, before);
}

// -- obsolete records ---------------------------------------------------------

// The chore shares a log entry with the change of the head. [INV-OBJECT-3]
void object_table::clean_up(std::string_view key, const object_head& before) {
  if ((before.has_pages() || before.event_bytes > 0)
      && (pins_.contains(key) || !erase_obsolete(key)))
    add_chore(key);
}

void object_table::unpin(std::string_view key, std::uint64_t number) {
  auto [found, end] = pins_.equal_range(key);
  while (found != end && found->second != number)
    ++found;
  if (found != end)
    pins_.erase(found);
  if (chores_.find(key))
    sweep_soon();
}

bool object_table::is_erasing() {
  return (sweep_at_ && *sweep_at_ <= data_.running)
         || std::ranges::any_of(pins_, [this](auto& one) {
              return !data_.states().find(one.first);
            });
}

void object_table::set_chore(std::string_view key, const object_chore& chore) {
  chores_.write(key, chore.text());
}

void object_table::add_chore(std::string_view key) {
  if (!chores_.find(key))
    chores_.replace(key, std::nullopt, "");
  sweep_soon();
}

// Returns whether none are left.
bool object_table::erase_obsolete(std::string_view key) {
  std::set<std::uint64_t> needed;
  for (auto [one, end] = pins_.equal_range(key); one != end; ++one)
    needed.insert(one->second);
  auto head = head_of(key);
  auto first_event = std::min(needed.empty() ? UINT64_MAX : *needed.begin(),
                              head.number > 0 ? head.first_event : UINT64_MAX);
  needed.insert({head.number, chore_of(key).number, UINT64_MAX});
  std::vector<std::pair<std::string, std::size_t>> found;
  std::size_t bytes = 0;
  auto has_room = [&] {
    return found.size() < 4 * data_.limits.page_records
           && bytes < 4 * data_.limits.object_page_bytes;
  };
  auto collect = [&](const std::string& from, const std::string& until) {
    if (has_room() && from < until)
      records.scan(from, until, [&](auto name, auto value) {
        found.emplace_back(name, value.size());
        bytes += value.size();
        return has_room();
      });
  };
  collect(events_key(key, 0), events_key(key, first_event));
  for (std::uint64_t first = 0; auto number : needed)
    collect(pages_key(key, std::exchange(first, number + 1)),
            pages_key(key, number));
  for (auto& [name, size] : found)
    records.replace_sized(name, size, std::nullopt);
  return has_room();
}

// Each pass gives each chore one page.
void object_table::sweep(key_range own) {
  if (!sweep_from_)
    next_pass_at_.reset();
  std::optional<std::string> key;
  chores_.scan(sweep_from_.value_or(""), {}, [&](auto name, auto) {
    key = name;
    return false;
  });
  if (!key) {
    sweep_from_.reset();
    sweep_at_ = next_pass_at_;
    return;
  }
  sweep_from_ = *key + '\0';
  if (!own.has(*key)) // the purge of a split erases it
    return;
  auto chore = chore_of(*key);
  if (chore.expires > uptime{} && chore.expires <= data_.running)
    set_chore(*key, chore = {});
  if (!erase_obsolete(*key))
    sweep_soon();
  else if (chore.expires > uptime{})
    next_pass_at_ =
        std::min(next_pass_at_.value_or(chore.expires), chore.expires);
  else if (!pins_.contains(*key))
    chores_.write(*key, std::nullopt);
}

} // namespace troupe::entities
