#include "documents/lint/yaml_whitespace.h"

#include <algorithm>

namespace cc::lint {
namespace {

constexpr std::string_view kInnerBom = "\xEF\xBB\xBF";

constexpr std::string_view kNextLine = "\xC2\x85", kSeparator = "\xE2\x80\xA8", kParagraph = "\xE2\x80\xA9";

const Rule kTabAfterColon{
    "yaml-tab-value", errors::LintTabAfterColon{}, errors::FixUseSpace{}, {{"spring-boot"}, {"pyyaml"}}};
const Rule kTabBetweenBrackets{"yaml-tab-value",
                               errors::LintTabInBrackets{},
                               errors::FixUseSpace{},
                               {{"spring-boot"}, {"pyyaml"}, {"js-yaml", kRejectedByParser, {5, 0}}}};
const Rule kTabInText{"yaml-tab-text", errors::LintTabInText{}, errors::FixQuote{}, {{"pyyaml"}}};
const Rule kTabAfterValue{"yaml-tab-end", errors::LintTabAfterValue{}, errors::FixUseSpace{}, {{"pyyaml"}}};
const Rule kTabIndentation{"yaml-tab-indentation",
                           errors::LintTabIndentation{},
                           errors::FixIndentWithSpaces{},
                           {{"spring-boot", kRejectedByParser, {}, {4, 1}}, {"pyyaml"}}};
const Rule kTabOnLine{"yaml-tab-line",
                      errors::LintTabOnLine{},
                      errors::FixClearLine{},
                      {{"spring-boot"}, {"pyyaml"}, {"go-yaml"}, {"serde_yaml"}},
                      Severity::error};
const Rule kBomInside{"yaml-byte-order-mark", errors::LintMarkInside{}, errors::FixRemove{}};

const Rule kLineEnd{"yaml-next-line",
                    errors::LintLineEnd{},
                    errors::FixEscapeLineEnd{},
                    {{"spring-boot", errors::AsLineBreak{}},
                     {"pyyaml", errors::AsLineBreak{}},
                     {"go-yaml", errors::AsLineBreak{}},
                     {"serde_yaml", errors::AsLineBreak{}}}};

bool is_line_end(std::string_view content, std::size_t pos) {
  return pos >= content.size() || content[pos] == '\n' || content[pos] == '\r';
}

void add_tab(ProblemCollector& problems, std::size_t tab, bool is_in_brackets) {
  const std::string_view content = problems.content();
  const std::size_t after = std::min(content.find_first_not_of(" \t", tab), content.size());
  std::size_t before = tab;
  while (before > 0 && (content[before - 1] == ' ' || content[before - 1] == '\t'))
    --before;
  const bool begins_line = before == 0 || is_line_end(content, before - 1);
  const bool ends_line = is_line_end(content, after);
  const char last = before == 0 ? ' ' : content[before - 1];
  const bool is_after_colon = !begins_line && last == ':';
  const Replacement space{tab, 1, " "};
  if (begins_line && ends_line) {
    problems.add(kTabOnLine, tab, Replacement{before, after - before, ""});
  } else if (begins_line) {
    problems.add(kTabIndentation, tab, Replacement{tab, 1, "  "});
  } else if (ends_line) {
    problems.add(is_after_colon ? kTabAfterColon : kTabAfterValue, tab, Replacement{before, after - before, ""});
  } else if (is_in_brackets && (is_after_colon || last == ',')) {
    problems.add(kTabBetweenBrackets, tab, space);
  } else if (is_after_colon) {
    problems.add(kTabAfterColon, tab, space);
  } else {
    problems.add(content[after] == '#' ? kTabAfterValue : kTabInText, tab,
                 content[after] == '#' ? std::optional(space) : std::nullopt);
  }
}

bool is_in_ranges(const std::vector<YamlNodeRange>& ranges, std::size_t& next, std::size_t pos) {
  while (next < ranges.size() && ranges[next].end <= pos)
    ++next;
  return next < ranges.size() && ranges[next].begin <= pos;
}

// The start of the line's comment, or its end.
std::size_t find_comment_start(std::string_view content, const std::vector<YamlNodeRange>& scalars, std::size_t text,
                               std::size_t line, std::size_t line_end) {
  content = content.substr(0, line_end);
  for (std::size_t hash = content.find('#', line); hash < line_end; hash = content.find('#', hash + 1)) {
    const bool begins_word = hash == line || content[hash - 1] == ' ' || content[hash - 1] == '\t';
    if (begins_word && !is_in_ranges(scalars, text, hash)) return hash;
  }
  return line_end;
}

void lint_tabs(ProblemCollector& problems, const std::vector<YamlNodeRange>& scalars,
               const std::vector<YamlNodeRange>& flow_collections) {
  const std::string_view content = problems.content();
  std::size_t text = 0, bracket = 0;
  std::size_t line = 0, line_end = 0, comment = 0;  // positions on the line of the previous tab
  for (std::size_t pos = content.find('\t'); pos != std::string_view::npos; pos = content.find('\t', pos + 1)) {
    if (pos >= line_end) {
      line = std::max(line_end, pos - column_at(content, pos));
      line_end = find_next_line(content, pos);
      std::size_t first = text;
      is_in_ranges(scalars, first, line);
      comment = find_comment_start(content, scalars, first, line, line_end);
    }
    if (is_in_ranges(scalars, text, pos)) {
      pos = scalars[text].end - 1;
    } else if (pos > comment) {
      pos = line_end - 1;
    } else {
      add_tab(problems, pos, is_in_ranges(flow_collections, bracket, pos));
      // Report only the first of several tabs.
      pos = std::min(content.find_first_not_of(" \t", pos), content.size()) - 1;
    }
  }
}

void lint_line_ends(ProblemCollector& problems, std::string_view character, const std::vector<YamlNodeRange>& scalars) {
  const std::string_view content = problems.content();
  std::size_t text = 0;
  for (std::size_t pos = content.find(character); pos != std::string_view::npos;
       pos = content.find(character, pos + 1)) {
    const bool is_quoted = is_in_ranges(scalars, text, pos) && scalars[text].is_quoted;
    if (is_quoted && character != kNextLine) continue;  // all parsers keep it
    const std::size_t after = pos + character.size();
    const std::size_t line = pos - column_at(content, pos);
    const auto first = std::ranges::upper_bound(scalars, line, {}, &YamlNodeRange::end) - scalars.begin();
    if (is_line_end(content, after) &&
        find_comment_start(content, scalars, static_cast<std::size_t>(first), line, find_next_line(content, pos)) < pos)
      continue;  // it is in a comment
    problems.add(kLineEnd, pos);
  }
}

}  // namespace

std::size_t column_at(std::string_view content, std::size_t pos) {
  return pos - (content.substr(0, pos).find_last_of("\r\n") + 1);  // npos + 1 is 0
}

std::size_t find_next_line(std::string_view content, std::size_t pos) {
  const std::size_t newline = content.find_first_of("\r\n", pos);
  if (newline == std::string_view::npos) return content.size();
  return newline + (content.substr(newline).starts_with("\r\n") ? 2 : 1);
}

bool has_unusual_whitespace(std::string_view content) noexcept {
  return content.contains('\t') || content.contains(kNextLine) || content.contains(kSeparator) ||
         content.contains(kParagraph);
}

void lint_yaml_whitespace(ProblemCollector& problems, const std::vector<YamlNodeRange>& scalars,
                          const std::vector<YamlNodeRange>& flow_collections) {
  lint_tabs(problems, scalars, flow_collections);
  for (const std::string_view character : {kNextLine, kSeparator, kParagraph})
    lint_line_ends(problems, character, scalars);
}

void lint_yaml_byte_order_marks(ProblemCollector& problems) {
  const std::string_view content = problems.content();
  for (std::size_t pos = content.find(kInnerBom); pos != std::string_view::npos;
       pos = content.find(kInnerBom, pos + 3)) {
    const std::size_t before = pos == 0 ? std::string_view::npos : content.find_last_not_of(' ', pos - 1);
    if (before == std::string_view::npos || is_line_end(content, before))
      problems.add(kBomInside, pos, Replacement{pos, 3, ""});
  }
}

}  // namespace cc::lint
