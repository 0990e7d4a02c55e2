#include <troupe/actors/feed/feed_reader.hpp>

#include <algorithm>
#include <mutex>
#include <utility>
#include <variant>

#include <caf/make_actor.hpp>
#include <caf/monitorable_actor.hpp>
#include <caf/send.hpp>

#include <troupe/actors/error.hpp>
#include <troupe/actors/feed/feed_record.hpp>
#include <troupe/actors/payload/protobuf_inspect.hpp>
#include <troupe/actors/plane/data_plane.hpp>
#include <troupe/actors/plane/message/wire_element.hpp>
#include <troupe/actors/router/router.hpp>

namespace troupe {

using namespace std::chrono_literals;
using feed::lane;

namespace {

constexpr auto news = caf::atom("feed-news");
constexpr auto tick = caf::atom("feed-tick");
constexpr auto tick_each = 50ms;
constexpr boot_time record_each = 1s;

constexpr int partition_bits = 20;
static_assert(partitions_max == 1u << partition_bits);

// An error that is the message's own, or its handler's: others pass.
bool is_failure(const caf::error& x) {
  switch (code_of(x)) {
  case errc::none: // the user's
  case errc::handler_failed:
  case errc::rejected:
  case errc::malformed_message:
  case errc::unknown_type:
  case errc::key_too_long:
  case errc::message_too_large:
  case errc::invalid_setting:
    return true;
  case errc::conflict:
    return !text_of(x).ends_with(of_an_old_series);
  default:
    return false;
  }
}

// Of a process that runs one partition alone: its subject says which, whatever
// the key is.
bool goes_by_number(const feed_setup& setup, const region_plane& to) {
  return setup.numbered && to.only != region_plane::any_partition;
}

// People should look at it.
bool is_held(const feed::failure& what, const feed_setup& setup) {
  return what.tries == 0 || what.tries >= setup.settings.tries;
}

} // namespace

/// What has happened since the reader looked last. One message wakes it for all
/// of that.
class feed_reader::inbox {
public:
  struct arrival {
    std::vector<feed::item> items;
    std::uint64_t more;
  };
  struct spent {};
  struct backlog {
    std::uint64_t unread;
    std::uint64_t last;
  };
  struct event {
    lane by;
    std::uint32_t turn;
    std::variant<feed::found_stream, arrival, spent, backlog, std::string> what;
  };
  struct answer {
    std::uint32_t beginning; // of the reader, that has asked
    partition_id partition;
    std::uint32_t attempt;
    caf::error why; // none: it is done
  };
  struct content {
    std::vector<event> events;
    std::vector<answer> answers;
  };

  explicit inbox(caf::weak_actor_ptr reader) : reader_(std::move(reader)) {}

  void put(event what) {
    std::unique_lock guard{mutex_};
    all_.events.push_back(std::move(what));
    wake(std::move(guard));
  }
  void put(answer what) {
    std::unique_lock guard{mutex_};
    all_.answers.push_back(std::move(what));
    wake(std::move(guard));
  }
  content take() {
    std::lock_guard guard{mutex_};
    woken_ = false;
    return std::exchange(all_, {});
  }

private:
  void wake(std::unique_lock<std::mutex> guard) {
    bool woken = std::exchange(woken_, true);
    guard.unlock();
    if (!woken)
      if (auto to = caf::actor_cast<caf::actor>(reader_))
        caf::anon_send(to, news);
  }

  std::mutex mutex_;
  content all_;
  bool woken_ = false;
  caf::weak_actor_ptr reader_;
};

/// Who asks the partitions, as far as these know.
class feed_reader::answers final : public caf::monitorable_actor {
public:
  answers(caf::actor_config& cfg, std::shared_ptr<inbox> to,
          std::uint32_t beginning)
      : monitorable_actor(cfg), to_(std::move(to)), beginning_(beginning) {}

