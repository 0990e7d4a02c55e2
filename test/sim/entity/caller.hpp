#pragma once

#include <troupe/cluster/entity/caller/index_pages.hpp>
#include <troupe/cluster/entity/caller/result_waiter.hpp>

#include "world.hpp"

namespace probe {

/// A node of the world that also runs procedures, and polls for deferred
/// results.
class sim_caller : public troupe::entities::caller_access<sim_caller>,
                   public troupe::entities::call_port,
                   private troupe::entities::procedure_environment {
public:
  using time = std::chrono::nanoseconds;
  using outcome = troupe::entities::outcome;

  sim_caller(world& in, unsigned node) : world_(in), node_(node) {}

  call_port& entity_port() { return *this; }

  /// Runs the tasks that are due.
  void run() {
    while (!tasks_.empty() && tasks_.begin()->first <= steady_now())
      tasks_.extract(tasks_.begin()).mapped()();
  }

  troupe::errc start(troupe::entities::call&& request) override {
    return submit(std::move(request), 0);
  }
  void start_and_wait(troupe::entities::call&& request) override {
    bool has_ended = false;
    request.done = [&, done = request.done](auto& result) {
      done(result);
      has_ended = true;
    };
    start(std::move(request));
    while (!has_ended) {
      world_.run_for(std::chrono::milliseconds{10});
      run();
    }
  }

private:
  troupe::errc submit(troupe::entities::call&& request,
                      unsigned depth) override {
    if (request.procedure) {
      run_procedure(*this, std::move(request), depth);
      return {};
    }
    request.done = [this, made = request,
                    deadline =
                        steady_now() + request.timeout](const outcome& result) {
      if (result.type != troupe::entities::deferred_type)
        return made.done(result);
      results_.add(made.region, made.key, result.bytes, deadline, made.done,
                   troupe::entities::result_waiter::asker::node);
      after({}, [this] { results_.flush(); });
    };
    world_.calling_node = node_;
    return world_.entity_port().start(std::move(request));
  }
  void ask(std::string_view, troupe::partition_id partition,
           troupe::entities::request_kind kind, std::string bytes,
           troupe::entities::completion done) override {
    if (kind != troupe::entities::request_kind::gather)
      return world_.request(partition, kind, bytes, done);
    troupe::proto::IndexQuery query;
    REQUIRE(troupe::entities::parse_query(bytes, query));
    troupe::entities::gather_index(
        [this](auto p, auto share, auto answered) {
          world_.request(p, troupe::entities::request_kind::index, share,
                         answered);
        },
        query, done);
  }
  troupe::wall_time wall_now() override { return world_.now().wall; }
  time steady_now() override { return world_.now().steady; }
  troupe::key_layout layout_of(std::string_view) override {
    return world_.growth_on(node_).layout;
  }
  troupe::node_id owner_of(std::string_view, troupe::partition_id p) override {
    return troupe::node_id{world_.node_of(p) + 1};
  }
  void after(time delay, std::function<void()> task) override {
    tasks_.emplace(steady_now() + delay, std::move(task));
  }

  world& world_;
  unsigned node_;
  troupe::entities::result_waiter results_{*this};
  std::multimap<time, std::function<void()>> tasks_;
};

} // namespace probe
