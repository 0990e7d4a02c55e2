#pragma once

#include <troupe/cluster/feed/types.hpp>
#include <troupe/proto/feed.pb.h>

namespace troupe {

proto::FeedRecord to_proto(const feed::record& from);
feed::record read_record(const proto::FeedRecord& from);

} // namespace troupe
