#pragma once

#include <string>

#include <troupe/runtime/log/result.hpp>

namespace troupe::disk {

/// Makes a data directory that is of no use after its process, in TMPDIR.
/// Deletes those of this user that killed processes have left there: a program
/// that is restarted again and again would fill the disk.
result<std::string> make_temporary_directory();

} // namespace troupe::disk
