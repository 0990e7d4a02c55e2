#include <troupe/runtime/ctl/data/held_work.hpp>

#include <troupe/runtime/ctl/output/table.hpp>
#include <troupe/runtime/http/uri.hpp>
#include <troupe/runtime/store/state_format.hpp>

namespace troupe::ctl {

void work_hold::read(std::string_view piece) {
  storage::each_field(fields_.add(piece), [this](auto& field) {
    storage::each_write_in(field, [this](auto in, auto key, auto value) {
      if (in == entities::table::meta && key == entities::pauses_key
          && !pauses_.stored.ParseFromString(std::string{value.value_or("")}))
        throw entities::malformed_data{};
    });
  });
}

std::string work_hold::entry() {
  for (auto kind : {proto::PENDING_KIND_TIMERS, proto::PENDING_KIND_EFFECTS}) {
    proto::PendingFilter all;
    all.set_kind(kind);
    pauses_.add(all);
  }
  std::string state;
  storage::put_entry(state, std::string{entities::list_header}
                                + entities::joined_fields(
                                    entities::table::meta, entities::pauses_key,
                                    pauses_.stored.SerializeAsString()));
  return state;
}

static std::string count_due(session& with, const std::string& region,
                             const std::string& kind) {
  auto target = "/v1/regions/" + http::percent_encode(region)
                + "/pending/count?kind=" + kind + "&cursor=";
  std::uint64_t sum = 0;
  bool is_complete = true;
  std::string cursor;
  do {
    auto page = with.get(target + http::percent_encode(cursor));
    for (auto& group : rows_of(page, "groups"))
      sum += number_of(group, "count") - number_of(group, "not_due");
    is_complete = is_complete && !page.contains("missed");
    cursor = text_of(page, "next");
  } while (!cursor.empty());
  return (is_complete ? "" : "at least ") + std::to_string(sum) + ' ' + kind;
}

std::string held_work_notice(session& with, const std::string& region) {
  return "the timers and effects of " + region
         + " are paused: " + count_due(with, region, "timers") + " and "
         + count_due(with, region, "effects")
         + " are due; to run them: troupectl pending " + region
         + " --resume, with --kind timers and with --kind effects; to discard "
           "some, first use --drop";
}

} // namespace troupe::ctl
