#include <troupe/runtime/http/api/redaction.hpp>

#include <boost/algorithm/string/replace.hpp>

namespace troupe::http {

void redact(const caller& who, std::string_view region, std::string& text) {
  if (!text.empty() && !who.may(role::data, region))
    text = hidden_text;
}

void redact(const caller& who, problem& one) {
  if (!one.quote.empty() && !who.may(role::data, one.quoted_region))
    boost::replace_all(one.what, one.quote, hidden_text);
}

void redact(const caller& who, event_row& event) {
  if (!who.may(role::data, event.region))
    event.hide_data();
}

api_error redacted(api_error error) {
  if (!error.quote.empty())
    boost::replace_all(error.detail, error.quote, hidden_text);
  return error;
}

} // namespace troupe::http
