#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include <test/stream_check.hpp>
#include <troupe/cluster/raft/random.hpp>
#include <troupe/cluster/topic/backlog.hpp>
#include <troupe/cluster/topic/topic_hub.hpp>
#include <troupe/cluster/topic/topic_table.hpp>

/// Hubs and topic tables on a network that delays, loses and repeats requests.
namespace topic_sim {

using namespace std::chrono_literals;
using namespace troupe;
using topics::time;

struct items {
  std::vector<proto::TopicItem> all;
  std::size_t size() const { return all.size(); }
  std::size_t bytes() const { return all.size() * 100; }
  static std::size_t bytes_of(std::size_t) { return 100; }
};
using items_ptr = std::shared_ptr<const items>;

struct reader : topics::subscription {
  reader(std::uint64_t number, std::string of, time delay)
      : subscription(number, "Follow", "r"), key(std::move(of)), pace(delay) {}

  const std::string key;
  time pace; // for each portion; the maximum: it never reads
  topics::backlog<items_ptr> waiting;
  test::stream_check stream;
};
using reader_ptr = boost::intrusive_ptr<reader>;

struct faults {
  unsigned loss_percent = 0; // of requests, and of answers
  bool moves = false;
  bool splits = false;
  bool churn = false;   // subscribers come and go
  bool crashes = false; // of owners and hubs; starts from old copies
  bool cuts = false;    // longer than a session lives
  bool slow_readers = false;
  bool small_limits = false;
};

class world {
public:
  world(std::uint64_t seed, faults plan);
  ~world();

  /// Publishes under the faults, ends them, and lets everything settle.
  void run();
  /// Empty if all streams and lists of subscribers are right.
  std::string violation();

  int gaps = 0;
  int publications = 0; // that have arrived
  int refusals = 0;
  std::uint32_t partitions() const { return layout_.count; }

private:
  struct node;
  /// The last publication of each key.
  using history = std::map<std::string, std::uint64_t>;
  struct partition {
    std::unique_ptr<topics::topic_table> table;
    std::uint32_t modulus = 0;
    bool is_paused = false;
    history state;
    std::set<std::string> present; // as the changes of presence have told
    std::map<std::uint64_t, std::function<void(errc, std::string)>> open;
    struct {
      std::string table;
      history state;
      std::set<std::string> present;
      std::uint32_t modulus = 0;
    } old_copy;
  };
  using responder = std::function<void(errc, std::string)>;

  // world.cpp
  void after(time delay, std::function<void()> task);
  void run_for(time span);
  bool chance(unsigned percent) { return random_.below(100) < percent; }
  time delay() { return random_.below(chance(5) ? 400 : 8) * 1ms; }
  void fail(const std::string& text);
  void tick();
  void act();
  void publish();

  // owners.cpp
  void start(partition& at, const std::string& saved);
  void receive(const topics::hub_request& request, const responder& done);
  void join(partition& at, const topics::hub_request& request,
            const responder& done);
  void flush(partition& at);
  void move(partition& at);
  void crash(partition& at);
  void split();
  partition* owner_of(const std::string& key);

  // hubs.cpp
  void start_node(std::size_t index);
  void subscribe(node& on);
  void unsubscribe(node& on);
  void send_requests(node& from);
  void read(node& on, const reader_ptr& one,
            const topics::backlog<items_ptr>::portion& next);
  void check_node(node& one, std::set<std::string>& expected);

  raft::random_engine random_;
  faults plan_;
  topics::table_limits limits_;
  time now_{};
  std::multimap<time, std::function<void()>> tasks_;
  key_layout layout_{2, 2};
  bool is_splitting_ = false;
  std::map<partition_id, partition> partitions_;
  std::vector<std::shared_ptr<node>> nodes_;
  std::map<node_id, incarnation> ended_;
  std::uint64_t last_number_ = 0; // of epochs, tickets, actors and publications
  std::string violation_;
};

struct world::node final : topics::hub_environment,
                           std::enable_shared_from_this<node> {
  node(world& in, node_start start) : all(in), id(start), layout(in.layout_) {}

  node_start self() override { return id; }
  key_layout layout_of(std::string_view) override { return layout; }
  void deliver(std::string_view region, std::string_view key,
               std::span<const proto::TopicItem* const> run,
               std::span<topics::subscription* const> to) override;

  world& all;
  const node_start id;
  key_layout layout;
  time cut_until{};
  bool has_crashed = false;
  std::vector<reader_ptr> readers;
  topics::topic_hub hub{*this};
};

inline std::string name_of(const std::string& key, std::uint64_t actor) {
  return key + '/' + std::to_string(actor);
}

} // namespace topic_sim
