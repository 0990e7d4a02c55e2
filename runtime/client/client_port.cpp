#include <troupe/runtime/client/client_port.hpp>

#include <utility>

#include <troupe/runtime/client/engine.hpp>

namespace troupe::clients {

std::shared_ptr<client_port> start(client_options options) {
  auto started = std::make_shared<engine>(std::move(options));
  started->run();
  return started;
}

entities::call scan_call(std::string_view region, std::string_view prefix,
                         std::string_view cursor, bool with_states) {
  v1::Scan request;
  request.set_keys_only(!with_states);
  request.set_prefix(std::string{prefix});
  request.set_cursor(std::string{cursor});
  return {.region = region,
          .type = protocol::scan_type,
          .payload = request.SerializeAsString()};
}

entities::call erase_call(std::string_view region, std::string_view key) {
  return {
      .region = region, .key = std::string{key}, .type = protocol::erase_type};
}

} // namespace troupe::clients
