#include "shop.hpp"

#ifdef SHOP_HAS_POSTGRESQL
#include "postgres_mirror.hpp"
#endif

using namespace shop;

static void add_mirror([[maybe_unused]] troupe::program& app) {
#ifdef SHOP_HAS_POSTGRESQL
  if (auto database = app.setting("postgres", ""); !database.empty())
    app.mirror<order>("reports", postgres_mirror{database});
#endif
}

int main(int argc, char** argv) {
  return troupe::run<customer, email, product, stock, order>(argc, argv,
                                                             add_mirror);
}
