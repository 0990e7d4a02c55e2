#include <troupe/runtime/http/api/route.hpp>

#include <troupe/cluster/text.hpp>

#include <algorithm>
#include <charconv>

namespace troupe::http {

namespace {

bool all_digits(std::string_view text) {
  return !text.empty() && text.find_first_not_of("0123456789") == text.npos;
}

} // namespace

void route::parse(std::string_view line) {
  auto take = [&](char separator) {
    auto part = line.substr(0, line.find(separator));
    line.remove_prefix(std::min(part.size() + 1, line.size()));
    return part;
  };
  method = take(' ');
  pattern = take('?');
  auto query = std::exchange(line, pattern.substr(1));
  while (!line.empty())
    segments.push_back(take('/'));
  line = query;
  while (!line.empty())
    if (auto& name = params.emplace_back(take('&')); name.ends_with('!')) {
      name.remove_suffix(1);
      required_param = name;
    }
}

pending submit_for_region(api_call& call, proto::MapCommand command,
                          callback<region_reply> done) {
  proto::CommandRequest request;
  *request.mutable_map() = std::move(command);
  return submit(call, std::move(request), std::move(done),
                [region = call.args[0]](const proto::CommandReply& reply) {
                  return region_reply{.region = region,
                                      .map_version = reply.index()};
                });
}

planned_moves moves_of(const proto::CommandReply& reply) {
  planned_moves out{reply.waiting_for()};
  for (auto& x : reply.moves())
    out.moves.push_back(
        {x.region(), x.partition(), x.from(), x.to(), x.reason()});
  return out;
}

result<std::string> parse_key(const api_call& call) {
  if (!call.query.contains("key"))
    return api_error{api_errc::malformed, "the entity's key is missing",
                     "add ?key="};
  return call.query.at("key");
}

error_body body_of(const api_error& error) {
  return {std::string{to_string(error.code)}, error.detail,
          error.hint.empty() ? std::string{default_hint(error.code)}
                             : error.hint};
}

api_answer to_answer(const api_error& error, bool has_map) {
  auto body = body_of(error);
  body.has_map = has_map;
  if (body.detail.size() > 1000) // it may quote the request
    body.detail = body.detail.substr(0, 1000) + "...";
  api_answer out{status_of(error.code), {}};
  if (out.status == 401)
    out.headers.emplace_back("WWW-Authenticate", "Bearer realm=\"troupe\"");
  if (out.status == 429 || out.status == 503) {
    out.headers.emplace_back("Retry-After", "1");
    body.retry_after = 1;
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

pending parse_timeout(const api_call& call) {
  constexpr auto name = "timeout_ms";
  if (!call.query.contains(name))
    return call.limits.message_timeout;
  auto text = call.param(name, "");
  // Many JSON encoders write a whole number as 5000.0.
  if (auto point = text.find_last_not_of('0');
      point != text.npos && point > 0 && text[point] == '.')
    text = text.substr(0, point);
  auto ms = parse_number(name, text);
  if (!ms)
    return ms.error();
  auto max =
      static_cast<std::uint64_t>(call.limits.message_timeout_max.count());
  if (*ms == 0 || *ms > max)
    return api_error{api_errc::malformed,
                     "'" + std::string(name) + "' is " + std::to_string(*ms)
                         + " ms",
                     "choose 1 to " + std::to_string(max) + " ms"};
  return std::chrono::milliseconds(*ms);
}

result<target> parse_target(const api_call& call, const std::string& region) {
  auto count = call.view().partition_count(region);
  if (!count
      && std::ranges::count(call.view().health().unannounced, region) > 0)
    return api_error{api_errc::no_owner,
                     "region '" + region + "' is not in the map yet",
                     "try again"};
  if (!count) // it may have come between the two questions
    count = call.view().partition_count(region);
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
  if (partition == none && call.backend.messages().is_singleton(region))
    return target(partition_id{0});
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
  if (!call.view().partition_count(i->second))
    return region_not_found(i->second);
  return i->second;
}

} // namespace troupe::http
