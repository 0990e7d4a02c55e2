#include <troupe/runtime/ctl/store/s3_listing.hpp>

#include <algorithm>
#include <format>

#include <troupe/runtime/ctl/output/failure.hpp>
#include <troupe/runtime/ctl/store/read_ahead.hpp>

namespace troupe::ctl {

namespace {

constexpr auto decimal_digits = "0123456789";

struct listed_range {
  std::vector<stored_file> files;
  bool has_more = false;
};

// The names in (after, last]. Without `last`, the first page that has any.
listed_range list_range(s3_client& client, const std::string& prefix,
                        const std::string& after, const std::string& last) {
  s3_request request{
      .method = "GET",
      .query = {{"delimiter", "/"}, {"list-type", "2"}, {"prefix", prefix}},
      .result = "ListBucketResult"};
  if (!after.empty())
    request.query["start-after"] = prefix + after;
  for (listed_range out;;) {
    auto page = client.send(request).result;
    out.has_more = page.get("IsTruncated", "") != "false";
    for (auto& [tag, one] : page) {
      auto key = one.get("Key", ""), kind = one.get("StorageClass", "");
      auto name = key.substr(std::min(prefix.size(), key.size()));
      if (tag != "Contents" || name <= after)
        continue;
      if (!last.empty() && name > last)
        return {std::move(out.files), true};
      out.files.push_back(
          {name, one.get<std::uint64_t>("Size", 0),
           kind == "GLACIER" || kind == "DEEP_ARCHIVE" ? kind : ""});
    }
    auto next = page.get("NextContinuationToken", "");
    if (out.has_more
        && (next.empty() || next == request.query["continuation-token"]))
      throw failure{exit_code::refused,
                    "the service has not listed " + prefix + " completely",
                    "check AWS_ENDPOINT_URL"};
    if (!out.has_more || (last.empty() && !out.files.empty()))
      return out;
    request.query["continuation-token"] = next;
  }
}

// Rising names, a little less than a page apart. The first is the page's last.
std::vector<std::string> guess_bounds(const std::vector<stored_file>& page) {
  auto& last = page.back().name;
  std::vector bounds{last};
  if (page.size() < 2)
    return bounds;
  auto& before = page.end()[-2].name;
  std::size_t at = std::ranges::mismatch(last, before).in1 - last.begin();
  auto begin = last.find_last_not_of(decimal_digits, at) + 1;
  auto end = std::min(last.find_first_not_of(decimal_digits, at), last.size());
  if (begin >= end || end - begin < 6 || end - begin > 18)
    return bounds;
  for (auto number = std::stoull(last.substr(begin, end - begin));
       bounds.size() <= parallel_reads;) {
    number += page.size() - page.size() / 10;
    auto next =
        std::format("{}{:0{}}", last.substr(0, begin), number, end - begin);
    if (next <= bounds.back())
      break;
    bounds.push_back(next);
  }
  return bounds;
}

} // namespace

std::vector<stored_file> list_objects(s3_client& client,
                                      const std::string& prefix,
                                      const std::string& after) {
  auto page = list_range(client, prefix, after, {});
  auto all = page.files;
  while (page.has_more) {
    auto bounds = guess_bounds(page.files);
    bounds.emplace_back();
    auto count = bounds.size() - 1;
    read_ahead<listed_range> ranges{
        count, count, [&](std::size_t index) {
          return list_range(client, prefix, bounds[index], bounds[index + 1]);
        }};
    for (std::size_t index = 0; index < count; ++index) {
      page = ranges.take(index);
      all.append_range(page.files);
    }
  }
  std::ranges::sort(all, {}, &stored_file::name);
  return all;
}

} // namespace troupe::ctl
