#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

namespace troupe::entities {

/// The state of an entity that events change, without its C++ type.
///
/// Threads: one at a time.
class object {
public:
  virtual ~object() = default;

  /// These two throw if this program cannot read the bytes.
  virtual void load(std::string_view snapshot) = 0;
  virtual void apply(const std::string& key, std::string_view type,
                     std::string_view event) = 0;
  virtual std::string save() const = 0;
  /// Uses the estimate for what it allocates, unless the user's class knows.
  virtual std::size_t memory(std::size_t estimate) const = 0;
  /// The address of the user's value.
  virtual void* state() = 0;
};

using object_factory = std::unique_ptr<object> (*)();

/// The object of the current entity, including the handler's own changes.
class object_access {
public:
  /// After `turn::erase`, it is another one.
  virtual object& get() = 0;
  /// These two surround the application of an event. Without the second, the
  /// handler fails.
  virtual void begin_event(std::string_view type, std::string_view event) = 0;
  virtual void end_event() = 0;

protected:
  ~object_access() = default;
};

} // namespace troupe::entities
