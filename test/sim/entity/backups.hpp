#pragma once

#include <troupe/cluster/backup/cut_coordinator.hpp>

#include "world.hpp"

namespace probe {

/// Takes one cut after another with the real state machines, over the world's
/// network. Node 0 coordinates.
class backup_taker {
public:
  struct cut {
    troupe::region_growth growth;
    std::vector<world::partition_log> logs;
    ledger calls{}; // those that had no result at its start count as unknown
  };

  backup_taker(world& in, const ledger& calls) : world_(in), calls_(calls) {
    world_.holds = [this](unsigned node) {
      return attempt_ && attempt_->nodes.contains(node)
             && attempt_->nodes.at(node).is_holding(world_.now().steady);
    };
  }
  ~backup_taker() {
    world_.holds = [](unsigned) { return false; };
  }

  /// Sends a request of the current phase to one node.
  void step() {
    if (!attempt_)
      begin();
    auto& machine = attempt_->machine;
    machine.see_map(world_.map_version_of(0),
                    {{world::region, world_.growth_on(0)}});
    if (machine.current() == phase::done) {
      attempt_->saved.calls.add_unknown(calls_);
      cuts.push_back(attempt_->saved);
    }
    if (machine.current() >= phase::done
        || world_.now().steady > attempt_->deadline)
      return attempt_.reset();
    auto node = static_cast<unsigned>(world_.random.below(world::nodes));
    if (attempt_->asked.emplace(node, machine.current()).second)
      post([this, node, of = machine.current()] {
        post([this, node, of, reply = answer(node, of)] {
          attempt_->machine.receive(troupe::node_id{node + 1}, of, reply);
        });
      });
  }

  std::vector<cut> cuts;

private:
  using coordinator = troupe::backup::cut_coordinator;
  using phase = coordinator::phase;

  struct attempt {
    coordinator machine;
    cut saved;
    std::chrono::nanoseconds deadline;
    std::map<unsigned, troupe::backup::cut_participant> nodes{};
    std::set<std::pair<unsigned, phase>> asked{};
  };

  void begin() {
    auto growth = world_.growth_on(0);
    coordinator::plan plan{{}, {}, {{world::region, growth}}};
    for (unsigned node = 0; node < world::nodes; ++node)
      plan.nodes.insert(troupe::node_id{node + 1});
    for (unsigned p = 0; p < growth.partitions(); ++p)
      plan.partitions.insert({world::region, p});
    attempt_ = std::make_shared<attempt>(
        attempt{coordinator{plan},
                {growth, {}, calls_},
                world_.now().steady + std::chrono::seconds{8}});
  }

  void post(const std::function<void()>& arrive) {
    world_.post([arrive, of = std::weak_ptr{attempt_}] {
      if (!of.expired())
        arrive();
    });
  }

  coordinator::reply answer(unsigned node, phase of) {
    coordinator::reply reply{{}, world_.map_version_of(node)};
    auto now = world_.now().steady;
    if (of == phase::holding) {
      auto hold =
          std::chrono::milliseconds{world_.random.below(3) == 0 ? 10 : 3000};
      auto& part =
          attempt_->nodes.try_emplace(node, world_.owned_by(node), now + hold)
              .first->second;
      auto& logs = attempt_->saved.logs;
      for (auto [key, at] : part.owned()) {
        logs.resize(std::max<std::size_t>(logs.size(), key.partition + 1));
        auto& log = logs[key.partition] = world_.log_of(key.partition);
        part.add_image(key, {log.back().first, log.size()});
        reply.images.push_back(key);
      }
    } else if (of == phase::releasing) {
      reply.error =
          attempt_->nodes.at(node).release(now, true, world_.owned_by(node));
    }
    return reply;
  }

  world& world_;
  const ledger& calls_;
  std::shared_ptr<attempt> attempt_;
};

} // namespace probe
