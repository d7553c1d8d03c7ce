// Little-endian encoding of integers.
#pragma once

#include <concepts>
#include <cstddef>
#include <string_view>

namespace cc {

// REQUIRES: `out` has space for sizeof(T) bytes.
template <std::unsigned_integral T>
void put_little_endian(char* out, T value) {
  for (std::size_t i = 0; i < sizeof(T); ++i)
    out[i] = static_cast<char>(static_cast<unsigned char>(value >> (8 * i)));
}

// REQUIRES: bytes.size() >= sizeof(T)
template <std::unsigned_integral T>
T get_little_endian(std::string_view bytes) {
  T value = 0;
  for (std::size_t i = 0; i < sizeof(T); ++i) {
    value |= static_cast<T>(static_cast<T>(static_cast<unsigned char>(bytes[i])) << (8 * i));
  }
  return value;
}

}  // namespace cc
