#include <troupe/runtime/http/api/route.hpp>

namespace troupe::http {

namespace {

result<event_stream> get_events(api_call& call) {
  event_stream out;
  for (auto& [name, text] : call.query) {
    if (name == "history") {
      out.history = text;
      continue;
    }
    if (name == "since") {
      auto since = parse_number(name, text);
      if (!since)
        return since.error();
      out.since = *since;
      continue;
    }
    auto flag = parse_flag(name, text);
    if (!flag)
      return flag.error();
    if (name == "follow")
      out.follow = *flag;
    else if (*flag)
      out.sequence = event_sequence::local;
  }
  return out;
}

} // namespace

std::vector<route> event_routes() {
  return {
      route("GET /v1/events?since&history&follow&local", role::read,
            "streamEvents", get_events,
            "Streams retained events and then new events, one JSON object per "
            "line.")
          .returns({"application/x-ndjson"}),
  };
}

} // namespace troupe::http
