// Mistakes of those who run a group, and calls that are unusual.
#include <chrono>
#include <filesystem>
#include <future>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include <test/catch.hpp>

#include "adder.hpp"

using namespace troupe::raft;
using namespace std::chrono_literals;
using troupe::test::has_text;

namespace {

// The first text that any thread tells.
class first_text {
public:
  void operator()(const std::string& x) {
    std::call_once(once_, [&] { told_.set_value(x); });
  }
  std::string get() {
    auto out = told_.get_future();
    return out.wait_for(30s) == std::future_status::ready ? out.get() : "";
  }

private:
  std::promise<std::string> told_;
  std::once_flag once_;
};

} // namespace

TEST_CASE("mistakes: a founder without its directory leads no second group",
          "[actor][group]") {
  const scratch files;
  first_text ended;
  auto first = options_at(files.path + "/1");
  std::optional<group<adder>> one{std::in_place, first};
  REQUIRE_FALSE(one->start());
  first.listen = one->address();
  auto second = options_at(files.path + "/2");
  second.join = {first.listen};
  group<adder> two{second};
  REQUIRE_FALSE(two.start());
  while (!two.read([](const adder& x) { return x.sum; }).get())
    ; // it knows the members
  one.reset();
  std::filesystem::remove_all(first.data);
  first.on_end = [&](const refusal& why) { ended(why.text()); };
  REQUIRE_FALSE(one.emplace(first).start());
  CHECK_THAT(ended.get(), has_text("founded at this address before"));
}

TEST_CASE(
    "mistakes: who joins with the directory of another group is not added",
    "[actor][group]") {
  const scratch files;
  first_text warned;
  group<adder> one{options_at(files.path + "/1")};
  REQUIRE_FALSE(one.start());
  auto second = options_at(files.path + "/2");
  REQUIRE_FALSE(group<adder>{second}.start());
  second.join = {one.address()};
  second.on_warning = std::ref(warned);
  group<adder> two{second};
  REQUIRE_FALSE(two.start());
  CHECK_THAT(warned.get(), has_text("join with an empty directory"));
  CHECK(one.view().members.size() == 1);
}
