#pragma once

#include <cstdint>
#include <string>

namespace troupe::test {

/// Checks what one subscriber gets. Each publication names its predecessor, and
/// a welcome names the last publication before it.
struct stream_check {
  bool is_live = false;
  bool has_ended = false;
  std::uint64_t last = 0;
  int welcomes = 0;
  int publications = 0;
  int gaps = 0;
  std::string violation; // the first one

  void welcome(std::uint64_t id) {
    require(!is_live, "a second welcome without a gap");
    is_live = true;
    last = id;
    ++welcomes;
  }
  void publication(std::uint64_t previous, std::uint64_t id) {
    require(is_live, "a publication without a welcome");
    require(previous == last, "publication " + std::to_string(id) + " follows "
                                  + std::to_string(last) + ", not "
                                  + std::to_string(previous));
    last = id;
    ++publications;
  }
  void gap() {
    require(true, {});
    is_live = false;
    ++gaps;
  }
  void end() {
    require(true, {});
    is_live = false;
    has_ended = true;
  }

private:
  void require(bool holds, const std::string& otherwise) {
    if (violation.empty() && (has_ended || !holds))
      violation = has_ended ? "an item after the end" : otherwise;
  }
};

} // namespace troupe::test
