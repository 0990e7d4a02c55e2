#pragma once

#include <troupe/cluster/entity/format/key_range.hpp>
#include <troupe/cluster/entity/store/store.hpp>
#include <troupe/proto/entity.pb.h>

namespace troupe::entities {

/// One partition's answer to a scan or an export.
proto::EntityPage page_of(store& data, const entity_type& type, key_range own,
                          const proto::ScanEntities& request);

/// One page of an entity's map.
failure read_map(store& data, std::string_view entity,
                 const proto::ReadMap& request, proto::EntityPage& page);

/// A handler that stores one exported EntityRecord.
errc import_record(turn& current, std::string_view request);

} // namespace troupe::entities
