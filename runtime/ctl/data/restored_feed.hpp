#pragma once

#include <troupe/cluster/map/reader_region.hpp>
#include <troupe/proto/feed.pb.h>
#include <troupe/runtime/ctl/client/session.hpp>

namespace troupe::ctl {

/// A feed in a backup. It is restored paused, because the original cluster may
/// have processed the messages after its position.
class restored_feed {
public:
  /// Reads the reader's KeptState, and adds the pause to it.
  restored_feed(feed::reader_region name, std::string& state);

  /// Names the messages that would run again, and the operator's choices.
  std::string notice(session& with) const;

private:
  std::string describe_range(session& with) const;

  feed::reader_region name_;
  proto::FeedRecord record_;
};

} // namespace troupe::ctl
