#include <troupe/cluster/entity/objects/object_changes.hpp>

namespace troupe::entities {

void object_changes::begin() {
  constexpr std::size_t kept_bytes_max = 4096;
  used_ = nullptr;
  replacements_.clear();
  is_erased_ = is_applying_ = refuses_events = false;
  events_.bytes.clear();
  if (events_.bytes.capacity() > kept_bytes_max)
    events_.bytes.shrink_to_fit();
  first_event_at_.reset();
}

object& object_changes::get() {
  if (std::exchange(is_erased_, false))
    replacements_.push_back(keeper_.make_object());
  if (!replacements_.empty())
    return *replacements_.back();
  if (!used_)
    used_ = &keeper_.use(key_);
  return *used_->value;
}

void object_changes::erase() {
  is_erased_ = true;
  events_.bytes.clear();
}

void object_changes::check() const {
  if (is_applying_)
    throw std::logic_error{"an apply has thrown, so its handler cannot commit"};
}

void object_changes::end_handler() {
  check();
  if (auto began = std::exchange(first_event_at_, std::nullopt); began && used_)
    used_->time_ahead += environment_.read_clock() - *began;
}

void object_changes::begin_event(std::string_view type,
                                 std::string_view event) {
  check();
  if (!data_.has(capability::objects))
    throw handler_refusal{{errc::conflict, objects_need_level, {}}};
  if (refuses_events)
    throw handler_refusal{limit_exceeded(errc::overloaded,
                                         "the entity's partition",
                                         data_.bytes(), data_.bytes_max())};
  output_bytes_ += type.size() + event.size();
  check_limit(errc::message_too_large, "the output of the handler",
              output_bytes_, output_bytes_max);
  if (!first_event_at_)
    first_event_at_ = environment_.read_clock();
  events_.add(type, event);
  if (replacements_.empty())
    used_->is_ahead = true;
  is_applying_ = true;
}

// The next handler loads what replaces an erased object.
void object_changes::commit(bool erases) {
  used_ = nullptr;
  if (erases)
    keeper_.erase(key_);
  if (!events_.bytes.empty())
    keeper_.commit(key_, events_.bytes);
}

} // namespace troupe::entities
