// How long the partitions of a killed node are gone, by the size of their
// states. Three processes, each with a third of them.
//
//   bench_failover [MIB ROUNDS standby|fast|wide|moves...]   default: 256 3
//
// The states are maps of 100 bytes an entry, in 64 durable partitions; `wide`:
// of 4 KiB, which take half the memory. From kill -9 of a node to the first
// answer of each of its partitions. `moves`: nobody is killed; from the pause
// of one partition that moves to its first answer. It fails if one has lost
// entries.
#include <algorithm>
#include <array>
#include <atomic>
#include <csignal>
#include <filesystem>
#include <iomanip>
#include <iostream>
#include <string>
#include <unordered_map>
#include <vector>

#include <caf/event_based_actor.hpp>
#include <test/chaos/harness/http_client.hpp>
#include <test/protos/payload.pb.h>
#include <troupe/troupe.hpp>

#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

namespace {

using namespace troupe;
using namespace std::chrono_literals;
using clock_type = std::chrono::steady_clock;

constexpr std::uint32_t partitions = 64;
std::size_t entry_bytes = 100;
constexpr std::size_t chunk_bytes = 1u << 18;

struct entries {
  std::unordered_map<std::string, std::string> all;

  void add(std::string_view bytes) {
    for (; bytes.size() >= entry_bytes; bytes.remove_prefix(entry_bytes))
      all.emplace(std::to_string(all.size()), bytes.substr(0, entry_bytes));
  }
};

caf::behavior holder(stateful_partition<entries>* self) {
  self->on_event([=](const std::string&, const test::Add& what) {
    self->state.add(what.blob());
  });
  self->on_save([=] {
    std::string out;
    for (auto& [key, value] : self->state.all)
      out += value;
    return out;
  });
  self->on_load([=](std::string_view saved) { self->state.add(saved); });
  auto count = [=] {
    test::Total out;
    out.set_value(static_cast<std::int64_t>(self->state.all.size()));
    return out;
  };
  return {
      [=](const std::string& key, const test::Add& what) {
        self->persist(key, what);
        return count();
      },
      [=](const std::string&, const test::Total&) { return count(); },
  };
}

std::atomic<int> answers{0};
std::array<std::atomic<std::int64_t>, partitions> acknowledged{}; // entries

void take_answer(partition_id of, const test::Total& has) {
  if (auto had = acknowledged[of].exchange(has.value()); has.value() < had) {
    std::cerr << "partition " << of << " has " << has.value() << " of " << had
              << " entries\n";
    std::_Exit(1);
  }
  ++answers;
}

// Asks until there is an answer.
template <class Message>
caf::behavior asker(caf::event_based_actor* self, caf::actor to,
                    partition_id which, Message what) {
  auto ask = std::make_shared<std::function<void()>>();
  *ask = [=] {
    self->request(to, 20s, to_partition{which, "k"}, what)
        .then([=](const test::Total& has) { take_answer(which, has); },
              [=](const caf::error&) { self->delayed_send(self, 5ms, 0); });
  };
  (*ask)();
  return {[=](int) { (*ask)(); }};
}

template <class Message>
void ask_all(node& by, const region& whom, const Message& what) {
  answers = 0;
  for (partition_id p = 0; p < partitions; ++p)
    by.system().spawn(asker<Message>, whom.router(), p, what);
  while (answers < static_cast<int>(partitions))
    std::this_thread::sleep_for(1ms);
}

struct plan {
  int mib = 256;
  int rounds = 3;
  bool standby = false;
  bool fast = false;
  bool moves = false;
};

std::string http_of(int number) {
  return "127.0.0.1:" + std::to_string(7471 + number);
}

// Nothing is to move, to be copied or to be loaded, for a second.
void wait_for_rest(bool balanced) {
  auto rests = [&](int number) {
    chaos::http_client asked{http_of(number)};
    auto metrics = asked.get("/metrics").text;
    auto plan = asked.post("/v1/plan", "").body();
    auto says = [&](const std::string& line) {
      return metrics.find('\n' + line + '\n') != std::string::npos;
    };
    auto all = "} " + std::to_string(partitions);
    return says("troupe_standbys_loading 0")
           && says(R"(troupe_partitions{region="bench",stage="running")" + all)
           && says(R"(troupe_durable_partitions{region="bench",disks="3")"
                   + all)
           && plan.is_object() && plan.contains("moves")
           && (!balanced || plan["moves"].empty());
  };
  for (int tries = 0, good = 0; good < 5; ++tries) {
    if (tries == 1500) {
      std::cerr << "the cluster is not at rest after five minutes\n";
      std::exit(1);
    }
    good = rests(0) && rests(1) && rests(2) ? good + 1 : 0;
    std::this_thread::sleep_for(200ms);
  }
}

// Returns when the map has the pause.
void begin_move(partition_id which) {
  chaos::http_client asked{http_of(3)};
  auto before = asked.get("/v1/regions/bench").body()["partitions"][which];
  chaos::json move{{"region", "bench"},
                   {"partition", which},
                   {"to", before["owner"] == "n0" ? "n1" : "n0"}};
  if (auto answer = asked.post("/v1/moves", move.dump()); !answer.good()) {
    std::cerr << answer.text << "\n";
    std::exit(1);
  }
}

node_options options_for(const plan& how, int number,
                         const std::filesystem::path& directory) {
  node_options out;
  if (how.fast)
    out.settings = *settings_preset("fast");
  for (int i = 0; i < 3; ++i)
    out.join.push_back("127.0.0.1:" + std::to_string(7461 + i));
  out.expect = 3;
  out.name = "n" + std::to_string(number);
  out.listen = "127.0.0.1:" + std::to_string(7461 + number);
  out.http = http_of(number);
  if (number < 3)
    out.data = directory / out.name;
  out.log = "error";
  return out;
}

region_options region_for(const plan& how) {
  return {.partitions = partitions,
          .durability = durability::replicated,
          .standby = how.standby};
}

pid_t start(char** argv, int number) {
  auto child = fork();
  if (child != 0)
    return child;
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  auto text = std::to_string(number);
  std::vector<char*> args{argv[0], const_cast<char*>("serve"), text.data()};
  for (auto rest = argv + 1; *rest; ++rest)
    args.push_back(*rest);
  args.push_back(nullptr);
  execv("/proc/self/exe", args.data());
  std::_Exit(1);
}

[[noreturn]] void serve(const plan& how, int number,
                        const std::filesystem::path& directory) {
  node one{options_for(how, number, directory)};
  one.spawn_region("bench", holder, region_for(how));
  if (auto why = one.start()) {
    std::cerr << why.detail << "\n";
    std::_Exit(1);
  }
  for (;;)
    pause();
}

} // namespace

