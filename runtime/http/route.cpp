#include <troupe/runtime/http/route.hpp>

#include <troupe/cluster/text.hpp>
#include <troupe/runtime/http/to_json.hpp>

#include <algorithm>
#include <charconv>

namespace troupe::http {

namespace {

bool all_digits(std::string_view text) {
  return !text.empty() && text.find_first_not_of("0123456789") == text.npos;
}

} // namespace

api_answer to_answer(const api_error& error) {
  // A detail may quote what came; what came may be long.
  auto shown = error;
  if (shown.detail.size() > 1000)
    shown.detail = shown.detail.substr(0, 1000) + "...";
  auto body = to_json(shown);
  api_answer out{status_of(error.code), {}};
  if (out.status == 401)
    out.headers.emplace_back("WWW-Authenticate", "Bearer realm=\"troupe\"");
  if (out.status == 429 || out.status == 503) {
    out.headers.emplace_back("Retry-After", "1");
    body["retry_after"] = 1;
  }
  out.body = to_line(body);
  return out;
}

api_error to_api(const failure& why) {
  return {to_api(why.code), why.detail, why.hint};
}

std::optional<api_error> refusal_of(const api_call& call, role needed,
                                    std::string_view region) {
  auto out = call.who.refusal(needed, region);
  if (out)
    call.backend.judged(judgement_of(call.request, call.who, out));
  return out;
}

judgement judgement_of(const api_request& request, const caller& who,
                       std::optional<api_error> refused) {
  auto path = request.target.substr(0, request.target.find('?'));
  return {who.name(), request.address,
          for_people(request.method + ' ' + path, 200), std::move(refused)};
}

result<std::uint64_t> parse_number(std::string_view name,
                                   std::string_view text) {
  std::uint64_t x = 0;
  auto res = std::from_chars(text.data(), text.data() + text.size(), x);
  if (!all_digits(text) || res.ec != std::errc())
    return api_error{api_errc::malformed,
                     "'" + std::string(name) + "' is '" + std::string(text)
                         + "', not a whole number",
                     "write it with digits only"};
  return x;
}

result<bool> parse_flag(std::string_view name, std::string_view text) {
  if (text == "true" || text == "1")
    return true;
  if (text == "false" || text == "0")
    return false;
  return api_error{api_errc::malformed,
                   "'" + std::string(name) + "' is '" + std::string(text) + "'",
                   "write true or false"};
}

result<std::chrono::milliseconds> parse_timeout(const api_limits& limits,
                                                std::string_view name,
                                                std::string_view text) {
  // Many JSON encoders write a whole number as 5000.0.
  if (auto point = text.find_last_not_of('0');
      point != text.npos && point > 0 && text[point] == '.')
    text = text.substr(0, point);
  auto ms = parse_number(name, text);
  if (!ms)
    return ms.error();
  auto max = static_cast<std::uint64_t>(limits.message_timeout_max.count());
  if (*ms == 0 || *ms > max)
    return api_error{api_errc::malformed,
                     "'" + std::string(name) + "' is " + std::to_string(*ms)
                         + " ms",
                     "choose 1 to " + std::to_string(max) + " ms"};
  return std::chrono::milliseconds(*ms);
}

result<target> parse_target(const api_call& call, const std::string& region) {
  auto count = call.backend.partition_count(region);
  if (!count
      && std::ranges::count(call.backend.health().unannounced, region) > 0)
    return api_error{api_errc::no_owner,
                     "region '" + region + "' is not in the map yet",
                     "try again"};
  if (!count) // it may have come between the two questions
    count = call.backend.partition_count(region);
  if (!count)
    return region_not_found(region);
  auto key = call.query.find("key");
  auto partition = call.query.find("partition");
  auto none = call.query.end();
  if (key != none && partition != none)
    return api_error{api_errc::ambiguous_target,
                     "both a key and a partition are given"};
  if (key != none) {
    if (key->second.size() > call.limits.key_bytes_max)
      return api_error{api_errc::key_too_large,
                       "the key has " + std::to_string(key->second.size())
                           + " bytes, the limit is "
                           + std::to_string(call.limits.key_bytes_max)};
    return target(key->second);
  }
  if (partition == none)
    return api_error{api_errc::missing_target,
                     "neither a key nor a partition is given"};
  auto& text = partition->second;
  if (!all_digits(text))
    return api_error{api_errc::malformed_partition,
                     "the partition '" + text + "' is not a number"};
  partition_id id = 0;
  auto res = std::from_chars(text.data(), text.data() + text.size(), id);
  if (res.ec != std::errc() || id >= *count)
    return api_error{api_errc::partition_out_of_range,
                     "there is no partition " + text + " in region '" + region
                         + "', which has " + std::to_string(*count),
                     *count ? "use 0 to " + std::to_string(*count - 1)
                                  + ", or a key"
                            : std::string("add partitions to the region")};
  return target(id);
}

api_error region_not_found(const std::string& region) {
  return {api_errc::unknown_region, "there is no region '" + region + "'"};
}

result<std::string> parse_scope(const api_call& call) {
  auto i = call.query.find("region");
  if (i == call.query.end())
    return std::string();
  if (!call.backend.partition_count(i->second))
    return region_not_found(i->second);
  return i->second;
}

} // namespace troupe::http
