// The caller's side of a scan. It visits the partitions that existed at its
// start. If one has been split since, both halves continue from the same key.
//
// A cursor is "COUNT.NEXT": the number of those partitions, and the next one.
// Each unfinished part follows as "-MODULUS.PARTITION.KEY". The key is in
// hexadecimal, so that the cursor is safe in any text.
#include <algorithm>
#include <bit>
#include <memory>
#include <vector>

#include <troupe/cluster/entity/format/control.hpp>
#include <troupe/cluster/entity/format/pause_list.hpp>
#include <troupe/cluster/entity/format/pending_report.hpp>
#include <troupe/cluster/hex_text.hpp>
#include <troupe/proto/entity.pb.h>

namespace troupe::entities {

namespace {

std::string_view take_until(std::string_view& text, char separator) {
  auto field = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(text.size(), field.size() + 1));
  return field;
}

struct scan_cursor {
  struct part {
    std::uint32_t modulus = 0;
    partition_id partition = 0;
    std::string from{};
  };

  std::uint32_t count = 0;
  partition_id next = 0;
  std::vector<part> open{}; // the last one is read first

  bool is_done() const { return open.empty() && next >= count; }

  bool read_part(std::string_view text, key_layout now) {
    auto& one = open.emplace_back();
    if (!parse_whole(take_until(text, '.'), one.modulus, 10)
        || !parse_whole(take_until(text, '.'), one.partition, 10))
      return false;
    return from_hex(text, one.from) && one.partition < one.modulus
           && one.modulus <= 2 * now.count && one.modulus % now.base == 0
           && std::has_single_bit(one.modulus / now.base);
  }

  // The cursor may come from a node that knows a few more splits.
  bool read(std::string_view text, key_layout now) {
    auto head = take_until(text, '-');
    if (!parse_whole(take_until(head, '.'), count, 10)
        || !parse_whole(head, next, 10) || count < now.base
        || count > 2 * now.count || next > count)
      return false;
    while (!text.empty())
      if (open.size() == 32 || !read_part(take_until(text, '-'), now))
        return false;
    return !is_done();
  }

  std::string text() const {
    auto out = std::to_string(count) + '.' + std::to_string(next);
    for (auto& one : open)
      out += '-' + std::to_string(one.modulus) + '.'
             + std::to_string(one.partition) + '.' + to_hex(one.from);
    return out;
  }
};

class scan_procedure {
public:
  explicit scan_procedure(node_port& port) : port_(port) {}

  void start(const std::string& request) {
    await_layout(port_,
                 [this, request](key_layout known) { begin(request, known); });
  }

private:
  void begin(const std::string& request, key_layout known) {
    layout_ = known;
    cursor_ = {layout_.count};
    if (!request_.ParseFromString(request)
        || !(request_.from().empty() || cursor_.read(request_.from(), layout_)))
      return port_.finish(
          {errc::malformed_message, {}, "the scan's cursor is not valid"});
    if (auto& filter = request_.pending().filter();
        filter.has_key() && request_.from().empty() && !is_survey()) {
      // Splits copy the messages to partition actors that are on their way.
      bool has_copies =
          request_.pending().action() == proto::PendingCommand::ACTION_DROP
          && selects(filter, queue_kind::external);
      auto keys = has_copies ? key_layout{layout_.base, layout_.base} : layout_;
      auto p = keys.partition_for(filter.key());
      cursor_ = {layout_.count, layout_.count, {{keys.modulus_of(p), p}}};
    }
    ask_partition();
  }

  bool is_survey() const {
    return request_.pending().action()
           == proto::PendingCommand::ACTION_UNSPECIFIED;
  }

  std::string_view type() const {
    if (!request_.has_pending())
      return scan_type;
    return request_.pending().action() <= proto::PendingCommand::ACTION_COUNT
               ? read_pending_type
               : change_pending_type;
  }

  bool has_room() {
    if (request_.has_pending())
      return ++asked_ < (is_survey() ? partitions_per_page : commands_per_page);
    return request_.limit() > 0 && bytes_ < value_bytes_max
           && ++asked_ < partitions_per_page;
  }

