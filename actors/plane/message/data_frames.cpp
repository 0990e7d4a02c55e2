#include <troupe/actors/plane/message/data_frames.hpp>

#include <algorithm>
#include <cstring>

#include <troupe/actors/plane/message/wire_element.hpp>
#include <troupe/cluster/in_place.hpp>

namespace troupe {

namespace {

constexpr int path_max = 64; // more come from no node of ours

struct split_frame {
  std::string_view header;
  std::string_view payload;
};

std::optional<split_frame> split(std::string_view frame) {
  std::uint32_t size = 0;
  if (frame.size() < sizeof size)
    return std::nullopt;
  std::memcpy(&size, frame.data(), sizeof size);
  frame.remove_prefix(sizeof size);
  if (size > frame.size())
    return std::nullopt;
  return split_frame{frame.substr(0, size), frame.substr(size)};
}

bool parse(google::protobuf::MessageLite& to, std::string_view bytes) {
  return to.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()));
}

std::optional<message_frame> take(caf::actor_system& sys,
                                  const proto::Message& header,
                                  std::string_view payload,
                                  const frame_clock& clock) {
  auto out = read_message(
      sys,
      message_record{header.region(), header.partition(), header.epoch(),
                     header.request(), header.sender(), header.began_us(),
                     header.timeout_us(), header.deadline_ms(), header.key(),
                     payload, "", header.chain()},
      clock);
  if (!out || header.path_size() > path_max)
    return std::nullopt;
  auto& msg = out->msg;
  for (auto node : header.path())
    msg.path.push_back(node);
  msg.trace = trace_context::unpack(header.trace());
  if (auto& at = header.place(); header.has_place())
    msg.place =
        stream_place{at.stream(),  at.series(), at.number(),       at.replays(),
                     at.after(),   at.stored(), at.after_stored(), at.queued(),
                     at.modulus(), at.diverts()};
  return out;
}

} // namespace

// Without the peer's clock, the time in transit is not counted.
TROUPE_IN_PLACE time_limit limit_in(const message_record& record, boot_time now,
                                    std::optional<boot_time> offset) {
  using std::chrono::microseconds;
  constexpr std::uint64_t began_us_max = std::uint64_t{1} << 51;
  if (record.deadline_ms == 0 && record.began_us == 0)
    return {};
  time_limit out{now};
  bool is_known = offset && record.began_us - 1 < began_us_max;
  if (is_known)
    out.began = std::min(now, microseconds(record.began_us) + *offset);
  if (record.deadline_ms == 0)
    return out;
  out.deadline = now + std::chrono::milliseconds{record.deadline_ms};
  if (is_known)
    out.deadline = std::clamp(out.began + microseconds{record.timeout_us},
                              boot_time{1}, out.deadline);
  return out;
}

TROUPE_IN_PLACE void set_limit(const time_limit& limit, boot_time now,
                               bool tells_beginning, message_record& to) {
  constexpr std::chrono::microseconds unit{1};
  if (limit)
    to.deadline_ms = static_cast<std::uint32_t>(
        std::max<std::int64_t>(1, limit.left(now).count()));
  if (!tells_beginning || limit.began <= boot_time{0}
      || limit.span() / unit > UINT32_MAX)
    return;
  to.began_us = limit.began / unit;
  to.timeout_us = limit ? static_cast<std::uint32_t>(limit.span() / unit) : 0;
}

void append_frame_head(std::string& out,
                       const google::protobuf::MessageLite& header) {
  auto from = out.size();
  out.append(4, '\0');
  (void)header.AppendToString(&out);
  auto size = static_cast<std::uint32_t>(out.size() - from - 4);
  std::memcpy(out.data() + from, &size, sizeof size);
}

TROUPE_IN_PLACE message_record record_of(partition_key key, epoch at,
                                         const envelope& msg,
                                         const frame_clock& clock) {
  message_record out{.region = key.region.value,
                     .partition = key.partition,
                     .epoch = at.value,
                     .request = msg.request,
                     .sender = msg.sender,
                     .key = key_of(*msg.element),
                     .path = msg.path.packed(),
                     .chain = msg.chain.packed()};
  set_limit(msg.limit, msg.limit ? clock.now() : boot_time{},
            clock.tells_beginning, out);
  return out;
}

