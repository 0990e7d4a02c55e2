#include <troupe/runtime/ctl/client/page_reader.hpp>

#include <troupe/cluster/text.hpp>
#include <troupe/runtime/ctl/output/table.hpp>

namespace troupe::ctl {

std::string page_reader::read(const std::string& target) try {
  auto page = with_.node().get(
      target + (cause_ ? "&skip_unavailable=true" : ""), timeout_);
  if (auto head = with_.parse(page.substr(0, page.find('\n')));
      head.contains("missed"))
    missed_.push_back(text_of(head, "missed"));
  return page;
} catch (const failure& error) {
  if (cause_ || error.code == exit_code::usage)
    throw;
  cause_ = error;
  try {
    return read(target);
  } catch (const failure&) {
    throw error;
  }
}

void page_reader::finish(const std::string& result) const {
  if (!missed_.empty())
    throw failure{exit_code::refused,
                  result + " is incomplete: these partitions did not answer: "
                      + list_of(missed_) + " (" + cause_.value().what + ')',
                  "all other partitions were read; see troupectl health"};
}

} // namespace troupe::ctl
