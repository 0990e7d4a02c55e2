#include <troupe/cluster/call/results.hpp>

#include <troupe/cluster/text.hpp>

namespace troupe::calls {

void write_error(errc code, std::string_view text, v1::Error& to) {
  to.set_code(std::string{to_string(code)});
  to.set_text(for_people(text, 2000));
}

errc code_of(const v1::Error& error) {
  for (std::size_t number = 1; number < errc_count; ++number)
    if (auto code = static_cast<errc>(number); to_string(code) == error.code())
      return code;
  return errc::outcome_unknown;
}

void write_result(const outcome& result, v1::Result& to) {
  if (result.code != errc::none)
    return write_error(result.code, result.bytes, *to.mutable_error());
  if (!result.type.empty())
    to.set_type(result.type.data(), result.type.size());
  if (result.parsed)
    to.set_payload(bytes_of(result));
  else if (!result.bytes.empty())
    to.set_payload(result.bytes.data(), result.bytes.size());
}

outcome outcome_of(const v1::Result& result) {
  if (result.has_error())
    return {code_of(result.error()), {}, result.error().text()};
  return {errc::none, result.type(), result.payload()};
}

std::string bytes_of(const outcome& result) {
  return result.parsed ? result.parsed->SerializePartialAsString()
                       : std::string{result.bytes};
}

} // namespace troupe::calls
