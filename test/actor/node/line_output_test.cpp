// Lines that nobody reads cost themselves, and nothing else.
#include <test/catch.hpp>

#include <filesystem>
#include <sstream>
#include <string>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <google/protobuf/source_context.pb.h>
#include <spdlog/sinks/ostream_sink.h>
#include <spdlog/spdlog.h>

#include <troupe/actors/protobuf/protobuf_parse.hpp>
#include <troupe/cluster/protobuf_compat.hpp>
#include <troupe/runtime/logger.hpp>
#include <troupe/runtime/support/line_output.hpp>

using namespace troupe;

namespace {

std::string notice(std::uint64_t dropped) {
  return "dropped " + std::to_string(dropped) + "\n";
}

// It lives as long as the process, as its thread does.
line_output& output_to(int fd, std::size_t bytes_max) {
  return *new line_output{fd, notice, bytes_max};
}

// The next line of a pipe.
std::string read_line(int fd) {
  std::string out;
  for (char c; ::read(fd, &c, 1) == 1 && c != '\n';)
    out += c;
  return out;
}

} // namespace

TEST_CASE("line output: a full pipe holds up nobody, and where lines are "
          "missing it says how many",
          "[actor][node]") {
  int ends[2];
  REQUIRE(::pipe2(ends, O_CLOEXEC) == 0);
  auto& out = output_to(ends[1], 4096);
  std::uint64_t put = 0;
  while (out.dropped() < 10)
    out.put(std::to_string(put++) + "\n");
  out.flush(); // gives up
  std::uint64_t next = 0, missing = 0;
  while (next < put) {
    auto line = read_line(ends[0]);
    INFO(line);
    if (line.starts_with("dropped ")) {
      auto count = std::stoull(line.substr(8));
      missing += count;
      next += count;
    } else {
      REQUIRE(line == std::to_string(next++));
    }
  }
  CHECK(next == put);
  CHECK(missing == out.dropped());
  out.put("again\n");
  CHECK(read_line(ends[0]) == "again");
  out.flush();
}

TEST_CASE("line output: a reader that is gone raises no signal, and the next "
          "one is told",
          "[actor][node]") {
  auto name = (std::filesystem::temp_directory_path()
               / ("troupe-lines-" + std::to_string(::getpid())))
                  .string();
  REQUIRE(::mkfifo(name.c_str(), 0600) == 0);
  int reader = ::open(name.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC);
  int writer = ::open(name.c_str(), O_WRONLY | O_CLOEXEC);
  auto& out = output_to(writer, 4096);
  ::close(reader);
  out.put("for nobody\n");
  out.flush();
  CHECK(out.dropped() == 1);
  out.put("nor this\n");
  out.flush();
  CHECK(out.dropped() == 2);
  reader = ::open(name.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC);
  ::fcntl(reader, F_SETFL, 0);
  std::filesystem::remove(name);
  out.put("for the next\n");
  CHECK(read_line(reader) == "dropped 2");
  CHECK(read_line(reader) == "for the next");
  CHECK(out.dropped() == 2);
}

#if !TROUPE_PROTOBUF_HAS_ABSEIL // troupe does not redirect abseil's log
TEST_CASE("line output: what protobuf says goes into the log, but for strings "
          "that are not UTF-8",
          "[actor][node]") {
  keep_messages_harmless();
  std::ostringstream said;
  logger().sinks().push_back(
      std::make_shared<spdlog::sinks::ostream_sink_mt>(said));
  GOOGLE_LOG(ERROR) << "a field is missing";
  GOOGLE_LOG(ERROR) << "String field 'x' contains invalid UTF-8 data";
  logger().sinks().pop_back();
  CHECK(said.str().find("protobuf: a field is missing") != std::string::npos);
  CHECK(said.str().find("UTF-8") == std::string::npos);
}

TEST_CASE("line output: a field for which the program's own parsing fails is "
          "named once",
          "[actor][node]") {
  keep_messages_harmless();
  std::ostringstream said;
  logger().sinks().push_back(
      std::make_shared<spdlog::sinks::ostream_sink_mt>(said));
  google::protobuf::SourceContext x;
  x.set_file_name("caf\xe9");
  auto bytes = x.SerializeAsString();
  CHECK(parse_protobuf(bytes, x));
  CHECK(said.str().empty());
  CHECK_FALSE(x.ParseFromString(bytes));
  auto first = said.str();
  CHECK_FALSE(x.ParseFromString(bytes));
  logger().sinks().pop_back();
  CHECK(first.find("SourceContext.file_name") != std::string::npos);
  CHECK(said.str() == first);
}
#endif
