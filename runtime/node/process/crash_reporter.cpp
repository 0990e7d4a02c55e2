#include <troupe/runtime/node/process/crash_reporter.hpp>

#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include <fstream>
#include <sstream>

#include <troupe/actors/coordinator/coordinator_actor.hpp>
#include <troupe/cluster/text.hpp>
#include <troupe/runtime/logger.hpp>

namespace troupe {

// One for each node in this process. Crashes of further nodes are only logged.
static constinit std::array<std::atomic<crash_reporter*>, 64> crash_reporters{};

static void replace_reporter(crash_reporter* old, crash_reporter* next) {
  for (auto& slot : crash_reporters)
    if (auto* expected = old; slot.compare_exchange_strong(expected, next))
      return;
}

crash_reporter::crash_reporter(member& actors, const std::string& directory,
                               node_id node, incarnation started)
    : actors_(actors),
      path_(directory + "/crash"),
      node_(node),
      started_(started),
      process_(::getpid()) {
  std::ifstream file{path_};
  for (auto& line : earlier_.lines)
    if (std::string text; std::getline(file, text))
      line << text;
  if (file)
    earlier_.now = state::pending;
  replace_reporter(nullptr, this);
  watch_fatal_signals(dispatch);
}

crash_reporter::~crash_reporter() {
  replace_reporter(this, nullptr);
}

void crash_reporter::dispatch(const user_call& call, std::string_view summary) {
  for (auto& slot : crash_reporters)
    if (auto* one = slot.load(); one && &one->actors_.plane() == call.node
                                 && one->process_ == ::getpid())
      one->crashed(call, summary);
}

// If several threads crash, the first one is reported and the others wait.
void crash_reporter::crashed(const user_call& call, std::string_view summary) {
  if (auto none = state::none;
      own_.now.compare_exchange_strong(none, state::writing)) {
    own_.lines[0] << started_.value << " " << call.partition.value_or(0) << " "
                  << fingerprint_of(call);
    own_.lines[1] << call.region;
    own_.lines[2] << summary;
    int file =
        ::open(path_.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    for (auto& line : own_.lines)
      line.write_to(file);
    ::close(file);
    own_.now = state::pending;
  }
  for (int ms = 0; ms < 1000 && own_.now != state::delivered; ++ms)
    ::poll(nullptr, 0, 1);
}

void crash_reporter::tick(const node_core& core) {
  for (auto* crash : {&earlier_, &own_})
    if (crash->now == state::pending && core.leadership().leader)
      send(*crash);
}

void crash_reporter::send(report& crash) {
  std::uint64_t started = 0;
  partition_id partition = partitions_max; // refused, if the file is damaged
  std::uint64_t fingerprint = 0;
  std::istringstream{std::string{crash.lines[0].text()}} >> started >> partition
      >> fingerprint;
  proto::CommandRequest request;
  auto& command = *request.mutable_map()->mutable_report_crash();
  command.set_region(std::string{crash.lines[1].text()});
  command.set_partition(partition);
  command.mutable_crash()->set_node(node_.value);
  command.mutable_crash()->set_incarnation(started);
  command.mutable_crash()->set_message(fingerprint);
  command.mutable_crash()->set_text(for_people(crash.lines[2].text()));
  auto answered = [this, &crash](const proto::CommandReply& reply) {
    auto code = static_cast<errc>(reply.code());
    bool is_final = code == errc::none || code == errc::conflict
                    || code == errc::unknown_region
                    || code == errc::partition_out_of_range;
    if (is_final && code != errc::none)
      logger().warn("the cluster cannot record a crash: {}; {}", reply.detail(),
                    reply.hint());
    if (is_final && (&crash == &own_ || own_.now == state::none))
      ::unlink(path_.c_str());
    crash.now = is_final ? state::delivered : state::pending;
  };
  crash.now = state::sent;
  actors_.post([request, answered](coordinator_actor& self) {
    self.command(request, answered);
  });
}

} // namespace troupe
