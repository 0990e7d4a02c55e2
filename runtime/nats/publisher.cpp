#include <troupe/nats/publisher.hpp>

#include <algorithm>
#include <map>
#include <utility>

#include <troupe/actors/error.hpp>
#include <troupe/cluster/text.hpp>
#include <troupe/runtime/logger.hpp>
#include <troupe/runtime/support/boot_clock.hpp>

namespace troupe::nats {

using std::chrono::steady_clock;
using namespace std::chrono_literals;

namespace {

/// An acknowledgement may come when its publisher is no more: so it has a
/// number. Never destroyed: threads of NATS may outlive `main`.
struct registry {
  std::mutex mutex;
  std::map<std::uint64_t, std::weak_ptr<publisher>> all;
  std::uint64_t last = 0;

  static registry& get() {
    static auto& one = *new registry;
    return one;
  }
};

std::uint64_t next_number() {
  auto& known = registry::get();
  std::lock_guard guard{known.mutex};
  return ++known.last;
}

std::string order_key(const letter& message) {
  return message.subject + ' ' + message.key;
}

// It may be otherwise in a moment; what else the server says is final.
bool passes(int code) {
  // Of servers that are newer than the library.
  constexpr int copy_in_process = 10158, too_many_requests = 10167;
  return code == 0 || code == copy_in_process || code == too_many_requests
         || code == JSClusterNotAvailErr || code == JSClusterNotLeaderErr
         || code == JSInsufficientResourcesErr || code == JSStreamStoreFailedErr
         || code == JSAccountResourcesExceededErr
         || code == JSMemoryResourcesExceededErr
         || code == JSStorageResourcesExceededErr;
}

} // namespace

void on_acknowledgement(jsCtx*, natsMsg* which, jsPubAck* stored,
                        jsPubAckErr* why, void* number) {
  auto& known = registry::get();
  std::shared_ptr<publisher> whose;
  {
    std::lock_guard guard{known.mutex};
    auto found = known.all.find(reinterpret_cast<std::uintptr_t>(number));
    if (found != known.all.end())
      whose = found->second.lock();
  }
  if (whose)
    whose->acknowledged(which, stored, why);
  natsMsg_Destroy(which);
}

std::shared_ptr<publisher>
publisher::make(std::shared_ptr<connection> by,
                std::shared_ptr<outlet_tally> tally) {
  std::shared_ptr<publisher> out{
      new publisher{std::move(by), std::move(tally)}};
  auto& known = registry::get();
  std::lock_guard guard{known.mutex};
  known.all[out->number_] = out;
  return out;
}

publisher::publisher(std::shared_ptr<connection> by,
                     std::shared_ptr<outlet_tally> tally)
    : number_(next_number()),
      by_(std::move(by)),
      tally_(std::move(tally)),
      worker_([this] { look(); }) {
  worker_.post([] {}); // a lack of threads shows here, not in a sender
}

void publisher::tell_of_rest() {
  std::lock_guard guard{mutex_};
  if (std::exchange(told_of_rest_, taken_) != taken_ && !open_.empty())
    logger().warn("outlet: {} messages are dropped as this process exits: no "
                  "stream has acknowledged them; only messages caused by a "
                  "feed in a durable region will be resent",
                  open_.size());
}

publisher::~publisher() {
  tell_of_rest(); // its client has ended before it
  auto& known = registry::get();
  std::lock_guard guard{known.mutex};
  known.all.erase(number_);
}

bool publisher::take(letter& what) {
  std::lock_guard guard{mutex_};
  auto brake = std::move(what.brake);
  if (!what.paced && unpaced_ >= open_max) {
    // A partition has one brake: kept twice, each refusal would take memory.
    if (brake.use_count() == 1)
      brakes_.emplace(open_.rbegin()->first, std::move(brake));
    return false;
  }
  unpaced_ += !what.paced;
  if (brake)
    brakes_.emplace_hint(brakes_.end(), taken_, std::move(brake));
  open_.emplace_hint(open_.end(), taken_++, open_letter{std::move(what)});
  crowded_.store(open_.size() >= crowd, std::memory_order_relaxed);
  ++tally_->waiting;
  if (!std::exchange(sends_, true))
    worker_.post([this] { send_all(); });
  return true;
}

std::size_t publisher::flush(std::chrono::milliseconds limit) {
  std::unique_lock guard{mutex_};
  emptied_.wait_for(guard, std::min(limit, for_ever),
                    [&] { return open_.empty(); });
  return open_.size();
}

std::size_t publisher::take_lost() {
  std::lock_guard guard{mutex_};
  return std::exchange(lost_, 0);
}

void publisher::refused(const std::string& subject, const std::string& why) {
  std::lock_guard guard{mutex_};
  lose(subject, why);
}

// -- the worker ---------------------------------------------------------------

// It waits for earlier messages of its key, and the stream is storing those.
bool publisher::is_queued_only(const open_letter& one,
                               steady_clock::time_point now) const {
  return topology_ == topology::cluster && !one.left && now - last_stored_ < 2s
         && !refused_.contains(one.what.subject);
}

// Ten times a second: what waits for too long is over, what came back goes
// again.
void publisher::look() {
  verdicts late;
  bool sends = false;
  {
    std::lock_guard guard{mutex_};
    auto now = steady_clock::now();
    for (auto i = open_.begin(); i != open_.end();) {
      auto& [number, one] = *i++;
      bool is_late = one.what.until <= now && !is_queued_only(one, now);
      if (!one.waits || !(is_late || one.what.is_withdrawn()))
        continue;
      again_ = true; // `order_` may list it
      end(number, one.left ? errc::outcome_unknown : errc::expired,
          "no stream has acknowledged the message: " + trouble_, late);
    }
    sends = !open_.empty() && !std::exchange(sends_, true);
  }
  tell(std::move(late));
  if (sends)
    send_all();
}

void publisher::send_all() {
  if (auto why = open(); !why.empty()) {
    std::lock_guard guard{mutex_};
    complain(trouble_ = why, told_of_delay_);
    tally_->delayed(boot_now(), why);
    sends_ = false;
    return;
  }
  std::string id;
  for (;;) {
    natsMsg* what = nullptr;
    {
      std::unique_lock guard{mutex_};
      if (topology_ == topology::unknown && !stream_.empty())
        detect_topology(guard);
      if (may_send())
        what = next_message(id);
      if (!what) {
        sends_ = false;
        return;
      }
    }
    const auto* which = what;
    jsPubOptions how;
    jsPubOptions_Init(&how);
    how.MsgId = id.c_str();
    how.MaxWait = 2000;
    auto became = js_PublishMsgAsync(streams_.get(), &what, &how);
    if (became == NATS_OK)
      continue;
    natsMsg_Destroy(what);
    verdicts final;
    {
      std::lock_guard guard{mutex_};
      auto found = on_their_way_.extract(which);
      std::string text = natsStatus_GetText(became);
      if (found && became == NATS_MAX_PAYLOAD) {
        end(found.mapped(), errc::message_too_large, text, final);
      } else if (found) {
        came_back(found.mapped(), text);
        sends_ = false; // the connection may be closed: `look` sees to that
        return;
      }
    }
    tell(std::move(final));
  }
}

// Empty: there is a server.
std::string publisher::open() {
  auto why = by_->wait(0ms);
  if (!why.empty() || by_->get() != line_) { // nothing is heard from there
    std::lock_guard guard{mutex_};
    for (auto& [which, number] : std::exchange(on_their_way_, {}))
      came_back(number, "the connection was lost");
    topology_ = topology::unknown;
    stream_.clear();
    again_ = true;
  }
  if (!why.empty())
    return why;
  if (std::exchange(line_, by_->get()) != by_->get())
    streams_ = nullptr;
  if (!streams_) {
    jsOptions how;
    jsOptions_Init(&how);
    how.PublishAsync.MaxPending = 2 * open_max;
    how.PublishAsync.AckHandler = on_acknowledgement;
    how.PublishAsync.AckHandlerClosure = reinterpret_cast<void*>(number_);
    jsCtx* made = nullptr;
    if (natsConnection_JetStream(&made, line_, &how) != NATS_OK)
      return "no memory for JetStream";
    streams_.reset(made);
  }
  return {};
}

// Without an answer, the safe assumption is a cluster.
void publisher::detect_topology(std::unique_lock<std::mutex>& guard) {
  auto name = stream_;
  guard.unlock();
  jsOptions options;
  jsOptions_Init(&options);
  options.Wait = 500;
  jsStreamInfo* info = nullptr;
  js_GetStreamInfo(&info, by_->streams(), name.c_str(), &options, nullptr);
  bool is_single =
      info && !(info->Cluster && info->Cluster->Name) && by_->domain().empty();
  jsStreamInfo_Destroy(info);
  guard.lock();
  topology_ = is_single ? topology::single_server : topology::cluster;
}

bool publisher::may_send() {
  if (again_ && !on_their_way_.empty())
    return false;
  if (std::exchange(again_, false)) {
    next_ = 0;
    order_ = {};
  }
  return true;
}

std::optional<std::uint64_t> publisher::next_to_send() {
  if (auto ready = order_.take_ready())
    return ready;
  for (auto i = open_.lower_bound(next_); i != open_.end(); ++i) {
    auto& [number, one] = *i;
    auto ahead = refused_.find(one.what.subject);
    if (!one.waits || (ahead != refused_.end() && number > ahead->second))
      continue;
    // A single server also keeps the order among keys, so none may overtake.
    if (topology_ == topology::unknown && order_.is_busy(order_key(one.what)))
      return std::nullopt;
    next_ = number + 1;
    if (topology_ == topology::single_server
        || order_.admit(order_key(one.what), number))
      return number;
  }
  next_ = taken_;
  return std::nullopt;
}

natsMsg* publisher::next_message(std::string& id) {
  auto number = next_to_send();
  if (!number)
    return nullptr;
  auto& one = open_.at(*number);
  auto& what = one.what;
  // `look` ends a letter that is withdrawn, and then sends the others.
  auto* out =
      what.is_withdrawn() ? nullptr : make_message(what.subject, what.content);
  if (!out) {
    again_ = true;
    return nullptr;
  }
  if (!what.key.empty())
    natsMsgHeader_Set(out, "troupe-key", what.key.c_str());
  id = what.id;
  one.waits = false;
  one.left = true;
  on_their_way_[out] = *number;
  return out;
}

// -- what comes of them -------------------------------------------------------

void publisher::acknowledged(const natsMsg* which, const jsPubAck* stored,
                             const jsPubAckErr* why) {
  verdicts final;
  {
    std::lock_guard guard{mutex_};
    auto found = on_their_way_.extract(which);
    if (!found)
      return;
    if (why && passes(why->ErrCode)
        && (why->ErrCode != 0 || why->Err == NATS_NO_RESPONDERS)) {
      auto number = found.mapped();
      auto& subject = open_.at(number).what.subject;
      auto& first = refused_.try_emplace(subject, number).first->second;
      first = std::min(first, number);
    }
    if (!why)
      end(found.mapped(), errc::none, {}, final);
    else if (passes(why->ErrCode))
      came_back(found.mapped(), why->Err == NATS_NO_RESPONDERS
                                    ? "no stream has such a subject"
                                : why->ErrText ? why->ErrText
                                               : natsStatus_GetText(why->Err));
    else
      end(found.mapped(), errc::conflict,
          why->ErrText ? why->ErrText : "the stream rejected the message",
          final);
    if (!why)
      last_stored_ = steady_clock::now();
    if (stored && stored->Stream && stream_.empty())
      stream_ = stored->Stream;
    if (topology_ != topology::single_server && !again_ && !open_.empty()
        && !std::exchange(sends_, true))
      worker_.post([this] { send_all(); });
  }
  tell(std::move(final));
}

void publisher::came_back(std::uint64_t number, const std::string& why) {
  again_ = true;
  auto& one = open_.at(number);
  one.waits = true;
  trouble_ = why;
  tally_->delayed(boot_now(), why);
  complain("a message to '" + one.what.subject + "' is not stored yet: " + why,
           told_of_delay_);
}

void publisher::end(std::uint64_t number, errc code, const std::string& why,
                    verdicts& to) {
  auto over = open_.extract(number);
  auto& one = over.mapped();
  if (auto held = refused_.find(one.what.subject);
      held != refused_.end() && held->second == number) {
    refused_.erase(held);
    again_ = true; // for those behind it
  }
  if (topology_ != topology::single_server)
    order_.release(order_key(one.what));
  unpaced_ -= !one.what.paced;
  brakes_.erase(number);
  brakes_.erase(brakes_.begin(),
                brakes_.lower_bound(taken_ - open_.size() + crowd));
  crowded_.store(open_.size() >= crowd, std::memory_order_relaxed);
  --tally_->waiting;
  if (code == errc::none)
    ++tally_->stored;
  else if (!one.what.is_withdrawn())
    lose(one.what.subject, why);
  to.push_back({std::move(one.what.answer), std::move(one.what.awaited),
                code == errc::none ? caf::error{} : make_error(code, why)});
  if (open_.empty())
    emptied_.notify_all();
}

void publisher::lose(const std::string& subject, const std::string& why) {
  ++lost_;
  tally_->lose(boot_now(), why);
  complain("a message to '" + for_people(subject, 200) + "' is lost: " + why,
           told_of_loss_);
}

void publisher::complain(const std::string& what, told& last) {
  if (auto now = steady_clock::now(); last == told{} || now - last > 1min) {
    last = now;
    logger().warn("outlet: {}", what);
  }
}

// Without the lock: who hears it may send more in this thread.
void publisher::tell(verdicts all) {
  for (auto& one : all)
    if (one.why)
      one.answer.refuse(std::move(one.why));
    else
      one.answer.tell({});
}

} // namespace troupe::nats
