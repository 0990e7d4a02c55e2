// Keys of a partition for which there is work without messages.
#include <troupe/actors/partition/partition.hpp>

#include <exception>
#include <utility>

#include <troupe/actors/error.hpp>
#include <troupe/actors/partition/partition_control.hpp>
#include <troupe/actors/plane/data_plane.hpp>
#include <troupe/actors/plane/handling.hpp>

namespace troupe {

void partition::on_keys(std::function<void(const key_changes&)> hook) {
  if (phase_ == phase::running && !(aside_ && aside_->keys))
    enqueue(to_element({partition_control::kind::keys, {}}), nullptr);
  aside_.own().keys = std::make_unique<listening>(
      listening{std::move(hook), std::make_shared<const key_weights>()});
}

void partition::look_at_keys() {
  if (phase_ != phase::running || !aside_ || !aside_->keys || aside_->unstarted
      || aside_->start_awaits)
    return;
  auto& mine = *aside_->keys;
  auto* in = plane().find(region());
  auto now =
      in->keys.listen(number(), in->partitions, caf::weak_actor_ptr{ctrl()});
  auto what = changes_of(*mine.known, *now);
  if (!mine.told)
    what.added = *now;
  else if (what.empty())
    return;
  handling_scope scope{this};
  try {
    mine.hook(what);
    commit();
  } catch (...) {
    if (must_end())
      throw;
    hook_has_thrown("on_keys");
    if (!std::exchange(aside_->keys->retries, true))
      delayed_send(this, std::chrono::seconds{1},
                   partition_control{partition_control::kind::keys, {}, [this] {
                                       aside_->keys->retries = false;
                                     }});
    return;
  }
  mine.known = std::move(now);
  mine.told = true;
}

} // namespace troupe
