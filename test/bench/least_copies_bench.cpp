// The load of bench_durable without troupe: the least that it costs, if each
// partition is a CAF actor.
//
//   bench_least_copies [SECONDS OUTSTANDING]     default: 5 1024
//
// Each of three nodes is one thread, and the senders have a fourth. A node
// sends its events to the two others, writes them with theirs, and answers when
// all three have. There are no timeouts, leases, epochs, checksums, saved
// states or bounds, and nothing could be read again.
#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <cstring>
#include <deque>
#include <functional>
#include <iostream>
#include <mutex>
#include <thread>
#include <vector>

#include <caf/all.hpp>
#include <test/protos/payload.pb.h>
#include <troupe/actors/payload/protobuf_inspect.hpp>
#include <troupe/actors/plain_actor.hpp>
#include <troupe/runtime/log/direct_writer.hpp>

#include <poll.h>
#include <sys/eventfd.h>

#include "bare_parts.hpp"
#include "own_turns.hpp"

namespace {

using namespace bare;
using troupe::test::Add;
using troupe::test::Total;
using clock_type = std::chrono::steady_clock;

constexpr std::size_t nodes = 3;
constexpr std::size_t partitions_each = 333;
constexpr std::size_t outstanding_max = 1024;
constexpr std::size_t worth_a_write = 8 << 10; // bytes of requests

enum class kind : std::uint16_t { request, rows, kept, answer };

struct frame {
  struct head {
    kind what;
    std::uint16_t key_bytes;
    std::uint32_t number; // of the request, or of the batch
    std::uint32_t bytes;
  };
  head is;
  std::string_view key, body;

  template <class T>
  T parsed() const {
    T out;
    out.ParseFromArray(body.data(), static_cast<int>(body.size()));
    return out;
  }
};

void begin_frame(std::string& to, kind what, std::uint32_t number,
                 std::string_view key, std::size_t bytes) {
  frame::head head{what, static_cast<std::uint16_t>(key.size()), number,
                   static_cast<std::uint32_t>(bytes)};
  to.append(reinterpret_cast<const char*>(&head), sizeof head).append(key);
}

void put(std::string& to, kind what, std::uint32_t number, std::string_view key,
         const google::protobuf::Message& body) {
  auto bytes = body.ByteSizeLong();
  begin_frame(to, what, number, key, bytes);
  to.resize(to.size() + bytes);
  body.SerializeWithCachedSizesToArray(
      reinterpret_cast<std::uint8_t*>(to.data() + to.size() - bytes));
}

struct wire {
  int fd;
  std::string out = {};
  std::string in = std::string(1u << 20, '\0');
  std::size_t filled = 0;

  // All that can be under way fits into the buffers of a socket.
  void flush() {
    if (!out.empty())
      checked(::send(fd, out.data(), out.size(), 0), "send");
    out.clear();
  }

  template <class F>
  void read(F use) {
    filled += static_cast<std::size_t>(
        checked(::recv(fd, &in[filled], in.size() - filled, 0), "recv"));
    std::string_view left{in.data(), filled};
    for (frame x{}; left.size() >= sizeof x.is;) {
      std::memcpy(&x.is, left.data(), sizeof x.is);
      auto rest = left.substr(sizeof x.is);
      if (rest.size() < x.is.key_bytes + x.is.bytes)
        break;
      x.key = rest.substr(0, x.is.key_bytes);
      x.body = rest.substr(x.is.key_bytes, x.is.bytes);
      use(x);
      left = rest.substr(x.is.key_bytes + x.is.bytes);
    }
    std::memmove(in.data(), left.data(), filled = left.size());
  }
};

// Waits until something has come, or the event is set: then true.
template <class F>
bool read_any(std::vector<wire>& from, int event, F use) {
  std::array<pollfd, nodes + 1> all{};
  all.back() = {event, POLLIN, 0};
  for (std::size_t i = 0; i < nodes; ++i)
    all[i] = {from[i].fd, POLLIN, 0};
  checked(::poll(all.data(), all.size(), -1), "poll");
  for (std::size_t i = 0; i < nodes; ++i)
    if (all[i].revents != 0)
      from[i].read([&](const frame& x) { use(i, x); });
  return all.back().revents != 0;
}

// An address without a mailbox.
class door final : public caf::monitorable_actor {
public:
  using taker = std::function<void(caf::mailbox_element&)>;
  door(caf::actor_config& cfg, taker f)
      : monitorable_actor(cfg), take_(std::move(f)) {}

  void enqueue(caf::mailbox_element_ptr what, caf::execution_unit*) override {
    take_(*what);
  }

private:
  taker take_;
};

// -- nodes --------------------------------------------------------------------

class partition final : public caf::event_based_actor {
public:
  partition(caf::actor_config& cfg, std::string* rows)
      : event_based_actor(cfg), rows_(*rows) {}

