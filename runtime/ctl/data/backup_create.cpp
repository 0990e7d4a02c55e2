#include <troupe/runtime/ctl/backup/backup_files.hpp>
#include <troupe/runtime/ctl/data/backup.hpp>
#include <troupe/runtime/ctl/data/remote_cut.hpp>

namespace troupe::ctl {

saved_cut create_backup(session& with, const store_ptr& store) {
  backup_files files{store};
  files.create();
  remote_cut cut{with, false};
  auto manifest = cut.manifest();
  for (auto& one : cut.partitions())
    manifest.mutable_regions(one.region)->add_files();
  cut.copy_all([&](auto& one, auto& read) {
    auto p = static_cast<int>(one.mark.partition());
    *manifest.mutable_regions(one.region)->mutable_files(p) =
        files.add(one.region, p, [&](auto& write) {
          read({}, [&](auto piece) { write(piece.bytes); });
        });
  });
  files.finish(std::move(manifest));
  cut.saved();
  cut.record({});
  return files.open(store->list());
}

} // namespace troupe::ctl
