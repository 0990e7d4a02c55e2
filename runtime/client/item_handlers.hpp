#pragma once

#include <stdexcept>
#include <string>
#include <type_traits>
#include <utility>

#include <troupe/cluster/topic/notices.hpp>
#include <troupe/runtime/call/declaration.hpp>

namespace troupe::clients {

/// Decodes the items of a subscription to `R`, and calls the handler that takes
/// each one's type.
template <class R, class Welcome, class... Handlers>
class item_handlers {
public:
  explicit item_handlers(Handlers... each) : all_{std::move(each)...} {
    static_assert(takes<gap> && takes<unsubscribed>,
                  "a subscription needs handlers for troupe::gap and "
                  "troupe::unsubscribed");
  }

  void operator()(bool is_gap, const calls::outcome& item) {
    if (item.code != errc::none)
      pass(unsubscribed{std::string{R::name}, item.code,
                        std::string{item.bytes}});
    else if (is_gap)
      pass(gap{std::string{R::name}});
    else if (!pass_as<Welcome>(item)
             && !pass_any(item, calls::publications_of<R>{}))
      throw std::runtime_error{std::string{item.type}
                               + " is not declared in `publishes`"};
  }

private:
  struct overloads : Handlers... {
    using Handlers::operator()...;
  };
  template <class M>
  static constexpr bool takes = std::is_invocable_v<overloads&, M>;

  template <class M>
  void pass(M message) {
    if constexpr (takes<M>)
      all_(std::move(message));
  }

  template <class M>
  bool pass_as(const calls::outcome& item) {
    static_assert(takes<M>, "a subscription needs handlers for its welcome and "
                            "for each type in `publishes`");
    if (item.type != calls::name_of<M>())
      return false;
    M message;
    calls::decode(item.bytes, message);
    pass(std::move(message));
    return true;
  }

  template <class... Ms>
  bool pass_any(const calls::outcome& item, messages<Ms...>) {
    return (pass_as<Ms>(item) || ...);
  }

  overloads all_;
};

} // namespace troupe::clients
