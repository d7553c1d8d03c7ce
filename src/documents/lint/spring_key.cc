#include "documents/lint/spring_key.h"

#include <algorithm>
#include <cctype>

namespace cc::lint {
namespace {

const Rule kSpringKey{
    "spring-key", errors::LintSpringKey{}, errors::FixBracketKey{}, {{"spring-boot", errors::AsStrippedKey{}}}};

}  // namespace

void lint_spring_key(ProblemCollector& problems, std::string_view key, std::size_t offset) {
  if (!problems.has_explicit_parsers()) return;
  bool is_in_brackets = false;
  const bool is_preserved = std::ranges::all_of(key, [&](char c) {
    if (c == '[' || c == ']') is_in_brackets = c == '[';
    return is_in_brackets || std::isalnum(static_cast<unsigned char>(c)) != 0 || std::string_view("-_.]").contains(c);
  });
  if (!is_preserved) problems.add(kSpringKey, offset);
}

}  // namespace cc::lint
