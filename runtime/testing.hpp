#pragma once

/// A cluster to test partition actors in: `troupe::testing::cluster`.

#include <troupe/actors/caf_version.hpp>
#include <troupe/runtime/testing/cluster.hpp>
#include <troupe/runtime/testing/region.hpp>
#include <troupe/runtime/testing/stream.hpp>
#include <troupe/troupe.hpp>
