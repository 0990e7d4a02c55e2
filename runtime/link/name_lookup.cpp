#include <troupe/runtime/link/name_lookup.hpp>

#include <mutex>
#include <system_error>
#include <thread>
#include <utility>

#include <boost/asio/post.hpp>

#include <troupe/actors/scheduling/thread_name.hpp>

namespace troupe::link {

/// From the threads to the io_context, as long as there is one.
struct name_lookup::way_back {
  void post(std::function<void()> work) {
    std::lock_guard guard{mutex};
    if (io != nullptr)
      asio::post(*io, std::move(work));
  }

  std::mutex mutex;
  asio::io_context* io;
};

name_lookup::name_lookup(asio::io_context& io, function how)
    : how_(std::move(how)), back_(std::make_shared<way_back>()) {
  back_->io = &io;
}

name_lookup::~name_lookup() {
  std::lock_guard guard{back_->mutex};
  back_->io = nullptr;
}

void name_lookup::find(const host_port& what, callback done) {
  auto key = what.host + ":" + std::to_string(what.port);
  auto& waiting = waiting_[key];
  waiting.push_back(std::move(done));
  if (waiting.size() == 1)
    begin(what, key);
}

void name_lookup::begin(const host_port& what, const std::string& key) {
  auto work = [this, back = back_, how = how_, what, key] {
    back->post([this, key, x = how(what)] { tell(key, x); });
  };
  try {
    std::thread{[work] {
      name_thread("troupe.dns");
      work();
    }}.detach();
  } catch (const std::system_error& e) { // no thread to be had
    answer no{{e.code().value(), boost::system::system_category()}, {}};
    back_->post([this, key, no] { tell(key, no); });
  }
}

void name_lookup::tell(const std::string& key, const answer& x) {
  auto waiting = waiting_.extract(key);
  for (auto& done : waiting.mapped())
    done(x);
}

name_lookup::answer name_lookup::ask_system(const host_port& what) {
  asio::io_context io; // of this thread
  tcp_resolver resolver{io.get_executor()};
  answer out;
  auto found = resolver.resolve(what.host, std::to_string(what.port), out.why);
  out.found.assign(found.begin(), found.end());
  return out;
}

} // namespace troupe::link
