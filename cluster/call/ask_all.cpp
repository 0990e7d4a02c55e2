#include <troupe/cluster/call/ask_all.hpp>

#include <deque>
#include <map>
#include <memory>
#include <utility>

#include <troupe/cluster/call/results.hpp>

namespace troupe::calls {

namespace {

/// Lives as long as one of its asks is open.
class ask_all_run : public std::enable_shared_from_this<ask_all_run> {
public:
  ask_all_run(call&& request, std::uint32_t partitions, ask_all_ports ports)
      : done_(std::exchange(request.done, nullptr)),
        request_(std::move(request)),
        ports_(std::move(ports)),
        deadline_(ports_.now() + request_.timeout),
        unfinished_(partitions) {
    request_.to = receiver::partition_actor;
    for (partition_id partition = 0; partition < partitions; ++partition) {
      owners_[ports_.owner_of(partition)].unasked.push_back(partition);
      results_.add_results();
    }
  }

  void start() {
    owners_.try_emplace({}); // so that it ends without partitions too
    for (auto& [name, one] : owners_)
      advance(one);
  }

private:
  struct owner {
    std::deque<partition_id> unasked;
    std::uint32_t open = 0;
  };

  void advance(owner& at) {
    while (done_ && !at.unasked.empty() && at.open < ask_all_window)
      ask_next(at);
    if (done_ && unfinished_ == 0)
      std::exchange(done_,
                    nullptr)({.type = all_results_type, .parsed = &results_});
  }

  void ask_next(owner& at) {
    auto partition = at.unasked.front();
    at.unasked.pop_front();
    auto left =
        std::chrono::ceil<std::chrono::milliseconds>(deadline_ - ports_.now());
    if (has_node_stopped_ || left.count() <= 0)
      return store(partition,
                   {has_node_stopped_ ? errc::stopping : errc::expired});
    auto one = request_;
    one.partition = partition;
    one.timeout = left;
    one.has_own_timeout = true;
    one.done = [self = shared_from_this(), &at,
                partition](const outcome& result) {
      --at.open;
      self->has_node_stopped_ |= result.code == errc::stopping;
      self->store(partition, result);
      self->advance(at);
    };
    ++at.open;
    ports_.start(std::move(one));
  }

  void store(partition_id partition, const outcome& result) {
    --unfinished_;
    if (!done_)
      return;
    auto& slot = *results_.mutable_results(static_cast<int>(partition));
    write_result(result, slot);
    bytes_ += slot.ByteSizeLong();
    if (bytes_ > all_results_bytes_max)
      std::exchange(done_, nullptr)(
          {errc::outcome_unknown,
           {},
           "the replies of all partitions together exceed 16 MiB"});
  }

  completion done_; // empty once it has run
  call request_;
  ask_all_ports ports_;
  std::chrono::nanoseconds deadline_;
  std::map<std::string, owner> owners_;
  std::uint32_t unfinished_;
  bool has_node_stopped_ = false;
  v1::Results results_;
  std::size_t bytes_ = 0;
};

} // namespace

void ask_all(call&& request, std::uint32_t partitions, ask_all_ports ports) {
  std::make_shared<ask_all_run>(std::move(request), partitions,
                                std::move(ports))
      ->start();
}

} // namespace troupe::calls
