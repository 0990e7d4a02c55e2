#pragma once

#include <string>

#include <nats/nats.h>

#include <test/catch.hpp>
#include <test/nats_server.hpp>

namespace troupe::test {

/// A server with the stream MAIL, of subjects "mail.>".
struct post_office : nats_server {
  explicit post_office(const std::string& config = "")
      : nats_server(NATS_SERVER, config) {
    natsOptions* how = nullptr;
    natsOptions_Create(&how);
    natsOptions_SetURL(how, url().c_str());
    natsOptions_SetRetryOnFailedConnect(
        how, true, [](natsConnection*, void*) {}, nullptr);
    natsOptions_SetReconnectWait(how, 20);
    natsOptions_SetMaxReconnect(how, -1);
    natsConnection_Connect(&line, how);
    natsOptions_Destroy(how);
    REQUIRE(natsConnection_JetStream(&streams, line, nullptr) == NATS_OK);
    const char* subject = "mail.>";
    jsStreamConfig mail;
    jsStreamConfig_Init(&mail);
    mail.Name = "MAIL";
    mail.Subjects = &subject;
    mail.SubjectsLen = 1;
    mail.MaxMsgSize = 1000;
    REQUIRE(chaos::eventually(chaos::seconds{30}, [&] {
      return js_AddStream(nullptr, streams, &mail, nullptr, nullptr) == NATS_OK;
    }));
  }
  ~post_office() {
    jsCtx_Destroy(streams);
    natsConnection_Destroy(line);
  }

  void add_stream(const char* name, const char* subject,
                  jsRetentionPolicy retention = js_LimitsPolicy) const {
    jsStreamConfig what;
    jsStreamConfig_Init(&what);
    what.Name = name;
    what.Subjects = &subject;
    what.SubjectsLen = 1;
    what.Retention = retention;
    REQUIRE(js_AddStream(nullptr, streams, &what, nullptr, nullptr) == NATS_OK);
  }

  /// "subject type data" of the message with this number; empty: there is none.
  std::string letter(std::uint64_t number) const {
    natsMsg* found = nullptr;
    if (js_GetMsg(&found, streams, "MAIL", number, nullptr, nullptr) != NATS_OK)
      return {};
    const char* type = nullptr;
    if (natsMsgHeader_Get(found, "troupe-type", &type) != NATS_OK)
      type = "";
    std::string data{natsMsg_GetData(found),
                     static_cast<std::size_t>(natsMsg_GetDataLength(found))};
    auto out = std::string{natsMsg_GetSubject(found)} + ' ' + type + ' ' + data;
    natsMsg_Destroy(found);
    return out;
  }

  natsConnection* line = nullptr;
  jsCtx* streams = nullptr;
};

} // namespace troupe::test