  using caf::abstract_actor::enqueue;
  void enqueue(caf::mailbox_element_ptr what, caf::execution_unit*) override {
    if (!what->mid.is_response())
      return;
    auto id = what->mid.request_id().integer_value();
    auto& content = what->content();
    inbox::answer out{beginning_,
                      static_cast<partition_id>(id % partitions_max),
                      static_cast<std::uint32_t>(id >> partition_bits),
                      {}};
    if (content.size() == 1 && content.match_element<caf::error>(0))
      out.why = content.get_as<caf::error>(0);
    to_->put(std::move(out));
  }
  const char* name() const override { return "troupe.feed_answers"; }

private:
  std::shared_ptr<inbox> to_;
  const std::uint32_t beginning_;
};

class feed_reader::listener final : public stream_listener {
public:
  listener(std::shared_ptr<inbox> to, lane by, std::uint32_t turn)
      : to_(std::move(to)), by_(by), turn_(turn) {}

  void found(const feed::found_stream& what) override {
    to_->put(inbox::event{by_, turn_, what});
  }
  void came(std::vector<feed::item> what, std::uint64_t more) override {
    to_->put(inbox::event{by_, turn_, inbox::arrival{std::move(what), more}});
  }
  void spent() override { to_->put(inbox::event{by_, turn_, inbox::spent{}}); }
  void backlog(std::uint64_t unread, std::uint64_t last) override {
    to_->put(inbox::event{by_, turn_, inbox::backlog{unread, last}});
  }
  void broke(std::string why) override {
    to_->put(inbox::event{by_, turn_, std::move(why)});
  }

private:
  std::shared_ptr<inbox> to_;
  lane by_;
  std::uint32_t turn_;
};

feed_reader::feed_reader(caf::actor_config& cfg, partition_context context,
                         feed_setup setup)
    : partition(cfg, context),
      plane_(*context.region->plane),
      setup_(std::move(setup)) {
}

caf::behavior feed_reader::make_behavior() {
  inbox_ = std::make_shared<inbox>(caf::weak_actor_ptr{ctrl()});
  on_event([this](const std::string&, const proto::FeedRecord& what) {
    recorded_ = read_record(what);
  });
  on_load([this](std::string_view saved) {
    proto::FeedRecord what;
    if (!what.ParseFromArray(saved.data(), static_cast<int>(saved.size())))
      throw std::runtime_error{"what the feed has recorded makes no sense"};
    recorded_ = read_record(what);
  });
  on_save([this] {
    return to_proto(core_ ? core_->now_at() : recorded_).SerializeAsString();
  });
  on_start([this](troupe::epoch) { begin(); });
  before_stop([this] {
    core_->stop();
    report(false);
    if (core_->now_at() != recorded_ && !write_record(core_->now_at()))
      tell("stopped without recording its offset: the disk is full");
  });
  return {
      [this](caf::atom_value what, std::uint32_t beginning) {
        if (what != tick || beginning != beginnings_)
          return;
        if (to_->layout() != setup_.settings.layout()) {
          core_->stop();
          return begin();
        }
        super::delayed_send(this, tick_each, tick, beginning);
        core_->send_at_once(at_once());
        core_->tick(plane_.now());
        look_for_new_actors();
        record_losses();
        record_now();
      },
      [this](caf::atom_value) { take_inbox(); },
      [this](const std::string&, const proto::GetFeed&) { return status(); },
      [this](const std::string&,
             const proto::RetryFeed& what) -> caf::result<proto::FeedStatus> {
        if (!core_->retry(what.partition(), plane_.now()))
          return make_error(errc::conflict, "no message is failing there");
        return status();
      },
      [this](const std::string&,
             const proto::SkipFeed& what) -> caf::result<proto::FeedStatus> {
        if (!core_->skip(what.partition(), what.number(), plane_.now()))
          return make_error(errc::conflict,
                            "that message is not failing there");
        tell_done();
        recorded_at_ = {};
        record_now();
        return status();
      },
      [this](const std::string&, const proto::ControlFeed& command)
          -> caf::result<proto::FeedStatus> {
        if (auto error = control(command))
          return error;
        tell_done();
        report(true);
        return status();
      },
  };
}

// The record is written first, so that a full disk refuses the whole command.
caf::error feed_reader::control(const proto::ControlFeed& command) {
  auto next = core_->now_at();
  auto& range = command.skip_failing();
  if (command.has_seek()) {
    auto moved =
        core_->seek(command.seek().number(), command.seek().reprocess());
    if (!moved)
      return make_error(errc::conflict, moved.error());
    next = *moved;
  } else if (command.has_skip_failing()) {
    next.controls.skip_first = range.first();
    next.controls.skip_last = range.last();
  } else {
    next.controls.paused = command.paused();
  }
  if (!write_record(next))
    return make_error(errc::overloaded, "the reader's disk is full");
  if (command.has_seek()) {
    tell("continues with message " + std::to_string(next.position + 1));
    core_->stop();
    core_.reset();
    begin();
  } else if (command.has_skip_failing()) {
    tell("skips the failing messages from " + std::to_string(range.first())
         + " to " + std::to_string(range.last()));
    core_->skip_failing(range.first(), range.last(), plane_.now());
  } else {
    tell(command.paused() ? "is paused" : "is resumed");
    core_->set_paused(command.paused(), plane_.now());
  }
  return {};
}

void feed_reader::begin() {
  to_ = plane_.find(setup_.region);
  if (!to_)
    throw std::runtime_error{"this node does not know the region '"
                             + setup_.region + "' that the feed is for"};
  auto layout = to_->layout();
  setup_.settings.partitions = layout.count;
  setup_.settings.base = layout.base;
  setup_.settings.sets_aside = static_cast<bool>(setup_.from.set_aside);
  setup_.settings.replays = setup_.replays;
  setup_.settings.single_partition = to_->only != region_plane::any_partition;
  if (core_)
    recorded_ = core_->now_at();
  core_.emplace(setup_.settings, recorded_,
                static_cast<feed::reader_ports&>(*this));
  records_ = false;
  auto& sys = home_system();
  caf::actor_config cfg;
  answers_ = caf::make_actor<answers, caf::strong_actor_ptr>(
      sys.next_actor_id(), sys.node(), &sys, cfg, inbox_, ++beginnings_);
  core_->start(plane_.now());
  if (setup_.replays)
    actors_.assign(setup_.settings.partitions, {});
  next_looked_at_ = 0;
  super::delayed_send(this, tick_each, tick, beginnings_);
}

// What is on its way when an owner is lost runs again: in a durable region that
// changes nothing, others are to do one message twice at most.
std::uint32_t feed_reader::at_once() const {
  return to_->durable ? 64 : 1;
}

// Some with each tick, as there may be a million.
void feed_reader::look_for_new_actors() {
  constexpr std::size_t with_each_tick = 4096;
  for (auto n = std::min(actors_.size(), with_each_tick); n > 0; --n) {
    auto p = next_looked_at_;
    next_looked_at_ = (p + 1) % static_cast<partition_id>(actors_.size());
    auto now = to_->running_epoch(p);
    if (now && std::exchange(actors_[p], now) != now)
      core_->began(p, plane_.now());
  }
}

void feed_reader::take_inbox() {
  auto all = inbox_->take();
  if (!core_)
    return;
  auto now = plane_.now();
  auto layout = setup_.settings.layout();
  for (auto& [beginning, p, attempt, why] : all.answers) {
    if (beginning != beginnings_)
      continue; // the core that had asked is gone
    auto became = !why                                 ? feed::outcome::done
                  : code_of(why) == errc::needs_replay ? feed::outcome::forgot
                  : code_of(why) == errc::rejected     ? feed::outcome::rejected
                  : is_failure(why)                    ? feed::outcome::failed
                                    : feed::outcome::unreachable;
    done_ += became == feed::outcome::done;
    failed_ += why && is_failure(why);
    auto render = [this, &of = why] { return home_system().render(of); };
    core_->answered(p, attempt, became, why ? in_words(render) : std::string{},
                    now);
  }
  for (auto& [by, turn, what] : all.events) {
    if (turn != ways_[static_cast<std::size_t>(by)].turn)
      continue;
    if (auto* found = std::get_if<feed::found_stream>(&what)) {
      found->partly |= to_->only != region_plane::any_partition;
      core_->found(by, *found, now);
    } else if (auto* waiting = std::get_if<inbox::backlog>(&what)) {
      if (by == lane::main)
        core_->set_backlog(waiting->unread, waiting->last);
    } else if (auto* came = std::get_if<inbox::arrival>(&what)) {
      auto only = to_->only.load(std::memory_order_relaxed);
      for (auto& one : came->items)
        one.partition = goes_by_number(setup_, *to_)
                            ? only
                            : layout.partition_for(one.key());
      if (only != region_plane::any_partition) // others run the rest
        std::erase_if(came->items,
                      [&](auto& one) { return one.partition != only; });
      if (by == lane::main)
        core_->set_backlog(came->more, 0);
      core_->came(by, came->items, now);
    } else if (auto* why = std::get_if<std::string>(&what)) {
      core_->broke(by, std::move(*why), now);
    } else {
      core_->spent(by);
    }
  }
  tell_done();
  record_losses();
}

void feed_reader::record_losses() {
  if (records_ || !core_->needs_record() || !write_record(core_->now_at()))
    return;
  records_ = true;
  when_kept([this, turn = beginnings_, losses = core_->losses()] {
    if (turn != beginnings_)
      return;
    records_ = false;
    core_->recorded(losses);
    record_losses();
  });
}

void feed_reader::tell_done() {
  if (auto& reading = ways_[0].reading; reading && !forget_.empty())
    reading->done(std::exchange(forget_, {}));
}

// Once a second, what has changed; and why nothing does.
void feed_reader::record_now() {
  auto now = plane_.now();
  if (now - recorded_at_ < record_each)
    return;
  recorded_at_ = now;
  report(true);
  if (core_->trouble() != told_) {
    told_ = core_->trouble();
    tell(told_.empty() ? "is readable again" : "cannot be read: " + told_);
  }
  auto next = core_->now_at();
  if (next != recorded_)
    write_record(next);
}

// False: the disk has no room. It reads on: an old record costs repetition.
bool feed_reader::write_record(const feed::record& next) {
  try {
    persist({}, to_proto(next));
    recorded_ = next;
    return true;
  } catch (const refusal_thrown&) {
    return false;
  }
}

void feed_reader::report(bool reads_here) {
  feed_report out{.region = setup_.region,
                  .stream = setup_.from.name,
                  .reads_here = reads_here,
                  .trouble = core_->trouble(),
                  .lag = core_->lag(),
                  .open_since =
                      core_->lag() > 0 ? core_->now_at().open_since : 0,
                  .behind = core_->behind(),
                  .held = core_->failures(plane_.now()),
                  .done = std::exchange(done_, 0),
                  .failed = std::exchange(failed_, 0),
                  .missed = std::exchange(missed_, 0),
                  .paused = core_->is_paused(),
                  .last = core_->last()};
  std::erase_if(out.held,
                [&](const feed::failure& x) { return !is_held(x, setup_); });
  plane_.listener().feed_reported(out);
}

proto::FeedStatus feed_reader::status() {
  proto::FeedStatus out;
  out.set_region(setup_.region);
  out.set_stream(setup_.from.name);
  out.set_trouble(core_->trouble());
  auto now = core_->now_at();
  out.set_position(now.position);
  out.set_paused(core_->is_paused());
  out.set_last(core_->last());
  out.set_lag(core_->lag());
  out.set_open_since(core_->lag() > 0 ? now.open_since : 0);
  out.set_behind(static_cast<std::uint32_t>(core_->behind()));
  for (auto& one : core_->failures(plane_.now())) {
    auto& to = *out.add_failing();
    to.set_partition(one.partition);
    to.set_number(one.number);
    to.set_tries(one.tries);
    to.set_why(one.why);
    to.set_held(is_held(one, setup_));
  }
  return out;
}

void feed_reader::tell(const std::string& what) const {
  if (setup_.tell)
    setup_.tell("stream '" + setup_.from.name + "' for region '" + setup_.region
                + "' " + what);
}

// -- what the core wants done -------------------------------------------------

void feed_reader::look(lane by, std::uint64_t witness) {
  auto& w = ways_[static_cast<std::size_t>(by)];
  w.reading.reset();
  w.reading = setup_.from.open(
      home_system(), witness, std::make_shared<listener>(inbox_, by, ++w.turn));
}

void feed_reader::read(lane by, const feed::beginning& from) {
  ways_[static_cast<std::size_t>(by)].reading->read(from);
}

void feed_reader::ask(lane by, std::size_t messages, std::size_t bytes) {
  ways_[static_cast<std::size_t>(by)].reading->ask(messages, bytes);
}

void feed_reader::close(lane by) {
  auto& w = ways_[static_cast<std::size_t>(by)];
  ++w.turn;
  w.reading.reset();
}

void feed_reader::send(const feed::item& what, std::uint32_t attempt) {
  auto mid = caf::make_message_id(std::uint64_t{attempt} << partition_bits
                                  | what.partition);
  stream_place place{setup_.from.name,  core_->series(),
                     what.number,       setup_.replays && !what.first,
                     what.after,        what.stored,
                     what.after_stored, core_->resets_offsets()};
  place.diverts = setup_.settings.sets_aside;
  if (setup_.settings.base > 0)
    place.modulus = setup_.settings.layout().modulus_of(what.partition);
  if (what.number == 0) { // its place is all that counts
    plane_.sender().accept_at(*to_, what.partition, std::move(place),
                              caf::make_mailbox_element(answers_, mid, {},
                                                        std::string{},
                                                        std::string{}));
    return;
  }
  trace_scope scope{what.trace};
  auto element = wire_element::make(home_system(), what.key(), what.payload());
  element->sender = answers_;
  element->mid = mid;
  if (place.modulus > 0 || goes_by_number(setup_, *to_))
    plane_.sender().accept_at(*to_, what.partition, std::move(place),
                              std::move(element));
  else
    plane_.sender().accept(*to_, std::move(place), std::move(element));
}

void feed_reader::missed(std::uint64_t from, std::uint64_t upto, bool surely) {
  auto which = std::to_string(from) + " to " + std::to_string(upto);
  missed_ += surely ? upto - from + 1 : 0;
  // A feed that lags behind the stream's limit misses some with each request.
  auto& next = surely ? tell_lost_at_ : tell_perhaps_at_;
  if (plane_.now() < next)
    return;
  next = plane_.now() + std::chrono::seconds{10};
  tell(surely ? "has lost its messages " + which + " before they were read"
              : "has no messages " + which
                    + " any more: some may have been unread messages for this "
                      "feed");
}

void feed_reader::began_anew() {
  tell(std::string{"was recreated or restored: pending messages that it no "
                   "longer contains are lost"}
       + (core_->reads_queue()
              ? ", and processed messages that it still contains will run again"
              : ""));
}

void feed_reader::set_aside(const feed::item& what, std::uint32_t attempt,
                            std::uint32_t tries, const std::string& why) {
  if (tries == setup_.settings.tries) // else it was told
    tell("sets message " + std::to_string(what.number) + " of partition "
         + std::to_string(what.partition) + " aside after it failed "
         + std::to_string(tries) + " times: " + why);
  setup_.from.set_aside(
      what.number, why,
      [to = inbox_, beginning = beginnings_, p = what.partition,
       attempt](const std::string& trouble) {
        to->put(inbox::answer{
            beginning, p, attempt,
            trouble.empty()
                ? caf::error{}
                : make_error(errc::overloaded,
                             "it cannot be set aside: " + trouble)});
      });
}

void feed_reader::fails(const feed::item& what, std::uint32_t tries,
                        const std::string& why) {
  tell("waits for message " + std::to_string(what.number) + " in partition "
       + std::to_string(what.partition)
       + (tries == 0
              ? ", which has had no response; " + std::string{feed::if_silent}
              : ", which has failed " + std::to_string(tries) + " times: " + why
                    + "; to continue without it")
       + ": troupectl feed skip " + setup_.region + ' ' + setup_.from.name + ' '
       + std::to_string(what.number));
}

} // namespace troupe