  caf::behavior make_behavior() override {
    return {[this](const std::string& key, const Add& what) {
      put(rows_, kind::rows, 0, key, what);
      Total out;
      out.set_value(++events_);
      return out;
    }};
  }

private:
  std::string& rows_;
  std::int64_t events_ = 0;
};

// One write at a time, for which nobody waits. What comes meanwhile is the
// next.
class disk {
public:
  std::string next;

  int event() const { return event_; }
  bool is_busy() const { return is_busy_; }

  void begin() {
    auto [bytes, at] = file_.place(next);
    next.clear();
    if (!writer_ || !writer_->begin(bytes, at, event_))
      throw std::runtime_error{"this file system takes no io_submit"};
    is_busy_ = true;
  }

  /// When the event is set.
  void end() {
    eventfd_t count = 0;
    ::eventfd_read(event_, &count);
    if (writer_->end().value_or(-1) < 0)
      throw std::runtime_error{"a write has failed"};
    is_busy_ = false;
  }

private:
  log_file file_{std::filesystem::temp_directory_path(), O_DIRECT};
  std::unique_ptr<troupe::disk::direct_writer> writer_ =
      troupe::disk::direct_writer::open(file_.fd());
  int event_ = checked(::eventfd(0, 0), "eventfd");
  bool is_busy_ = false;
};

class node {
public:
  /// `wires`: to the two other nodes, and to the senders.
  node(caf::actor_system& sys, std::vector<wire> wires)
      : wires_(std::move(wires)), turns_(sys), partitions_(partitions_each) {
    asker_ = caf::actor_cast<caf::strong_actor_ptr>(
        troupe::make_plain_actor<door>(sys, [this](caf::mailbox_element& x) {
          put(answers_, kind::answer,
              static_cast<std::uint32_t>(x.mid.request_id().integer_value()),
              {}, x.content().get_as<Total>(0));
        }));
    for (auto& one : partitions_)
      one = turns_.spawn<partition>(&own_);
  }

  [[noreturn]] void run() {
    for (;;) {
      if (read_any(wires_, disk_.event(),
                   [this](std::size_t from, const frame& x) { take(from, x); }))
        end_write();
      for (; batches_ - held_.size() < std::ranges::min(kept_);
           held_.pop_front())
        wires_[own].out += held_.front();
      bool begins = !disk_.is_busy() && !(own_.empty() && disk_.next.empty());
      if (begins && !own_.empty())
        ship();
      for (auto& one : wires_)
        one.flush();
      if (begins) {
        writes_ = std::exchange(taken_, {});
        disk_.begin();
      }
    }
  }

private:
  using by_node = std::array<std::uint32_t, nodes>; // numbers of batches
  static constexpr std::size_t own = nodes - 1;

  void take(std::size_t from, const frame& x) {
    if (x.is.what == kind::kept) {
      kept_[from] = x.is.number;
    } else if (x.is.what == kind::rows) {
      disk_.next += x.body;
      taken_[from] = x.is.number;
    } else {
      auto which = std::hash<std::string_view>{}(x.key) / nodes;
      partitions_[which % partitions_each]->enqueue(
          caf::make_mailbox_element(asker_, caf::make_message_id(x.is.number),
                                    {}, std::string{x.key}, x.parsed<Add>()),
          &turns_);
      turns_.run([] {});
    }
  }

  void ship() {
    taken_[own] = ++batches_;
    for (std::size_t i = 0; i < own; ++i) {
      begin_frame(wires_[i].out, kind::rows, batches_, {}, own_.size());
      wires_[i].out += own_;
    }
    disk_.next += own_;
    own_.clear();
    held_.push_back(std::exchange(answers_, {}));
  }

  void end_write() {
    disk_.end();
    kept_[own] = std::max(kept_[own], writes_[own]);
    for (std::size_t i = 0; i < own; ++i)
      if (writes_[i] > 0)
        begin_frame(wires_[i].out, kind::kept, writes_[i], {}, 0);
  }

  std::vector<wire> wires_;
  disk disk_;
  own_turns turns_;
  caf::strong_actor_ptr asker_;
  std::vector<caf::actor> partitions_;
  std::string own_, answers_;    // of the next batch
  std::deque<std::string> held_; // answers, by batch
  std::uint32_t batches_ = 0;
  by_node taken_{};  // for the next write; 0: none
  by_node writes_{}; // the same, under way
  by_node kept_{};   // of this node's
};

// -- senders ------------------------------------------------------------------

std::atomic<std::uint64_t> answered{0};
std::mutex took_mutex;
std::vector<double> took_us; // of the first sender's requests

class sender final : public caf::event_based_actor {
public:
  sender(caf::actor_config& cfg, caf::actor to, std::size_t number,
         std::size_t outstanding)
      : event_based_actor(cfg),
        to_(std::move(to)),
        number_(number),
        outstanding_(outstanding) {}

