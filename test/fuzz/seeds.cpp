// The first inputs of a corpus, as correct nodes would say them: `unit_fuzz
// "[seeds]"` adds them when the protocol has changed.
#include <fstream>
#include <string>

#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/make_message.hpp>

#include <test/catch.hpp>

#include <troupe/actors/payload/payload.hpp>
#include <troupe/actors/plane/message/data_frames.hpp>
#include <troupe/cluster/hex_text.hpp>
#include <troupe/cluster/link/hello_codec.hpp>
#include <troupe/cluster/link/wire.hpp>
#include <troupe/cluster/node/frame_kind.hpp>

using namespace troupe;

namespace {

void write(const std::string& target, const std::string& bytes) {
  std::ofstream{TROUPE_FUZZ_CORPUS "/" + target + ".hex", std::ios::app}
      << to_hex(bytes) << "\n";
}

std::string piece(link::piece_header x, std::string_view payload) {
  std::string out(link::header_bytes, '\0');
  x.length = static_cast<std::uint16_t>(payload.size());
  link::write_header(x, out.data());
  return out += payload;
}

link::hello a_hello() {
  link::hello x;
  x.from.cluster.fill(1);
  x.from.node = node_id{9};
  x.from.incarnation = incarnation{1};
  x.from.boot = 9001;
  x.from.name = "n9";
  x.from.address = "127.0.0.1:1";
  x.to = node_id{1};
  x.resume.attempt = 1;
  x.resume.session = 1;
  return x;
}

} // namespace

TEST_CASE("fuzz: the first inputs are written", "[.][seeds]") {
  using link::piece_type;
  std::string hello, refused;
  link::append_frame(hello, piece_type::hello, encode(a_hello()));
  link::append_frame(
      refused, piece_type::refused,
      encode(link::sent_refusal{{link::refusal_code::stopped, "it stops"},
                                incarnation{3}}));
  auto first = link::flag_first;
  auto more = link::flag_more;
  auto frames =
      piece({0, 0, piece_type::data, 16, first, 1}, "one")
      + piece({0, 0, piece_type::control, 2, first, 0}, "beat")
      + piece({0, 1, piece_type::data, 16, std::uint8_t(first | more), 2},
              "two ")
      + piece({0, 0, piece_type::data, 17, first, 3}, "between")
      + piece({0, 0, piece_type::data, 16, 0, 4}, "halves")
      + piece({0, 0, piece_type::ping, 0, first, 0}, "")
      + piece({0, 0, piece_type::ack, 0, first, 4}, "");
  std::string greeting{link::preamble};
  write("frames", '\7' + greeting + hello + frames);
  write("frames", '\1' + greeting + refused);
  write("frames", '\0' + greeting + frames
                      + piece({0, 0, piece_type::goodbye, 0, first, 4}, ""));
  write("port", '\1' + hello + frames);
  write("port", '\1' + frames);
  write("port", '\4' + frames);
  std::string ask;
  link::append_frame(ask, piece_type::introduce, "who are you");
  write("port", '\1' + ask);
  write("port", std::string{'\0', 'G', 'E', 'T', ' ', '/'});

  write("requests",
        "/v1/regions/counter/send?key=a%2Fb+c&key2=%C3%A9\r\n"
        R"({"type": "counter.Add", "message": {"by": [3, -1.5e3, "}\""]}})");
  write("requests",
        "http://[fe80::1%25eth0]:8101/v1//nodes?all=1&&x\n\ufeff{\"a\":1}\r\n");
  write("requests", "*\n{\"a\": \"Jos\xe9\"}");
  write("requests", std::string{"/\n{\0}\0", 6});
  write("requests", "/?\n{type: 'x'}");

  caf::actor_system_config config;
  caf::actor_system sys{config};
  auto frame = [&](frame_kind kind, const google::protobuf::MessageLite& head,
                   const std::string& payload) {
    std::string out(1, static_cast<char>(kind));
    append_frame_head(out, head);
    return out += payload;
  };
  std::string number, text;
  (void)encode_payload(sys, caf::make_message(21), 0, number);
  (void)encode_payload(sys, caf::make_message(std::string{"text"}), 0, text);
  proto::Message message;
  message.set_region(1);
  message.set_partition(1);
  message.set_epoch(5);
  message.set_request(77);
  message.set_sender(3);
  message.set_deadline_ms(1000);
  message.add_path(2);
  message.set_key("k");
  for (std::uint32_t p = 0; p < 4; ++p) {
    message.set_partition(p);
    write("plane", frame(frame_kind::message, message, number));
  }
  message.set_request(0);
  write("plane", frame(frame_kind::message, message, text));
  message.clear_path();
  write("plane", frame(frame_kind::message, message, text));
  proto::GiveBack back;
  *back.mutable_message() = message;
  back.set_owner(2);
  back.set_epoch(6);
  back.set_version(9);
  back.set_asked_by(1);
  write("plane", frame(frame_kind::give_back, back, text));
  proto::Answer answer;
  answer.set_request(1);
  answer.set_epoch(5);
  answer.set_asked_by(1);
  write("plane", frame(frame_kind::answer, answer, number));
  std::string messages(1, static_cast<char>(frame_kind::messages));
  std::string answers(1, static_cast<char>(frame_kind::answers));
  for (std::uint64_t request = 0; request < 3; ++request) {
    message_record record{1, 0, 5, request, 3, 1, 1000, 1000, "k", number};
    record.path = request == 2 ? "\2" : "";
    messages.append(head_of(record)).append("k" + number).append(record.path);
    answers.append(head_of(answer_record{request, 3, 5, 1, text})).append(text);
  }
  write("plane", messages);
  write("plane", answers);
  proto::Fences fences;
  fences.set_asked_by(1);
  auto& row = *fences.add_rows();
  row.set_region(1);
  row.set_epoch(5);
  write("plane", frame(frame_kind::fence, fences, {}));
  write("plane", frame(frame_kind::fenced, fences, {}));
  proto::Processed processed;
  processed.set_asked_by(1);
  auto& done = *processed.add_rows();
  done.set_region(1);
  done.set_epoch(5);
  done.set_messages(3);
  write("plane", frame(frame_kind::processed, processed, {}));
}
