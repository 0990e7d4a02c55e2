#pragma once

/// Mirrors of entities in PostgreSQL: `troupe::postgres::table_mirror`. Link
/// `troupe::postgres`.

#include <troupe/entity.hpp>
#include <troupe/runtime/postgres/table_mirror.hpp>
