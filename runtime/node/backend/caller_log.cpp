#include <troupe/runtime/node/backend/caller_log.hpp>

#include <utility>

#include <troupe/cluster/text.hpp>

namespace troupe {

std::optional<log_line> caller_log::add(const http::judgement& what,
                                        boot_time now) {
  auto who = what.who.empty()
                 ? what.address
                 : for_people(what.who, 200) + " at " + what.address;
  if (!what.refused)
    return log_line{spdlog::level::info, who + " asks for " + what.what};
  if (!said_.add(who, http::to_string(what.refused->code), now))
    return std::nullopt;
  std::lock_guard guard{mutex_};
  if (since_ == boot_time{0} || now - since_ >= complaints::pause) {
    since_ = now;
    told_ = 0;
  }
  if (++told_ > refusals_max) {
    ++left_out_;
    return std::nullopt;
  }
  auto more = std::exchange(left_out_, 0);
  return log_line{spdlog::level::warn,
                  "HTTP refuses " + who + " " + what.what + ": "
                      + for_people(what.refused->detail, 300)
                      + (more == 0 ? ""
                                   : "; and " + std::to_string(more)
                                         + " others since the last line")};
}

} // namespace troupe
