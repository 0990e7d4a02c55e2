#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <vector>

#include <troupe/cluster/map/reader_region.hpp>
#include <troupe/proto/feed.pb.h>
#include <troupe/runtime/http/api/api_backend.hpp>

namespace troupe::http {

/// What the reader of a stream says of itself.
struct reader_status {
  std::string node; // where it runs
  proto::FeedStatus now;
};

struct feed_row {
  feed::reader_region of;
  result<reader_status> said; // an error: it does not answer
};

/// Sends it to the stream's reader, which is a partition as any other.
void ask_reader(api_backend& backend, const feed::reader_region& of,
                const google::protobuf::Message& what,
                std::chrono::milliseconds timeout,
                callback<reader_status> done);

/// Asks those of all streams. False: there is none, and `done` is not called.
bool ask_readers(api_backend& backend, std::chrono::milliseconds timeout,
                 std::function<void(std::vector<feed_row>)> done);

} // namespace troupe::http
