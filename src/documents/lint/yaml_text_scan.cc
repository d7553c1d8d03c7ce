#include "documents/lint/yaml_text_scan.h"

#include <algorithm>

namespace cc::lint {

std::size_t find_next_line(std::string_view content, std::size_t pos) {
  const std::size_t newline = content.find_first_of("\r\n", pos);
  if (newline == std::string_view::npos) return content.size();
  return newline + (content.substr(newline).starts_with("\r\n") ? 2 : 1);
}

std::size_t skip_block_scalar(std::string_view content, std::size_t pos, std::size_t indentation) {
  pos = find_next_line(content, pos);
  while (pos < content.size()) {
    const std::size_t first = std::min(content.find_first_not_of(' ', pos), content.size());
    const bool is_blank = first == content.size() || content[first] == '\n' || content[first] == '\r';
    if (!is_blank && indentation == 0) {
      indentation = first - pos;
      if (indentation == 0) return pos;
    } else if (!is_blank && first - pos < indentation) {
      return pos;
    }
    pos = find_next_line(content, first);
  }
  return pos;
}

std::size_t find_flow_collection_end(std::string_view content, std::size_t pos) {
  std::size_t open = 0;
  for (; pos < content.size(); ++pos) {
    const char c = content[pos];
    const char before = pos == 0 ? ' ' : content[pos - 1];
    if (c == '[' || c == '{') {
      ++open;
    } else if (c == ']' || c == '}') {
      if (--open == 0) return pos + 1;
    } else if ((c == '"' || c == '\'') && std::string_view(" \t\r\n,[{:").contains(before)) {
      pos = skip_quoted(content, pos) - 1;
    } else if (c == '#' && std::string_view(" \t\r\n").contains(before)) {
      pos = find_next_line(content, pos) - 1;
    }
  }
  return pos;
}

std::size_t column_at(std::string_view content, std::size_t pos) {
  const std::size_t newline = pos == 0 ? std::string_view::npos : content.find_last_of("\r\n", pos - 1);
  return newline == std::string_view::npos ? pos : pos - newline - 1;
}

}  // namespace cc::lint
