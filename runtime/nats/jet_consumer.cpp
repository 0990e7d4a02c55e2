#include <troupe/nats/jet_consumer.hpp>

#include <algorithm>
#include <charconv>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <utility>

#include <troupe/nats/message_form.hpp>
#include <troupe/nats/witness.hpp>
#include <troupe/runtime/logger.hpp>

namespace troupe::nats {

using namespace std::chrono_literals;

namespace {

constexpr auto server_patience = 1s;
constexpr auto silence_max = 1500ms;       // three heartbeats
constexpr std::size_t items_at_once = 256; // told together
// Servers before 2.9.16 say nothing of a request that expires just as a message
// comes, and then all waits for the end of our patience: so it takes an hour.
constexpr auto request_form =
    R"({"batch":%zu,"max_bytes":%zu,"expires":3600000000000,)"
    R"("idle_heartbeat":500000000})";

// libnats 3.4.1 writes the parts of a second without the zeros in front of
// them: a time within the first tenth of one would be a later one. Then this is
// the last that it writes well before that; what is too old is left out here.
feed::stamp writable(feed::stamp time) {
  constexpr feed::stamp second = 1'000'000'000;
  auto part = time % second;
  return std::max<feed::stamp>(1, part < second / 10 ? time - part - 1 : time);
}

std::string text_of(natsStatus what, jsErrCode code) {
  auto* detail = natsStatus_GetText(what);
  return code == 0 ? std::string{detail}
                   : std::string{detail} + " (" + std::to_string(code) + ")";
}

std::string no_jetstream(const std::string& domain) {
  return domain.empty() ? "the server has no JetStream"
                        : "no JetStream answers in the domain '" + domain + "'";
}

auto now() {
  return std::chrono::steady_clock::now().time_since_epoch();
}

} // namespace

// -- the worker ---------------------------------------------------------------

std::string jet_consumer::subscribe() {
  natsInbox* inbox = nullptr;
  if (natsInbox_Create(&inbox) != NATS_OK)
    return "no memory for a subscription";
  inbox_ = inbox;
  natsInbox_Destroy(inbox);
  // Callbacks may run until the subscription is completed, not only until it is
  // destroyed.
  auto* self = new std::shared_ptr<jet_consumer>{shared_from_this()};
  auto became = natsConnection_Subscribe(
      &subscription_, from_->by->get(), inbox_.c_str(),
      [](natsConnection*, natsSubscription* by, natsMsg* what, void* to) {
        (*static_cast<std::shared_ptr<jet_consumer>*>(to))
            ->on_message(by, what);
      },
      self);
  if (became != NATS_OK) {
    delete self;
    return text_of(became, {});
  }
  natsSubscription_SetOnCompleteCB(
      subscription_,
      [](void* to) { delete static_cast<std::shared_ptr<jet_consumer>*>(to); },
      self);
  natsSubscription_SetPendingLimits(subscription_, -1, -1); // we ask for less
  return {};
}

void jet_consumer::look(std::uint64_t witness) {
  if (ended_)
    return;
  if (auto why = from_->by->wait(server_patience); !why.empty())
    return broke(std::move(why));
  auto* streams = from_->by->streams();
  auto* name = from_->options.stream.c_str();
  jsStreamInfo* found = nullptr;
  jsErrCode code{};
  if (auto became = js_GetStreamInfo(&found, streams, name, nullptr, &code);
      became != NATS_OK) {
    if (code == JSStreamNotFoundErr)
      from_->was_missing->store(true);
    return broke(code == JSStreamNotFoundErr ? "there is no stream of that name"
                 : became == NATS_NO_RESPONDERS
                     ? no_jetstream(from_->by->domain())
                     : "cannot get the stream's info: "
                           + text_of(became, code));
  }
  auto& config = *found->Config;
  auto retention = config.Retention;
  queue_ = retention == js_WorkQueuePolicy;
  filters_ = config.SubjectsLen == 0; // a mirror's are not known
  for (int i = 0; i < config.SubjectsLen; ++i)
    filters_ |= !covers(from_->pattern.filter(), config.Subjects[i]);
  auto& state = found->State;
  feed::found_stream out{found->Created,
                         std::max<std::uint64_t>(1, state.FirstSeq),
                         state.LastSeq,
                         {},
                         queue_,
                         from_->was_missing->load(),
                         filters_ || config.MaxMsgsPerSubject > 0};
  out.last_stored = state.LastTime;
  jsStreamInfo_Destroy(found);
  if (retention == js_InterestPolicy)
    return broke("its retention is 'interest', so it drops messages that "
                 "arrive while it has no consumer; create a mirror with "
                 "'limits' retention, and read the mirror");
  if (queue_ && from_->options.replay)
    return broke("it is a work queue, which retains no messages to replay; "
                 "create a stream with 'limits' retention");
  if (auto why =
          look_for_witness(*from_->by, from_->options.stream, witness, out);
      !why.empty())
    return broke("cannot look up the stream's messages: " + why);
  if (auto why = subscribe(); !why.empty())
    return broke(std::move(why));
  if (!ended_)
    to_->found(out);
}

void jet_consumer::read(const feed::beginning& from) {
  if (ended_)
    return;
  oldest_ = from.number > 0 || queue_ ? 0 : from.time;
  auto* streams = from_->by->streams();
  auto* stream = from_->options.stream.c_str();
  // A work queue has one consumer. That of an earlier reading ends here, and so
  // all that is open comes again, at once and in order.
  auto name = "troupe-"
              + (!queue_       ? inbox_.substr(inbox_.rfind('.') + 1)
                 : from_->only ? as_token(from_->region) + '-'
                                     + std::to_string(*from_->only)
                               : as_token(from_->region));
  jsErrCode code{};
  if (queue_)
    if (auto became =
            js_DeleteConsumer(streams, stream, name.c_str(), nullptr, &code);
        became != NATS_OK && code != JSConsumerNotFoundErr)
      return broke("cannot delete the previous consumer: "
                   + text_of(became, code));
  jsConsumerConfig config;
  jsConsumerConfig_Init(&config);
  config.Name = name.c_str();
  config.AckPolicy = js_AckNone; // the position is ours
  config.MemoryStorage = true;
  config.Replicas = queue_ ? 0 : 1; // a work queue's has those of its stream
  config.InactiveThreshold = 10'000'000'000;
  if (queue_) {
    config.AckPolicy = js_AckExplicit;
    config.MaxAckPending = INT32_MAX;   // libnats omits -1, which gives 1,000
    config.AckWait = 3'600'000'000'000; // else later ones overtake it
  } else if (from.number > 0) {
    config.DeliverPolicy = js_DeliverByStartSequence;
    config.OptStartSeq = from.number;
  } else {
    config.DeliverPolicy = js_DeliverByStartTime;
    config.OptStartTime = writable(from.time);
  }
  if (filters_)
    config.FilterSubject = from_->pattern.filter().c_str();
  code = {};
  auto became = create(config, code);
  if (code == JSConsumerWQConsumerNotUniqueErr
      || code == JSConsumerWQMultipleUnfilteredErr)
    return broke("it is a work queue, and another consumer already reads these "
                 "messages; see: nats consumer ls "
                 + from_->options.stream);
  if (code == JSConsumerFilterNotSubsetErr)
    return broke("its subjects do not include '" + from_->pattern.filter()
                 + "'");
  if (became != NATS_OK)
    return broke("cannot create a consumer: " + text_of(became, code));
  name_ = std::move(name);
}

// The server fills in its own limits and those of the stream.
natsStatus jet_consumer::create(jsConsumerConfig& config, jsErrCode& code) {
  constexpr int inactive_threshold_too_long = 10153;
  constexpr int too_many_pending = 10121;
  jsConsumerInfo* created = nullptr;
  auto add = [&] {
    return js_AddConsumer(&created, from_->by->streams(),
                          from_->options.stream.c_str(), &config, nullptr,
                          &code);
  };
  auto status = add();
  for (int retries = 2; status != NATS_OK && retries > 0; --retries) {
    if (static_cast<int>(code) == inactive_threshold_too_long)
      config.InactiveThreshold = 0;
    else if (static_cast<int>(code) == too_many_pending)
      config.MaxAckPending = 0;
    else
      break;
    status = add();
  }
  if (status == NATS_OK && created->Config->MaxRequestBatch > 0)
    batch_max_ = static_cast<std::size_t>(created->Config->MaxRequestBatch);
  jsConsumerInfo_Destroy(created);
  return status;
}

void jet_consumer::ask(std::size_t messages, std::size_t bytes) {
  if (ended_)
    return;
  heard_ = now().count();
  if (too_large_.exchange(false)) { // it comes alone, whatever its size
    messages = 1;
    bytes = 0;
  }
  brought_ = false;
  messages = std::min(messages, batch_max_);
  awaited_ = messages;
  char what[160];
  std::snprintf(what, sizeof what, request_form, messages, bytes);
  auto subject = from_->by->api_subject("CONSUMER.MSG.NEXT."
                                        + from_->options.stream + "." + name_);
  auto became = natsConnection_PublishRequestString(
      from_->by->get(), subject.c_str(), inbox_.c_str(), what);
  if (became != NATS_OK)
    broke("cannot send the request: " + text_of(became, {}));
}

// The server looks at the number in the stream alone.
void jet_consumer::done(const std::vector<std::uint64_t>& numbers) {
  if (ended_)
    return;
  auto begin = "$JS.ACK." + from_->options.stream + "." + name_ + ".1.";
  for (auto number : numbers)
    natsConnection_PublishString(
        from_->by->get(), (begin + std::to_string(number) + ".1.0.0").c_str(),
        "+ACK");
}

// The server deletes a consumer that gets no requests.
void jet_consumer::poll_backlog() {
  if (now() - std::chrono::steady_clock::duration{heard_.load()} < 1s)
    return;
  heard_ = now().count();
  auto* streams = from_->by->streams();
  auto* name = from_->options.stream.c_str();
  jsConsumerInfo* consumer = nullptr;
  jsStreamInfo* stream = nullptr;
  auto status = js_GetConsumerInfo(&consumer, streams, name, name_.c_str(),
                                   nullptr, nullptr);
  if (status == NATS_OK
      && js_GetStreamInfo(&stream, streams, name, nullptr, nullptr) == NATS_OK)
    to_->backlog(consumer->NumPending, stream->State.LastSeq);
  else if (status == NATS_NOT_FOUND)
    broke({});
  else // the user may lack the permission, and each attempt takes a timeout
    heard_ = (now() + 30s).count();
  jsStreamInfo_Destroy(stream);
  jsConsumerInfo_Destroy(consumer);
}

void jet_consumer::watch() {
  if (ended_ || name_.empty())
    return;
  if (!from_->by->is_up())
    broke("the connection was lost");
  else if (awaited_ == 0)
    poll_backlog();
  else if (now() - std::chrono::steady_clock::duration{heard_.load()}
           > silence_max)
    broke("its consumer does not answer");
}

void jet_consumer::end() {
  ended_ = true;
  natsSubscription_Destroy(subscription_);
  subscription_ = nullptr;
  if (!name_.empty() && from_->by->is_up()) // else it ends by itself
    js_DeleteConsumer(from_->by->streams(), from_->options.stream.c_str(),
                      name_.c_str(), nullptr, nullptr);
}

void jet_consumer::broke(std::string why) {
  if (!ended_.exchange(true))
    to_->broke(std::move(why));
}

// -- the subscription's thread ------------------------------------------------

// $JS.ACK.stream.consumer.delivered.number.in_order.stored.more, with domain
// and account in front of the stream in newer servers.
bool jet_consumer::read_place(const char* reply, place& to) {
  const char* tokens[13];
  std::size_t n = 0;
  for (auto* at = reply; at && n < 13; ++n) {
    tokens[n] = at;
    at = std::strchr(at, '.');
    at += at ? 1 : 0;
  }
  if (n < 9 || n == 10 || std::strncmp(reply, "$JS.ACK.", 8) != 0)
    return false;
  auto first = n == 9 ? 5u : 7u;
  auto number = [&](std::size_t i, auto& out) {
    auto* from = tokens[first + i];
    return std::from_chars(from, from + std::strlen(from), out).ec
           == std::errc{};
  };
  return number(0, to.number) && number(1, to.in_order) && number(2, to.stored)
         && number(3, to.more);
}

void jet_consumer::on_message(natsSubscription* by, natsMsg* what) {
  std::unique_ptr<natsMsg, void (*)(natsMsg*)> ends{what, natsMsg_Destroy};
  if (ended_)
    return;
  heard_ = now().count();
  auto* reply = natsMsg_GetReply(what);
  if (place at; reply && read_place(reply, at))
    return add(by, what, at);
  flush(); // `add` leaves this to the next delivery if one is already queued
  const char* status = nullptr;
  const char* text = nullptr;
  if (natsMsgHeader_Get(what, "Status", &status) != NATS_OK)
    return;
  // A heartbeat says how many it has sent: the last ones leave no gap.
  if (const char* sent = nullptr;
      natsMsgHeader_Get(what, "Nats-Last-Consumer", &sent) == NATS_OK
      && std::strtoull(sent, nullptr, 10) > in_order_)
    return broke("messages were lost in transit");
  natsMsgHeader_Get(what, "Description", &text);
  on_status(std::atoi(status), text ? text : "");
}

void jet_consumer::on_status(int status, const std::string& text) {
  bool too_large = text.contains("MaxBytes");
  // 100 is a heartbeat. The end of a full batch is known from counting.
  if (status == 100 || text == "Batch Completed")
    return;
  if (status != 408 && status != 404 && !too_large)
    return broke(text.empty() ? "status " + std::to_string(status) : text);
  too_large_ = too_large && !brought_;
  if (awaited_.exchange(0) > 0)
    to_->spent();
}

// Partitions tell by these times what they have done. [INV-FEED-6]
void jet_consumer::look_at_time(const place& at) {
  constexpr std::int64_t second = 1'000'000'000;
  auto back = (std::exchange(last_stored_, at.stored) - at.stored) / second;
  if (back >= 60 && !std::exchange(told_of_time_, true))
    logger().warn("message {} of the stream '{}' is {} s older than the one "
                  "before it: the server's clock was set back; if the stream "
                  "is recreated or restored within that time, new messages "
                  "will be treated as already processed",
                  at.number, from_->options.stream, back);
}

void jet_consumer::add(natsSubscription* by, natsMsg* what, const place& at) {
  if (at.in_order != ++in_order_) {
    flush();
    return broke("messages were lost in transit");
  }
  look_at_time(at);
  auto key = key_of(what, from_->pattern); // none for another subject
  if (is_marker(what)) {
    passed_ = at.number;
    if (queue_)
      done({at.number});
  } else if (key && at.stored >= oldest_) {
    feed::item out{at.number, at.stored, 0,
                   static_cast<std::uint32_t>(key->size()), std::move(*key)};
    out.trace = append_payload(what, from_->options.type, out.bytes);
    out.passed = passed_;
    items_.push_back(std::move(out));
  } else {
    passed_ = at.number;
  }
  more_ = at.more;
  brought_ = true;
  int waiting = 0;
  natsSubscription_GetPending(by, &waiting, nullptr);
  bool last = awaited_.fetch_sub(1) == 1;
  if (last || waiting == 0 || items_.size() >= items_at_once)
    flush();
  if (last)
    to_->spent();
}

void jet_consumer::flush() {
  if (!items_.empty())
    to_->came(std::exchange(items_, {}), more_);
  else if (passed_ > 0)
    to_->backlog(more_, passed_);
}

} // namespace troupe::nats
