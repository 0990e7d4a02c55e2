#include <troupe/runtime/node/default_directory.hpp>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <vector>

#include <troupe/runtime/log/directory_lock.hpp>
#include <troupe/runtime/log/identity_file.hpp>

namespace troupe {

namespace {

const std::string data_root = "troupe-data";
constexpr auto unnamed_mark = "/unnamed"; // has the node's `listen`

std::string owner_of(const std::string& path) {
  return disk::identity_file::name_in(disk::posix_file_system(), path);
}

bool is_unlocked(const std::string& path) {
  return bool{disk::directory_lock::acquire(disk::posix_file_system(), path)};
}

// A node that joins no cluster must not found a second one beside its data. So
// it takes a locked directory, which fails, and follows a change of its
// address.
std::string find_unnamed(const node_options& options) {
  std::vector<std::string> all, same;
  std::error_code ignored;
  for (auto& entry : std::filesystem::directory_iterator{data_root, ignored})
    if (std::string listen;
        std::ifstream{entry.path().string() + unnamed_mark} >> listen) {
      all.push_back(entry.path());
      if (listen == options.listen)
        same.push_back(entry.path());
    }
  std::ranges::sort(same);
  if (auto found = std::ranges::find_if(same, is_unlocked); found != same.end())
    return *found;
  if (!options.join.empty())
    return {};
  if (!same.empty())
    return same.front();
  return all.size() == 1 && is_unlocked(all.front()) ? all.front() : "";
}

} // namespace

// Up to release 0.3, `troupe-data` itself was the directory of one node.
default_directory find_default_directory(const node_options& options,
                                         bool keeps_state) {
  if (options.temporary_data)
    return {};
  auto earlier = owner_of(data_root);
  if (auto& name = options.name; !name.empty()) {
    auto path = data_root + '/' + (name.starts_with('.') ? "%" : "") + name;
    return name == earlier ? default_directory{data_root, {}}
           : keeps_state || name == owner_of(path) ? default_directory{path, {}}
                                                   : default_directory{};
  }
  if (!keeps_state)
    return {};
  if (auto path = find_unnamed(options); !path.empty())
    return {path, {}};
  if (!earlier.empty() && (options.join.empty() || is_unlocked(data_root)))
    return {data_root, {}};
  auto name = "node-" + disk::to_string(disk::random_uuid()).substr(0, 6);
  return {data_root + '/' + name, name};
}

disk::result<void> mark_unnamed(const std::string& path,
                                const node_options& options) {
  return replace_file(disk::posix_file_system(), path + unnamed_mark,
                      options.listen + '\n');
}

} // namespace troupe
