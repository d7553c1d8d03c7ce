#include "operations/deploy/files/render_util.h"

#include <fmt/format.h>

namespace cc::deploy {

std::string generated_file_header(std::string_view customization_hint) {
  return fmt::format(
      "# Written by config-center deploy. Your changes here are noticed, and overwritten only when you say so.\n"
      "# {}\n",
      customization_hint);
}

std::string escape_with_backslash(std::string_view text, std::string_view special_characters) {
  std::string escaped;
  for (const char c : text) {
    if (special_characters.contains(c)) escaped += '\\';
    escaped += c;
  }
  return escaped;
}

}  // namespace cc::deploy
