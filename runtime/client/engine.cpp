#include <troupe/runtime/client/engine.hpp>

#include <cstdio>
#include <future>
#include <random>
#include <stdexcept>
#include <utility>

#include <boost/asio/post.hpp>

#include <troupe/actors/scheduling/thread_name.hpp>
#include <troupe/cluster/text.hpp>
#include <troupe/runtime/support/boot_clock.hpp>
#include <troupe/runtime/support/one_line.hpp>

namespace troupe::clients {

using namespace std::chrono_literals;
using entities::call;
using entities::outcome;

namespace {

std::string random_client_id() {
  std::random_device source;
  std::string id(protocol::client_id_bytes, '\0');
  for (auto& byte : id)
    byte = static_cast<char>(source());
  return id;
}

failure check_target(const call& request) {
  if (request.region.size() > protocol::name_bytes_max
      || !is_valid_utf8(request.region))
    return {errc::unknown_region, "the region's name is not valid", {}};
  if (request.type.size() > protocol::name_bytes_max)
    return {errc::unknown_type, "the type's name has over 255 bytes", {}};
  return entities::check_limits(request);
}

// The node asks the partitions.
void wrap_ask_all(call& request) {
  v1::AskAll all;
  all.set_type(std::string{request.type});
  all.set_payload(std::move(request.payload));
  request.type = protocol::ask_all_type;
  request.payload = all.SerializeAsString();
}

call_error exception_of_callback() try {
  throw;
} catch (const std::exception& error) {
  return {errc::handler_failed,
          std::string{"the callback threw: "} + error.what()};
} catch (...) {
  return {errc::handler_failed, "the callback threw"};
}

} // namespace

engine::engine(client_options options)
    : options_(std::move(options)),
      credentials_(options_),
      core_({random_client_id(), credentials_.seeds(),
             [this](auto& address) { return credentials_.may_dial(address); }},
            *this) {
}

void engine::run() {
  post_flush();
  thread_ = std::thread{[self = shared_from_this()] {
    name_thread("troupe.client");
    self->thread_id_ = std::this_thread::get_id();
    self->context_.run();
    self->thread_id_ = std::thread::id{};
  }};
}

// -- calls --------------------------------------------------------------------

std::string_view engine::intern(std::string_view region) {
  std::lock_guard guard{mutex_};
  auto found = regions_.find(region);
  return found != regions_.end() ? *found : *regions_.emplace(region).first;
}

errc engine::start(call&& request) {
  bool is_tell = !request.done;
  return submit(std::move(request), is_tell && !is_own_thread());
}

void engine::start_and_wait(call&& request) {
  if (is_own_thread())
    throw std::logic_error{"get() would block the client's own thread: use "
                           "then() or co_await in a callback"};
  auto ended = std::make_shared<std::promise<void>>();
  auto future = ended->get_future();
  request.done = [ended = std::move(ended),
                  done = std::move(request.done)](const outcome& result) {
    done(result);
    ended->set_value();
  };
  submit(std::move(request), true);
  future.get();
}

errc engine::submit(call&& request, bool may_wait) {
  if (request.to == calls::receiver::all_partitions)
    wrap_ask_all(request);
  auto made_at = boot_now();
  auto bytes = request.bytes();
  auto why = check_target(request);
  std::unique_lock guard{mutex_};
  auto fits = [&] {
    return calls_ < options_.calls_max
           && call_bytes_ + bytes <= entities::channel_bytes_max;
  };
  if (!why && !fits()
      && !(may_wait && has_room_.wait_for(guard, request.timeout, fits)))
    why = {errc::overloaded, "too many calls of this client are waiting", {}};
  if (is_closing_)
    why = {errc::stopping, "the client is being destroyed", {}};
  if (why)
    return refuse(std::move(guard), std::move(request), std::move(why));
  ++calls_;
  call_bytes_ += bytes;
  inbox_.push_back({std::move(request), made_at});
  guard.unlock();
  post_flush();
  return errc::none;
}

errc engine::refuse(std::unique_lock<std::mutex> guard, call&& request,
                    failure why) {
  auto code = why.code;
  // A callback that repeats its call after every error must not keep the thread
  // from ending.
  bool is_dropped =
      is_closing_ && is_own_thread() && late_refusals_left_-- <= 0;
  guard.unlock();
  if (!is_dropped)
    boost::asio::post(
        context_, [this, request = std::move(request), why = std::move(why)] {
          complete(request, {why.code, {}, why.detail});
        });
  return code;
}

void engine::finished(call& request, std::size_t bytes, const outcome& result) {
  {
    std::lock_guard guard{mutex_};
    --calls_;
    call_bytes_ -= bytes;
  }
  complete(request, result);
}

void engine::complete(const call& request, const outcome& result) {
  auto tell = [&](call_error error) {
    report({std::string{request.region}, request.key, std::string{request.type},
            std::move(error)});
  };
  if (!request.done && result.code != errc::none)
    tell({result.code, std::string{result.bytes}});
  try {
    if (request.done)
      request.done(result);
  } catch (...) {
    tell(exception_of_callback());
  }
}

void engine::report(const client_failure& what) const {
  if (options_.on_failure)
    return options_.on_failure(what);
  auto line = "troupe: " + what.type + " to region " + what.region + ": "
              + std::string{to_string(what.error.code())} + ": "
              + what.error.what();
  std::fprintf(stderr, "%s\n", one_line(for_people(line)).c_str());
}

// -- watches ------------------------------------------------------------------

std::shared_ptr<const std::atomic<bool>>
engine::watch(std::string_view region, std::string_view key,
              watch_function callback) {
  return open(std::shared_ptr<watcher>{
      new watcher{std::string{region}, std::string{key}, std::move(callback)}});
}

std::shared_ptr<const std::atomic<bool>>
engine::subscribe(call request, item_function callback) {
  v1::Subscribe first;
  first.set_type(std::string{request.type});
  first.set_payload(std::move(request.payload));
  return open(std::shared_ptr<watcher>{
      new watcher{std::string{request.region}, std::move(request.key),
                  std::move(callback), std::move(first)}});
}

std::shared_ptr<const std::atomic<bool>>
engine::open(std::shared_ptr<watcher> one) {
  auto id = ++last_watch_;
  boost::asio::post(context_, [this, id, one] {
    watchers_[id] = one;
    call target{.region = one->region, .key = one->key};
    if (one->subscription) {
      target.type = one->subscription->type();
      target.payload = one->subscription->payload();
    }
    if (auto why = check_target(target))
      return watched(id, false, {why.code, {}, why.detail});
    core_.watches().add(id, one->region, one->key, one->subscription);
    post_flush();
  });
  return {&one->is_stale, [weak = weak_from_this(), id, one](const void*) {
            std::lock_guard guard{one->running};
            one->is_cancelled = true;
            if (auto self = weak.lock())
              boost::asio::post(self->context_, [&owner = *self, id] {
                owner.watchers_.erase(id);
                owner.core_.watches().remove(id);
                owner.post_flush();
              });
          }};
}

void engine::stale_changed(watch_id watch, bool is_stale) {
  if (auto found = watchers_.find(watch); found != watchers_.end())
    found->second->is_stale = is_stale;
}

void engine::published(watch_id watch, const v1::Item& item) {
  watched(watch, item.kind() == v1::Item::GAP,
          {errc::none, item.type(), item.payload()});
}

void engine::watched(watch_id watch, bool stored, const outcome& state) {
  auto found = watchers_.find(watch);
  if (found == watchers_.end())
    return;
  auto one = found->second;
  if (state.code != errc::none) {
    one->is_stale = true;
    watchers_.erase(found);
  }
  std::lock_guard guard{one->running};
  try {
    if (!one->is_cancelled)
      one->callback(stored, state);
  } catch (...) {
    report({one->region, one->key,
            one->subscription ? "a subscription" : "a watch",
            exception_of_callback()});
  }
}

// -- the core's thread --------------------------------------------------------

void engine::post_flush() {
  if (!flush_posted_.exchange(true))
    boost::asio::post(context_, [this] { flush(); });
}

void engine::flush() {
  flush_posted_ = false;
  if (is_stopped_)
    return;
  std::unique_lock guard{mutex_};
  taken_.swap(inbox_);
  guard.unlock();
  auto now = boot_now();
  for (auto& one : taken_)
    core_.add_call(now, std::move(one.request), one.made_at);
  taken_.clear();
  core_.flush(now);
  has_room_.notify_all();
  guard.lock();
  bool is_idle = calls_ == 0;
  bool is_closing = is_closing_;
  guard.unlock();
  if (is_closing)
    watchers_.clear();
  if (is_closing && is_idle)
    return stop();
  schedule_tick(now + (is_idle ? 100ms : 10ms));
}

void engine::schedule_tick(time at) {
  if (at >= next_tick_)
    return;
  next_tick_ = at;
  timer_.expires_after(at - boot_now());
  timer_.async_wait([this](boost::system::error_code ec) {
    if (ec || is_stopped_)
      return;
    next_tick_ = time::max();
    core_.tick(boot_now());
    flush();
  });
}

void engine::dial(link_id link, const std::string& address) {
  auto socket = std::make_shared<node_socket>(
      context_,
      node_socket::handlers{[this, link](std::string_view frame) {
                              core_.received(boot_now(), link, frame);
                              post_flush();
                            },
                            [this, link](const failure& why) {
                              core_.closed(boot_now(), link, why);
                              post_flush();
                            },
                            [this, link] { core_.heard(boot_now(), link); }});
  sockets_[link] = socket;
  socket->open(address, credentials_);
}

void engine::send(link_id link, std::string frame) {
  sockets_.at(link)->send(std::move(frame));
}

void engine::close(link_id link) {
  sockets_.extract(link).mapped()->close();
}

// -- ending -------------------------------------------------------------------

void engine::close() {
  {
    std::lock_guard guard{mutex_};
    is_closing_ = true;
  }
  post_flush();
  if (is_own_thread())
    thread_.detach();
  else
    thread_.join();
}

// The thread ends when the last handler has run.
void engine::stop() {
  is_stopped_ = true;
  timer_.cancel();
  core_.announce_close(); // an idle socket writes at once; none is waited for
  for (auto& [link, socket] : std::exchange(sockets_, {}))
    socket->close();
}

} // namespace troupe::clients
