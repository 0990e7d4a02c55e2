#pragma once

#include <string>

namespace troupe::ctl {

/// The token of whoever runs this: out of the file that TROUPE_TOKEN_FILE
/// names, else TROUPE_TOKEN itself; empty: there is none. It is no argument,
/// since those can be seen by others. Throws `failure` (usage), which never
/// quotes it.
std::string own_token();

} // namespace troupe::ctl
