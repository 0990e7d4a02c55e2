#include "customers.hpp"

#include <iomanip>
#include <sstream>
#include <stdexcept>

void customers::apply(const std::string& name, const orders::Placed& order) {
  auto& account = accounts[name];
  if (order.count() != account.orders() + 1)
    account.set_wrong(account.wrong() + 1);
  account.set_orders(account.orders() + 1);
  account.set_cents(account.cents() + order.cents());
}

std::string customers::save() const {
  std::ostringstream out;
  for (auto& [name, account] : accounts)
    out << std::quoted(name) << ' ' << account.orders() << ' '
        << account.cents() << ' ' << account.wrong() << '\n';
  return out.str();
}

void customers::load(std::string_view saved) {
  std::istringstream in{std::string{saved}};
  std::string name;
  for (std::uint64_t count = 0, cents = 0, wrong = 0;
       in >> std::quoted(name) >> count >> cents >> wrong;) {
    auto& account = accounts[name];
    account.set_orders(count);
    account.set_cents(cents);
    account.set_wrong(wrong);
  }
  if (!in.eof()) // going on would replace it by less
    throw std::runtime_error{"the saved state cannot be read at " + name};
}
