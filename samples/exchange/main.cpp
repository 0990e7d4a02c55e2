#include "exchange.hpp"

int main(int argc, char** argv) {
  return troupe::run<exchange::trader, exchange::book>(argc, argv);
}
