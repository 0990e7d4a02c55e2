#include <troupe/runtime/ctl/data/record_input.hpp>

#include <sys/stat.h>
#include <unistd.h>

#include <cstring>
#include <vector>

#include <zlib.h>

#include <troupe/cluster/text.hpp>
#include <troupe/runtime/ctl/data/export_output.hpp>
#include <troupe/runtime/ctl/output/failure.hpp>

namespace troupe::ctl {

static constexpr std::string_view json_blanks = " \t\r\n";
static constexpr auto incomplete_export_text =
    "is from an export that has failed or was interrupted";

record_input::record_input(std::string path)
    : path_(std::move(path)),
      file_(std::fopen(path_ == "-" ? "/dev/stdin" : path_.c_str(), "rb"),
            std::fclose) {
  if (!file_)
    throw failure{exit_code::usage,
                  "cannot read " + path_ + ": " + std::strerror(errno)};
  fill();
  if (buffer_.starts_with("\x1f\x8b"))
    unpack();
  // The node checks each record. A few bytes show UTF-16 before any is sent.
  auto text = without_byte_order_mark(buffer_);
  if (!as_text(text.substr(0, 2)))
    refuse(is_not_utf8, save_as_utf8);
  at_ = buffer_.size() - text.size();
  auto start = std::string_view{buffer_}.substr(
      std::min(buffer_.find_first_not_of(json_blanks, at_), buffer_.size()));
  if (start.starts_with('[') || start.starts_with("{\n")
      || start.starts_with("{\r\n"))
    layout_ = layout::objects;
  check_end();
}

// A pipe has no size, and is refused only when it gets that far.
void record_input::check_end() const {
  struct stat status {};
  ::fstat(::fileno(file_.get()), &status);
  std::string end(std::min<off_t>(status.st_size, 4096), '\0');
  if (::pread(::fileno(file_.get()), end.data(), end.size(),
              status.st_size - std::ssize(end))
          > 0
      && ('\n' + end).contains('\n' + std::string{incomplete_export_line}))
    refuse(incomplete_export_text, "nothing was imported; export it again, or "
                                   "remove its last line to import this part");
}

void record_input::refuse(const std::string& why,
                          const std::string& hint) const {
  throw failure{exit_code::usage, path_ + ' ' + why, hint};
}

bool record_input::fill() {
  if (at_ < buffer_.size())
    return true;
  buffer_.resize(64u << 10);
  buffer_.resize(std::fread(buffer_.data(), 1, buffer_.size(), file_.get()));
  if (std::ferror(file_.get()) != 0)
    throw failure{exit_code::usage,
                  "cannot read " + path_ + ": " + std::strerror(errno)};
  at_ = 0;
  return !buffer_.empty();
}

// Into a temporary file, because the checksum follows the data.
void record_input::unpack() {
  constexpr int gzip_format = 16;
  file_ptr plain{std::tmpfile(), std::fclose};
  z_stream stream{};
  int code = ::inflateInit2(&stream, MAX_WBITS + gzip_format);
  std::unique_ptr<z_stream, int (*)(z_stream*)> end{&stream, ::inflateEnd};
  std::vector<Bytef> piece(64u << 10);
  while (plain && (code == Z_OK || code == Z_STREAM_END) && fill()) {
    if (code == Z_STREAM_END) // another archive follows
      ::inflateReset(&stream);
    stream.next_in = reinterpret_cast<Bytef*>(buffer_.data() + at_);
    stream.avail_in = buffer_.size() - at_;
    stream.next_out = piece.data();
    stream.avail_out = piece.size();
    code = ::inflate(&stream, Z_NO_FLUSH);
    at_ = buffer_.size() - stream.avail_in;
    std::fwrite(piece.data(), 1, piece.size() - stream.avail_out, plain.get());
  }
  if (!plain || std::ferror(plain.get()) != 0
      || std::fseek(plain.get(), 0, SEEK_SET) != 0)
    refuse("cannot be unpacked into a temporary file",
           "pass the output of zcat on standard input");
  if (code != Z_STREAM_END)
    refuse(std::string{"is not an intact gzip file: "}
               + (stream.msg ? stream.msg : "unexpected end"),
           "nothing was imported");
  file_ = std::move(plain);
  fill();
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
  bool has_record = has_lines() ? next_line(record) : next_object(record);
  if (record.starts_with(incomplete_export_line))
    refuse(incomplete_export_text, "some records before line "
                                       + std::to_string(number_)
                                       + " may be stored; export it again");
  return has_record;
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
      else if (x != ',' && !json_blanks.contains(x))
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
