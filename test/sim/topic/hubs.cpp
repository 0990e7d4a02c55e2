// The subscribers' nodes, and the network.
#include "world.hpp"

#include <sstream>

namespace topic_sim {

constexpr topics::portion_limits portion{4, 1000};

void world::start_node(std::size_t index) {
  node_start id{node_id{index + 1}, incarnation{1}};
  if (auto& old = nodes_[index]) {
    old->has_crashed = true;
    id.started = incarnation{old->id.started.value + 1};
    after(random_.below(3000) * 1ms, [this, id = old->id] {
      ended_[id.node] = std::max(ended_[id.node], id.started);
    });
  }
  nodes_[index] = std::make_shared<node>(*this, id);
  for (int i = 0; i < 8; ++i)
    subscribe(*nodes_[index]);
}

void world::subscribe(node& on) {
  auto pace = !plan_.slow_readers || chance(70) ? time{}
              : chance(70) ? time{random_.below(2000) * 1ms}
                           : time::max();
  auto& one = on.readers.emplace_back(new reader{
      ++last_number_, "k" + std::to_string(random_.below(10)), pace});
  on.hub.add("region", one->key, one);
  send_requests(on);
}

void world::unsubscribe(node& on) {
  if (on.readers.empty())
    return;
  auto one =
      on.readers.begin() + static_cast<int>(random_.below(on.readers.size()));
  if (chance(50))
    on.hub.remove("region", (*one)->key, (*one)->actor);
  else
    on.hub.remove_actor((*one)->actor, true);
  (*one)->waiting.skip();
  on.readers.erase(one);
  send_requests(on);
}

// A lost request may also arrive very late.
void world::send_requests(node& from) {
  for (auto& request : from.hub.take_requests()) {
    auto finish = [this, on = from.shared_from_this(), to = request.to,
                   id = request.id](errc code, const std::string& bytes) {
      if (on->has_crashed)
        return;
      on->hub.finished(now_, to, id, code, bytes);
      send_requests(*on);
    };
    auto is_lost = [this, on = from.shared_from_this()] {
      return now_ < on->cut_until || chance(plan_.loss_percent);
    };
    auto respond = [=, this](errc code, const std::string& bytes) {
      bool arrives = !is_lost();
      after(delay(),
            [=] { finish(arrives ? code : errc::outcome_unknown, bytes); });
    };
    if (!is_lost()) {
      after(delay(), [=, this] { receive(request, respond); });
      continue;
    }
    after(delay(), [=] { finish(errc::outcome_unknown, {}); });
    if (chance(30))
      after(random_.below(plan_.cuts ? 20'000 : 2000) * 1ms,
            [=, this] { receive(request, [](auto...) {}); });
  }
}

void world::node::deliver(std::string_view, std::string_view,
                          std::span<const proto::TopicItem* const> run,
                          std::span<topics::subscription* const> to) {
  auto batch = std::make_shared<items>();
  for (auto* item : run)
    batch->all.push_back(*item);
  for (auto* one : to) {
    reader_ptr target{static_cast<reader*>(one)};
    if (run[0]->kind() == proto::TopicItem::END)
      target->waiting.reopen();
    auto limit =
        target->pace == time{} || run[0]->kind() == proto::TopicItem::END
            ? std::size_t{1} << 30
            : 3000;
    if (auto next = target->waiting.push(batch, portion, limit); !next.empty())
      all.read(*this, target, next);
  }
}

void world::read(node& on, const reader_ptr& one,
                 const topics::backlog<items_ptr>::portion& next) {
  if (one->pace == time::max())
    return;
  after(one->pace, [this, on = on.shared_from_this(), one, next] {
    auto& stream = one->stream;
    for (auto& [batch, begin, end] : next)
      for (auto& item : std::span{batch->all}.subspan(begin, end - begin)) {
        std::uint64_t first = 0, second = 0;
        std::istringstream{item.payload()} >> first >> second;
        if (item.kind() == proto::TopicItem::WELCOME) {
          stream.welcome(first);
        } else if (item.kind() == proto::TopicItem::GAP) {
          stream.gap();
          gaps += one->pace == time{};
        } else if (item.kind() == proto::TopicItem::END) {
          stream.end();
          ++refusals;
        } else {
          stream.publication(first, second);
          ++publications;
        }
      }
    if (!stream.violation.empty())
      fail(stream.violation);
    if (auto more = one->waiting.next(portion); !more.empty())
      return read(*on, one, more);
    if (one->waiting.has_skipped() && !one->has_ended() && !on->has_crashed) {
      one->waiting.reopen();
      on->hub.renew(*one);
      send_requests(*on);
    }
  });
}

void world::check_node(node& one, std::set<std::string>& expected) {
  for (auto& who : one.readers) {
    if (who->has_ended())
      continue;
    expected.insert(name_of(who->key, who->actor));
    if (who->pace != time::max()
        && (!who->stream.is_live
            || who->stream.last != owner_of(who->key)->state[who->key]))
      fail(name_of(who->key, who->actor) + " lacks the last publication");
  }
}

} // namespace topic_sim
