#include <test/catch.hpp>

#include <troupe/cluster/group/address_book.hpp>
#include <troupe/proto/group.pb.h>

namespace troupe::raft {

namespace {

struct moved_group {
  moved_group() { book.linked(member_id{1}, "x:1"); }
  std::string address_of(std::uint64_t id) const {
    return book.address_of(*members.find(member_id{id}));
  }

  roster members = roster::found({{"a:1"}, {"b:1"}, {"c:1"}});
  address_book book{{"y:1"}};
};

} // namespace

TEST_CASE_METHOD(moved_group, "addresses: a link outranks a report",
                 "[unit][group]") {
  book.linked(member_id{2}, "y:1");
  book.reported(members, {member_id{2}, "z:1", {}});
  book.reported(members, {member_id{3}, "y:1", {}});
  CHECK(address_of(2) == "y:1");
  CHECK(address_of(3) == "c:1");
  book.unlinked(member_id{2});
  book.reported(members, {member_id{2}, "z:1", {}});
  CHECK(address_of(2) == "z:1");
}

TEST_CASE_METHOD(moved_group,
                 "addresses: wildcards and other directories are ignored",
                 "[unit][group]") {
  book.linked(member_id{2}, GENERATE("0.0.0.0:1", "[::]:1", ""));
  CHECK(address_of(2) == "b:1");
  proto::GroupMemberCommand seen;
  seen.mutable_seen()->set_id(3);
  seen.mutable_seen()->set_uuid("first");
  members.apply(seen, 1, 0);
  book.reported(members, {member_id{3}, "z:1", "second"});
  CHECK(address_of(3) == "c:1");
}

TEST_CASE_METHOD(moved_group, "addresses: one that a member has left is free",
                 "[unit][group]") {
  CHECK(book.listed_as(members, "x:1") == "a:1");
  CHECK(book.listed_as(members, "b:1") == "b:1");
  CHECK(book.listed_as(members, "a:1") == "a:01");
  CHECK(book.address_of({member_id{4}, "a:01", {}}) == "a:1");
}

TEST_CASE_METHOD(moved_group,
                 "addresses: the search slows down, and ends with all links",
                 "[unit][group]") {
  using namespace std::chrono_literals;
  std::vector<std::int64_t> asked_ms;
  for (auto now = 0ms; now < 25s; now += 50ms)
    if (auto asked = book.to_ask(members, now); !asked.empty()) {
      CHECK(asked == std::set<std::string>{"b:1", "c:1", "x:1", "y:1"});
      asked_ms.push_back(now.count());
    }
  CHECK(asked_ms
        == std::vector<std::int64_t>{250, 750, 1750, 3750, 7750, 15750, 23750});
  book.linked(member_id{2}, "y:1");
  book.linked(member_id{3}, "z:1");
  CHECK(book.to_ask(members, 1min).empty());
}

} // namespace troupe::raft