  void ask_partition() {
    if (cursor_.open.empty()) {
      auto p = cursor_.next++;
      cursor_.open.push_back(
          {key_layout{layout_.base, cursor_.count}.modulus_of(p), p});
    }
    auto& part = cursor_.open.back();
    request_.set_modulus(part.modulus);
    request_.set_from(part.from);
    port_.start({.kind = item_kind::control,
                 .region = port_.region(),
                 .type = type(),
                 .payload = request_.SerializeAsString(),
                 .partition = part.partition,
                 .done = [this](const outcome& result) { add(result); },
                 .is_optional =
                     request_.has_pending() || request_.skips_unavailable()});
  }

  void add(const outcome& result) {
    if (result.code != errc::none) { // the call was optional
      page_.mutable_pending()->add_missed(cursor_.open.back().partition);
      cursor_.open.pop_back();
      return finish();
    }
    proto::EntityPage reply;
    if (!reply.ParseFromString(std::string{result.bytes}))
      return port_.finish({errc::malformed_message, {}, "a page is malformed"});
    auto& part = cursor_.open.back();
    if (reply.is_split()) {
      auto child = part.partition + part.modulus;
      part.modulus *= 2;
      cursor_.open.push_back({part.modulus, child, part.from});
      return ask_partition();
    }
    if (page_.has_pending())
      mark_partial_pauses(*page_.mutable_pending(), *reply.mutable_pending());
    if (reply.has_pending())
      add_report(*page_.mutable_pending(), reply.pending());
    reply.clear_pending();
    reply.set_omitted_messages(page_.omitted_messages()
                               + reply.omitted_messages());
    reply.set_omitted_effects(page_.omitted_effects()
                              + reply.omitted_effects());
    page_.MergeFrom(reply);
    bytes_ += result.bytes.size();
    std::uint32_t count =
        reply.keys_size() + reply.records_size() + reply.unreadable_size();
    request_.set_limit(request_.limit() - std::min(count, request_.limit()));
    // An export waits for a large object, and its caller paces the requests.
    bool waits = count == 0 && request_.records() && !part.from.empty()
                 && part.from == reply.next();
    part.from = reply.next();
    if (part.from.empty())
      cursor_.open.pop_back();
    if (!cursor_.is_done() && !waits && has_room())
      return ask_partition();
    finish();
  }

  void finish() {
    page_.set_next(cursor_.is_done() ? "" : cursor_.text());
    port_.finish({errc::none, {}, page_.SerializeAsString()});
  }

  static constexpr unsigned partitions_per_page = 1024;
  static constexpr unsigned commands_per_page = 16;

  node_port& port_;
  key_layout layout_;
  scan_cursor cursor_;
  proto::ScanEntities request_;
  proto::EntityPage page_;
  std::size_t bytes_ = 0;
  unsigned asked_ = 0;
};

} // namespace

// Any call waits until the map has the region.
void await_layout(node_port& port,
                  const std::function<void(key_layout)>& proceed) {
  auto check = [&port, proceed](const outcome&) {
    if (auto layout = port.layout(); layout.base > 0)
      return proceed(layout);
    port.finish({errc::unknown_region, {}, "the region has no entities"});
  };
  if (port.layout().base > 0)
    return check({});
  port.start({.kind = item_kind::control,
              .region = port.region(),
              .key = "-",
              .type = inspect_type,
              .done = check});
}

std::shared_ptr<void> start_scan(procedure_port& port,
                                 std::string_view request) {
  auto scan = std::make_shared<scan_procedure>(node_port::of(port));
  scan->start(std::string{request});
  return scan;
}

call scan_call(std::string_view region, std::string_view prefix,
               std::string_view cursor, bool with_states) {
  proto::ScanEntities request;
  request.set_prefix(std::string{prefix});
  request.set_from(std::string{cursor});
  request.set_limit(page_keys_max);
  request.set_with_states(with_states);
  return {.kind = item_kind::control,
          .region = region,
          .type = scan_type,
          .payload = request.SerializeAsString(),
          .procedure = start_scan};
}

} // namespace troupe::entities
