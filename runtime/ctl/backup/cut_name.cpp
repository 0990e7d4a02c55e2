#include <troupe/runtime/ctl/backup/cut_name.hpp>

#include <algorithm>
#include <charconv>
#include <format>
#include <random>

#include <troupe/runtime/ctl/output/utc_text.hpp>

namespace troupe::ctl {

namespace {

constexpr std::size_t start_size = 16, tag_size = 8, random_size = 4;
constexpr std::size_t chain_size = start_size + 1 + tag_size + 1 + random_size;
constexpr std::size_t number_size = 12, time_size = 13;

std::string padded(std::uint64_t number, std::size_t size) {
  return std::format("{:0{}}", number, size);
}

std::uint64_t take_number(std::string_view& text) {
  std::uint64_t number = 0;
  text.remove_prefix(
      std::from_chars(text.data(), text.data() + text.size(), number).ptr
      - text.data());
  return number;
}

bool take(std::string_view& text, std::string_view word) {
  bool is_there = text.starts_with(word);
  text.remove_prefix(is_there ? word.size() : 0);
  return is_there;
}

} // namespace

std::optional<cut_name> cut_name::parse(std::string_view file) {
  cut_name out;
  auto rest = file;
  if (file.size() > chain_size && file[start_size - 1] == 'Z') {
    out.chain = file.substr(0, chain_size);
    rest.remove_prefix(chain_size + 1);
  }
  out.number = take_number(rest);
  out.time_ms = take(rest, "-") ? take_number(rest) : 0;
  out.is_full = take(rest, "-full");
  out.follows_gap = take(rest, "-gap");
  out.expected_ms = take(rest, "-jump-") ? take_number(rest) : 0;
  return out.number > 0 && out.file() == file ? std::optional{out}
                                              : std::nullopt;
}

std::string cut_name::file() const {
  if (chain.empty())
    return padded(number, number_size) + ".cut";
  return chain + '-' + padded(number, number_size) + '-'
         + padded(time_ms, time_size) + (is_full ? "-full" : "")
         + (follows_gap ? "-gap" : "")
         + (follows_jump() ? "-jump-" + padded(expected_ms, time_size) : "")
         + ".cut";
}

std::string cut_name::cluster() const {
  return chain.empty() ? "" : chain.substr(start_size + 1, tag_size);
}

std::string cluster_tag(const std::string& cluster_id) {
  return cluster_id.substr(0, tag_size);
}

std::string new_chain_name(const std::string& cluster_id,
                           std::uint64_t time_ms) {
  auto start = utc_text(time_ms);
  std::erase_if(start, [](char c) { return c == '-' || c == ':'; });
  return start + '-' + cluster_tag(cluster_id) + '-'
         + padded(std::random_device{}() % 10'000, random_size);
}

} // namespace troupe::ctl
