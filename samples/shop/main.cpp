#include "shop.hpp"

#ifdef SHOP_HAS_POSTGRESQL
#include <troupe/postgres.hpp>
#endif

using namespace shop;

static void add_mirror([[maybe_unused]] troupe::program& app) {
#ifdef SHOP_HAS_POSTGRESQL
  if (auto database = app.setting("postgres", ""); !database.empty())
    app.mirror<order>("reports",
                      troupe::postgres::table_mirror{database, "order_rows"});
#endif
}

int main(int argc, char** argv) {
  return troupe::run<customer, email, product, stock, order>(argc, argv,
                                                             add_mirror);
}
