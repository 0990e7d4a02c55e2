#pragma once

#include <map>
#include <string>

namespace troupe::ctl {

/// The values of one section of AWS's shared files, by their names in lower
/// case. A nested value has the name "outer.inner".
using aws_section = std::map<std::string, std::string>;

/// Reads such a file as the AWS CLI does. A missing one has no sections.
/// Throws `failure`, which quotes nothing from the file.
std::map<std::string, aws_section> read_aws_file(const std::string& path);

/// The section with the name "KIND NAME", where NAME may be quoted; or null.
const aws_section*
find_aws_section(const std::map<std::string, aws_section>& file,
                 const std::string& kind, const std::string& name);

} // namespace troupe::ctl
