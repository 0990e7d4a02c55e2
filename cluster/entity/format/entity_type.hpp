#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

#include <troupe/cluster/call/region_api.hpp>
#include <troupe/cluster/entity/format/call.hpp>
#include <troupe/cluster/entity/format/object.hpp>

namespace troupe {

class Address;

/// One run of an effect function.
struct attempt {
  /// The same for every run of one `perform`, also after a crash. Give it to
  /// the other system as its idempotency key.
  std::string id;
  /// The key of the entity or procedure that called `perform`.
  std::string key;
  /// From 1. The count may restart when the partition gets another owner.
  unsigned number = 1;
  /// Pass it to the other system to continue the trace of the handler.
  trace_context trace{};
};

} // namespace troupe

namespace troupe::entities {

/// Thrown by troupe inside a handler. The caller gets its code.
struct handler_refusal : std::runtime_error {
  explicit handler_refusal(const failure& why)
      : runtime_error(why.detail), code(why.code) {}
  errc code;
};

inline void check_limit(errc code, std::string_view subject, std::size_t bytes,
                        std::size_t limit) {
  if (bytes > limit) [[unlikely]]
    throw handler_refusal{limit_exceeded(code, subject, bytes, limit)};
}

/// The numbers are stored.
enum class target_kind : std::uint8_t {
  entity = 0,
  actor = 1,
  effect = 2,
  child = 3,  // the new partition of a split
  job = 4,    // with a journal; it never enters the outbox window
  topic = 5,  // a publication, which only a hold stores
  object = 6, // the events of the entity's own object, likewise
};

/// The numbers are stored.
enum class key_kind : std::uint8_t {
  text = 0,
  signed_number = 1,
  unsigned_number = 2
};

/// An ordered map of an entity, without its C++ types.
struct map_type {
  std::string_view name;
  key_kind keys;
  std::string_view value_type;
};

/// The keys in [from, until). An empty `until` is the map's end.
struct map_range {
  std::string from{};
  std::string until{};
  bool descends = false;
};

/// The maps of the current entity, including the handler's own changes.
class map_access {
public:
  using entries = std::vector<std::pair<std::string, std::string>>;

  virtual std::size_t size(const map_type& map) = 0;
  /// The result is valid until the next change.
  virtual std::optional<std::string_view> get(const map_type& map,
                                              std::string_view key) = 0;
  virtual entries range(const map_type& map, const map_range& keys,
                        std::size_t count_max) = 0;
  /// Without a value, erases the entry.
  virtual void put(const map_type& map, std::string_view key,
                   std::optional<std::string> value) = 0;
  virtual void clear(const map_type& map) = 0;

protected:
  ~map_access() = default;
};

/// The input and output of one handler. Nothing takes effect before the host
/// commits it.
class turn {
public:
  virtual void send(target_kind kind, std::string_view target,
                    std::string_view to_key, std::string_view type,
                    std::string payload) = 0;
  /// A `period` of zero means that the timer fires once.
  virtual void set_timer(std::string_view name, wall_time due,
                         std::chrono::milliseconds period,
                         std::string_view type, std::string payload) = 0;
  virtual void cancel_timer(std::string_view name) = 0;
  virtual void erase() = 0;
  virtual map_access& maps() = 0;
  /// Only if the entity type has `make_object`.
  virtual object_access& own_object() = 0;
  /// The handler uses the constant `map_of` in this source line.
  virtual void note_map(std::string_view name, unsigned line) = 0;
  /// `to` is a serialized Address, or empty for all subscribers.
  virtual void publish(std::string to, std::string_view type,
                       std::string payload) = 0;
  virtual std::size_t subscriber_count() = 0;
  /// Visits the addresses and requests of the subscribers with such a request.
  virtual void each_subscriber(
      std::string_view type,
      const std::function<void(const Address&, std::string_view)>& visit) = 0;

  std::string key;
  wall_time now;
  trace_context trace; // its messages and effects inherit it
  std::optional<std::chrono::milliseconds> time_left;
  std::uint32_t release = 0; // the cluster's
  std::string_view state;    // before the handler
  bool edited = false;
  std::string new_state; // if `edited`
  std::string reply;     // or the text of the error

protected:
  ~turn() = default;
};

/// One message type that an entity accepts.
struct method {
  std::string_view request_type;
  std::string_view reply_type; // empty for void
  bool internal = false;
  bool read_only = false;
  /// Returns `none` or `rejected`. Null for a procedure.
  errc (*handler)(turn& current, std::string_view request) = nullptr;
  procedure_function* procedure = nullptr;
  bool can_reject = false;
};

/// Takes the serialized request and returns the serialized result.
using effect_function =
    std::function<std::string(const attempt&, std::string_view request)>;

struct effect {
  std::string_view request_type;
  std::string_view result_type; // empty for void
  const void* identity;         // of the declared function
  effect_function run;
};

/// An `index_of` without its C++ types.
struct index_type {
  enum class value_kind : std::uint8_t {
    text,
    integer,
    real,
    flag,
    enumeration
  };
  struct field {
    std::string_view name;
    value_kind kind;
    // As in `std::numeric_limits`.
    int digits = 0;
    bool is_signed = false;
  };
  std::string_view name;
  std::vector<field> fields;
};

/// What the compiler has found in the code of an entity class. It is complete
/// when `main` begins.
struct code_facts {
  using names = std::vector<std::string_view (*)()>;
  names unlisted_handlers; // their message types
  names receivers;         // the regions of `send` and of jobs
};

inline constexpr std::string_view presence_prefix = "presence/";
/// The type of the message that tells an entity of a subscriber with such a
/// request. Its payload is a PresenceChange.
inline std::string presence_type(std::string_view request_type) {
  return std::string{presence_prefix}.append(request_type);
}

/// An entity class without its C++ types. It has static storage.
struct entity_type {
  std::string_view name;
  std::string_view state_type; // or that of an object's saved form
  std::vector<method> methods;
  std::vector<effect> effects;
  std::vector<index_type> indexes{};
  procedure_function* find = nullptr; // takes a v1::Find
  const code_facts* facts = nullptr;
  /// Each has an internal method too.
  std::vector<calls::region_api::method> subscriptions{};
  std::vector<std::string_view> publishes{};
  object_factory make_object = nullptr; // null: the state is a plain message

  const method* find_method(std::string_view request_type) const {
    return find_in(methods, request_type);
  }
  const effect* find_effect(std::string_view request_type) const {
    return find_in(effects, request_type);
  }

private:
  template <class T>
  static const T* find_in(const std::vector<T>& all, std::string_view type) {
    for (auto& one : all)
      if (one.request_type == type)
        return &one;
    return nullptr;
  }
};

} // namespace troupe::entities
