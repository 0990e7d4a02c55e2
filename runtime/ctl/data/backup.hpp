#pragma once

#include <troupe/runtime/ctl/client/session.hpp>
#include <troupe/runtime/ctl/disk/backup_files.hpp>

/// All of these throw `failure`.
namespace troupe::ctl {

backup_files create_backup(session& with, const std::string& directory);

/// Returns the notices for the operator.
std::vector<std::string> restore_backup(session& with,
                                        const backup_files& files);

void compact_cluster(session& with);

} // namespace troupe::ctl
