#include <troupe/runtime/testing/stream.hpp>

#include <algorithm>
#include <set>
#include <stdexcept>
#include <vector>

#include <troupe/actors/feed/feed_reader.hpp>
#include <troupe/actors/payload/payload.hpp>
#include <troupe/actors/payload/protobuf_inspect.hpp>
#include <troupe/cluster/map/reader_region.hpp>
#include <troupe/cluster/protobuf_compat.hpp>
#include <troupe/runtime/testing/cluster_impl.hpp>

namespace troupe::testing {

static void encode(caf::actor_system& sys, const caf::message& what,
                   std::string& to) {
  if (auto wrong = encode_payload(sys, what.content(), 0, to))
    throw std::logic_error{"this cannot be in a stream: " + wrong->text};
}

class stream::content {
public:
  class reading;

  struct message {
    std::string key;
    caf::message what;
    feed::stamp stored;
  };
  feed::stamp stored_at(std::uint64_t number) const {
    return all[number - 1].stored;
  }
  static constexpr feed::stamp created = 1'000'000;

  std::vector<message> all; // the first one has the number 1
  feed::stamp now = created;
  std::set<reading*> readings;
  bool is_put_back = false; // and no reader has looked at it since
};

/// What one reader has of it.
class stream::content::reading final : public stream_reading {
public:
  reading(std::shared_ptr<content> from, caf::actor_system& sys,
          std::uint64_t witness, std::shared_ptr<stream_listener> to)
      : from_(std::move(from)), sys_(sys), to_(std::move(to)) {
    from_->readings.insert(this);
    from_->is_put_back = false;
    feed::found_stream found{created, 1, from_->all.size(), {}};
    if (witness > 0 && witness <= found.last)
      found.witness = from_->stored_at(witness);
    to_->found(found);
  }
  ~reading() override { from_->readings.erase(this); }

  void read(const feed::beginning& from) override {
    next_ = std::max<std::uint64_t>(1, from.number);
    while (from.number == 0 && next_ <= from_->all.size()
           && from_->stored_at(next_) < from.time)
      ++next_;
  }
  void ask(std::size_t messages, std::size_t) override {
    room_ = messages;
    go_on();
  }
  void go_on() {
    if (auto last = from_->all.size(); room_ == 0)
      return to_->backlog(last + 1 - std::min(next_, last + 1), last);
    std::vector<feed::item> out;
    for (; room_ > 0 && next_ <= from_->all.size(); ++next_, --room_) {
      auto& [key, what, stored] = from_->all[next_ - 1];
      feed::item one{next_, stored, 0, static_cast<std::uint32_t>(key.size()),
                     key};
      encode(sys_, what, one.bytes);
      out.push_back(std::move(one));
    }
    if (!out.empty())
      to_->came(std::move(out), from_->all.size() + 1 - next_);
    if (room_ == 0)
      to_->spent();
  }
  void interrupt() {
    room_ = 0;
    to_->broke("it was interrupted");
  }

private:
  std::shared_ptr<content> from_;
  caf::actor_system& sys_;
  std::shared_ptr<stream_listener> to_;
  std::uint64_t next_ = 1;
  std::size_t room_ = 0;
};

stream::stream(cluster& in, const std::string& name, const region& to,
               bool replays)
    : in_(in), content_(std::make_shared<content>()), reader_([&] {
        feed_setup setup;
        setup.region = to.name();
        setup.replays = replays;
        setup.from = {name, [from = content_](
                                caf::actor_system& sys, std::uint64_t witness,
                                std::shared_ptr<stream_listener> out) {
                        return std::make_unique<content::reading>(
                            from, sys, witness, std::move(out));
                      }};
        return in.spawn_region<feed_reader>(
            feed::reader_region{to.name(), name}.name(),
            {.partitions = 1,
             .durability = durability::replicated,
             .disposable = true},
            setup);
      }()) {
}

std::uint64_t stream::add(std::string key, caf::message what) {
  for (std::size_t node = 0; node < in_.size(); ++node)
    if (std::string bytes; in_.running(node)) {
      encode(in_.system(node), what, bytes); // the reader could tell nobody
      break;
    }
  content_->all.push_back(
      {std::move(key), std::move(what), content_->now += 1000});
  for (auto* one : content_->readings)
    one->go_on();
  return content_->all.size();
}

void stream::interrupt() {
  for (auto* one : std::set{content_->readings})
    one->interrupt();
}

void stream::put_back(std::uint64_t last) {
  if (last < content_->all.size())
    content_->all.resize(last);
  content_->is_put_back = true;
  interrupt();
}

void stream::finish() {
  constexpr auto pause = std::chrono::milliseconds{10};
  auto& all = *in_.impl_;
  auto until = in_.now() + all.options_.patience;
  for (;; in_.run_for(pause)) {
    all.run_until([&] { return all.gate() != nullptr; }, {},
                  "the stream found no leader");
    auto by = all.index_of(all.gate()->core().config().self);
    bool knows = !content_->is_put_back; // else its position is of the old one
    auto asked = reader_.request(by, std::string{}, proto::GetFeed{});
    auto now =
        asked.ok() ? asked.get<proto::FeedStatus>() : proto::FeedStatus{};
    if (knows && asked.ok() && now.position() == content_->all.size()
        && now.behind() == 0)
      return;
    if (in_.now() >= until)
      throw timed_out{"not all " + std::to_string(content_->all.size())
                      + " messages of the stream were done within "
                      + to_text(all.options_.patience) + ": "
                      + (asked.ok() ? text_format_of(now) : asked.error())
                      + "\n" + all.picture()};
  }
}

} // namespace troupe::testing
