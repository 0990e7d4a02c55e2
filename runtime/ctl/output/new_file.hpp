#pragma once

#include <string>
#include <string_view>

#include <sys/types.h>

namespace troupe::ctl {

/// Puts a file in the place of the old one, or of none, in one step: whoever
/// reads finds one of them, whole, and nobody the new one with other rights
/// than `mode`. Throws `failure`.
void write_new_file(const std::string& path, std::string_view bytes,
                    mode_t mode);

/// The same for a file that is written in pieces. Without `commit`, it leaves
/// nothing behind.
class new_file {
public:
  enum class placing {
    replaces,
    /// The name is new. A tool that copies the folder sees no temporary file,
    /// if the file system allows that.
    adds,
  };

  new_file(std::string path, mode_t mode, placing how = placing::replaces);
  new_file(const new_file&) = delete;
  new_file& operator=(const new_file&) = delete;
  ~new_file();

  void append(std::string_view bytes);
  void commit();

private:
  void check(bool has_worked) const;

  const std::string path_;
  const std::string part_ = path_ + ".new";
  int fd_ = -1;
  bool is_unnamed_ = false;
};

} // namespace troupe::ctl
