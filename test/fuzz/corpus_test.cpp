// The inputs that are known, and what they become by small damage.
#include "fuzz.hpp"

#include <fstream>
#include <random>
#include <string>
#include <vector>

#include <test/quiet_protobuf.hpp>

#include <test/catch.hpp>

#include <troupe/cluster/hex_text.hpp>

using namespace troupe;

namespace {

std::vector<std::string> corpus(const std::string& target) {
  std::ifstream in{TROUPE_FUZZ_CORPUS "/" + target + ".hex"};
  std::vector<std::string> out;
  for (std::string line; std::getline(in, line);)
    REQUIRE(from_hex(line, out.emplace_back()));
  REQUIRE_FALSE(out.empty());
  return out;
}

std::string damaged(std::string bytes, std::mt19937_64& random) {
  for (auto n = 1 + random() % 4; n > 0 && !bytes.empty(); --n) {
    auto at = random() % bytes.size();
    switch (random() % 4) {
    case 0:
      bytes[at] = static_cast<char>(random());
      break;
    case 1:
      bytes.resize(at);
      break;
    case 2:
      bytes.insert(at, 1 + random() % 3, static_cast<char>(random()));
      break;
    default:
      bytes += bytes.substr(at, random() % 64);
    }
  }
  return bytes;
}

void feed(const std::string& target, void (*to)(std::string_view),
          unsigned damages) {
  troupe::test::quiet_protobuf quiet;
  std::mt19937_64 random{1};
  auto known = corpus(target);
  for (auto& one : known)
    to(one);
  for (unsigned i = 0; i < damages; ++i)
    to(damaged(known[random() % known.size()], random));
  SUCCEED();
}

} // namespace

TEST_CASE("fuzz: what a connection carries [R-21]", "[unit][fuzz]") {
  feed("frames", fuzz::frames, 3000);
}

TEST_CASE("fuzz: what a stranger says at a port [R-21]", "[unit][fuzz]") {
  feed("port", fuzz::port, 500);
}

TEST_CASE("fuzz: what a peer sends on the data lane [R-21]", "[unit][fuzz]") {
  feed("plane", fuzz::plane, 2000);
}

TEST_CASE("fuzz: what a client asks for over HTTP [R-21]", "[unit][fuzz]") {
  feed("requests", fuzz::requests, 5000);
}

TEST_CASE("fuzz: what people write in a file of options", "[unit][fuzz]") {
  feed("options", fuzz::options, 5000);
}

TEST_CASE("fuzz: the frames of the client protocol", "[unit][fuzz]") {
  feed("client_frames", fuzz::client_frames, 5000);
}
