#pragma once

#include <cstdint>
#include <cstdio>
#include <memory>
#include <string>

namespace troupe::ctl {

/// Reads the records of an import, each as one line: from JSON Lines, a JSON
/// array or a series of indented objects, with or without gzip. It holds one
/// record at a time.
///
/// Errors: throws `failure`.
class record_input {
public:
  /// The path "-" is standard input.
  explicit record_input(std::string path);

  /// False at the end. A blank line is an empty record.
  bool next(std::string& record);
  /// Of the last record, from 1.
  std::uint64_t number() const { return number_; }
  bool has_lines() const { return layout_ == layout::lines; }

private:
  enum class layout { lines, objects, open_array };
  using file_ptr = std::unique_ptr<std::FILE, int (*)(std::FILE*)>;

  /// False at the end of the file.
  bool fill();
  void unpack();
  void check_end() const;
  bool next_line(std::string& record);
  bool next_object(std::string& record);
  void check_size(const std::string& record) const;
  [[noreturn]] void refuse(const std::string& why,
                           const std::string& hint) const;

  const std::string path_;
  file_ptr file_;
  std::string buffer_;
  std::size_t at_ = 0;
  layout layout_ = layout::lines;
  std::uint64_t number_ = 0;
};

} // namespace troupe::ctl
