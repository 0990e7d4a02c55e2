#include <troupe/cluster/entity/caller/index_pages.hpp>
#include <troupe/cluster/entity/caller/procedure.hpp>
#include <troupe/cluster/entity/format/control.hpp>
#include <troupe/cluster/entity/format/view_definitions.hpp>
#include <troupe/cluster/entity/format/view_keys.hpp>
#include <troupe/cluster/hex_text.hpp>
#include <troupe/proto/entity.pb.h>

namespace troupe::entities {

namespace {

using namespace std::chrono_literals;

/// The caller's side of a find. Each round sends one request to each node,
/// through one of its partitions. Rounds continue until the page is full.
class find_procedure : public std::enable_shared_from_this<find_procedure> {
public:
  find_procedure(node_port& port, proto::IndexQuery query)
      : port_(port), node_(port.environment()), query_(std::move(query)) {}

  void start() {
    query_.set_state_bytes(value_bytes_max);
    ask_nodes();
    watch_deadline();
  }

private:
  void ask_nodes() {
    if (has_ended_)
      return;
    auto layout = port_.layout();
    query_.set_base(layout.base);
    query_.set_count(layout.count);
    query_.set_timeout_ms(std::clamp<std::int64_t>(
        (port_.deadline() - node_->steady_now()) / 1ms + 1, 1, INT32_MAX));
    std::map<node_id, std::vector<partition_id>> by_node;
    for (partition_id p = 0; p < layout.count; ++p)
      by_node[node_->owner_of(port_.region(), p)].push_back(p);
    // Requests that wait for an owner would fill the queues of other nodes.
    if (auto stopped = by_node.find({}); stopped != by_node.end())
      return retry("partition " + std::to_string(stopped->second[0])
                   + " is not running");
    index_requests requests;
    for (auto& [node, partitions] : by_node)
      requests
          .emplace_back(partitions[0],
                        share_of(query_, partitions.size(), layout.count))
          .second.mutable_partitions()
          ->Add(partitions.begin(), partitions.end());
    ask_for_pages(
        [this](partition_id p, std::string bytes, completion done) {
          node_->ask(port_.region(), p, request_kind::gather, std::move(bytes),
                     std::move(done));
        },
        requests,
        std::bind_front(&find_procedure::answered, shared_from_this()));
  }

  void answered(const failure& why, const std::vector<index_page>& pages) {
    if (why.code == errc::unknown_region
        || why.detail.ends_with(too_many_finds))
      return finish(why.code, why.detail);
    if (why)
      return retry(std::string{to_string(why.code)} + ": " + why.detail);
    auto found = merge_pages(query_, pages);
    if (!found.has_states())
      return retry("a page is malformed");
    found.obstacle.empty() ? add(found)
                           : meet_obstacle(std::string{found.obstacle});
  }

  void meet_obstacle(const std::string& text) {
    if (node_->steady_now() < began_ + 2s) // a small index is complete soon
      return retry(text);
    finish(errc::overloaded,
           text + "; see troupectl views " + std::string{port_.region()});
  }

  void add(const index_page& found) {
    for (auto& [entry, state] : found.rows) {
      page_.add_keys()->assign(entity_in(entry));
      bytes_ += page_.add_states()->assign(state.value_or("")).size();
    }
    query_.set_limit(query_.limit() - found.rows.size());
    std::string next{found.next};
    if (!next.empty() && query_.limit() > 0 && bytes_ < value_bytes_max) {
      query_.descending() ? query_.set_until(next + '\0')
                          : query_.set_from(next);
      return ask_nodes();
    }
    page_.set_next(next.empty() ? "" : to_hex(found.rows.back().entry));
    finish(errc::none, page_.SerializeAsString());
  }

  void retry(std::string cause) {
    cause_ = std::move(cause);
    if (node_->has_stopped())
      return finish(errc::stopping, "the calling node has stopped");
    node_->after(backoff(++failures_, 2ms, 100ms),
                 [self = shared_from_this()] { self->ask_nodes(); });
  }

  // In short steps, so that finished queries leave few timers behind.
  void watch_deadline() {
    auto left = port_.deadline() - node_->steady_now();
    if (has_ended_ || node_->has_stopped())
      return;
    if (left <= 0ns)
      return finish(errc::expired, "no page before the timeout: " + cause_);
    node_->after(std::min<std::chrono::nanoseconds>(left, 500ms),
                 [weak = weak_from_this()] {
                   if (auto self = weak.lock())
                     self->watch_deadline();
                 });
  }

  void finish(errc code, const std::string& bytes) {
    has_ended_ = true;
    port_.finish({code, {}, bytes});
  }

  node_port& port_;
  std::shared_ptr<procedure_environment> node_;
  proto::IndexQuery query_; // for the rest of the page
  const std::chrono::nanoseconds began_ = node_->steady_now();
  proto::EntityPage page_;
  std::size_t bytes_ = 0;
  unsigned failures_ = 0;
  std::string cause_ = "a partition does not reply";
  bool has_ended_ = false;
};

} // namespace

std::shared_ptr<void> start_find(const entity_type& type, procedure_port& port,
                                 std::string_view request) {
  try {
    v1::Find asked;
    if (!asked.ParseFromString(std::string{request}))
      throw std::invalid_argument{"the payload is not a troupe.v1.Find"};
    auto& node = node_port::of(port);
    await_layout(node, [&node, query = query_for(type, asked)](key_layout) {
      std::make_shared<find_procedure>(node, query)->start();
    });
  } catch (const std::invalid_argument& error) {
    port.finish({errc::malformed_message, {}, error.what()});
  }
  return nullptr;
}

} // namespace troupe::entities
