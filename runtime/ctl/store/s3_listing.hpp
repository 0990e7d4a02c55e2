#pragma once

#include <string>
#include <vector>

#include <troupe/runtime/ctl/store/backup_store.hpp>
#include <troupe/runtime/ctl/store/s3_client.hpp>

namespace troupe::ctl {

/// The files directly below the prefix whose names follow `after`, sorted.
///
/// Each page of a listing needs the previous one. But where the names count up,
/// as in a chain, it guesses where the next pages begin, and asks for many
/// ranges at once. A wrong guess only costs requests.
///
/// Errors: throws `failure`.
std::vector<stored_file> list_objects(s3_client& client,
                                      const std::string& prefix,
                                      const std::string& after);

} // namespace troupe::ctl
