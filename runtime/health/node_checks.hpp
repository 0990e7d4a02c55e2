#pragma once

#include <troupe/cluster/map/settings.hpp>
#include <troupe/runtime/health/conditions.hpp>
#include <troupe/runtime/management/feeds.hpp>
#include <troupe/runtime/tls/certificate.hpp>

namespace troupe::health {

struct feed_state {
  std::string region;
  std::string stream;
  std::string error; // why it cannot be read
  bool is_paused = false;
  std::uint64_t last = 0; // the stream's newest sequence number
  std::vector<failing_message> blocking = {}; // no tries: it gets no reply
};
void check_feed(const feed_state& feed, problems& found);

enum class certificate_use { links, http };
/// Reports a certificate that should have been renewed by now.
void check_certificate(const std::string& node, certificate_use use,
                       tls::validity period, tls::date now, problems& found);

/// No `age`: there is no backup. An `age_max` of zero requires none.
void check_backup(std::optional<boot_time> age, boot_time age_max,
                  problems& found);

/// `waiting_for` is the age of the oldest read or write in progress.
problems check_disk_speed(const std::string& node, const std::string& directory,
                          boot_time waiting_for, bool is_slow);

class disk_space_check {
public:
  /// `is_starved`: the log could not allocate its next file.
  problems operator()(const std::string& node, const std::string& directory,
                      std::uint64_t free_bytes, bool is_starved);

private:
  /// That explains the starved log, which retries only when it needs a file.
  bool was_full_ = false;
};

} // namespace troupe::health