int main(int argc, char** argv) {
  plan how;
  bool serves = argc > 2 && argv[1] == std::string{"serve"};
  for (int i = serves ? 3 : 1; i < argc; ++i) {
    std::string word = argv[i];
    if (word == "standby")
      how.standby = true;
    else if (word == "wide")
      entry_bytes = 4096;
    else if (word == "moves")
      how.moves = true;
    else if (word == "fast")
      how.fast = true;
    else
      (i == (serves ? 3 : 1) ? how.mib : how.rounds) = std::atoi(argv[i]);
  }
  auto directory =
      std::filesystem::temp_directory_path() / "troupe-bench-failover";
  if (serves)
    serve(how, std::atoi(argv[2]), directory);
  std::filesystem::remove_all(directory);
  std::filesystem::create_directories(directory);
  std::vector<pid_t> nodes;
  for (int i = 0; i < 3; ++i)
    nodes.push_back(start(argv, i));
  node client{options_for(how, 3, directory)};
  auto bench = client.proxy_region("bench", region_for(how));
  if (auto why = client.start()) {
    std::cerr << why.detail << "\n";
    std::_Exit(1);
  }
  test::Add chunk;
  chunk.set_blob(std::string(chunk_bytes, 'x'));
  auto chunks =
      static_cast<std::size_t>(how.mib) * (1u << 20) / chunk_bytes / partitions;
  for (std::size_t i = 0; i < chunks; ++i)
    ask_all(client, bench, chunk);
  std::vector<double> took;
  for (int round = 0; round < how.rounds; ++round) {
    wait_for_rest(!how.moves);
    auto victim = round % 3;
    if (how.moves)
      begin_move(static_cast<partition_id>(round) % partitions);
    auto began = clock_type::now();
    if (!how.moves)
      kill(nodes[static_cast<std::size_t>(victim)], SIGKILL);
    ask_all(client, bench, test::Total{});
    took.push_back(
        std::chrono::duration<double>{clock_type::now() - began}.count());
    std::cout << took.back() << " s\n" << std::flush;
    if (how.moves)
      continue;
    waitpid(nodes[static_cast<std::size_t>(victim)], nullptr, 0);
    nodes[static_cast<std::size_t>(victim)] = start(argv, victim);
  }
  std::sort(took.begin(), took.end());
  std::cout << std::fixed << std::setprecision(0) << "| "
            << (how.moves ? "Move of " : "Crash with ")
            << how.mib / (how.moves ? partitions : 3.0)
            << " MiB of partition actors' states"
            << (how.standby ? ", with standbys" : "")
            << (how.fast ? ", `fast`" : "") << " | "
            << took[took.size() / 2] * 1000 << " | " << took.back() * 1000
            << " |" << std::endl;
  client.stop(node::stop_kind::now);
  for (auto one : nodes)
    kill(one, SIGKILL);
  std::filesystem::remove_all(directory);
  std::_Exit(0);
}
