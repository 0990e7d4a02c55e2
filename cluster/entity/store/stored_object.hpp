#pragma once

#include <memory>
#include <string>

#include <troupe/cluster/entity/format/object_format.hpp>
#include <troupe/cluster/entity/store/paged_table.hpp>

namespace troupe::entities {

/// The snapshot and the later events of one object.
struct stored_object {
  /// Throws `storage_error`, or `malformed_data` if records are missing.
  stored_object(std::string_view entity, object_head head,
                paged_table& records);

  /// Runs users' code, and throws what that throws.
  std::unique_ptr<object> build(object_factory make) &&;
  /// The same, but only if there are events to apply.
  std::string saved_form(object_factory make) &&;

  std::string key;
  std::optional<std::string> snapshot;
  std::string events; // an `event_list`
};

/// Reads one object on another thread, while its partition goes on. It has a
/// copy of the records that the node's store may lack. The partition must not
/// erase the others meanwhile.
class object_reader {
public:
  /// `source` is null unless the region is durable.
  object_reader(std::string_view entity, object_head head, paged_table& records,
                std::unique_ptr<record_source> source);

  stored_object read() { return {key_, std::move(head_), records_}; }

private:
  std::string key_;
  object_head head_;
  std::unique_ptr<record_source> source_;
  table_context context_{source_.get()};
  paged_table records_{table::objects, context_};
};

} // namespace troupe::entities
