// Mirrors the region `row` into PostgreSQL. Until the file `fixed` exists, the
// mirror crashes on a row with the text "crash".
#include <csignal>
#include <filesystem>

#include <troupe/postgres.hpp>

#include "rows.pb.h"

using namespace rows;

namespace {

struct row : troupe::entity<row, Row> {
  static constexpr auto name = "row";
  using api = troupe::messages<Row, Write>;

  void on(const Row& next) { edit() = next; }
  void on(const Write& request) { edit().set_text(request.text()); }
};

struct crashing_mirror : troupe::postgres::table_mirror {
  using table_mirror::table_mirror;

  void operator()(const troupe::mirror_batch<Row>& batch) const {
    for (auto& one : batch.rows)
      if (one.state && one.state->text() == "crash"
          && !std::filesystem::exists("fixed"))
        std::ignore = std::raise(SIGSEGV);
    table_mirror::operator()(batch);
  }
};

} // namespace

int main(int argc, char** argv) {
  return troupe::run(argc, argv, [](troupe::program& app) {
    app.host<row>({.partitions = app.setting("partitions", 6u)});
    auto table = app.setting("table", "copy");
    troupe::postgres::mirror_options options{.schema =
                                                 app.setting("schema", "")};
    if (auto database = app.setting("postgres", ""); !database.empty())
      app.mirror<row>("copy", crashing_mirror{database, table, options});
  });
}
