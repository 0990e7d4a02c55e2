// RocksDB's system calls resolve to the functions here, which inject errors.
#include <dlfcn.h>
#include <unistd.h>

#include <atomic>
#include <random>

#include <test/tier.hpp>

#include "small_store.hpp"

namespace {

/// While one lives, a kind of call fails on the files whose path has this text.
struct io_fault {
  enum kind { none, read, write, sync };

  io_fault(kind call, const char* text) {
    files = text;
    failing = call;
  }
  ~io_fault() { failing = none; }

  static bool hits(kind call, int fd) {
    if (failing != call)
      return false;
    std::error_code ignored;
    std::string path = std::filesystem::read_symlink(
        "/proc/self/fd/" + std::to_string(fd), ignored);
    errno = EIO;
    return path.find(files) != path.npos;
  }

  static inline std::atomic<kind> failing = none;
  static inline std::atomic<const char*> files;
};

template <class Result, class... Ts>
Result call_real(const char* name, Ts... xs) {
  return reinterpret_cast<Result (*)(Ts...)>(::dlsym(RTLD_NEXT, name))(xs...);
}

} // namespace

extern "C" ssize_t pread(int fd, void* to, size_t size, off_t offset) {
  return io_fault::hits(io_fault::read, fd)
             ? -1
             : call_real<ssize_t>("pread", fd, to, size, offset);
}

extern "C" ssize_t write(int fd, const void* from, size_t size) {
  return io_fault::hits(io_fault::write, fd)
             ? -1
             : call_real<ssize_t>("write", fd, from, size);
}

extern "C" int fdatasync(int fd) {
  return io_fault::hits(io_fault::sync, fd) ? -1
                                            : call_real<int>("fdatasync", fd);
}

extern "C" int fsync(int fd) {
  return io_fault::hits(io_fault::sync, fd) ? -1 : call_real<int>("fsync", fd);
}

namespace troupe::test {

TEST_CASE("store: it recovers from a passing write error, and loses nothing") {
  small_store files;
  auto store = files.open();
  auto before = store->snapshot();
  auto expected = files.records;
  auto put = [&](const std::string& key) {
    store->write(std::array{storage::change{key, "new"}});
    expected[key] = "new";
  };
  put("before");
  auto call = GENERATE(io_fault::write, io_fault::sync);
  auto* where = GENERATE(as<const char*>{}, ".sst", "MANIFEST", ".dbtmp");
  INFO("call " << call << " on " << where);
  if (call == io_fault::sync) // then the compaction fails, not the flush
    store->flush();
  {
    io_fault fault{call, where};
    CHECK_THROWS_WITH(store->compact(), has_text("Input/output error"));
    CHECK(scan_all(*store) == expected);
    CHECK(store->damage().empty());
    CHECK_THROWS_AS(store->maintain(false), storage::storage_error);
    CHECK_THROWS_AS(store->reopen([](auto&) {}), storage::storage_error);
    CHECK(scan_all(*store) == expected);
  }
  store->reopen([](auto&) {});
  if (call == io_fault::write)
    put("before"); // it was not flushed, so the log repeats it
  put("after");
  store->compact();
  CHECK(store->statistics().io_errors > 0);
  CHECK(scan_all(*before) == files.records);
  before = store = nullptr;
  CHECK(scan_all(*files.open()) == expected);
}

TEST_CASE("store: it recovers from errors that meet its background jobs") {
  small_store files;
  auto store = files.open();
  auto expected = files.records;
  record_map unflushed;
  std::mt19937 random{1};
  auto write_some = [&] {
    for (auto left = random() % 100; left > 0; --left) {
      auto key = std::to_string(random() % 100);
      std::string value(200'000, static_cast<char>(random()));
      store->write(std::array{storage::change{key, value}});
      expected[key] = unflushed[key] = value;
      if (random() % 30 == 0) {
        store->flush();
        unflushed.clear();
      }
    }
  };
  int failures = 0;
  for (int round = 0; round < by_tier(6, 40); ++round) {
    try {
      io_fault fault{random() % 2 == 0 ? io_fault::write : io_fault::sync,
                     std::array{".sst", "MANIFEST", "entities"}[round % 3]};
      write_some();
    } catch (const storage::storage_error&) {
      ++failures;
    }
    store->reopen([](auto&) {});
    for (auto& [key, value] : unflushed)
      store->write(std::array{storage::change{key, value}});
    write_some();
  }
  CHECK(failures > 0);
  store->flush();
  store = nullptr;
  CHECK((scan_all(*files.open()) == expected));
}

TEST_CASE("store: a table counts as damaged while it is unreadable") {
  small_store files;
  auto store = files.open();
  store->compact();
  {
    io_fault fault{io_fault::read, ".sst"};
    CHECK_THROWS_WITH(scan_all(*store), has_text("Input/output error"));
    CHECK_THAT(store->damage(), has_text(".sst"));
    // A new store would be no better on this disk.
    CHECK_THROWS_AS(store->reset([](auto&) { FAIL("it has switched"); }),
                    storage::storage_error);
    CHECK(!fs::exists(files.directory / "2"));
  }
  CHECK(store->damage().empty());
  CHECK(scan_all(*store) == files.records);
}

} // namespace troupe::test
