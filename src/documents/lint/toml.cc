// TOML: numbers that JavaScript cannot represent, and line ends in multi-line strings.
#include <algorithm>
#include <charconv>
#include <cstdint>

#include "documents/lint/format_rules.h"

namespace cc::lint {
namespace {

const Rule kToml11{"toml-1.1",
                   errors::LintNewToml{},
                   errors::FixOldToml{},
                   {{"tomllib"},
                    {"tomlplusplus"},
                    {"tomli", kRejected, {}, {2, 4}},
                    {"go-toml-burntsushi", kRejected, {}, {1, 6}},
                    {"go-toml", kRejected, {}, {2, 4}},
                    {"rust-toml", kRejected, {}, {0, 9}},
                    {"smol-toml", kRejected, {}, {1, 6}}}};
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
bool is_last_comma(std::string_view content, std::size_t at) {
  while (at < content.size()) {
    at = std::min(content.find_first_not_of(" \t\r\n", at), content.size());
    if (!content.substr(at).starts_with('#')) break;
    at = content.find('\n', at);
  }
  return content.substr(std::min(at, content.size())).starts_with('}');
}

}  // namespace

void lint_toml(Problems& problems) {
  const std::string_view content = problems.content();
  std::string open;  // brackets
  for (std::size_t at = 0; at < content.size(); ++at) {
    const char c = content[at];
    const char before = at == 0 ? '\n' : content[at - 1];
    if (open.ends_with('{') && (c == '\n' || (c == ',' && is_last_comma(content, at + 1)))) {
      problems.add(kToml11, at);
      open.back() = '(';  // report it only once
    }
    if (c == '[' || c == '{') {
      open += c;
    } else if ((c == ']' || c == '}') && !open.empty()) {
      open.pop_back();
    } else if (c == '#') {
      // continue with the line end
      at = std::min(content.find('\n', at), content.size()) - 1;
    } else if (c == '"' || c == '\'') {
      const std::string_view rest = content.substr(at);
      const bool is_long = rest.starts_with("\"\"\"") || rest.starts_with("'''");
      const std::string_view end = rest.substr(0, is_long ? 3 : 1);
      const std::size_t begin = at;
      for (at += end.size(); at < content.size() && !content.substr(at).starts_with(end); ++at) {
        if (c != '"' || content[at] != '\\') continue;
        ++at;
        if (at < content.size() && (content[at] == 'e' || content[at] == 'x')) problems.add(kToml11, at - 1);
      }
      at = std::min(at, content.size());
      if (is_long && content.substr(begin, at - begin).contains("\r\n")) problems.add(kTomlLineEnd, begin);
      at += end.size() - 1;
      while (is_long && at + 1 < content.size() && content[at + 1] == c)
        ++at;
    } else if (c >= '0' && c <= '9' && std::string_view(" \t\n=,[-+").contains(before)) {
      const std::size_t end = std::min(content.find_first_of(" \t\r\n,]}#=", at), content.size());
      if (is_time_without_seconds(content.substr(at, end - at))) problems.add(kToml11, at);
      std::string number(content.substr(at, end - at));
      std::erase(number, '_');
      std::int64_t value = 0;
      const auto [last, error] = std::from_chars(number.data(), number.data() + number.size(), value);
      if (error == std::errc() && last == number.data() + number.size() && value > 9007199254740991)
        problems.add(kTomlInteger, at);
      at = end - 1;
    }
  }
}

}  // namespace cc::lint
