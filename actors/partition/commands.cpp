#include <troupe/actors/partition/commands.hpp>

#include <stdexcept>

#include <troupe/actors/error.hpp>
#include <troupe/actors/payload/payload.hpp>
#include <troupe/proto/topic.pb.h>

namespace troupe::replication {

// The lengths keep ("a", "bc") apart from ("ab", "c").
static std::string name_of(const proto::KeptCommand& what) {
  return std::to_string(what.type().size()) + ' '
         + std::to_string(what.key().size()) + ' ' + what.type() + what.key()
         + what.id();
}

void commands::name(const google::protobuf::Descriptor* type, namer f) {
  std::erase_if(namers_, [&](auto& one) { return one.first == type; });
  namers_.emplace_back(type, std::move(f));
}

std::optional<caf::message> commands::begin(const caf::mailbox_element& what) {
  auto& content = what.content();
  // A repeated request to subscribe needs a new welcome.
  if (content.size() < 2
      || (content.size() == 3 && content.match_element<proto::TopicJoin>(2)))
    return std::nullopt;
  for (auto& [type, name] : namers_) {
    auto id = name(content);
    if (!id)
      continue;
    if (id->empty())
      break;
    handled next;
    next.what.set_type(type->full_name());
    next.what.set_key(content.get_as<std::string>(0));
    next.what.set_id(std::move(*id));
    if (auto known = by_name_.find(name_of(next.what));
        known != by_name_.end()) {
      auto& answer = known->second->answer();
      if (answer.empty())
        return caf::message{};
      auto read = decode_message(sys_, answer);
      if (auto* wrong = std::get_if<payload_error>(&read))
        throw refusal_thrown{
            errc::outcome_unknown,
            "the command took effect, but its stored response cannot be read: "
                + wrong->text};
      return std::get<caf::message>(std::move(read));
    }
    next.asker = what.mid.is_request() ? what.sender : nullptr;
    next.mid = what.mid;
    std::lock_guard guard{mutex_};
    now_ = std::move(next);
    break;
  }
  return std::nullopt;
}

void commands::heard(const caf::mailbox_element& answer) {
  std::lock_guard guard{mutex_};
  if (now_ && now_->asker && now_->asker == answer.sender
      && now_->mid == answer.mid)
    now_->answer = answer.copy_content_to_message();
}

std::optional<proto::KeptCommand> commands::end(boot_time now) {
  std::unique_lock guard{mutex_};
  auto done = std::exchange(now_, std::nullopt);
  guard.unlock();
  if (!done)
    return std::nullopt;
  if (done->asker && !done->answer)
    throw std::logic_error{"a command that takes effect once is answered by "
                           "its handler, not by a promise"};
  if (done->answer)
    if (auto wrong = encode_payload(sys_, done->answer->content(), 0,
                                    *done->what.mutable_answer()))
      throw std::runtime_error{"its answer cannot be kept: " + wrong->text};
  add(now, done->what);
  return std::move(done->what);
}

void commands::forget() {
  std::lock_guard guard{mutex_};
  now_.reset();
}

// One that is known here had been forgotten by the actor that recorded it anew.
void commands::add(boot_time now, proto::KeptCommand what) {
  auto name = name_of(what);
  bytes_ += what.ByteSizeLong();
  auto& last = all_.emplace_back(
      entry{now, std::make_unique<proto::KeptCommand>(std::move(what))});
  by_name_.insert_or_assign(std::move(name), last.what.get());
  while (all_.size() > 1
         && (all_.size() > count_max || bytes_ > bytes_max
             || now - all_.front().since > kept))
    drop_oldest();
}

void commands::drop_oldest() {
  auto& oldest = *all_.front().what;
  bytes_ -= oldest.ByteSizeLong();
  if (auto known = by_name_.find(name_of(oldest)); known->second == &oldest)
    by_name_.erase(known);
  all_.pop_front();
}

void commands::save(boot_time now, proto::KeptState& to) {
  // Without new ones nothing else would make them go.
  while (!all_.empty() && now - all_.front().since > kept)
    drop_oldest();
  for (auto& one : all_)
    *to.add_commands() = *one.what;
}

} // namespace troupe::replication
