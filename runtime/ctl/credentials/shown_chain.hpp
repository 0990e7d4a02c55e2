#pragma once

#include <troupe/runtime/ctl/client/address.hpp>
#include <troupe/runtime/tls/certificate.hpp>

#include <chrono>

namespace troupe::ctl {

/// The certificates that a server shows to whoever dials it, believed or not.
/// One that wants a certificate of ours shows its own before. Throws `failure`.
tls::certificates shown_chain(const address& at,
                              std::chrono::milliseconds timeout);

} // namespace troupe::ctl
