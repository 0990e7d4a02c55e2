#include <troupe/cluster/entity/views/mirror_sender.hpp>

#include <troupe/cluster/entity/format/view_definitions.hpp>
#include <troupe/cluster/entity/views/view_report.hpp>

namespace troupe::entities {

const std::vector<std::uint32_t>& mirror_sender::known_fields() {
  if (!known_fields_)
    known_fields_ = fields_of_state(context_.type);
  return *known_fields_;
}

auto mirror_sender::active(view& mirror) -> progress* {
  if (!mirror.is_mirror() || !mirror.is_declared || mirror.is_dropping()
      || is_paused(data_, mirror))
    return nullptr;
  if (auto found = mirrors_.find(mirror.id); found != mirrors_.end())
    return &found->second;
  auto& added =
      mirrors_.emplace(mirror.id, progress{mirror, {context_, outbox_, mirror}})
          .first->second;
  auto& before = mirror.stored.known_fields();
  if (views_.count_of(mirror, partial_keys) > 0 // [INV-VIEW-9]
      && !std::includes(before.begin(), before.end(), known_fields().begin(),
                        known_fields().end()))
    added.resend_from.emplace();
  return &added;
}

auto mirror_sender::time_to_work() -> time {
  auto wait = time::max();
  for (auto& [id, one] : views_.all())
    if (auto* at = active(one))
      wait = std::min(wait, at->resend_from ? time{} : at->run.time_to_send());
  return wait;
}

bool mirror_sender::is_idle() {
  return std::ranges::all_of(views_.all(), [this](auto& one) {
    auto* at = active(one.second);
    return !at || (!at->resend_from && at->run.is_idle());
  });
}

void mirror_sender::work() {
  for (auto& [id, one] : views_.all()) {
    auto* at = active(one);
    if (at && at->resend_from)
      resend_page(*at);
    if (at && at->run.time_to_send() <= time{})
      at->run.send();
  }
}

auto mirror_sender::with_batch(sequence number) -> progress& {
  return std::ranges::find(mirrors_, number,
                           [](auto& one) { return one.second.run.number(); })
      ->second;
}

// -- rows with unknown fields -------------------------------------------------

void mirror_sender::finished(sequence number, std::string_view result) {
  auto& at = with_batch(number);
  auto partial = at.run.finished(result);
  if (partial.empty())
    return;
  auto& stored = *at.mirror.stored.mutable_known_fields();
  auto common = known_fields();
  if (views_.count_of(at.mirror, partial_keys) > 0)
    std::erase_if(common, [&](auto field) {
      return !std::binary_search(stored.begin(), stored.end(), field);
    });
  stored.Assign(common.begin(), common.end());
  views_.save(at.mirror);
  for (auto& key : partial)
    views_.set_mark(at.mirror, partial_keys, key, "p");
}

void mirror_sender::resend_page(progress& at) {
  std::vector<std::string> marks;
  views_.each_mark(at.mirror, partial_keys, *at.resend_from,
                   [&](auto mark, auto) {
                     marks.emplace_back(mark);
                     return marks.size() < 4 * data_.limits.page_records;
                   });
  for (auto& mark : marks)
    if (auto key = entity_in(mark); context_.own().has(key))
      views_.mark_changed(at.mirror, key);
  if (!marks.empty()) {
    at.resend_from = marks.back() + '\0';
    return;
  }
  at.resend_from.reset();
  at.mirror.stored.mutable_known_fields()->Assign(known_fields().begin(),
                                                  known_fields().end());
  views_.save(at.mirror);
}

// -- commands -----------------------------------------------------------------

std::uint64_t mirror_sender::skip(view& mirror,
                                  const proto::ViewCommand& command) {
  std::vector<std::string> keys;
  if (command.has_key())
    keys.push_back(command.key());
  else
    views_.each_mark(mirror, refused_keys, {}, [&](auto mark, auto) {
      if (context_.own().has(entity_in(mark)))
        keys.emplace_back(entity_in(mark));
      return keys.size() < page_keys_max;
    });
  return std::ranges::count_if(keys, [&](auto& key) {
    bool was_marked = false;
    for (auto lane : {changed_keys, failed_keys, refused_keys})
      was_marked |= context_.own().has(key)
                    && views_.set_mark(mirror, lane, key, std::nullopt);
    return was_marked;
  });
}

std::uint64_t mirror_sender::obey(view& mirror,
                                  const proto::ViewCommand& command) {
  auto& stored = mirror.stored;
  auto& erasure = command.erasure();
  if (command.action() == command.ACTION_SKIP)
    return skip(mirror, command);
  if (auto* at = active(mirror); at && command.action() == command.ACTION_RETRY)
    at->run.retry_refused();
  if (command.action() == command.ACTION_ERASE_OBSOLETE
      && context_.partition == 0
      && erasure.through() > stored.erasure().through()) {
    *stored.mutable_erasure() = erasure;
    stored.mutable_erasure()->set_since_ms(
        context_.now.wall.time_since_epoch().count());
    views_.save(mirror);
  }
  if (command.action() == command.ACTION_END_RELOAD && stored.has_reload()
      && stored.reload().version() <= erasure.through()) { // [INV-VIEW-10]
    stored.clear_reload();
    stored.clear_is_stale();
    stored.mutable_guard()->set_claim( // [INV-VIEW-13]
        std::min(stored.guard().claim(), proto::MirrorGuard::CLAIM_UNOWNED));
    views_.save(mirror);
  }
  return 0;
}

} // namespace troupe::entities
