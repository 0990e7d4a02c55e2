#include <troupe/actors/entity/executable_id.hpp>

#include <link.h>

#include <algorithm>
#include <map>
#include <mutex>
#include <span>
#include <string_view>
#include <utility>

namespace troupe::entities {

namespace {

struct code_hash {
  std::uintptr_t address;
  bool is_first = true; // the program comes before its libraries
  std::uint64_t value = 0;

  void add(const dl_phdr_info& object) {
    std::span segments{object.dlpi_phdr, object.dlpi_phnum};
    bool has_address = std::ranges::any_of(segments, [&](auto& one) {
      return one.p_type == PT_LOAD
             && address - object.dlpi_addr - one.p_vaddr < one.p_memsz;
    });
    if (!std::exchange(is_first, false) && !has_address)
      return;
    for (auto& one : segments)
      if (one.p_type == PT_LOAD && (one.p_flags & (PF_R | PF_W)) == PF_R)
        value =
            31 * value
            + std::hash<std::string_view>{}(
                // NOLINTNEXTLINE(performance-no-int-to-ptr)
                {reinterpret_cast<const char*>(object.dlpi_addr + one.p_vaddr),
                 one.p_filesz});
  }
};

} // namespace

// The files may have been replaced since the start, so it reads the memory.
std::uint32_t executable_id(const void* address, std::uint32_t release) {
  static std::mutex mutex;
  static auto& known = *new std::map<const void*, std::uint64_t>;
  std::lock_guard guard{mutex};
  auto [found, is_new] = known.try_emplace(address);
  if (code_hash hash{reinterpret_cast<std::uintptr_t>(address)}; is_new) {
    ::dl_iterate_phdr(
        [](dl_phdr_info* object, std::size_t, void* to) {
          static_cast<code_hash*>(to)->add(*object);
          return 0;
        },
        &hash);
    found->second = hash.value;
  }
  return std::max(static_cast<std::uint32_t>(found->second + release), 1u);
}

} // namespace troupe::entities
