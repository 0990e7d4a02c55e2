#pragma once

#include <filesystem>
#include <fstream>

#include <test/catch.hpp>
#include <test/protos/recorded.pb.h>

namespace troupe::test {

/// Reads a file of test/upgrade.
template <class Message>
Message read_recorded(const char* name) {
  std::ifstream file{std::filesystem::path{__FILE__}.parent_path() / "upgrade"
                     / name};
  Message out;
  REQUIRE(file);
  REQUIRE(out.ParseFromIstream(&file));
  return out;
}

} // namespace troupe::test
