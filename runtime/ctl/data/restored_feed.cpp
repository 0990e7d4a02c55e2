#include <troupe/runtime/ctl/data/restored_feed.hpp>

#include <thread>

#include <troupe/proto/keep.pb.h>
#include <troupe/runtime/ctl/output/table.hpp>

namespace troupe::ctl {

restored_feed::restored_feed(feed::reader_region name, std::string& state)
    : name_(std::move(name)) {
  proto::KeptState kept;
  bool is_valid =
      kept.ParseFromString(state) && record_.ParseFromString(kept.saved());
  for (auto& entry : kept.events())
    for (auto& event : entry.events())
      is_valid = is_valid && record_.ParseFromString(event.data());
  if (!is_valid)
    throw failure{exit_code::refused,
                  "the region " + name_.name() + " holds no feed position"};
  auto paused = record_;
  paused.set_paused(true);
  kept.set_saved(paused.SerializeAsString());
  kept.clear_events();
  state = kept.SerializeAsString();
}

// The reader needs a moment to look at its stream.
std::string restored_feed::describe_range(session& with) const {
  auto first = record_.position() + 1;
  for (auto& late : record_.behind())
    first = std::min(first, late.from());
  for (int attempt = 0; attempt < 25; ++attempt) {
    auto feeds = with.get("/v1/feeds");
    for (auto& one : rows_of(feeds, "feeds"))
      if (text_of(one, "region") == name_.region
          && text_of(one, "stream") == name_.stream
          && number_of(one, "last") >= first)
        return "messages " + std::to_string(first) + " to "
               + text_of(one, "last");
    std::this_thread::sleep_for(std::chrono::milliseconds{200});
  }
  return "any messages from " + std::to_string(first) + " on";
}

std::string restored_feed::notice(session& with) const {
  auto arguments = name_.region + ' ' + name_.stream;
  return "the feed from " + name_.stream + " to " + name_.region
         + " is paused: " + describe_range(with)
         + " would run again, and any output would be published again"
         + "; to run them: troupectl feed resume " + arguments
         + "; to skip them, first: troupectl feed seek " + arguments + " end";
}

} // namespace troupe::ctl
