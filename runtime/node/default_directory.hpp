#pragma once

#include <optional>
#include <string>

#include <troupe/cluster/ids.hpp>
#include <troupe/runtime/log/result.hpp>
#include <troupe/runtime/node_options.hpp>

namespace troupe {

/// Where a node without the option `data` keeps its files.
struct default_directory {
  std::string path; // empty: in a temporary directory
  std::string name; // for an unnamed node that is new
};

/// A named node has `troupe-data/NAME`. An unnamed one finds its directory by
/// the `only` partition that it runs, or else by the address that it listens
/// on. `keeps_state`: it must have a lasting one.
default_directory find_default_directory(const node_options& options,
                                         bool keeps_state,
                                         std::optional<partition_id> only);

/// Lets the node find this directory again without its name.
disk::result<void> record_address(const std::string& path,
                                  const node_options& options);

} // namespace troupe
