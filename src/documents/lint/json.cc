// JSON: numbers that lose precision, and what only lenient parsers accept.
#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <string>

#include "documents/lint/format_rules.h"

namespace cc::lint {
namespace {

const Rule kJsonInteger{"json-large-number",
                        errors::LintJsonInteger{},
                        errors::FixQuote{},
                        {{"go-json", errors::AsRoundedInAny{}}, {"javascript-json", errors::AsRounded{}}}};
const Rule kJsonHuge{"json-huge-number",
                     errors::LintJsonHuge{},
                     errors::FixQuote{},
                     {{"go-json"},
                      {"serde_json"},
                      {"jackson", errors::AsInfinity{}},
                      {"python-json", errors::AsInfinity{}},
                      {"javascript-json", errors::AsInfinity{}}}};

const Rule kJsonComment{"json-comment",
                        errors::LintJsonComment{},
                        errors::FixRemoveForStrictJson{},
                        {{"jackson"}, {"go-json"}, {"python-json"}, {"javascript-json"}, {"serde_json"}}};
const Rule kJsonTrailingComma{"json-trailing-comma", errors::LintJsonTrailingComma{}, kJsonComment.suggestion,
                              kJsonComment.quirks};

// Reports the first of each kind. Only the text between the tokens can have them.
void lint_extensions(std::string_view content, ProblemCollector& problems) {
  std::size_t comment = std::string_view::npos, trailing_comma = comment, comma = comment;
  for (std::size_t at = 0; at < content.size(); ++at) {
    const char c = content[at];
    if (c == '/') {
      comment = std::min(comment, at);
      at = content[at + 1] == '*' ? content.find("*/", at + 2) + 1 : std::min(content.find('\n', at), content.size());
    } else if (c > ' ') {
      if (c == '}' || c == ']') trailing_comma = std::min(trailing_comma, comma);
      comma = c == ',' ? at : std::string_view::npos;
      if (c != '"') continue;
      while (content[++at] != '"')
        at += content[at] == '\\' ? 1 : 0;
    }
  }
  if (comment != std::string_view::npos) problems.add(kJsonComment, comment);
  if (trailing_comma != std::string_view::npos) problems.add(kJsonTrailingComma, trailing_comma);
}

void lint_number(ProblemCollector& problems, std::size_t pos, std::string_view number) {
  if (number.size() < 16 && !number.contains('e') && !number.contains('E')) return;
  const bool is_integer = number.find_first_of(".eE") == std::string_view::npos;
  const std::string text(number);
  const double value = std::strtod(text.c_str(), nullptr);
  if (std::isinf(value)) return problems.add(kJsonHuge, pos);
  if (is_integer && std::abs(value) >= 9007199254740992.0) problems.add(kJsonInteger, pos);
}

void lint_numbers(const DocumentNode& node, ProblemCollector& problems) {
  if (node.kind == NodeKind::number) lint_number(problems, node.offset, node.text);
  for (const ChildNode& child : node.children)
    lint_numbers(*child.value, problems);
}

}  // namespace

void lint_json(const Document& document, ProblemCollector& problems) {
  lint_numbers(*document.roots.front(), problems);
  lint_extensions(document.content, problems);
}

}  // namespace cc::lint
