#pragma once

#include <cstdint>
#include <string_view>

namespace troupe::ctl {

/// No import accepts a file with this line.
inline constexpr std::string_view incomplete_export_line =
    R"({"error":"this export is incomplete"})";

/// Writes an export to standard output, which ends with the
/// `incomplete_export_line` unless `finish` is called. A file has that line
/// while it is written, so also after SIGKILL. A pipe gets it at a failure, or
/// at a signal that can be caught.
///
/// Errors: throws `failure`.
class export_output {
public:
  export_output();
  export_output(const export_output&) = delete;
  export_output& operator=(const export_output&) = delete;
  ~export_output();

  /// Takes whole lines.
  void add(std::string_view lines);
  void finish();

private:
  void write_marked(std::string_view lines);

  std::int64_t mark_at_ = -1; // its offset; negative unless this is a file
  bool appends_ = false;
  bool is_finished_ = false;
};

} // namespace troupe::ctl
