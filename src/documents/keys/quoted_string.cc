#include "documents/keys/quoted_string.h"

#include <algorithm>
#include <array>
#include <string>
#include <string_view>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

namespace cc {

std::string quote_string(std::string_view text) {
  const std::string quoted = boost::json::serialize(boost::json::string_view(text));
  // YAML parsers reject these characters, or disagree about whether they end a line.
  constexpr auto kEscapes = std::to_array<std::pair<std::string_view, std::string_view>>({{"\u2028", "\\u2028"},
                                                                                          {"\u2029", "\\u2029"},
                                                                                          {"\ufeff", "\\ufeff"},
                                                                                          {"\ufffe", "\\ufffe"},
                                                                                          {"\uffff", "\\uffff"},
                                                                                          {"\x7f", "\\u007f"}});
  std::string out;
  for (std::string_view rest = quoted; !rest.empty();) {
    const auto* const escape =
        std::ranges::find_if(kEscapes, [&](const auto& pair) { return rest.starts_with(pair.first); });
    if (escape != kEscapes.end()) {
      out += escape->second;
      rest.remove_prefix(escape->first.size());
    } else if (rest[0] == '\xC2' && static_cast<unsigned char>(rest[1]) < 0xA0) {
      out += fmt::format("\\u{:04x}", static_cast<unsigned char>(rest[1]));
      rest.remove_prefix(2);
    } else {
      out += rest[0];
      rest.remove_prefix(1);
    }
  }
  return out;
}

}  // namespace cc
