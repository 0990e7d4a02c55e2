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
// Has the node's `listen`, and the word "named" or "unnamed".
constexpr auto listen_file = "/listen";

std::string owner_of(const std::string& path) {
  return disk::identity_file::name_in(disk::posix_file_system(), path);
}

bool is_unlocked(const std::string& path) {
  return bool{disk::directory_lock::acquire(disk::posix_file_system(), path)};
}

struct candidates {
  std::vector<std::string> unnamed;
  std::vector<std::string> at_address; // with port 0, only unnamed ones
};

candidates find_candidates(const node_options& options) {
  candidates out;
  std::error_code ignored;
  for (auto& entry : std::filesystem::directory_iterator{data_root, ignored}) {
    std::string listen, named;
    if (!(std::ifstream{entry.path().string() + listen_file} >> listen
          >> named))
      continue;
    bool is_unnamed = named == "unnamed";
    if (is_unnamed)
      out.unnamed.push_back(entry.path());
    if (listen == options.listen && (is_unnamed || !listen.ends_with(":0")))
      out.at_address.push_back(entry.path());
  }
  std::ranges::sort(out.at_address);
  return out;
}

// A node that joins no cluster must not found a second one beside its data. So
// it takes a locked directory, which fails, and follows a change of its
// address.
std::string find_unnamed(const node_options& options) {
  auto [all, same] = find_candidates(options);
  if (auto found = std::ranges::find_if(same, is_unlocked); found != same.end())
    return *found;
  if (!options.join.empty())
    return {};
  if (!same.empty())
    return same.front();
  return all.size() == 1 && is_unlocked(all.front()) ? all.front() : "";
}

// Likewise after a change of its name: it takes the directory of its address,
// which fails with the earlier name.
std::string find_named(const node_options& options, std::string own,
                       bool has_root_owner) {
  bool may_found = options.join.empty() || options.expect > 0;
  if (!may_found || !owner_of(own).empty())
    return own;
  if (has_root_owner)
    return data_root;
  auto same = find_candidates(options).at_address;
  return same.empty() || options.listen.ends_with(":0") ? own : same.front();
}

} // namespace

// Up to release 0.3, `troupe-data` itself was the directory of one node.
default_directory find_default_directory(const node_options& options,
                                         bool keeps_state,
                                         std::optional<partition_id> only) {
  if (options.temporary_data)
    return {};
  auto earlier = owner_of(data_root);
  if (auto& name = options.name; !name.empty()) {
    auto path = data_root + '/' + (name.starts_with('.') ? "%" : "") + name;
    if (name == earlier)
      return {data_root, {}};
    if (keeps_state || name == owner_of(path))
      return {find_named(options, path, !earlier.empty()), {}};
    return {};
  }
  if (!keeps_state)
    return {};
  if (only && earlier.empty())
    return {data_root + "/partition-" + std::to_string(*only), {}};
  if (auto path = find_unnamed(options); !path.empty())
    return {path, {}};
  if (!earlier.empty() && (options.join.empty() || is_unlocked(data_root)))
    return {data_root, {}};
  auto name = "node-" + disk::to_string(disk::random_uuid()).substr(0, 6);
  return {data_root + '/' + name, name};
}

disk::result<void> record_address(const std::string& path,
                                  const node_options& options) {
  auto line = options.listen + (options.name.empty() ? " unnamed" : " named");
  std::string known;
  std::getline(std::ifstream{path + listen_file}, known);
  if (known == line) // so that a full disk does not prevent the start
    return {};
  return replace_file(disk::posix_file_system(), path + listen_file,
                      line + '\n');
}

} // namespace troupe
