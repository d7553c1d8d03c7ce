// Finds content that common parsers reject, disagree about, or read differently than its author intended.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "documents/lint/parser.h"
#include "documents/lint/problem.h"
#include "model/types.h"

namespace cc::lint {

// Summarizes a list of problems by the most severe one. Notes count as ok.
enum class Verdict { ok, warn, reject };
std::string_view to_string(Verdict verdict) noexcept;
Verdict compute_verdict(const std::vector<Problem>& problems) noexcept;

// Returns the problems in `content`, sorted by position. Returns a single error if the content fails validate_syntax(),
// has merge conflict markers or is a Git LFS pointer. Takes O(n log n) time.
std::vector<Problem> lint_content(ConfigFormat format, std::string_view content,
                                  const ParserSpecs& parsers = default_parsers());

// Returns a warning for each plaintext password (../search/plaintext_secrets.h), or none if the syntax is invalid.
// Leaves `line_text` empty, so that the warnings do not leak the passwords.
std::vector<Problem> lint_plaintext_passwords(ConfigFormat format, std::string_view content);

// Sets `line`, `column` and `line_text` of each problem from its offset.
// requires: `problems` is sorted by offset, and `content` has no byte order mark
void fill_line_info(std::string_view content, std::vector<Problem>& problems);

struct FixResult {
  std::string content;
  std::size_t fix_count = 0;
  std::vector<Problem> remaining_problems;
};
// Applies automatic fixes until none is left. Returns the original content if fixing would worsen the verdict.
FixResult apply_fixes(ConfigFormat format, std::string_view content, const ParserSpecs& parsers = default_parsers());

// Adds to the `problems` that lint_content() has found, if `name` is that of a MergeDeclaration or nearly so.
void lint_merge_declaration(std::string_view name, ConfigFormat format, std::string_view content,
                            std::vector<Problem>& problems);

}  // namespace cc::lint
