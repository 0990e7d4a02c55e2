#pragma once

#include <caf/config.hpp>

#if CAF_VERSION / 100 != 17
#error "troupe needs CAF 0.17, but the include path leads to another version"
#endif

namespace troupe {

/// Ends a process that also contains a later CAF, whose symbols replace those
/// of 0.17. It runs by itself before static objects are constructed; a call
/// makes the linker keep it.
void refuse_later_caf();

} // namespace troupe
