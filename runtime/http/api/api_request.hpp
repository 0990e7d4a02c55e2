#pragma once

#include <troupe/cluster/trace/trace_context.hpp>
#include <troupe/runtime/http/access/access.hpp>

#include <string>

namespace troupe::http {

/// A request, and what its connection knows of who sent it.
struct api_request {
  std::string method;
  std::string target; // "/path?query", absolute, or "*": as it came
  std::string body = {};
  std::string host = {}; // the header; empty: it has none
  credentials shown = {};
  std::string address = {};         // of the client, for people
  bool from_page = false;           // a web page may have sent it
  bool is_spare = false;            // its connection, which is not for messages
  std::string idempotency_key = {}; // the header; empty: none
  bool is_protobuf = false;         // by its Content-Type
  bool is_client = false; // it asks for a WebSocket with the client protocol
  trace_context trace = {};
  bool from_other_site = false; // a browser says so
  bool is_reconnection = false; // it has the header Last-Event-ID
};

} // namespace troupe::http
