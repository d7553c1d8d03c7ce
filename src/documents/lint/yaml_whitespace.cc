#include "documents/lint/yaml_whitespace.h"

#include <algorithm>

#include "documents/lint/yaml_text_scan.h"

namespace cc::lint {
namespace {

constexpr std::string_view kMark = "\xEF\xBB\xBF";

constexpr std::string_view kNextLine = "\xC2\x85", kSeparator = "\xE2\x80\xA8", kParagraph = "\xE2\x80\xA9";

const Rule kTabAfterColon{
    "yaml-tab-value", errors::LintTabAfterColon{}, errors::FixUseSpace{}, {{"spring-boot"}, {"pyyaml"}}};
const Rule kTabAfterDash{"yaml-tab-value",
                         errors::LintTabAfterDash{},
                         errors::FixUseSpace{},
                         {{"spring-boot"}, {"pyyaml"}, {"go-yaml"}, {"serde_yaml"}}};
const Rule kTabBetweenBrackets{"yaml-tab-value",
                               errors::LintTabInBrackets{},
                               errors::FixUseSpace{},
                               {{"spring-boot"}, {"pyyaml"}, {"js-yaml", kRejected, {5, 0}}}};
const Rule kTabInText{"yaml-tab-text", errors::LintTabInText{}, errors::FixQuote{}, {{"pyyaml"}}};
const Rule kTabBeforeComment{"yaml-tab-comment",
                             errors::LintTabBeforeComment{},
                             errors::FixIndentWithSpaces{},
                             {{"spring-boot"}, {"pyyaml"}, {"go-yaml"}, {"serde_yaml"}}};
const Rule kTabAfterValue{"yaml-tab-end", errors::LintTabAfterValue{}, errors::FixUseSpace{}, {{"pyyaml"}}};
const Rule kTabIndentation{"yaml-tab-indentation",
                           errors::LintTabIndentation{},
                           errors::FixIndentWithSpaces{},
                           {{"spring-boot", kRejected, {}, {4, 1}}, {"pyyaml"}}};
const Rule kTabOnLine{"yaml-tab-line",
                      errors::LintTabOnLine{},
                      errors::FixClearLine{},
                      {{"spring-boot"}, {"pyyaml"}, {"go-yaml"}, {"serde_yaml"}},
                      Severity::error};
const Rule kMarkInside{"yaml-byte-order-mark", errors::LintMarkInside{}, errors::FixRemove{}};

const Rule kLineEnd{"yaml-next-line",
                    errors::LintLineEnd{},
                    errors::FixEscapeLineEnd{},
                    {{"spring-boot", errors::AsLineBreak{}},
                     {"pyyaml", errors::AsLineBreak{}},
                     {"go-yaml", errors::AsLineBreak{}},
                     {"serde_yaml", errors::AsLineBreak{}}}};
// The rest of the line is not a key, and not indented.
const Rule kRefusedLineEnd{"yaml-next-line",
                           errors::LintLineEnd{},
                           errors::FixEscapeLineEnd{},
                           {{"spring-boot"}, {"pyyaml"}, {"go-yaml"}, {"serde_yaml"}}};

bool is_line_end(std::string_view content, std::size_t at) {
  return at >= content.size() || content[at] == '\n' || content[at] == '\r';
}

void add_tab(Problems& problems, std::size_t tab, bool is_in_brackets) {
  const std::string_view content = problems.content();
  const std::size_t after = std::min(content.find_first_not_of(" \t", tab), content.size());
  std::size_t before = tab;
  while (before > 0 && (content[before - 1] == ' ' || content[before - 1] == '\t'))
    --before;
  const bool begins_line = before == 0 || is_line_end(content, before - 1);
  const bool ends_line = is_line_end(content, after);
  const char last = before == 0 ? ' ' : content[before - 1];
  const std::size_t line = tab - column_of(content, tab);
  const bool is_after_dash = !begins_line && last == '-' &&
                             content.substr(line, before - line).find_first_not_of(" -") == std::string_view::npos;
  const bool is_after_colon = !begins_line && last == ':';
  const Replacement blank{tab, 1, " "};
  if (begins_line && ends_line) {
    problems.add(kTabOnLine, tab, Replacement{before, after - before, ""});
  } else if (begins_line) {
    const bool is_comment = content[after] == '#' && tab == before && !is_in_brackets;
    problems.add(is_comment ? kTabBeforeComment : kTabIndentation, tab, Replacement{tab, 1, "  "});
  } else if (ends_line) {
    problems.add(is_after_dash    ? kTabAfterDash
                 : is_after_colon ? kTabAfterColon
                                  : kTabAfterValue,
                 tab, Replacement{before, after - before, ""});
  } else if (is_after_dash) {
    problems.add(kTabAfterDash, tab, blank);
  } else if (is_in_brackets && (is_after_colon || last == ',')) {
    problems.add(kTabBetweenBrackets, tab, blank);
  } else if (is_after_colon) {
    problems.add(kTabAfterColon, tab, blank);
  } else {
    problems.add(content[after] == '#' ? kTabAfterValue : kTabInText, tab,
                 content[after] == '#' ? std::optional(blank) : std::nullopt);
  }
}

bool is_in(const std::vector<Range>& ranges, std::size_t& next, std::size_t at) {
  while (next < ranges.size() && ranges[next].end <= at)
    ++next;
  return next < ranges.size() && ranges[next].begin <= at;
}

// The start of the line's comment, or its end.
std::size_t comment_of(std::string_view content, const std::vector<Range>& texts, std::size_t text, std::size_t line,
                       std::size_t line_end) {
  content = content.substr(0, line_end);
  for (std::size_t hash = content.find('#', line); hash < line_end; hash = content.find('#', hash + 1)) {
    const bool begins_word = hash == line || content[hash - 1] == ' ' || content[hash - 1] == '\t';
    if (begins_word && !is_in(texts, text, hash)) return hash;
  }
  return line_end;
}

void lint_tabs(Problems& problems, const std::vector<Range>& texts, const std::vector<Range>& brackets) {
  const std::string_view content = problems.content();
  std::size_t text = 0, bracket = 0;
  std::size_t line = 0, line_end = 0, comment = 0;  // positions on the line of the previous tab
  for (std::size_t at = content.find('\t'); at != std::string_view::npos; at = content.find('\t', at + 1)) {
    if (at >= line_end) {
      line = std::max(line_end, at - column_of(content, at));
      line_end = next_line(content, at);
      std::size_t first = text;
      is_in(texts, first, line);
      comment = comment_of(content, texts, first, line, line_end);
    }
    if (is_in(texts, text, at)) {
      at = texts[text].end - 1;
    } else if (at > comment) {
      at = line_end - 1;
    } else {
      add_tab(problems, at, is_in(brackets, bracket, at));
      // Report only the first of several tabs.
      at = std::min(content.find_first_not_of(" \t", at), content.size()) - 1;
    }
  }
}

void lint_line_ends(Problems& problems, std::string_view character, const std::vector<Range>& texts) {
  const std::string_view content = problems.content();
  std::size_t text = 0;
  for (std::size_t at = content.find(character); at != std::string_view::npos; at = content.find(character, at + 1)) {
    const bool is_quoted = is_in(texts, text, at) && texts[text].is_quoted;
    if (is_quoted && character != kNextLine) continue;  // all parsers keep it
    const std::size_t after = at + character.size();
    const std::size_t line = at - column_of(content, at);
    const auto first = std::ranges::upper_bound(texts, line, {}, &Range::end) - texts.begin();
    if (is_line_end(content, after) &&
        comment_of(content, texts, static_cast<std::size_t>(first), line, next_line(content, at)) < at)
      continue;  // it is in a comment
    const std::string_view rest = content.substr(after, next_line(content, after) - after);
    const bool is_refused = !is_quoted && !is_line_end(content, after) && rest[0] != ' ' && !rest.contains(':');
    problems.add(is_refused ? kRefusedLineEnd : kLineEnd, at);
  }
}

}  // namespace

bool has_unusual_blanks(std::string_view content) noexcept {
  return content.contains('\t') || content.contains(kNextLine) || content.contains(kSeparator) ||
         content.contains(kParagraph);
}

void lint_yaml_blanks(Problems& problems, const std::vector<Range>& texts, const std::vector<Range>& brackets) {
  lint_tabs(problems, texts, brackets);
  for (const std::string_view character : {kNextLine, kSeparator, kParagraph})
    lint_line_ends(problems, character, texts);
}

void lint_yaml_marks(Problems& problems) {
  const std::string_view content = problems.content();
  for (std::size_t at = content.find(kMark); at != std::string_view::npos; at = content.find(kMark, at + 3)) {
    const std::size_t before = at == 0 ? std::string_view::npos : content.find_last_not_of(' ', at - 1);
    if (before == std::string_view::npos || is_line_end(content, before))
      problems.add(kMarkInside, at, Replacement{at, 3, ""});
  }
}

}  // namespace cc::lint
