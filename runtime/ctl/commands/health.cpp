#include <troupe/runtime/ctl/commands/commands.hpp>

#include <troupe/runtime/ctl/output/failure.hpp>
#include <troupe/runtime/ctl/output/table.hpp>
#include <troupe/runtime/health/conditions.hpp>

#include <thread>

namespace troupe::ctl {

namespace {

std::string show_health(const json& x) {
  std::string out;
  for (auto& one : x.value("problems", json::array()))
    out +=
        (one.value("urgent", false)   ? "urgent: "
         : one.value("remark", false) ? "remark: "
                                      : "")
        + printable(text_of(one, "what"))
        + (one.contains("id") ? " [" + printable(text_of(one, "id")) + "]" : "")
        + "\n  " + printable(text_of(one, "step")) + "\n";
  return out.empty() ? "nothing is wrong\n" : out;
}

bool is_healthy(session& with, const std::string& answer) {
  return with.parse(answer).value("healthy", true);
}

// Procedures wait before they remove a disk, so new partitions count too.
bool is_settled(session& with, const std::string& answer) {
  return is_healthy(with, answer)
         && std::ranges::none_of(
             rows_of(with.parse(answer), "problems"), [](auto& one) {
               return text_of(one, "id") == health::region_growing.id;
             });
}

// The first good answer, or the last one. The node may be starting.
std::string wait_for_health(session& with) {
  using clock = std::chrono::steady_clock;
  auto end = clock::now() + with.wait_timeout();
  for (;; std::this_thread::sleep_for(std::chrono::milliseconds{250})) {
    try {
      auto text = with.get_text("/v1/health");
      if (is_settled(with, text) || clock::now() >= end)
        return text;
    } catch (const no_answer&) {
      if (clock::now() >= end)
        throw;
    }
  }
}

} // namespace

void add_health(CLI::App& app, session& with) {
  auto* x = add_command(app, "health", "List problems and suggested actions",
                        "troupectl health || page-somebody");
  auto wait = std::make_shared<bool>(false);
  x->add_flag("--wait", *wait, "Wait until the cluster is healthy");
  x->callback([&with, wait] {
    auto text = *wait ? wait_for_health(with) : with.get_text("/v1/health");
    with.record(text, show_health);
    if (!(*wait ? is_settled : is_healthy)(with, text))
      throw CLI::RuntimeError{
          static_cast<int>(*wait ? exit_code::deadline : exit_code::refused)};
  });
}

} // namespace troupe::ctl
