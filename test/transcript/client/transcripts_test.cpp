// Runs the transcripts of test/clients/transcripts on the C++ client's core.
#include <filesystem>
#include <fstream>
#include <set>
#include <sstream>

#include <test/catch.hpp>
#include <troupe/cluster/client/client_core.hpp>
#include <troupe/cluster/hex_text.hpp>
#include <troupe/cluster/protocol/frame_reader.hpp>

using namespace troupe;

namespace {

std::string hex_word(std::string_view bytes) {
  return bytes.empty() ? "-" : to_hex(bytes);
}

class transcript_runner : private clients::ports {
public:
  /// Returns the effects of one input line.
  std::vector<std::string> run(const std::string& line) {
    words_ = std::istringstream{line};
    perform(next<std::string>());
    if (!line.starts_with("queue"))
      core_->flush(now_);
    return std::exchange(effects_, {});
  }

private:
  template <class T = std::uint64_t>
  T next() {
    T value{};
    words_ >> value;
    return value;
  }
  std::string next_bytes() {
    std::string bytes;
    if (auto word = next<std::string>(); word != "-")
      REQUIRE(from_hex(word, bytes));
    return bytes;
  }
  std::string_view next_name() {
    return *names_.insert(next<std::string>()).first;
  }

  void perform(const std::string& verb) {
    if (verb == "client") {
      clients::client_core::config settings{
          "0123456789abcdef",
          {},
          [is_direct = next<std::string>() == "direct"](auto&) {
            return is_direct;
          }};
      for (std::string seed; words_ >> seed;)
        settings.seeds.push_back(seed);
      core_.emplace(settings, static_cast<ports&>(*this));
    } else if (verb == "call" || verb == "queue") {
      add_call();
    } else if (verb == "watch") {
      auto id = next();
      auto region = next_name();
      core_->watches().add(id, region, next<std::string>());
    } else if (verb == "subscribe") {
      auto id = next();
      auto region = next_name();
      auto key = next<std::string>();
      v1::Subscribe request;
      request.set_type(next<std::string>());
      core_->watches().add(id, region, key, request);
    } else if (verb == "unwatch") {
      core_->watches().remove(next());
    } else if (verb == "receive") {
      auto link = next();
      core_->received(now_, link, next_bytes());
    } else if (verb == "closed") {
      auto link = next();
      v1::Error error;
      error.set_code(next<std::string>());
      core_->closed(now_, link, {protocol::code_of(error), {}, {}});
    } else if (verb == "stop") {
      core_->announce_close();
    } else {
      REQUIRE(verb == "wait");
      core_->tick(now_ += std::chrono::milliseconds{next()});
    }
  }

  void add_call() {
    auto label = next<std::string>();
    entities::call request;
    request.region = next_name();
    request.key = next<std::string>();
    request.type = next_name();
    request.payload = next_bytes();
    request.timeout = std::chrono::milliseconds{next()};
    request.set_idempotency_key(next<std::string>());
    request.done = [this, label](const entities::outcome& result) {
      effects_.push_back("finished " + label + ' ' + text_of(result));
    };
    core_->add_call(now_, std::move(request), now_);
  }

  static std::string text_of(const entities::outcome& result) {
    if (result.code != errc::none)
      return std::string{to_string(result.code)};
    return "ok " + std::string{result.type.empty() ? "-" : result.type} + ' '
           + hex_word(result.bytes);
  }

  void dial(clients::link_id link, const std::string& address) override {
    effects_.push_back("dial " + std::to_string(link) + ' ' + address);
  }
  void send(clients::link_id link, std::string frame) override {
    v1::ClientFrame parsed;
    CHECK(readers_[link].read(frame, parsed).detail.empty()); // a node takes it
    effects_.push_back("send " + std::to_string(link) + ' ' + hex_word(frame));
  }
  void close(clients::link_id link) override {
    effects_.push_back("close " + std::to_string(link));
  }
  void finished(entities::call& request, std::size_t,
                const entities::outcome& result) override {
    request.done(result);
  }
  void watched(clients::watch_id id, bool stored,
               const entities::outcome& state) override {
    effects_.push_back(
        "watched " + std::to_string(id) + ' '
        + (stored || state.code != errc::none ? text_of(state) : "absent"));
  }
  void published(clients::watch_id id, const v1::Item& item) override {
    effects_.push_back("published " + std::to_string(id) + ' '
                       + v1::Item::Kind_Name(item.kind()) + ' '
                       + hex_word(item.payload()));
  }

  clients::time now_{};
  std::istringstream words_;
  std::set<std::string> names_;
  std::vector<std::string> effects_;
  std::map<clients::link_id, protocol::frame_reader> readers_;
  std::optional<clients::client_core> core_;
};

} // namespace

TEST_CASE("client: the core follows the transcripts", "[transcript][client]") {
  int files = 0;
  for (auto& entry : std::filesystem::directory_iterator{
           TROUPE_SOURCES_PATH "/test/clients/transcripts"}) {
    if (entry.path().extension() != ".txt")
      continue;
    ++files;
    transcript_runner runner;
    std::vector<std::string> actual, expected;
    std::ifstream file{entry.path()};
    for (std::string line; std::getline(file, line);) {
      if (!line.starts_with("> ") && !line.starts_with("< "))
        continue;
      line = line.substr(0, line.find(" | "));
      INFO(entry.path().filename() << ", before: " << line);
      if (line.starts_with('<')) {
        expected.push_back(line.substr(2));
        continue;
      }
      REQUIRE(actual == std::exchange(expected, {}));
      actual = runner.run(line.substr(2));
    }
    INFO(entry.path().filename());
    REQUIRE(actual == expected);
  }
  CHECK(files >= 8);
}
