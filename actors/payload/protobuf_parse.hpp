#pragma once

#include <string>
#include <string_view>

#include <google/protobuf/message.h>
#include <google/protobuf/stubs/logging.h>

namespace troupe {

constexpr int protobuf_depth_max = 1000;

/// Reads into `to` what a message of its type was written as, also what
/// protobuf's own parser refuses and an actor in the same process would get:
/// strings with bytes that are not UTF-8, and messages inside of messages more
/// than 100 deep, up to `protobuf_depth_max`. False: the bytes are no such
/// message, and `to` is in no particular state.
bool parse_protobuf(std::string_view bytes, google::protobuf::Message& to);

/// Whether `parse_protobuf` would refuse what this message was written as, for
/// its depth. Costs next to nothing for most.
bool is_too_deep(std::string_view bytes, const google::protobuf::Message& of);

/// Hears protobuf's lines about strings that it does not read, for they are not
/// UTF-8: of this thread, for as long as it lives. None come if the program has
/// a handler of its own.
class utf8_watch {
public:
  utf8_watch();
  ~utf8_watch();
  utf8_watch(const utf8_watch&) = delete;
  utf8_watch& operator=(const utf8_watch&) = delete;

  /// The first one; empty: none.
  const std::string& complaint() const { return first_; }

private:
  std::string first_;
  std::string* outer_;
};

/// Gives what protobuf itself logs to `handler`, unless the program has set one
/// of its own. Of strings that are not UTF-8 it hears where the program's own
/// parsing fails for one, once for each field.
void log_protobuf_to(google::protobuf::LogHandler* handler);

} // namespace troupe
