#pragma once

#include <string>
#include <string_view>

#include <google/protobuf/message.h>

/// The forms in which keys and states are stored and sent.
namespace troupe::postgres {

/// The text itself if PostgreSQL can store it. Otherwise, or if it could be
/// mistaken for that form: `\x` and its bytes in hexadecimal, as for a `bytea`.
std::string stored_text(std::string_view bytes);

/// Protobuf's JSON, with each string as `stored_text`. Throws `row_refused`.
std::string stored_json(const google::protobuf::Message& state);

/// A parameter of the type `text[]`, in PostgreSQL's binary format.
class text_array {
public:
  void add(std::string_view text);
  void add_null();
  std::string bytes() const;

private:
  std::int32_t count_ = 0;
  std::string elements_;
};

} // namespace troupe::postgres
