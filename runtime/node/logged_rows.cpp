#include <troupe/runtime/node/logged_rows.hpp>

#include <utility>

#include <troupe/runtime/logger.hpp>
#include <troupe/runtime/node/second_try.hpp>

namespace troupe {

std::vector<partition_key> logged_rows::partitions() const {
  return events_ ? events_->partitions() : std::vector<partition_key>{};
}

keep::row_name logged_rows::last(partition_key key) const {
  return events_ ? events_->last(key) : keep::row_name{};
}

keep::outline logged_rows::names(partition_key key) const {
  return events_ ? events_->names(key) : keep::outline{};
}

std::uint64_t logged_rows::bytes(partition_key key) const {
  return events_ ? events_->bytes(key) : 0;
}

std::optional<std::vector<std::string>>
logged_rows::behind(partition_key key, const std::vector<keep::row_name>& has,
                    std::uint64_t upto) const {
  if (!events_)
    return std::vector<std::string>{};
  auto found = events_->rows_behind(key, has, upto);
  std::lock_guard guard{damage_mutex_};
  if (found && damaged_.key == key && damaged_.has == has)
    damaged_ = {}; // it was a passing error
  if (found)
    return std::move(*found);
  damaged now{key, has, names(key).state_number(), found.error().what};
  if (now.why != damaged_.why)
    logger().error("a durable partition cannot be copied to another node: {}",
                   now.why);
  damaged_ = std::move(now);
  return std::nullopt;
}

std::string logged_rows::damage() const {
  std::lock_guard guard{damage_mutex_};
  auto has = names(damaged_.key);
  return has.last().number > 0 && has.state_number() == damaged_.state
             ? damaged_.why
             : std::string{};
}

void logged_rows::give_up_state(partition_key key) {
  if (events_)
    events_->give_up_state(key);
}

state_on_disk logged_rows::read(partition_key key) const {
  if (!events_)
    return {};
  auto found = with_second_try([&] { return events_->state(key); });
  if (!found)
    return {{}, found.error().what};
  if (!*found)
    return {};
  return {partition_state{
              true, std::make_shared<const std::string>(std::move(**found))},
          {}};
}

} // namespace troupe
