#include <troupe/runtime/entity/mirror_guard.hpp>

#include <caf/detail/scope_guard.hpp>

#include <troupe/proto/view.pb.h>

namespace troupe {

using entities::mirror_result;

static_assert(static_cast<int>(mirror_guard::claim::any)
              == proto::MirrorGuard::Claim_MAX);

static thread_local mirror_guard* running_guard = nullptr;

mirror_guard::mirror_guard(const entities::mirror_header& header)
    : header_(header),
      before_(entities::mirror_checkpoints::from(header.checkpoints)),
      after_(before_) {
}

mirror_guard* mirror_guard::current() {
  return running_guard;
}

std::string mirror_guard::checkpoint(std::string_view destination) const {
  auto found = before_.all.find(destination);
  return found == before_.all.end() ? "" : found->second;
}

void mirror_guard::set_checkpoint(std::string_view destination,
                                  std::string value) {
  constexpr std::size_t bytes_max = 4096, destinations_max = 64;
  if (destination.size() + value.size() > bytes_max)
    throw std::length_error{"a mirror's checkpoint may have at most 4 KiB"};
  if (after_.all.size() == destinations_max
      && !after_.all.contains(destination))
    after_.all.erase(after_.all.begin());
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
    guard.after_.all.clear();
    result = result_text(mirror_result::behind);
  }
  if (guard.after_.all == guard.before_.all)
    return result;
  return result_text(mirror_result::checkpoints,
                     entities::joined_fields(guard.after_.text()) + result);
}

} // namespace troupe
