#include <troupe/runtime/ctl/backup/saved_cut.hpp>

#include <troupe/runtime/ctl/output/failure.hpp>

namespace troupe::ctl {

std::uint64_t saved_cut::partitions() const {
  std::uint64_t sum = 0;
  for (auto& region : manifest.regions())
    sum += region.files_size();
  return sum;
}

std::uint64_t saved_cut::bytes() const {
  std::uint64_t sum = 0;
  for (auto& region : manifest.regions())
    for (auto& file : region.files())
      sum += file.bytes();
  return sum;
}

void refuse_backup(const std::string& path, const std::string& defect) {
  throw failure{exit_code::refused, path + ' ' + defect, bad_file_hint};
}

void check_format(const std::string& path, std::uint32_t found,
                  std::uint32_t newest) {
  if (found > newest)
    throw failure{exit_code::refused,
                  path + " has format " + std::to_string(found),
                  "use the release of troupe that wrote it"};
}

} // namespace troupe::ctl
