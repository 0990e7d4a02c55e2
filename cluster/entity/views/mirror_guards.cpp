#include <troupe/cluster/entity/views/mirror_guards.hpp>

#include <troupe/cluster/entity/format/mirror_batch.hpp>

namespace troupe::entities {

namespace {

using guard_record = proto::MirrorGuard;

// Version 0.3 has marked no destination, and has left no checkpoint. One row is
// sent again to get one.
void upgrade_mirror(host_context& context, view& mirror) {
  auto& data = context.data;
  begin_guard(context, mirror);
  auto& guard = *mirror.stored.mutable_guard();
  guard.set_claim(guard_record::CLAIM_UNOWNED);
  guard.set_awaits_operator(mirror.stored.is_stale()
                            && !mirror.stored.has_reload());
  std::optional<std::string> first;
  data.states().scan({}, {}, [&](auto key, auto) {
    if (context.own().has(key))
      first = key;
    return !first;
  });
  if (first && !mirror.is_dropping())
    data.views().mark_changed(mirror, *first);
}

void notice_loss(host_context& context, view& mirror) {
  auto& views = context.data.views();
  bool has_lineage = mirror.stored.has_guard();
  if (!has_lineage)
    upgrade_mirror(context, mirror);
  auto& guard = *mirror.stored.mutable_guard();
  auto cluster = context.environment.cluster_id();
  auto rewound_at = context.environment.rewound_at();
  auto& restored = views.restored();
  bool has_moved = restored || guard.cluster() != cluster;
  if (!has_moved && guard.rewound_at() == rewound_at)
    return;
  if (restored)
    guard.set_awaits_operator(*restored != restored_for_good);
  if (has_moved) // [INV-VIEW-13]
    guard.set_claim(guard.awaits_operator() ? guard_record::CLAIM_EMPTY
                    : has_lineage           ? guard_record::CLAIM_LINEAGE
                                            : guard_record::CLAIM_ANY);
  guard.mutable_cluster()->assign(cluster);
  guard.set_rewound_at(rewound_at);
  views.mark_stale(mirror); // [INV-VIEW-12]
}

} // namespace

// It knows of no loss, because its partition may have started empty after one.
void begin_guard(host_context& context, view& mirror) {
  auto& guard = *mirror.stored.mutable_guard();
  guard.mutable_cluster()->assign(context.environment.cluster_id());
  guard.set_lineage(guard.cluster());
  context.data.views().save(mirror);
}

void notice_losses(host_context& context) {
  auto& views = context.data.views();
  for (auto& [id, one] : views.all())
    if (one.is_mirror())
      notice_loss(context, one);
  views.forget_restore();
}

void reset_guard(view& mirror, bool takes_over) {
  auto& guard = *mirror.stored.mutable_guard();
  guard.set_checkpoints(
      mirror_checkpoints::from(guard.checkpoints()).reset().text());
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
