#pragma once

#include <troupe/runtime/management/fields.hpp>

/// Messages about the streams that feed regions.
namespace troupe::management {

inline constexpr std::string_view feed_states[] = {"reading", "paused",
                                                   "waiting", "unknown"};

struct failing_message {
  TROUPE_MESSAGE(failing_message, "FailingMessage");
  TROUPE_FIELD(partition_id, partition){};
  TROUPE_FIELD(std::uint64_t, number){};
  TROUPE_FIELD(std::uint32_t, tries){};
  TROUPE_FIELD(std::string, why){};
};

struct feed_progress {
  TROUPE_MESSAGE(feed_progress, "FeedProgress");
  TROUPE_FIELD(std::string, reader, .if_default = null){}; // a node
  TROUPE_FIELD(std::uint64_t, position){};
  TROUPE_FIELD(std::uint64_t, lag){};
  TROUPE_FIELD(std::uint64_t, last){};
  TROUPE_FIELD(std::optional<double>, oldest_s, .if_default = null){};
  TROUPE_FIELD(std::uint32_t, behind){};
  TROUPE_FIELD(std::vector<failing_message>, failing){};
};

struct feed_view {
  TROUPE_MESSAGE(feed_view, "Feed");
  TROUPE_FIELD(std::string, region){};
  TROUPE_FIELD(std::string, stream){};
  TROUPE_FIELD(std::string, state, .values = feed_states){};
  TROUPE_FIELD(std::string, why, .if_default = null){};
  TROUPE_FIELD(std::optional<feed_progress>, progress, .is_inline = true){};
};

struct feed_list {
  TROUPE_MESSAGE(feed_list, "FeedList");
  TROUPE_FIELD(std::vector<feed_view>, feeds){};
};

} // namespace troupe::management
