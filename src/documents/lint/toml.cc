// TOML: numbers that JavaScript cannot represent, and line ends in multi-line strings.
#include <algorithm>
#include <cstdint>

#include "base/text/parse_exactly.h"
#include "documents/lint/format_rules.h"

namespace cc::lint {
namespace {

const Rule kToml11{"toml-1.1",
                   errors::LintNewToml{},
                   errors::FixOldToml{},
                   {{"tomllib"},
                    {"tomlplusplus"},
                    {"tomli", kRejectedByParser, {}, {2, 4}},
                    {"go-toml-burntsushi", kRejectedByParser, {}, {1, 6}},
                    {"go-toml", kRejectedByParser, {}, {2, 4}},
                    {"rust-toml", kRejectedByParser, {}, {0, 9}},
                    {"smol-toml", kRejectedByParser, {}, {1, 6}}}};
const Rule kTomlInteger{"toml-large-number", errors::LintTomlInteger{}, errors::FixQuote{}, {{"smol-toml"}}};
const Rule kTomlLineEnd{
    "toml-line-end",
    errors::LintTomlLineEnd{},
    errors::FixLineFeeds{},
    {{"tomllib", errors::AsLineFeed{}}, {"tomli", errors::AsLineFeed{}}, {"tomlplusplus", errors::AsLineFeed{}}}};

// 07:32 and 2026-12-18T07:32, with or without an offset.
bool is_time_without_seconds(std::string_view value) {
  const std::size_t colon = value.find(':');
  if (colon == std::string_view::npos || colon < 2) return false;
  const std::string_view after = value.substr(std::min(colon + 3, value.size()));
  return !after.starts_with(':');
}

// A trailing comma in an inline table.
bool is_last_comma(std::string_view content, std::size_t pos) {
  while (pos < content.size()) {
    pos = std::min(content.find_first_not_of(" \t\r\n", pos), content.size());
    if (!content.substr(pos).starts_with('#')) break;
    pos = content.find('\n', pos);
  }
  return content.substr(std::min(pos, content.size())).starts_with('}');
}

}  // namespace

void lint_toml(ProblemCollector& problems) {
  const std::string_view content = problems.content();
  std::string open;  // brackets
  for (std::size_t pos = 0; pos < content.size(); ++pos) {
    const char c = content[pos];
    const char before = pos == 0 ? '\n' : content[pos - 1];
    if (open.ends_with('{') && (c == '\n' || (c == ',' && is_last_comma(content, pos + 1)))) {
      problems.add(kToml11, pos);
      open.back() = '(';  // report it only once
    }
    if (c == '[' || c == '{') {
      open += c;
    } else if ((c == ']' || c == '}') && !open.empty()) {
      open.pop_back();
    } else if (c == '#') {
      // continue with the line end
      pos = std::min(content.find('\n', pos), content.size()) - 1;
    } else if (c == '"' || c == '\'') {
      const std::string_view rest = content.substr(pos);
      const bool is_long = rest.starts_with("\"\"\"") || rest.starts_with("'''");
      const std::string_view end = rest.substr(0, is_long ? 3 : 1);
      const std::size_t begin = pos;
      for (pos += end.size(); pos < content.size() && !content.substr(pos).starts_with(end); ++pos) {
        if (c != '"' || content[pos] != '\\') continue;
        ++pos;
        if (pos < content.size() && (content[pos] == 'e' || content[pos] == 'x')) problems.add(kToml11, pos - 1);
      }
      pos = std::min(pos, content.size());
      if (is_long && content.substr(begin, pos - begin).contains("\r\n")) problems.add(kTomlLineEnd, begin);
      pos += end.size() - 1;
      while (is_long && pos + 1 < content.size() && content[pos + 1] == c)
        ++pos;
    } else if (c >= '0' && c <= '9' && std::string_view(" \t\n=,[-+").contains(before)) {
      const std::size_t end = std::min(content.find_first_of(" \t\r\n,]}#=", pos), content.size());
      if (is_time_without_seconds(content.substr(pos, end - pos))) problems.add(kToml11, pos);
      std::string number(content.substr(pos, end - pos));
      std::erase(number, '_');
      if (parse_exactly<std::int64_t>(number).value_or(0) > 9007199254740991) problems.add(kTomlInteger, pos);
      pos = end - 1;
    }
  }
}

}  // namespace cc::lint
