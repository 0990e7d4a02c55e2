#include <troupe/nats/queue_reader.hpp>

#include <algorithm>
#include <utility>

#include <troupe/actors/plain_actor.hpp>
#include <troupe/actors/plane/data_plane.hpp>
#include <troupe/actors/plane/endpoint/ask_sink.hpp>
#include <troupe/actors/plane/message/wire_element.hpp>
#include <troupe/cluster/feed/types.hpp>
#include <troupe/runtime/logger.hpp>

namespace troupe::nats {

using namespace std::chrono_literals;

static constexpr auto tick = caf::atom("tick");

queue_reader::lines::lines(feed_source what)
    : what_(std::make_shared<const feed_source>(std::move(what))),
      twins_(*what_),
      worker_([this] { watch(); }) {
}

void queue_reader::lines::watch() {
  auto why = what_->by->wait(0ms);
  // The library subscribes again by itself when it is connected.
  auto twin = why.empty() ? twins_.look() : std::string{};
  why += twin;
  if (why.empty() && std::ranges::any_of(all_, &queue_line::is_denied))
    why = "NATS does not allow this program's user to subscribe to '"
          + what_->pattern.filter() + "'";
  std::unique_lock guard{mutex_};
  bool news = std::exchange(trouble_, why) != why;
  guard.unlock();
  if (news)
    logger().warn("'{}' is {}", what_->options.subject,
                  why.empty() ? "being received again"
                              : "not being received on this node: " + why);
  for (auto& one : all_)
    if (twin.empty())
      one->look();
    else
      one->pause();
}

std::string queue_reader::lines::trouble() {
  std::lock_guard guard{mutex_};
  return trouble_;
}

std::shared_ptr<queue_line>
queue_reader::lines::begin(caf::weak_actor_ptr for_whom) {
  auto one = std::make_shared<queue_line>(what_, std::move(for_whom));
  worker_.post([this, one] {
    all_.push_back(one);
    watch();
  });
  return one;
}

void queue_reader::lines::end(std::shared_ptr<queue_line> one) {
  one->silence();
  worker_.post([this, one = std::move(one)] {
    one->end();
    std::erase(all_, one);
  });
}

queue_reader::queue_reader(caf::actor_config& cfg, partition_context context,
                           std::shared_ptr<lines> all, caf::actor to)
    : partition(cfg, context),
      plane_(*context.region->plane),
      all_(std::move(all)),
      to_(std::move(to)) {
}

caf::behavior queue_reader::make_behavior() {
  on_start([this](troupe::epoch) {
    line_ = all_->begin(caf::weak_actor_ptr{ctrl()});
    report(true);
  });
  before_stop([this] {
    all_->end(line_);
    pass_on();
    report(false);
  });
  return {[this](caf::atom_value what) {
    if (what == tick)
      report(true);
    else
      pass_on();
  }};
}

// One that is killed does not stop, and NATS would go on giving it its share.
void queue_reader::on_exit() {
  if (line_)
    all_->end(line_);
}

// Each second, for health and metrics.
void queue_reader::report(bool reads_here) {
  feed_report out;
  out.region = all_->what().region;
  out.stream = all_->what().options.subject;
  out.reads_here = reads_here;
  out.trouble = all_->trouble();
  plane_.listener().feed_reported(out);
  if (reads_here)
    delayed_send(this, 1s, tick);
}

void queue_reader::pass_on() {
  if (!line_)
    return;
  auto& sys = home_system();
  for (auto& one : line_->take()) {
    auto what = wire_element::make(sys, one.key, one.payload);
    if (const auto* wrong = static_cast<wire_element&>(*what).read()) {
      if (!one.reply.empty())
        line_->answer(one.reply, caf::make_message(*wrong));
      continue;
    }
    if (!one.reply.empty()) {
      what->sender = make_plain_actor<ask_sink>(
          sys, node_id{},
          [line = line_, to = std::move(one.reply)](const traced_answer& got) {
            line->answer(to, got.content);
          });
      what->mid = caf::make_message_id(1);
    }
    trace_scope scope{one.trace};
    auto& from = all_->what();
    if (from.only && from.pattern.has_partition()) // whatever the key is
      plane_.sender().accept_at(*plane_.find(from.region), *from.only,
                                std::move(what), context());
    else
      to_->enqueue(std::move(what), context());
  }
}

} // namespace troupe::nats
