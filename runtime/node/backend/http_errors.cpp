#include <troupe/runtime/node/backend/http_errors.hpp>

#include <caf/actor_system.hpp>
#include <caf/sec.hpp>

#include <troupe/actors/error.hpp>

namespace troupe {

http::api_error to_api(const caf::error& err, caf::actor_system& sys) {
  auto code = code_of(err);
  if (code == errc::none)
    return {is_indeterminate(err) ? http::api_errc::outcome_unknown
                                  : http::api_errc::handler_failed,
            in_words([&] { return sys.render(err); }),
            {}};
  auto text = text_of(err);
  return {http::to_api(code),
          text.empty() ? std::string{to_string(code)} : text,
          {}};
}

http::api_error to_api(const proto::CommandReply& reply) {
  return {http::to_api(static_cast<errc>(reply.code())), reply.detail(),
          reply.hint()};
}

} // namespace troupe
