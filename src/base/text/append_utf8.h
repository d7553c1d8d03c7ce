#pragma once

#include <string>

namespace cc {

// Appends the UTF-8 encoding of `code_point`, which is not validated.
inline void append_utf8(std::string& out, char32_t code_point) {
  const auto append_byte = [&](char32_t bits) { out.push_back(static_cast<char>(bits)); };
  if (code_point < 0x80) {
    append_byte(code_point);
  } else if (code_point < 0x800) {
    append_byte(0xC0 | (code_point >> 6));
    append_byte(0x80 | (code_point & 0x3F));
  } else if (code_point < 0x10000) {
    append_byte(0xE0 | (code_point >> 12));
    append_byte(0x80 | ((code_point >> 6) & 0x3F));
    append_byte(0x80 | (code_point & 0x3F));
  } else {
    append_byte(0xF0 | (code_point >> 18));
    append_byte(0x80 | ((code_point >> 12) & 0x3F));
    append_byte(0x80 | ((code_point >> 6) & 0x3F));
    append_byte(0x80 | (code_point & 0x3F));
  }
}

}  // namespace cc
