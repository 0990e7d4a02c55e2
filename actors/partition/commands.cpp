#include <troupe/actors/partition/commands.hpp>

#include <algorithm>

#include <troupe/actors/partition/partition_runtime.hpp>
#include <troupe/actors/payload/format.hpp>
#include <troupe/actors/payload/payload.hpp>
#include <troupe/cluster/varint.hpp>
#include <troupe/proto/topic.pb.h>

namespace troupe {

namespace {

constexpr std::size_t duplicates_max = 16; // that wait for one reply
// What releases up to 0.3 have promised for their records.
constexpr std::chrono::minutes undated_period{10};
constexpr std::size_t undated_max = 65536;

/// The length of the part that names the type of an encoded protobuf reply.
std::size_t head_bytes_of(std::string_view reply) {
  constexpr char start[] = {1, static_cast<char>(element_kind::protobuf), 0};
  auto rest = reply.substr(std::min<std::size_t>(2, reply.size()));
  std::string_view type;
  return reply.starts_with(start) && take_text(rest, type)
             ? reply.size() - rest.size()
             : 0;
}

void fill_record(const once_table::name& name, proto::KeptCommand& to) {
  to.mutable_type()->assign(name.type);
  to.mutable_key()->assign(name.key);
  to.mutable_id()->assign(name.id);
}

} // namespace

commands::commands(partition_runtime& self) : self_(self) {
  table_.emplace(self.plane().once_memory(), self.region().name);
  encode_payload(
      self.plane().system(),
      caf::make_message(make_error(
          errc::outcome_unknown,
          "a message with this ID has begun, but its reply is lost")),
      0, unknown_reply_);
}

void commands::name(const google::protobuf::Descriptor* type, namer f,
                    boot_time period) {
  std::erase_if(types_, [&](auto& one) { return one.type == type; });
  types_.push_back({type, std::move(f), period});
}

// The promises of duplicates report their end to this object.
void commands::clear() {
  types_.clear();
  table_.reset();
  for (auto& [name, command] : std::exchange(open_, {})) {
    command->is_closed = true;
    command->duplicates.clear();
  }
  std::lock_guard guard{mutex_};
  by_caller_.clear();
  ended_.clear();
}

// -- the current message ------------------------------------------------------

bool commands::begin(const caf::mailbox_element& x, request_context& request) {
  auto& content = x.content();
  // A repeated request to subscribe needs a new welcome.
  if (content.size() < 2
      || (content.size() == 3 && content.match_element<proto::TopicJoin>(2)))
    return true;
  for (auto& one : types_) {
    auto id = one.id_of(content);
    if (!id)
      continue;
    if (id->empty())
      break;
    auto next = std::make_shared<open_command>(open_command{
        one.type->full_name(), content.get_as<std::string>(0), std::move(*id),
        one.period, request.id.is_request(), self_.place() != nullptr});
    if (answers_duplicate(*next))
      return false;
    if (!table_->has_room(next->key,
                          self_.plane().cfg().settings.once_memory)) {
      refuse(*next);
      return false;
    }
    if (self_.journal() && !self_.journal()->has_space()) {
      self_.mailbox.make_promise().deliver(make_error(
          errc::overloaded, "the message has not run, because a disk of the "
                            "partition has too little room for its ID"));
      return false;
    }
    open_.emplace(name_of(*next), next);
    if (std::lock_guard guard{mutex_}; next->is_request)
      by_caller_[{request.caller, request.id.request_id().integer_value()}] =
          next;
    request.command = std::move(next);
    break;
  }
  return true;
}

void commands::refuse(const open_command& next) {
  auto& plane = self_.plane();
  plane.meter().count_trouble(key_trouble::kind::lacks_room, self_.key(),
                              next.key);
  plane.refusals().drop_unaccepted({self_.region().name, self_.key().partition,
                                    next.key.substr(0, key_shown_max),
                                    errc::overloaded, std::string{next.type}});
  self_.mailbox.make_promise().deliver(make_error(
      errc::overloaded, "the message has not run, because once_memory has no "
                        "room for another ID of this key"));
}

// A stream gets an empty reply, because it would retry a stored error forever.
bool commands::answers_duplicate(const open_command& next) {
  auto running = open_.find(name_of(next));
  auto known = running == open_.end()
                   ? table_->find(next.name(), self_.plane().now())
                   : std::nullopt;
  if (running == open_.end() && !known)
    return false;
  auto promise = self_.mailbox.make_promise();
  if (known || !(next.is_request || next.is_of_stream))
    promise.deliver(known && !next.is_of_stream ? decode(*known)
                                                : caf::message{});
  else if (auto& waiting = running->second->duplicates;
           waiting.size() < duplicates_max && !next.is_of_stream)
    waiting.push_back(std::move(promise));
  else
    promise.deliver(make_error(errc::overloaded,
                               "a message with this ID is still running"));
  return true;
}

caf::message commands::decode(const std::string& reply) const {
  if (reply.empty())
    return {};
  auto read = decode_message(self_.plane().system(), reply);
  if (auto* wrong = std::get_if<payload_error>(&read))
    return caf::make_message(make_error(
        errc::outcome_unknown,
        "the command took effect, but its stored response cannot be read: "
            + wrong->text));
  auto& stored = std::get<caf::message>(read);
  if (stored.match_elements<caf::error>())
    if (auto& error = stored.get_as<caf::error>(0);
        code_of(error) == errc::outcome_unknown
        || code_of(error) == errc::handler_failed)
      return caf::make_message(make_error(
          code_of(error),
          "the stored reply for this ID, which a retry does not change: "
              + text_of(error)));
  return std::move(stored);
}

void commands::forget(request_context& request) {
  auto command = std::exchange(request.command, nullptr);
  take_caller(request.caller, request.id);
  open_.erase(name_of(*command));
}

void commands::handler_ended(const command_ptr& command, bool has_failed) {
  if (!command->is_request && !command->is_in_task && !command->is_closed)
    end({command, {}, has_failed});
}

// An entry has room for one record, and that of the current message goes first.
// A promise's events may belong to any later message, so its ID cannot wait.
void commands::before_commit() {
  auto* journal = self_.journal();
  bool has_events = journal && !journal->events.empty();
  if (journal && !has_events && self_.place())
    return; // a record would mark the stream's message as done
  auto* scope = request_scope::current();
  auto current = scope ? scope->request.command : nullptr;
  if (!current || current->is_closed)
    return void(close_ended(nullptr));
  current->has_events = current->has_events || has_events;
  if (close_ended(current))
    return;
  current->has_waited = true;
  bool may_have_acted = !journal || !current->is_in_task;
  if ((current->has_events || (may_have_acted && !current->is_of_stream))
      && !std::exchange(current->is_recorded, true))
    record(*current, unknown_reply_);
}

// Returns false if `which` has not ended. Null stands for any command.
bool commands::close_ended(const command_ptr& which) {
  std::unique_lock guard{mutex_};
  auto found = which ? std::ranges::find(ended_, which, &ending::command)
                     : ended_.begin();
  if (found == ended_.end())
    return false;
  auto done = std::move(*found);
  ended_.erase(found);
  guard.unlock();
  auto& command = *done.command;
  if (std::exchange(command.is_closed, true))
    return true;
  if (is_worth_keeping(done))
    record(command, done.reply);
  else if (command.is_recorded)
    table_->erase(command.name());
  open_.erase(name_of(command));
  for (auto& promise : std::exchange(command.duplicates, {}))
    promise.deliver(decode(done.reply));
  return true;
}

void commands::record_ended() {
  std::unique_lock guard{mutex_};
  auto count = ended_.size();
  guard.unlock();
  for (; count > 0 && !self_.life->is_ending() && !self_.is_rolled_back()
         && !self_.mailbox.has_quit();
       --count) {
    handling_scope scope{&self_};
    self_.commit();
  }
}

// Only a durable partition knows that a failed handler has changed nothing. A
// rejection may follow from what the handler has asked of others. A stream
// repeats what has failed.
bool commands::is_worth_keeping(const ending& done) const {
  auto& command = *done.command;
  if (!done.has_failed || command.has_events)
    return true;
  return !command.is_of_stream
         && (!self_.journal() || command.is_recorded
             || (done.is_rejection && command.has_waited));
}

// -- replies ------------------------------------------------------------------

auto commands::take_caller(caller_id caller, caf::message_id request)
    -> command_ptr {
  std::lock_guard guard{mutex_};
  auto found =
      by_caller_.extract({caller, request.request_id().integer_value()});
  return found ? std::move(found.mapped()) : nullptr;
}

void commands::replied(caller_id caller, caf::message_id request,
                       const caf::type_erased_tuple& reply) {
  ending done{take_caller(caller, request), {}};
  if (!done.command)
    return;
  done.has_failed = reply.match_elements<caf::error>();
  done.is_rejection =
      done.has_failed && code_of(reply.get_as<caf::error>(0)) == errc::rejected;
  if (!reply.empty()
      && encode_payload(self_.plane().system(), reply, 0, done.reply))
    done.reply = unknown_reply_;
  end(std::move(done));
}

void commands::lost_reply(caller_id caller, caf::message_id request,
                          bool has_failed) {
  if (auto command = take_caller(caller, request))
    end({std::move(command), unknown_reply_, has_failed});
}

// The reply of a handler that has no events waits for its record.
void commands::end(ending next) {
  bool is_in_handler = handling_now() == &self_;
  if (is_in_handler && self_.journal() && !next.has_failed)
    self_.journal()->expect_entry();
  std::unique_lock guard{mutex_};
  ended_.push_back(std::move(next));
  guard.unlock();
  if (!is_in_handler)
    self_.mailbox.post({partition_control::kind::work_done});
}

// -- records ------------------------------------------------------------------

void commands::record(const open_command& command, std::string_view reply) {
  auto now = self_.plane().now();
  if (auto* journal = self_.journal()) {
    proto::KeptCommand row;
    fill_record(command.name(), row);
    row.set_expires_ms(
        self_.plane().clock().time_ms(now)
        + std::chrono::ceil<std::chrono::milliseconds>(command.period).count());
    row.mutable_answer()->assign(reply);
    if (!journal->events.has_room_for(row))
      row.mutable_answer()->assign(reply = unknown_reply_);
    journal->events.add(row);
    journal->expect_entry();
  }
  put(command.name(), reply, now + command.period);
}

void commands::put(const once_table::name& name, std::string_view reply,
                   boot_time expires) {
  auto head = reply == unknown_reply_ ? reply.size() : head_bytes_of(reply);
  table_->put(name, {reply.substr(0, head), reply.substr(head)}, expires);
  if (!has_sweep_timer_)
    sweep();
}

// Expired records stay for a tenth of the shortest period at most.
void commands::sweep() {
  if (!table_)
    return;
  table_->expire(self_.plane().now());
  if (!self_.life->is_loading())
    undated_ = {};
  has_sweep_timer_ = table_->size() > 0;
  boot_time period = undated_period;
  for (auto& one : types_)
    period = std::min(period, one.period);
  if (has_sweep_timer_)
    self_.mailbox.post_after(
        std::max<boot_time>(period / 10, std::chrono::seconds{1}),
        [this] { sweep(); });
}

void commands::load(const proto::KeptCommand& row) {
  constexpr std::chrono::years longest{10};
  auto now = self_.plane().now();
  auto now_ms = self_.plane().clock().time_ms(now);
  once_table::name name{row.type(), row.key(), row.id()};
  if (row.expires_ms() > now_ms) {
    std::chrono::duration<std::uint64_t, std::milli> left{row.expires_ms()
                                                          - now_ms};
    put(name, row.answer(), now + (left < longest ? boot_time{left} : longest));
  } else if (row.expires_ms() == 0) {
    put(name, row.answer(), now + undated_period);
    fill_record(name, undated_.emplace_back());
    if (auto& oldest = undated_.front(); undated_.size() > undated_max) {
      table_->erase({oldest.type(), oldest.key(), oldest.id()});
      undated_.pop_front();
    }
  }
}

// Messages of protobuf would take several times the memory of the table.
std::string commands::save() const {
  auto now = self_.plane().now();
  auto now_ms = self_.plane().clock().time_ms(now);
  proto::KeptState part;
  auto& row = *part.add_commands();
  std::string out;
  // Releases up to 0.3 keep only the last records that they read.
  bool is_ordered = self_.plane().level() < map_level_turns;
  std::multimap<boot_time, std::string> by_expiry;
  table_->each(now, [&](auto& name, auto& reply, boot_time expires) {
    fill_record(name, row);
    row.mutable_answer()->assign(reply.head).append(reply.body);
    row.set_expires_ms(
        now_ms
        + std::chrono::ceil<std::chrono::milliseconds>(expires - now).count());
    (void)part.AppendToString(
        is_ordered ? &by_expiry.emplace(expires, "")->second : &out);
  });
  for (auto& [expires, bytes] : by_expiry)
    out += bytes;
  return out;
}

} // namespace troupe
