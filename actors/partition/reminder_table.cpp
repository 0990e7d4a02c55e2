#include <troupe/actors/partition/reminder_table.hpp>

#include <utility>

#include <troupe/actors/partition/message_runner.hpp>
#include <troupe/actors/payload/type_name.hpp>
#include <troupe/actors/plane/message/wire_element.hpp>

namespace troupe {

static bool has_key(const caf::type_erased_tuple& content) {
  return content.size() > 1 && content.match_element<std::string>(0);
}

void reminder_table::add(caf::actor_clock::time_point due,
                         caf::mailbox_element_ptr message) {
  auto mid = message->mid;
  all_.emplace(++last_id_, std::move(message));
  self_.actor().clock().schedule_message(
      due, self_.address(),
      caf::make_mailbox_element(
          self_.address(), mid, {},
          partition_tick{[this, id = last_id_] { offer(id); }}));
}

void reminder_table::offer(std::uint64_t id) {
  auto& message = *all_.at(id);
  auto* turns = self_.turns();
  auto* handler =
      turns && has_key(message.content())
          ? self_.mailbox.traits_of(type_of(self_.plane().system(), message))
          : nullptr;
  if (!handler || handler->interleaves
      || !turns->takes(key_of(message), [this, id] { run(id); }))
    run(id);
}

void reminder_table::run(std::uint64_t id) {
  message_runner::run_nested(self_, std::move(all_.extract(id).mapped()), true);
}

void reminder_table::end() {
  auto& plane = self_.plane();
  for (auto& [id, message] : std::exchange(all_, {})) {
    auto& content = message->content();
    bool is_keyed = has_key(content);
    plane.refusals().drop_unaccepted(
        {self_.region().name, self_.key().partition,
         is_keyed ? content.get_as<std::string>(0).substr(0, key_shown_max)
                  : "",
         errc::moved, type_name_of(plane.system(), content, is_keyed ? 1 : 0)});
  }
}

} // namespace troupe
