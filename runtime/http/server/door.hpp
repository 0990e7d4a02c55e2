#pragma once

namespace troupe::http {

/// From here on who wants to connect to a listening socket hears nothing, and
/// tries again a second later. Who began before gets in. Closed thereafter, the
/// socket cuts off nobody whom the kernel has let in already.
void let_no_more_in(int listening);

} // namespace troupe::http