std::optional<message_frame> read_message(caf::actor_system& sys,
                                          const message_record& record,
                                          const frame_clock& clock) {
  auto chain = ask_chain::unpack(record.chain);
  if (!chain || !has_valid_request(record))
    return std::nullopt;
  std::optional<message_frame> out{std::in_place};
  out->key = {region_id{record.region}, record.partition};
  out->epoch = epoch{record.epoch};
  auto& msg = out->msg;
  msg.request = record.request;
  msg.sender = record.sender;
  msg.element = wire_element::make(sys, record.key, record.payload);
  msg.bytes = element_bytes + record.key.size() + record.payload.size();
  for (char node : record.path)
    msg.path.push_back(static_cast<std::uint64_t>(node));
  msg.limit = limit_in(record, clock.now(), clock.offset);
  msg.chain = std::move(*chain);
  return out;
}

std::optional<message_frame> read_message(caf::actor_system& sys,
                                          std::string_view frame,
                                          const frame_clock& clock) {
  proto::Message header;
  auto payload = read_header(frame, header);
  return payload ? take(sys, header, *payload, clock) : std::nullopt;
}

std::optional<give_back_frame> read_give_back(caf::actor_system& sys,
                                              std::string_view frame,
                                              const frame_clock& clock) {
  auto parts = split(frame);
  proto::GiveBack back;
  if (!parts || !parse(back, parts->header)
      || back.stage() > static_cast<std::uint32_t>(stage::pausing))
    return std::nullopt;
  auto what = take(sys, back.message(), parts->payload, clock);
  if (!what)
    return std::nullopt;
  return give_back_frame{std::move(*what),
                         {static_cast<stage>(std::max(1u, back.stage())),
                          back.quarantined(), node_id{back.owner()},
                          epoch{back.epoch()}, log_index{back.version()},
                          incarnation{back.owner_started()}},
                         incarnation{back.asked_by()}};
}

std::optional<answer_record> read_answer(std::string_view frame) {
  proto::Answer header;
  return read_header(frame, header).transform([&](std::string_view payload) {
    return answer_record{header.request(), header.sender(), header.epoch(),
                         header.asked_by(), payload};
  });
}

template <class Header>
static std::optional<Header> read_header(std::string_view frame) {
  auto parts = split(frame);
  Header out;
  if (!parts || !parse(out, parts->header))
    return std::nullopt;
  return out;
}

std::optional<std::string_view> read_header(std::string_view frame,
                                            google::protobuf::MessageLite& to) {
  auto parts = split(frame);
  if (!parts || !parse(to, parts->header))
    return std::nullopt;
  return parts->payload;
}

std::optional<proto::Fences> read_fences(std::string_view frame) {
  return read_header<proto::Fences>(frame);
}

std::optional<proto::Processed> read_processed(std::string_view frame) {
  return read_header<proto::Processed>(frame);
}

void write_message(proto::Message& out, partition_key key, epoch at,
                   const envelope& msg, const frame_clock& clock) {
  auto record = record_of(key, at, msg, clock);
  out.set_region(record.region);
  out.set_partition(record.partition);
  out.set_epoch(record.epoch);
  out.set_request(record.request);
  out.set_sender(record.sender);
  out.set_deadline_ms(record.deadline_ms);
  out.set_began_us(record.began_us);
  out.set_timeout_us(record.timeout_us);
  if (msg.chain)
    out.mutable_chain()->assign(msg.chain.packed());
  for (std::size_t i = 0; i < msg.path.size(); ++i)
    out.add_path(msg.path[i]);
  if (msg.place) {
    auto& to = *out.mutable_place();
    to.set_stream(msg.place->stream);
    to.set_series(msg.place->series);
    to.set_number(msg.place->number);
    to.set_replays(msg.place->replays);
    to.set_after(msg.place->after);
    to.set_stored(msg.place->stored);
    to.set_after_stored(msg.place->after_stored);
    to.set_queued(msg.place->queued);
    to.set_modulus(msg.place->modulus);
    to.set_diverts(msg.place->diverts);
  }
  if (msg.trace)
    out.mutable_trace()->assign(msg.trace.packed());
  out.set_key(record.key.data(), record.key.size());
}

void write_give_back(proto::GiveBack& out, partition_key key, epoch at,
                     const envelope& msg, const route& known,
                     const frame_clock& clock) {
  write_message(*out.mutable_message(), key, at, msg, clock);
  out.set_stage(static_cast<std::uint32_t>(known.stage));
  out.set_quarantined(known.quarantined);
  out.set_owner(known.owner.value);
  out.set_epoch(known.epoch.value);
  out.set_version(known.version.value);
  out.set_owner_started(known.owner_started.value);
  out.set_asked_by(msg.origin_started.value);
}

} // namespace troupe
