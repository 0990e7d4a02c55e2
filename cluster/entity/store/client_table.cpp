#include <troupe/cluster/entity/store/client_table.hpp>

#include <vector>

#include <troupe/cluster/assert.hpp>

namespace troupe::entities {

static client_cursor decode_cursor(std::string_view bytes) {
  client_cursor x;
  read_fields(bytes, x.last, x.used, x.replies);
  read_added_fields(bytes, x.active_at);
  return x;
}

static std::string encode_cursor(const client_cursor& x) {
  return joined_fields(x.last, x.used, x.replies, x.active_at);
}

bool client_table::empty() {
  bool is_empty = true;
  cursors.scan({}, {}, [&](auto, auto) { return is_empty = false; });
  return is_empty;
}

std::optional<client_cursor> client_table::find(std::string_view id) {
  auto bytes = cursors.find(id);
  return bytes ? std::optional{decode_cursor(*bytes)} : std::nullopt;
}

void client_table::put(std::string_view id, const client_cursor& cursor) {
  next_pass_ = std::min<uptime>(next_pass_, cursor.active_at + cursor_lifetime);
  cursors.replace(id, std::nullopt,
                  encode_cursor(cursor)); // sizes are not counted
}

void client_table::drop_replies(std::string_view id) {
  if (auto cursor = find(id);
      cursor && !std::exchange(cursor->replies, {}).empty())
    cursors.write(id, encode_cursor(*cursor));
}

// The time may have gone back, and a move may have lost some of the uptime.
bool client_table::scrub(wall_time now, uptime running) {
  std::vector<std::string> old;
  cursors.scan({}, {}, [&](auto id, auto bytes) {
    if (auto x = decode_cursor(bytes);
        !x.replies.empty()
        && (x.used < now - scrub_age || x.active_at < running - scrub_age))
      old.emplace_back(id);
    return old.size() < page_keys_max;
  });
  for (auto& id : old)
    drop_replies(id);
  return old.size() == page_keys_max;
}

bool client_table::expire(uptime running, std::size_t idle_max,
                          std::size_t page_records) {
  if (running < next_expiry())
    return false;
  if (!pass_) {
    pass_ = pass{};
    next_pass_ = uptime::max();
  }
  text_map<uptime> page;
  std::size_t bytes = 0;
  cursors.scan(pass_->next, {}, [&](auto id, auto value) {
    page.emplace(id, decode_cursor(value).active_at);
    bytes += value.size();
    return page.size() < page_records && bytes < batch_bytes_max;
  });
  for (auto& [id, active_at] : page) {
    pass_->next = id + '\0';
    if (active_at > running) { // an earlier release has reset the uptime
      auto cursor = find(id).value();
      cursor.active_at = running;
      put(id, cursor);
    } else if (active_at > running - cursor_lifetime) {
      next_pass_ = std::min<uptime>(next_pass_, running + cursor_lifetime);
    } else {
      drop_replies(id);
      pass_->idle.emplace(active_at, id);
    }
  }
  while (pass_->idle.size() > idle_max)
    erase_oldest(running);
  if (page.empty())
    pass_.reset();
  return pass_.has_value();
}

void client_table::erase_oldest(uptime running) {
  auto [active_at, id] = pass_->idle.extract(pass_->idle.begin()).value();
  auto cursor = find(id);
  if (!cursor || cursor->active_at != active_at) // its client has returned
    return;
  TROUPE_ASSERT(running - active_at >= retry_window,
                "[INV-ENTITY-7] a cursor is erased while its client may retry");
  watermark = std::max(watermark, cursor->used);
  cursors.write(id, std::nullopt);
}

} // namespace troupe::entities
