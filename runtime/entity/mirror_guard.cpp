#include <troupe/runtime/entity/mirror_guard.hpp>

#include <caf/detail/scope_guard.hpp>

namespace troupe {

using entities::mirror_result;

static thread_local mirror_guard* running_guard = nullptr;

mirror_guard::mirror_guard(const entities::mirror_header& header)
    : header_(header),
      before_(entities::mirror_checkpoints::from(header.checkpoints)),
      after_(before_) {
}

mirror_guard* mirror_guard::current() {
  return running_guard;
}

std::string mirror_guard::checkpoint(std::string_view destination) {
  if (auto found = before_.all.find(destination); found != before_.all.end())
    return found->second;
  if (before_.all.empty())
    return {};
  set_checkpoint(destination, {}); // or the reload would never get past this
  throw destination_behind{};
}

void mirror_guard::set_checkpoint(std::string_view destination,
                                  std::string value) {
  constexpr std::size_t bytes_max = 4096, destinations_max = 64;
  if (destination.size() + value.size() > bytes_max
      || (after_.all.size() == destinations_max
          && !after_.all.contains(destination)))
    throw std::length_error{"a mirror may have 64 checkpoints of 4 KiB"};
  after_.all[std::string{destination}] = std::move(value);
}

std::string mirror_guard::run(const entities::mirror_header& header,
                              const std::function<std::string()>& call) {
  mirror_guard guard{header};
  running_guard = header.owner.empty() ? nullptr : &guard;
  auto end = caf::detail::make_scope_guard([] { running_guard = nullptr; });
  std::string result;
  try {
    result = call();
  } catch (const row_refused& error) {
    return result_text(mirror_result::refused, error.what());
  } catch (const destination_taken& error) {
    return result_text(mirror_result::taken, error.what());
  } catch (const destination_behind&) {
    guard.after_.reset();
    result = result_text(mirror_result::behind);
  }
  if (guard.after_.all == guard.before_.all)
    return result;
  return result_text(mirror_result::checkpoints,
                     entities::joined_fields(guard.after_.text()) + result);
}

} // namespace troupe
