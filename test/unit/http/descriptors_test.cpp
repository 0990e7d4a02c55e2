// HTTP goes on while the process has no descriptors left.
#include <test/unit/http/server_fixture.hpp>

#include <fcntl.h>
#include <sys/resource.h>
#include <unistd.h>

#include <vector>

using namespace troupe::http;

namespace {

/// All descriptors that the process may have, of a few.
class all_descriptors {
public:
  all_descriptors() {
    ::getrlimit(RLIMIT_NOFILE, &before_);
    auto low = before_;
    low.rlim_cur = 128;
    ::setrlimit(RLIMIT_NOFILE, &low);
    for (int fd; (fd = ::open("/dev/null", O_RDONLY | O_CLOEXEC)) >= 0;)
      taken_.push_back(fd);
  }
  ~all_descriptors() {
    while (!taken_.empty())
      give_one();
    ::setrlimit(RLIMIT_NOFILE, &before_);
  }
  all_descriptors(const all_descriptors&) = delete;

  void give_one() {
    ::close(taken_.back());
    taken_.pop_back();
  }

private:
  rlimit before_{};
  std::vector<int> taken_;
};

} // namespace

TEST_CASE("http: without descriptors it answers, and ends who is idle longest",
          "[unit][http]") {
#ifdef __SANITIZE_ADDRESS__ // UBSan's check of virtual calls opens a pipe
  SUCCEED("not under the sanitizers");
  return;
#endif
  http_settings settings;
  settings.threads = GENERATE(1, 3);
  server_fixture f{settings};
  raw_client oldest(f.port);
  CHECK(oldest.get("/healthz").status == 200);
  // The thread that serves `oldest` marks it idle before it accepts this one.
  raw_client other(f.port);
  CHECK(other.get("/healthz").status == 200);
  all_descriptors taken;
  taken.give_one(); // for the client's end
  raw_client by_the_spare(f.port);
  CHECK(by_the_spare.get("/healthz").status == 200);
  CHECK(f.backend.waits_for_descriptors > 0);
  taken.give_one();
  raw_client in_its_place(f.port);
  CHECK(in_its_place.get("/healthz").status == 200);
  CHECK(oldest.closed());
  CHECK(other.get("/healthz").status == 200);
  CHECK(by_the_spare.get("/healthz").status == 200);
}
