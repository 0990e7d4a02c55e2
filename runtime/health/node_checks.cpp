#include <troupe/runtime/health/node_checks.hpp>

#include <troupe/cluster/feed/types.hpp>
#include <troupe/cluster/text.hpp>
#include <troupe/runtime/support/disk_space.hpp>

namespace troupe::health {

void check_feed(const feed_state& feed, problems& found) {
  auto region = for_people(feed.region);
  if (!feed.error.empty())
    add<feed_unreadable>(found, feed.stream, region, for_people(feed.error));
  if (feed.is_paused)
    add<feed_paused>(found, feed.stream, region);
  if (feed.blocking.empty())
    return;
  auto first = std::ranges::min(feed.blocking, {}, &failing_message::number);
  auto count = feed.blocking.size();
  bool is_batch = count > 1 && first.tries > 0 && feed.last > first.number;
  auto error = for_people(first.why);
  add<feed_blocked>(found, feed.stream, region, count, first.number, error,
                    first.tries == 0 ? feed::if_silent
                    : is_batch ? "fix the failure, or skip all failing messages"
                               : "fix the failure, or skip the message",
                    std::to_string(first.number)
                        + (is_batch ? '-' + std::to_string(feed.last) : ""));
  quoting(found.back(), error, feed.region);
}

// Issuers usually renew while a third of the lifetime or more is left.
void check_certificate(const std::string& node, certificate_use use,
                       tls::validity period, tls::date now, problems& found) {
  auto has_less_than = [&](std::chrono::seconds limit, int parts) {
    return period.ends - now
           <= std::min(limit, (period.ends - period.begins) / parts);
  };
  bool is_http = use == certificate_use::http;
  auto* which = is_http ? "HTTP certificate" : "certificate";
  auto* files =
      is_http ? "http.cert and http.key"
              : "tls.cert and tls.key, and update tls.ca if the CA is expiring";
  auto end = tls::to_string(period.ends);
  if (now >= period.ends)
    add<certificate_expired>(found, which, node, end,
                             is_http ? "clients" : "other nodes", files);
  else if (has_less_than(std::chrono::days{14}, 6))
    add<certificate_expiring>(found, which, node, end, files).urgent =
        has_less_than(std::chrono::days{1}, 24);
}

void check_backup(std::optional<boot_time> age, boot_time age_max,
                  problems& found) {
  bool is_required = age_max.count() > 0;
  auto minutes = age.value_or(boot_time{}) / std::chrono::minutes{1};
  if (age && is_required && age > age_max)
    add<backup_overdue>(found, minutes / 60, minutes % 60);
  else if (age)
    add<last_backup>(found, minutes / 60, minutes % 60);
  else if (is_required)
    add<no_backup>(found);
}

problems check_disk_speed(const std::string& node, const std::string& directory,
                          boot_time waiting_for, bool is_slow) {
  problems found;
  if (waiting_for >= std::chrono::seconds{2})
    add<disk_hangs>(found, node, seconds_of(waiting_for), directory);
  if (is_slow)
    add<disk_slow>(found, node);
  return found;
}

problems disk_space_check::operator()(const std::string& node,
                                      const std::string& directory,
                                      std::uint64_t free_bytes,
                                      bool is_starved) {
  bool is_full = free_bytes < disk_space::enough_bytes;
  was_full_ = is_starved && (was_full_ || is_full);
  if (!is_full && (!is_starved || was_full_))
    return {};
  auto found = make<disk_space_low>(node);
  auto free =
      std::to_string(free_bytes >> 20) + " MiB are free in " + directory;
  found.log_detail = is_full ? "only " + free
                             : "the log cannot allocate space, though " + free
                                   + ", perhaps because of a quota";
  return {found};
}

} // namespace troupe::health
