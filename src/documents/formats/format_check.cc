#include "documents/formats/format_check.h"

#include <algorithm>

#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "documents/formats/errors.h"

namespace cc {

TextPosition offset_to_position(std::string_view content, std::size_t offset) {
  offset = std::min(offset, content.size());
  TextPosition position;
  for (std::size_t i = content.starts_with(kByteOrderMark) ? kByteOrderMark.size() : 0; i < offset; ++i) {
    const char c = content[i];
    if (c == '\n' || (c == '\r' && (i + 1 == content.size() || content[i + 1] != '\n'))) {
      ++position.line;
      position.column = 1;
    } else if ((static_cast<unsigned char>(c) & 0xC0) != 0x80) {
      ++position.column;
    }
  }
  return position;
}

std::string_view character_at(std::string_view content, std::size_t offset) {
  std::size_t end = std::min(offset + 1, content.size());
  while (end < content.size() && (static_cast<unsigned char>(content[end]) & 0xC0) == 0x80)
    ++end;
  return content.substr(offset, end - offset);
}

Error make_syntax_error(std::string_view content, const SyntaxError& error) {
  const TextPosition position = offset_to_position(content, error.offset);
  const std::string reason = format_message(error.message, MessageLanguage::english);
  return fail(errors::SyntaxError{.line = position.line, .column = position.column, .problem = error.message},
              boost::json::serialize(
                  boost::json::object{{"line", position.line}, {"column", position.column}, {"reason", reason}}))
      .error();
}

LocalizedMessage nesting_too_deep_error() {
  return errors::SyntaxTooDeep{.limit = kMaxNestingDepth};
}

std::size_t find_control_character(std::string_view content) {
  const auto found = std::ranges::find_if(content, [](char c) {
    const auto byte = static_cast<unsigned char>(c);
    return (byte < 0x20 && c != '\t' && c != '\n' && c != '\r') || byte == 0x7F;
  });
  return found == content.end() ? std::string_view::npos : static_cast<std::size_t>(found - content.begin());
}

LocalizedMessage control_character_error(char c) {
  return errors::SyntaxControlCharacter{.code_point = fmt::format("{:04X}", static_cast<unsigned char>(c))};
}

}  // namespace cc
