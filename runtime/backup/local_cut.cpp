#include <troupe/runtime/backup/local_cut.hpp>

#include <troupe/actors/scheduling/thread_name.hpp>
#include <troupe/runtime/support/boot_clock.hpp>

namespace troupe::backup {

local_cut::local_cut(const local_node& node, std::chrono::milliseconds hold_max)
    : node_(node),
      view_(node.view()),
      newest_file_(node.log.events().newest_file()),
      participant_(view_.owned, boot_now() + hold_max) {
  node.replication().hold_commits();
  releasing_ =
      std::async(std::launch::async,
                 [&node, hold_max, ended = hold_.emplace().get_future()] {
                   name_thread("troupe.backup");
                   ended.wait_for(hold_max);
                   node.replication().release_commits();
                 });
  for (auto [key, at] : view_.owned)
    participant_.add_image(key, images_.emplace(key, node.log.image_of(key))
                                    .first->second.summary()
                                    .last());
}

void local_cut::add_stopped(partition_key key) try {
  if (node_.log.is_damaged() && !node_.log.seems_intact(key))
    return;
  auto image = node_.log.image_of(key);
  image.stream();
  images_.try_emplace(key, std::move(image));
} catch (const storage::storage_error&) {
  return; // another replica may have one
}

proto::StorageReply local_cut::summary() const {
  auto reply = node_.state_types(view_.map);
  reply.set_map_version(view_.map.version().value);
  for (auto& [key, image] : images_) {
    auto& mark = *reply.add_marks();
    mark.set_region(key.region.value);
    mark.set_partition(key.partition);
    mark.set_epoch(image.summary().last().epoch.value);
    mark.set_number(image.summary().last().index);
    mark.set_node(node_.id().value);
  }
  return reply;
}

proto::StorageReply local_cut::release() {
  auto released_at = boot_now();
  hold_.reset();
  auto now = node_.view();
  if (auto error = participant_.release(released_at, now.has_lease, now.owned);
      !error.empty())
    throw temporary_error{std::string{error}};
  proto::StorageReply reply;
  reply.set_map_version(now.map.version().value);
  return reply;
}

proto::StorageReply local_cut::read(const proto::StatePiece& wanted) {
  auto began = boot_now();
  auto key = partition_in(wanted);
  proto::StorageReply reply;
  auto& out = *reply.mutable_piece();
  if (wanted.offset() == 0) {
    auto& image = images_.at(key);
    auto entries = image.stream_after(
        {epoch{wanted.after().epoch()}, wanted.after().number()});
    if (entries)
      *out.mutable_after() = wanted.after();
    reading_ = {key, entries ? std::move(*entries) : image.stream()};
  }
  auto current = std::exchange(reading_, std::nullopt); // an error ends it
  if (!current || current->key != key || current->offset != wanted.offset())
    throw std::runtime_error{"the pieces are not read in order"};
  auto piece = current->stream(replication::piece_bytes);
  current->offset += piece.size();
  if (!piece.place().is_last)
    reading_ = std::move(current);
  out.set_total(piece.total());
  out.set_bytes(*piece.bytes());
  reply.set_pause_us(node_.replication().pacer().pause_after(began, boot_now())
                     / std::chrono::microseconds{1});
  return reply;
}

void local_cut::retain_later_entries(bool is_saved) const {
  if (auto* applier = node_.log.applier())
    applier->retain_files(newest_file_, is_saved);
}

} // namespace troupe::backup
