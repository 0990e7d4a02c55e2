#pragma once

#include <caf/allowed_unsafe_message_type.hpp>

/// A message that cannot travel to another node.
struct local_only {};

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(local_only)
