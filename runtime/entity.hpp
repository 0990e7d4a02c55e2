#pragma once

/// Entities: durable objects with a protobuf state, addressed by key. This
/// header is enough to write them and a `main` that runs them. It includes no
/// CAF, Boost or spdlog header. See runtime/docs/reference/entity-api.md.

#include <troupe/runtime/entity/atomically.hpp>
#include <troupe/runtime/entity/context.hpp>
#include <troupe/runtime/entity/entity_base.hpp>
#include <troupe/runtime/entity/publishing_entity.hpp>
#include <troupe/runtime/entity/typed_api.hpp>
#include <troupe/runtime/program.hpp>
