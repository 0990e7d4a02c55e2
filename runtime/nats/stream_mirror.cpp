#include <troupe/runtime/nats/stream_mirror.hpp>

#include <troupe/runtime/nats/connection.hpp>
#include <troupe/runtime/nats/letter_writer.hpp>

namespace troupe::nats {

void stream_mirror::publish(const std::string& key, std::int64_t version,
                            const google::protobuf::Message* state) const {
  letter row;
  auto why = writer_->address(key, {}, row);
  if (!why && state)
    why = write_payload(*state, writer_->options().json, row.content);
  if (why)
    throw row_refused{why.detail};
  if (auto error = connection_->wait(std::chrono::seconds{1}); !error.empty())
    throw std::runtime_error{error};
  std::unique_ptr<natsMsg, void (*)(natsMsg*)> made{
      make_message(row.subject, row.content), natsMsg_Destroy};
  auto status = natsMsgHeader_Set(made.get(), "troupe-version",
                                  std::to_string(version).c_str());
  if (status == NATS_OK && !row.key.empty())
    status = natsMsgHeader_Set(made.get(), "troupe-key", row.key.c_str());
  if (status == NATS_OK && !state)
    status = natsMsgHeader_Set(made.get(), "troupe-erased", "true");
  jsErrCode code{};
  if (status == NATS_OK)
    status = js_PublishMsg(nullptr, connection_->streams(), made.get(), nullptr,
                           &code);
  if (status != NATS_OK)
    throw std::runtime_error{
        "no stream has stored a message to '" + writer_->options().subject
        + "': " + natsStatus_GetText(status)
        + (code != jsErrCode{}
               ? " (JetStream error " + std::to_string(code) + ')'
               : "")};
}

} // namespace troupe::nats
