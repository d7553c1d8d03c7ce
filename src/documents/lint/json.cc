// JSON: numbers that lose precision.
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
}

}  // namespace cc::lint
