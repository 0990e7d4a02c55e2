#include <troupe/actors/partition/partition_hooks.hpp>

#include <stdexcept>
#include <utility>

#include <troupe/actors/partition/partition_runtime.hpp>
#include <troupe/actors/partition/publisher.hpp>
#include <troupe/actors/partition/registrations.hpp>
#include <troupe/actors/partition/state_parts.hpp>
#include <troupe/actors/protobuf/protobuf_log.hpp>
#include <troupe/cluster/node/state_transfer.hpp>

namespace troupe {

void partition_hooks::clear() {
  start = {};
  pause = {};
  stop = {};
  save = {};
  load = {};
  keys_.reset();
  events_.reset();
}

// -- on_start -----------------------------------------------------------------

void partition_hooks::run_start() {
  if (!start)
    return;
  if (auto* registered = self_.registered())
    registered->periods.restart();
  auto running_hook = user_hook("on_start");
  replication::raised running{is_in_start_};
  self_.without_quit("on_start", [&] { start(self_.epoch()); });
}

// -- on_pause -----------------------------------------------------------------

// Its failure only delays the move, so the state stays whatever the policy is.
void partition_hooks::run_pause() {
  if (!pause)
    return;
  handling_scope scope{&self_};
  try {
    auto running_hook = user_hook("on_pause");
    pause();
    self_.commit();
  } catch (...) {
    if (self_.roll_back())
      throw;
    self_.hook_failed("on_pause");
  }
}

// -- on_load and on_save ------------------------------------------------------

void partition_hooks::run_load(std::string_view saved) {
  auto running_hook = user_hook("on_load");
  utf8_watch strings;
  if (load) {
    self_.without_quit("on_load", [&] { load(saved); });
    if (!strings.complaint().empty())
      self_.report_failure("on_load", "the hook continued although protobuf "
                                      "could not parse all of the snapshot: "
                                          + strings.complaint());
  } else if (!saved.empty()) {
    if (self_.journal()) // the events before the snapshot are gone
      throw std::runtime_error{
          "no on_load takes the state that this partition has kept"};
    self_.report_failure("on_load", "the hook is not set, so the partition "
                                    "starts without its saved state");
  }
}

// Protobuf writes invalid UTF-8, but refuses to read it.
std::string partition_hooks::run_save() {
  auto running_hook = user_hook("on_save");
  constexpr auto unreadable = "protobuf would be unable to parse this snapshot";
  utf8_watch strings;
  std::string saved;
  if (!self_.journal()) {
    saved = save();
    if (const auto& complaint = strings.complaint(); !complaint.empty())
      self_.report_failure("on_save", unreadable + (": " + complaint));
    return saved;
  }
  self_.without_quit("on_save", [&] { saved = save(); });
  if (!load && !saved.empty())
    throw std::logic_error{
        "there is no on_load, so the event log is not compacted"};
  if (strings.complaint().empty())
    return saved;
  throw std::runtime_error{
      unreadable
      + (", so the event log is not compacted: " + strings.complaint())};
}

void partition_hooks::load_handed_state() {
  if (!state.present)
    return;
  auto parts = split_offsets(*state.bytes);
  bool is_lost = !parts.saved || (!load && !parts.saved->empty());
  for (auto& place : parts.offsets)
    self_.own_feeds().done(place, is_lost);
  bool is_replayed = is_lost && !parts.offsets.empty(); // so they run again
  auto load_extras = [&](proto::KeptState& part) {
    if (!is_replayed)
      for (auto& command : part.commands())
        self_.own_commands().load(command);
    self_.load_registrations(part);
  };
  if (!replication::read_in_parts(
          parts.extras, [](auto) {}, load_extras))
    throw std::runtime_error{"the saved timers or IDs of once are malformed"};
  if (parts.saved)
    run_load(*parts.saved);
  // Subscribers must not continue without a gap if the state is lost.
  if (self_.topics() && (load || !parts.saved || parts.saved->empty()))
    self_.topics()->table().load(parts.topics);
}

void partition_hooks::save_handed_state() {
  auto* feeds = self_.feeds();
  auto saved = save ? std::optional{run_save()} : std::nullopt;
  auto topics = self_.topics() ? self_.topics()->save() : "";
  auto extras = self_.save_extras();
  if (!saved && !feeds && topics.empty() && extras.empty())
    return;
  if (saved && saved->size() > state_receiver::bytes_max)
    self_.report_failure("on_save", "a state of more than 1 GiB cannot move to "
                                    "another node; a restart keeps it");
  state = {true, std::make_shared<const std::string>(append_offsets(
                     std::move(saved),
                     feeds ? feeds->all() : std::vector<stream_place>{},
                     std::move(topics), std::move(extras)))};
}

replication::event_batch& partition_hooks::volatile_events() {
  if (!events_)
    events_ = std::make_unique<replication::event_batch>(self_);
  return *events_;
}

// -- on_keys ------------------------------------------------------------------

void partition_hooks::set_keys(std::function<void(const key_changes&)> hook) {
  if (self_.life->is_serving() && !keys_)
    self_.keys_changed();
  keys_ = std::make_unique<key_listener>(
      key_listener{std::move(hook), std::make_shared<const key_weights>()});
}

void partition_hooks::resend_keys() {
  if (keys_)
    keys_->needs_all = true;
}

void partition_hooks::update_keys() {
  if (!keys_ || self_.life.state() != life_state::running)
    return;
  auto* region = self_.plane().find(self_.region().name);
  auto current = region->keys.listen(self_.key().partition, region->partitions,
                                     caf::weak_actor_ptr{self_.address()});
  if (!current)
    return;
  auto changes = changes_of(*keys_->known, *current);
  if (keys_->needs_all)
    changes.added = *current;
  else if (changes.empty())
    return;
  handling_scope scope{&self_};
  try {
    auto running_hook = user_hook("on_keys");
    keys_->hook(changes);
    self_.commit();
    keys_->known = std::move(current);
    keys_->needs_all = false;
  } catch (...) {
    if (self_.roll_back())
      throw;
    self_.hook_failed("on_keys");
    if (!std::exchange(keys_->has_retry_timer, true))
      self_.mailbox.post_after(
          std::chrono::seconds{1},
          partition_control{partition_control::kind::keys,
                            [this] { keys_->has_retry_timer = false; }});
  }
}

// -- when_kept ----------------------------------------------------------------

void partition_hooks::call_after_commit(std::function<void()> callback) {
  if (is_in_callback_ && self_.life.only_commit_remains())
    return; // a chain of callbacks might never end
  ++callbacks_;
  // The callback's promises end inside the call, so that their callers learn of
  // an exception.
  auto post = [this, shared = std::make_shared<std::function<void()>>(
                         std::move(callback))] {
    self_.mailbox.post({partition_control::kind::callback,
                        [shared] { std::exchange(*shared, {})(); }});
  };
  if (self_.buffers_output())
    self_.buffer(std::move(post));
  else
    post();
}

void partition_hooks::run_callback(const std::function<void()>& callback) {
  handling_scope scope{&self_};
  --callbacks_;
  auto running_hook = user_hook("when_kept");
  try {
    replication::raised running{is_in_callback_};
    callback();
    self_.commit();
  } catch (...) {
    if (self_.policy_ends_actor() || self_.roll_back())
      throw;
    self_.hook_failed("when_kept");
  }
  self_.life.check_stop();
}

} // namespace troupe
