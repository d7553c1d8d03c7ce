#include "documents/lint/yaml_text_scan.h"

#include <algorithm>

namespace cc::lint {

std::size_t next_line(std::string_view content, std::size_t at) {
  const std::size_t newline = content.find_first_of("\r\n", at);
  if (newline == std::string_view::npos) return content.size();
  return newline + (content.substr(newline).starts_with("\r\n") ? 2 : 1);
}

std::size_t end_of_block(std::string_view content, std::size_t at, std::size_t indentation) {
  at = next_line(content, at);
  while (at < content.size()) {
    const std::size_t first = std::min(content.find_first_not_of(' ', at), content.size());
    const bool is_blank = first == content.size() || content[first] == '\n' || content[first] == '\r';
    if (!is_blank && indentation == 0) {
      indentation = first - at;
      if (indentation == 0) return at;
    } else if (!is_blank && first - at < indentation) {
      return at;
    }
    at = next_line(content, first);
  }
  return at;
}

std::size_t end_of_brackets(std::string_view content, std::size_t at) {
  std::size_t open = 0;
  for (; at < content.size(); ++at) {
    const char c = content[at];
    const char before = at == 0 ? ' ' : content[at - 1];
    if (c == '[' || c == '{') {
      ++open;
    } else if (c == ']' || c == '}') {
      if (--open == 0) return at + 1;
    } else if ((c == '"' || c == '\'') && std::string_view(" \t\r\n,[{:").contains(before)) {
      at = end_of_quoted(content, at) - 1;
    } else if (c == '#' && std::string_view(" \t\r\n").contains(before)) {
      at = next_line(content, at) - 1;
    }
  }
  return at;
}

std::size_t column_of(std::string_view content, std::size_t at) {
  const std::size_t newline = at == 0 ? std::string_view::npos : content.find_last_of("\r\n", at - 1);
  return newline == std::string_view::npos ? at : at - newline - 1;
}

}  // namespace cc::lint
