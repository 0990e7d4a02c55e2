// The shop with the mirror function of version 0.2.
#include "postgres_mirror.hpp"

int main(int argc, char** argv) {
  using namespace shop;
  return troupe::run<customer, email, product, stock, order>(
      argc, argv, [](troupe::program& app) {
        if (auto database = app.setting("postgres", ""); !database.empty())
          app.mirror<order>("reports", postgres_mirror{database});
      });
}
