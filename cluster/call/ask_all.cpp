#include <troupe/cluster/call/ask_all.hpp>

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
        partitions_(partitions) {
    request_.to = receiver::partition_actor;
  }

  void advance() {
    while (done_ && has_unasked() && open_ < ask_all_window)
      ask_next();
    if (done_ && !has_unasked() && open_ == 0)
      std::exchange(done_,
                    nullptr)({.type = all_results_type, .parsed = &results_});
  }

private:
  bool has_unasked() const {
    return std::cmp_less(results_.results_size(), partitions_);
  }

  void ask_next() {
    auto partition = static_cast<partition_id>(results_.results_size());
    results_.add_results();
    auto left =
        std::chrono::ceil<std::chrono::milliseconds>(deadline_ - ports_.now());
    if (has_node_stopped_ || left.count() <= 0)
      return store(partition,
                   {has_node_stopped_ ? errc::stopping : errc::expired});
    auto one = request_;
    one.partition = partition;
    one.timeout = left;
    one.done = [self = shared_from_this(), partition](const outcome& result) {
      --self->open_;
      self->has_node_stopped_ |= result.code == errc::stopping;
      self->store(partition, result);
      self->advance();
    };
    ++open_;
    ports_.start(std::move(one));
  }

  void store(partition_id partition, const outcome& result) {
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
  std::uint32_t partitions_;
  std::uint32_t open_ = 0;
  bool has_node_stopped_ = false;
  v1::Results results_; // of the partitions that were asked
  std::size_t bytes_ = 0;
};

} // namespace

void ask_all(call&& request, std::uint32_t partitions, ask_all_ports ports) {
  std::make_shared<ask_all_run>(std::move(request), partitions,
                                std::move(ports))
      ->advance();
}

} // namespace troupe::calls
