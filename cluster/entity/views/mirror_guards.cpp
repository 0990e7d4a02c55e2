#include <troupe/cluster/entity/views/mirror_guards.hpp>

#include <troupe/cluster/entity/format/mirror_batch.hpp>

namespace troupe::entities {

namespace {

using guard_record = proto::MirrorGuard;

// Version 0.3 has marked no destination, and has left no checkpoint.
void upgrade_mirror(host_context& context, view& mirror) {
  begin_guard(context, mirror);
  mirror.stored.mutable_guard()->set_claim(guard_record::CLAIM_UNOWNED);
  mirror.stored.mutable_guard()->set_awaits_operator(true); // if it is stale
}

void notice_loss(host_context& context, view& mirror) {
  auto& views = context.data.views();
  bool is_old = !mirror.stored.has_guard();
  if (is_old)
    upgrade_mirror(context, mirror);
  auto& guard = *mirror.stored.mutable_guard();
  if (guard.awaits_operator()
      && (!mirror.stored.is_stale() || mirror.stored.has_reload())) {
    guard.clear_awaits_operator();
    views.save(mirror);
  }
  auto cluster = context.environment.cluster_id();
  auto rewound_at = context.environment.rewound_at();
  auto& restored = views.restored();
  bool has_moved = restored || guard.cluster() != cluster;
  if (!has_moved && guard.rewound_at() == rewound_at)
    return;
  if (restored)
    guard.set_awaits_operator(*restored != restored_for_good);
  if (has_moved) // [INV-VIEW-13]
    guard.set_claim(guard.awaits_operator() ? guard_record::CLAIM_NOTHING
                                            : guard_record::CLAIM_LINEAGE);
  if (is_old && restored) // nothing shows which destination was its own
    guard.set_awaits_operator(true);
  guard.mutable_cluster()->assign(cluster);
  guard.set_rewound_at(rewound_at);
  views.mark_stale(mirror); // [INV-VIEW-12]
}

} // namespace

// Its partition may have started empty. So in a region that has ever lost data,
// a new mirror is stale, and its first load is a reload.
void begin_guard(host_context& context, view& mirror) {
  auto& guard = *mirror.stored.mutable_guard();
  guard.mutable_cluster()->assign(context.environment.cluster_id());
  guard.set_lineage(guard.cluster());
  guard.set_claim(guard_record::CLAIM_EMPTY);
  context.data.views().save(mirror);
}

void notice_losses(host_context& context) {
  auto& views = context.data.views();
  for (auto& [id, one] : views.all())
    if (one.is_mirror())
      notice_loss(context, one);
  views.forget_restore();
}

void renew_checkpoint(host_context& context, view& mirror) {
  std::optional<std::string> first;
  auto left = context.data.limits.page_records * 16;
  context.data.states().scan({}, {}, [&](auto key, auto) {
    if (context.own().has(key))
      first = key;
    return !first && --left > 0;
  });
  if (first && !mirror.is_dropping())
    context.data.views().mark_changed(mirror, *first);
}

void reset_guard(view& mirror, bool takes_over) {
  auto& guard = *mirror.stored.mutable_guard();
  guard.clear_checkpoints();
  if (guard.awaits_operator()) // so this reload is a command
    guard.set_claim(std::max(guard.claim(), guard_record::CLAIM_EMPTY));
  guard.clear_awaits_operator();
  if (takes_over)
    guard.set_claim(guard_record::CLAIM_ANY);
}

std::string header_for(const host_context& context, const view& mirror,
                       std::uint64_t version) {
  if (!mirror.stored.has_guard())
    return mirror_header{version}.text();
  auto& guard = mirror.stored.guard();
  auto name = '/' + std::string{context.type.name} + '/' + mirror.name();
  return mirror_header{version, guard.cluster() + name, guard.lineage() + name,
                       static_cast<std::uint8_t>(guard.claim()),
                       guard.checkpoints()}
      .text();
}

} // namespace troupe::entities
