#pragma once

#include <troupe/runtime/ctl/client/address.hpp>
#include <troupe/runtime/tls/handles.hpp>

#include <string>

namespace troupe::ctl {

/// What this user shows to nodes, and whom it believes: by the files that
/// TROUPE_CA, TROUPE_CERT and TROUPE_KEY name; those that `certs make` puts
/// beside TROUPE_CERT need no name. Without a CA, whom the system believes.
/// Throws `failure`.
tls::context_ptr context_from_environment();

/// What to do after the node's certificate, or ours, was not believed.
std::string way_to_trust(const SSL& session);

} // namespace troupe::ctl
