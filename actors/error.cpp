#include <troupe/actors/error.hpp>

#include <caf/actor_system_config.hpp>
#include <caf/make_message.hpp>
#include <caf/message.hpp>

#include <caf/sec.hpp>
#include <troupe/actors/caf_version.hpp>
#include <troupe/cluster/text.hpp>

namespace troupe {

void add_error_category(caf::actor_system_config& config) {
  refuse_later_caf();
  config.error_renderers.emplace(
      error_category,
      [](std::uint8_t code, caf::atom_value, const caf::message& context) {
        std::string out{to_string(static_cast<errc>(code))};
        if (context.size() == 1 && context.match_element<std::string>(0))
          out += ": " + context.get_as<std::string>(0);
        return out;
      });
}

caf::error make_error(errc code, std::string detail) {
  auto number = static_cast<std::uint8_t>(code);
  if (detail.empty())
    return caf::error{number, error_category};
  return caf::error{number, error_category,
                    caf::make_message(std::move(detail))};
}

caf::error make_error(const failure& why) {
  auto text = why.detail;
  if (!why.hint.empty())
    text += text.empty() ? why.hint : "; " + why.hint;
  return make_error(why.code, std::move(text));
}

caf::error error_of(const std::exception_ptr& thrown) {
  try {
    std::rethrow_exception(thrown);
  } catch (const refusal_thrown& e) {
    return make_error(e.code(), e.what());
  } catch (const std::exception& e) {
    return make_error(errc::handler_failed, for_people(e.what()));
  } catch (...) {
    return make_error(errc::handler_failed, "an exception without a text");
  }
}

errc code_of(const caf::error& err) {
  return err && err.category() == error_category ? static_cast<errc>(err.code())
                                                 : errc::none;
}

std::optional<std::chrono::milliseconds> retry_after(errc code) {
  if (code != errc::overloaded)
    return std::nullopt;
  return std::chrono::milliseconds{100};
}

std::string text_of(const caf::error& err) {
  if (!err || err.context().empty())
    return {};
  auto& context = err.context();
  if (context.size() == 1 && context.match_element<std::string>(0))
    return context.get_as<std::string>(0);
  return in_words([&] { return to_string(context); });
}

bool is_indeterminate(const caf::error& error) {
  return error == caf::sec::request_timeout
         || error == caf::sec::request_receiver_down
         || code_of(error) == errc::outcome_unknown;
}

} // namespace troupe
