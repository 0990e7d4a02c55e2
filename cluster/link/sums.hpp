#pragma once

#include <array>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <troupe/cluster/link/wire.hpp>

/// Checksums, for connections without TLS: that of TCP lets one in 65,536
/// errors pass, and sees none that a proxy or a network card makes.
///
/// Behind the handshake, whole pieces go in blocks. The head of one, little
/// endian:
///
///     u32 length | u32 ~length | u64 XXH3 of the pieces
///
/// What is said before the two ends know each other is a protobuf message. Its
/// sum is its first field.
namespace troupe::link {

inline constexpr std::size_t block_bytes_max = piece_bytes_max;

using block_head = std::array<char, 16>;

block_head block_head_of(std::string_view pieces);
std::string block_of(std::string_view pieces);

/// Of the pieces behind it. None: the head is damaged. A wrong length would be
/// waited for, with heartbeats among what waits.
std::optional<std::size_t> length_in(const block_head& head);

/// Makes a block of each slice. They point into `heads` then.
void make_blocks(std::vector<std::string_view>& slices,
                 std::vector<block_head>& heads);

inline constexpr std::size_t sum_field_bytes = 13;

/// An empty one stays empty: that says "nothing". The sum is of `what` too, for
/// one flipped bit would make a refusal of a welcome.
std::string with_sum(piece_type what, std::string_view message);

/// Takes the sum off, if there is one. None: it is wrong.
std::optional<std::string_view> without_sum(piece_type what,
                                            std::string_view message);

} // namespace troupe::link
