#include <troupe/cluster/hex_text.hpp>

#include <iterator>

#include <boost/algorithm/hex.hpp>

namespace troupe {

std::string to_hex(std::string_view bytes) {
  return boost::algorithm::hex_lower(std::string{bytes});
}

std::string to_hex(std::span<const std::uint8_t> bytes) {
  return boost::algorithm::hex_lower(std::string{bytes.begin(), bytes.end()});
}

bool from_hex(std::string_view text, std::string& bytes) try {
  boost::algorithm::unhex(text, std::back_inserter(bytes));
  return true;
} catch (const boost::algorithm::hex_decode_error&) {
  return false;
}

} // namespace troupe
