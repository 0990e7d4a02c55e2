// Replaces actors.hpp in a unity build. Most targets that link CAF include
// these headers, which take longer to compile than their own code.
#include "actors.hpp"

#include <troupe/actors/member/member.hpp>
#include <troupe/entity.hpp>
#include <troupe/testing.hpp>
#include <troupe/troupe.hpp>
