"""XXH3-64 with seed 0, which maps keys to partitions.

It follows the xxHash specification, for keys of up to 1,024 bytes. A library would
be a compiled dependency for this one function.
"""

from functools import lru_cache

MASK = 2**64 - 1
PRIME32 = (0x9E3779B1, 0x85EBCA77, 0xC2B2AE3D)
PRIME64 = (0x9E3779B185EBCA87, 0xC2B2AE3D27D4EB4F, 0x165667B19E3779F9,
           0x85EBCA77C2B2AE63, 0x27D4EB2F165667C5)
SECRET = bytes.fromhex(
    "b8fe6c3923a44bbe7c01812cf721ad1cded46de9839097db7240a4a4b7b3671f"
    "cb79e64eccc0e578825ad07dccff7221b8084674f743248ee03590e6813a264c"
    "3c2852bb91c300cb88d0658b1b532ea371644897a20df94e3819ef46a9deacd8"
    "a8fa763fe39c343ff9dcbbc7c70b4f1d8a51e04bcdb45931c89f7ec9d9787364"
    "eac5ac8334d3ebc3c581a0fffa1363eb170ddd51b7f0da49d316552629d4689e"
    "2b16be587d47a1fc8ff8b8d17ad031ce45cb3a8f95160428afd7fbcabb4b407e")


def _word(data: bytes, at: int, size: int = 8) -> int:
    return int.from_bytes(data[at:at + size], "little")


def _swapped(value: int) -> int:
    return int.from_bytes(value.to_bytes(8, "little"), "big")


def _rotated(value: int, bits: int) -> int:
    return (value << bits | value >> 64 - bits) & MASK


def _folded(x: int, y: int) -> int:
    product = x * y
    return (product ^ product >> 64) & MASK


def _avalanche(value: int) -> int:
    value &= MASK
    value = (value ^ value >> 37) * 0x165667919E3779F9 & MASK
    return value ^ value >> 32


def _mixed(key: bytes, at: int, secret_at: int) -> int:
    return _folded(_word(key, at) ^ _word(SECRET, secret_at),
                   _word(key, at + 8) ^ _word(SECRET, secret_at + 8))


def _up_to_3(key: bytes) -> int:
    value = _word(SECRET, 56) ^ _word(SECRET, 64)
    if size := len(key):
        value = key[-1] | size << 8 | key[0] << 16 | key[size // 2] << 24
        value ^= _word(SECRET, 0, 4) ^ _word(SECRET, 4, 4)
    value = (value ^ value >> 33) * PRIME64[1] & MASK
    value = (value ^ value >> 29) * PRIME64[2] & MASK
    return value ^ value >> 32


def _up_to_8(key: bytes) -> int:
    multiplier = 0x9FB21C651E98DF25
    value = _word(key, len(key) - 4, 4) | _word(key, 0, 4) << 32
    value ^= _word(SECRET, 8) ^ _word(SECRET, 16)
    value = (value ^ _rotated(value, 49) ^ _rotated(value, 24)) * multiplier & MASK
    value = (value ^ (value >> 35) + len(key)) * multiplier & MASK
    return value ^ value >> 28


def _up_to_16(key: bytes) -> int:
    low = _word(key, 0) ^ _word(SECRET, 24) ^ _word(SECRET, 32)
    high = _word(key, len(key) - 8) ^ _word(SECRET, 40) ^ _word(SECRET, 48)
    return _avalanche(len(key) + _swapped(low) + high + _folded(low, high))


def _up_to_128(key: bytes) -> int:
    return _avalanche(len(key) * PRIME64[0] + sum(
        _mixed(key, 16 * i, 32 * i) + _mixed(key, len(key) - 16 * i - 16, 32 * i + 16)
        for i in range((len(key) + 31) // 32)))


def _up_to_240(key: bytes) -> int:
    head = len(key) * PRIME64[0] + sum(_mixed(key, i, i) for i in range(0, 128, 16))
    rest = sum(_mixed(key, 16 * i, 16 * i - 125) for i in range(8, len(key) // 16))
    return _avalanche(_avalanche(head) + rest + _mixed(key, len(key) - 16, 119))


def _up_to_1024(key: bytes) -> int:
    lanes = [PRIME32[2], *PRIME64[:4], PRIME32[1], PRIME64[4], PRIME32[0]]
    stripes = [(64 * i, 8 * i) for i in range((len(key) - 1) // 64)]
    for at, secret_at in [*stripes, (len(key) - 64, 121)]:
        for i in range(8):
            word = _word(key, at + 8 * i)
            keyed = word ^ _word(SECRET, secret_at + 8 * i)
            lanes[i ^ 1] += word
            lanes[i] += (keyed & 0xFFFFFFFF) * (keyed >> 32)
    last = [(x & MASK) ^ _word(SECRET, 11 + 8 * i) for i, x in enumerate(lanes)]
    return _avalanche(len(key) * PRIME64[0] + sum(map(_folded, last[::2], last[1::2])))


_BY_SIZE = ((3, _up_to_3), (8, _up_to_8), (16, _up_to_16), (128, _up_to_128),
            (240, _up_to_240), (1024, _up_to_1024))


@lru_cache(maxsize=4096)
def key_hash(key: bytes) -> int:
    return next(function for size, function in _BY_SIZE if len(key) <= size)(key)
