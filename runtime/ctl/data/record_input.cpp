#include <troupe/runtime/ctl/data/record_input.hpp>

#include <cstring>

#include <zlib.h>

#include <troupe/runtime/ctl/output/failure.hpp>

namespace troupe::ctl {

static constexpr std::string_view json_blanks = " \t\r\n";

record_input::record_input(std::string path)
    : path_(std::move(path)),
      file_(::gzopen(path_ == "-" ? "/dev/stdin" : path_.c_str(), "rb"),
            ::gzclose) {
  if (!file_)
    throw failure{exit_code::usage,
                  "cannot read " + path_ + ": " + std::strerror(errno)};
  fill();
  if (buffer_.starts_with('\xff') || buffer_.starts_with('\xfe'))
    refuse("is in UTF-16", "convert it: iconv -f UTF-16 -t UTF-8");
  at_ = buffer_.starts_with("\xef\xbb\xbf") ? 3 : 0;
  auto start = std::string_view{buffer_}.substr(
      std::min(buffer_.find_first_not_of(json_blanks, at_), buffer_.size()));
  if (start.starts_with('[') || start.starts_with("{\n")
      || start.starts_with("{\r\n"))
    layout_ = layout::objects;
}

void record_input::refuse(const std::string& why,
                          const std::string& hint) const {
  throw failure{exit_code::usage, path_ + ' ' + why, hint};
}

bool record_input::fill() {
  if (at_ < buffer_.size())
    return true;
  buffer_.resize(64u << 10);
  auto size = ::gzread(file_.get(), buffer_.data(),
                       static_cast<unsigned>(buffer_.size()));
  int code = Z_OK;
  if (std::string text = ::gzerror(file_.get(), &code); code != Z_OK)
    throw failure{exit_code::usage, "cannot read " + text};
  buffer_.resize(static_cast<std::size_t>(size));
  at_ = 0;
  return size > 0;
}

void record_input::check_size(const std::string& record) const {
  if (record.size() >= 8u << 20)
    throw failure{exit_code::usage,
                  (has_lines() ? "line " : "record ") + std::to_string(number_)
                      + " is longer than 8 MiB",
                  has_lines() ? "write one record on each line" : ""};
}

bool record_input::next(std::string& record) {
  record.clear();
  ++number_;
  return has_lines() ? next_line(record) : next_object(record);
}

bool record_input::next_line(std::string& record) {
  while (fill()) {
    auto end = std::min(buffer_.find('\n', at_), buffer_.size());
    check_size(record.append(buffer_, at_, end - at_));
    at_ = end + 1;
    if (end < buffer_.size())
      return true;
  }
  return !record.empty();
}

// The node checks the JSON inside each object.
bool record_input::next_object(std::string& record) {
  int depth = 0;
  bool is_quoted = false, is_escaped = false;
  while (fill()) {
    char x = buffer_[at_++];
    if (depth == 0 && x != '{') {
      if (x == (layout_ == layout::objects ? '[' : ']'))
        layout_ = x == '[' ? layout::open_array : layout::objects;
      else if (x != ',' && json_blanks.find(x) == json_blanks.npos)
        refuse("has no JSON object as record " + std::to_string(number_),
               "write [{...}, {...}]");
      continue;
    }
    check_size(record += x == '\n' ? '\r' : x); // invalid in a string, too
    if (is_quoted)
      is_quoted =
          std::exchange(is_escaped, !is_escaped && x == '\\') || x != '"';
    else if (x == '"')
      is_quoted = true;
    else if ((depth += (x == '{') - (x == '}')) == 0)
      return true;
  }
  if (depth > 0 || layout_ == layout::open_array)
    refuse("ends unexpectedly at record " + std::to_string(number_),
           "check that it is complete");
  return false;
}

} // namespace troupe::ctl
