#pragma once

#include <optional>
#include <string>

#include <google/protobuf/message.h>
#include <google/protobuf/util/json_util.h>

namespace troupe {

struct json_form {
  std::optional<std::string> text; // none: there is no true one
  /// Why not, or what it does not show: "lacks id". Empty: it is exact.
  std::string remark;
};

/// Protobuf's own, but for what that gets wrong without a word: it shows the
/// fields of a group as those of its message, drops bytes that are not UTF-8
/// with those behind them, and leaves out extensions and unknown fields. What
/// is inside an `Any` is left to it.
json_form json_form_of(const google::protobuf::Message& x,
                       const google::protobuf::util::JsonPrintOptions& options);

} // namespace troupe
