#include <troupe/runtime/log/crc32c.hpp>

#include <array>
#include <cstring>

#ifdef __aarch64__
#include <sys/auxv.h>
#endif

namespace troupe::disk {

namespace {

using table = std::array<std::array<std::uint32_t, 256>, 8>;

// tables[k][b]: the remainder of byte b followed by k zero bytes.
constexpr table make_tables() {
  table t{};
  for (std::uint32_t b = 0; b < 256; ++b) {
    auto x = b;
    for (int bit = 0; bit < 8; ++bit)
      x = (x & 1) != 0 ? (x >> 1) ^ 0x82f63b78u : x >> 1;
    t[0][b] = x;
  }
  for (std::uint32_t b = 0; b < 256; ++b)
    for (std::size_t k = 1; k < 8; ++k)
      t[k][b] = (t[k - 1][b] >> 8) ^ t[0][t[k - 1][b] & 255];
  return t;
}

constexpr table tables = make_tables();

// TROUPE_CRC32C_INSTRUCTION marks the functions that may use the instructions.
#if defined(__x86_64__)
#define TROUPE_CRC32C_INSTRUCTION __attribute__((target("sse4.2")))

bool has_instruction() {
  return __builtin_cpu_supports("sse4.2") != 0;
}
TROUPE_CRC32C_INSTRUCTION std::uint64_t add_word(std::uint64_t crc,
                                                 std::uint64_t word) {
  return __builtin_ia32_crc32di(crc, word);
}
TROUPE_CRC32C_INSTRUCTION std::uint32_t add_byte(std::uint32_t crc,
                                                 unsigned char byte) {
  return __builtin_ia32_crc32qi(crc, byte);
}
#elif defined(__AARCH64EL__)
#define TROUPE_CRC32C_INSTRUCTION

bool has_instruction() {
  return (::getauxval(AT_HWCAP) & HWCAP_CRC32) != 0;
}
// g++ and clang have different names for the builtins and their target.
std::uint64_t add_word(std::uint64_t crc, std::uint64_t word) {
  asm(".arch_extension crc\ncrc32cx %w0, %w0, %x1" : "+r"(crc) : "r"(word));
  return crc;
}
std::uint32_t add_byte(std::uint32_t crc, std::uint32_t byte) {
  asm(".arch_extension crc\ncrc32cb %w0, %w0, %w1" : "+r"(crc) : "r"(byte));
  return crc;
}
#endif

#ifdef TROUPE_CRC32C_INSTRUCTION
constexpr std::size_t lane_bytes = 128;

// lane_shifts[k][b]: the remainder of b << 8 * k followed by a lane of zeros.
constexpr auto lane_shifts = [] {
  std::array<std::array<std::uint32_t, 256>, 4> shifts{};
  for (std::uint32_t k = 0; k < 4; ++k)
    for (std::uint32_t bit = 1; bit < 256; bit *= 2) {
      auto x = bit << 8 * k;
      for (std::size_t i = 0; i < lane_bytes; ++i)
        x = (x >> 8) ^ tables[0][x & 255];
      for (std::uint32_t b = 0; b < bit; ++b)
        shifts[k][bit | b] = x ^ shifts[k][b];
    }
  return shifts;
}();

std::uint64_t skip_lane(std::uint64_t x) {
  return lane_shifts[0][x & 255] ^ lane_shifts[1][x >> 8 & 255]
         ^ lane_shifts[2][x >> 16 & 255] ^ lane_shifts[3][x >> 24];
}

std::uint64_t word_at(const char* at) {
  std::uint64_t word = 0;
  std::memcpy(&word, at, 8);
  return word;
}

TROUPE_CRC32C_INSTRUCTION std::uint32_t
with_instruction(std::uint32_t crc, std::string_view bytes) {
  std::uint64_t x = ~crc;
  auto* at = bytes.data();
  auto left = bytes.size();
  // The instruction has a latency of three cycles, so three lanes run at once.
  for (; left >= 3 * lane_bytes; at += 3 * lane_bytes, left -= 3 * lane_bytes) {
    std::uint64_t second = 0, third = 0;
    for (auto* i = at; i != at + lane_bytes; i += 8) {
      x = add_word(x, word_at(i));
      second = add_word(second, word_at(i + lane_bytes));
      third = add_word(third, word_at(i + 2 * lane_bytes));
    }
    x = skip_lane(skip_lane(x) ^ second) ^ third;
  }
  for (; left >= 8; at += 8, left -= 8)
    x = add_word(x, word_at(at));
  auto y = static_cast<std::uint32_t>(x);
  for (; left > 0; ++at, --left)
    y = add_byte(y, static_cast<unsigned char>(*at));
  return ~y;
}
#endif

} // namespace

std::uint32_t crc32c_portable(std::uint32_t crc, std::string_view bytes) {
  auto x = ~crc;
  auto* at = reinterpret_cast<const unsigned char*>(bytes.data());
  auto left = bytes.size();
  for (; left >= 8; at += 8, left -= 8) {
    x ^= at[0] | at[1] << 8 | at[2] << 16
         | static_cast<std::uint32_t>(at[3]) << 24;
    x = tables[7][x & 255] ^ tables[6][x >> 8 & 255] ^ tables[5][x >> 16 & 255]
        ^ tables[4][x >> 24] ^ tables[3][at[4]] ^ tables[2][at[5]]
        ^ tables[1][at[6]] ^ tables[0][at[7]];
  }
  for (; left > 0; ++at, --left)
    x = (x >> 8) ^ tables[0][(x ^ *at) & 255];
  return ~x;
}

std::uint32_t crc32c(std::uint32_t crc, std::string_view bytes) {
#ifdef TROUPE_CRC32C_INSTRUCTION
  static const bool fast = has_instruction();
  if (fast)
    return with_instruction(crc, bytes);
#endif
  return crc32c_portable(crc, bytes);
}

} // namespace troupe::disk
