#include <troupe/actors/plane/message/data_frames.hpp>

#include <algorithm>
#include <cstring>

#include <troupe/actors/plane/message/message_head.hpp>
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

// Without the peer's clock, the time in transit is not counted.
TROUPE_IN_PLACE time_limit limit_in(const message_head& head,
                                    const frame_clock& clock) {
  using std::chrono::microseconds;
  constexpr std::uint64_t began_us_max = std::uint64_t{1} << 51;
  auto now = clock.now();
  time_limit out{now};
  bool is_known = clock.offset && head.began_us - 1 < began_us_max;
  if (is_known)
    out.began = std::min(now, microseconds(head.began_us) + *clock.offset);
  if (head.deadline_ms == 0)
    return out;
  out.deadline = now + std::chrono::milliseconds{head.deadline_ms};
  if (is_known)
    out.deadline = std::clamp(out.began + microseconds{head.timeout_us},
                              boot_time{1}, out.deadline);
  return out;
}

TROUPE_IN_PLACE std::optional<message_frame>
take(caf::actor_system& sys, const message_head& head, std::string_view payload,
     std::size_t bytes, const frame_clock& clock) {
  if (head.request >> (slot_bits + sequence_bits) != 0)
    return std::nullopt;
  std::optional<message_frame> out{std::in_place};
  out->key = {region_id{head.region}, head.partition};
  out->epoch = epoch{head.epoch};
  auto& msg = out->msg;
  msg.request = head.request;
  msg.sender = head.sender;
  msg.element = wire_element::make(sys, head.key, payload);
  msg.bytes = bytes;
  for (char node : head.path)
    msg.path.push_back(static_cast<std::uint64_t>(node));
  if (head.deadline_ms > 0 || head.began_us > 0)
    msg.limit = limit_in(head, clock);
  return out;
}

std::optional<message_frame> take(caf::actor_system& sys,
                                  const proto::Message& header,
                                  std::string_view payload, std::size_t bytes,
                                  const frame_clock& clock) {
  if (header.path_size() > path_max)
    return std::nullopt;
  auto out = take(sys, message_head::of(header), payload, bytes, clock);
  auto chain = ask_chain::unpack(header.chain());
  if (!out || !chain)
    return std::nullopt;
  auto& msg = out->msg;
  msg.chain = std::move(*chain);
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

TROUPE_IN_PLACE void set_limit(const time_limit& limit,
                               const frame_clock& clock, message_head& to) {
  constexpr std::chrono::microseconds unit{1};
  if (limit)
    to.deadline_ms = static_cast<std::uint32_t>(
        std::max<std::int64_t>(1, limit.left(clock.now()).count()));
  if (!clock.tells_beginning || limit.began <= boot_time{0}
      || limit.span() / unit > UINT32_MAX)
    return;
  to.began_us = limit.began / unit;
  to.timeout_us = limit ? static_cast<std::uint32_t>(limit.span() / unit) : 0;
}

} // namespace

void append_frame_head(std::string& out,
                       const google::protobuf::MessageLite& header) {
  auto from = out.size();
  out.append(4, '\0');
  (void)header.AppendToString(&out);
  auto size = static_cast<std::uint32_t>(out.size() - from - 4);
  std::memcpy(out.data() + from, &size, sizeof size);
}

TROUPE_IN_PLACE message_head head_of(partition_key key, epoch at,
                                     const envelope& msg,
                                     const frame_clock& clock) {
  message_head out{key.region.value,     key.partition,    at.value,
                   msg.request,          msg.sender,       0,
                   key_of(*msg.element), msg.path.packed()};
  set_limit(msg.limit, clock, out);
  return out;
}

TROUPE_IN_PLACE std::optional<message_frame>
read_message(caf::actor_system& sys, std::string_view frame,
             const frame_clock& clock) {
  auto parts = split(frame);
  if (!parts)
    return std::nullopt;
  if (message_head head; head.read(parts->header))
    return take(sys, head, parts->payload, frame.size(), clock);
  proto::Message header;
  if (!parse(header, parts->header))
    return std::nullopt;
  return take(sys, header, parts->payload, frame.size(), clock);
}

std::optional<give_back_frame> read_give_back(caf::actor_system& sys,
                                              std::string_view frame,
                                              const frame_clock& clock) {
  auto parts = split(frame);
  proto::GiveBack back;
  if (!parts || !parse(back, parts->header)
      || back.stage() > static_cast<std::uint32_t>(stage::pausing))
    return std::nullopt;
  auto what = take(sys, back.message(), parts->payload, frame.size(), clock);
  if (!what)
    return std::nullopt;
  return give_back_frame{std::move(*what),
                         {static_cast<stage>(std::max(1u, back.stage())),
                          back.quarantined(), node_id{back.owner()},
                          epoch{back.epoch()}, log_index{back.version()},
                          incarnation{back.owner_started()}},
                         incarnation{back.asked_by()}};
}

TROUPE_IN_PLACE bool read_answer(std::string_view frame, answer_frame& to) {
  auto parts = split(frame);
  if (!parts)
    return false;
  if (!to.header.read(parts->header)) {
    proto::Answer header;
    if (!parse(header, parts->header))
      return false;
    to.header = answer_head::of(header);
  }
  to.payload = parts->payload;
  return true;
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
  out.set_region(key.region.value);
  out.set_partition(key.partition);
  out.set_epoch(at.value);
  out.set_request(msg.request);
  out.set_sender(msg.sender);
  message_head times;
  set_limit(msg.limit, clock, times);
  out.set_deadline_ms(times.deadline_ms);
  out.set_began_us(times.began_us);
  out.set_timeout_us(times.timeout_us);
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
  auto text = key_of(*msg.element);
  out.set_key(text.data(), text.size());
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