  caf::behavior make_behavior() override {
    for (auto i = outstanding_; i > 0; --i)
      ask();
    return {[](int) {}};
  }

private:
  void ask() {
    Add what;
    what.set_by_how_much(1);
    what.set_blob(std::string(94, 'x'));
    auto key = std::to_string(number_) + ":" + std::to_string(++next_ % 1009);
    auto began = number_ == 0 ? clock_type::now() : clock_type::time_point{};
    request(to_, caf::infinite, std::move(key), std::move(what))
        .then([this, began](const Total&) {
          answered.fetch_add(1, std::memory_order_relaxed);
          if (number_ == 0) {
            std::lock_guard guard{took_mutex};
            took_us.push_back(std::chrono::duration<double, std::micro>{
                clock_type::now() - began}
                                  .count());
          }
          ask();
        });
  }

  caf::actor to_;
  std::size_t number_;
  std::size_t outstanding_;
  std::uint64_t next_ = 0;
};

[[noreturn]] void load(caf::actor_system& sys, std::vector<wire> wires,
                       std::size_t outstanding) {
  own_turns turns{sys};
  std::vector<std::pair<caf::strong_actor_ptr, caf::message_id>> open(
      outstanding + 1);
  std::vector<std::uint32_t> unused; // places there; 0 is no request
  for (std::uint32_t i = 1; i < open.size(); ++i)
    unused.push_back(i);
  auto router = caf::actor_cast<caf::actor>(
      troupe::make_plain_actor<door>(sys, [&](caf::mailbox_element& x) {
        auto& key = x.content().get_as<std::string>(0);
        open[unused.back()] = {std::move(x.sender), x.mid};
        put(wires[std::hash<std::string>{}(key) % nodes].out, kind::request,
            unused.back(), key, x.content().get_as<Add>(1));
        unused.pop_back();
      }));
  auto senders = std::min<std::size_t>(outstanding, 64);
  for (std::size_t i = 0; i < senders; ++i)
    turns.spawn<sender>(router, i, outstanding / senders);
  for (;;) {
    turns.run([&] {
      for (auto& one : wires)
        if (one.out.size() >= worth_a_write)
          one.flush();
    });
    for (auto& one : wires)
      one.flush();
    read_any(wires, -1, [&](std::size_t, const frame& x) {
      auto [to, mid] = std::move(open[x.is.number]);
      unused.push_back(x.is.number);
      to->enqueue(caf::make_mailbox_element(nullptr, mid.response_id(), {},
                                            x.parsed<Total>()),
                  &turns);
    });
  }
}

[[noreturn]] void report(std::chrono::seconds span) {
  std::this_thread::sleep_for(std::chrono::seconds{2});
  std::unique_lock guard{took_mutex};
  took_us.clear();
  guard.unlock();
  auto before = answered.load();
  auto cpu = std::clock();
  auto began = clock_type::now();
  std::this_thread::sleep_for(span);
  std::chrono::duration<double> took = clock_type::now() - began;
  auto events = static_cast<double>(answered - before);
  std::cout << static_cast<std::uint64_t>(events / took.count())
            << " events/s, " << static_cast<double>(std::clock() - cpu) / events
            << " us each, 0 failed\n";
  guard.lock();
  std::ranges::sort(took_us);
  if (!took_us.empty())
    std::cout << "p50 " << took_us[took_us.size() / 2] << " us, p99 "
              << took_us[took_us.size() * 99 / 100] << " us\n";
  std::cout.flush();
  std::_Exit(0); // the others go on for ever
}

} // namespace

int main(int argc, char** argv) try {
  std::chrono::seconds span{argc > 1 ? std::stoi(argv[1]) : 5};
  auto outstanding = argc > 2 ? std::stoul(argv[2]) : outstanding_max;
  if (outstanding < 1 || outstanding > outstanding_max)
    throw std::out_of_range{"from 1 to 1024 may be outstanding"};
  caf::actor_system_config cfg;
  cfg.set("scheduler.policy", caf::atom("sharing")); // its idle workers sleep
  caf::actor_system sys{cfg};
  std::array<std::vector<wire>, nodes + 1> wires;
  for (std::size_t i = 0; i < wires.size(); ++i)
    for (std::size_t j = 0; j < i; ++j) {
      auto [one, other] = tcp_pair();
      wires[i].push_back({one});
      wires[j].push_back({other});
    }
  for (std::size_t i = 0; i < nodes; ++i)
    std::thread{[&, i] { node{sys, std::move(wires[i])}.run(); }}.detach();
  std::thread{load, std::ref(sys), std::move(wires[nodes]), outstanding}
      .detach();
  report(span);
} catch (const std::exception& why) {
  std::cerr << why.what() << '\n';
  return 1;
}
