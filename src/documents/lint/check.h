// Finds differences between common parsers: values that they read differently, refuse, or read otherwise than intended.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "documents/lint/parser.h"
#include "documents/lint/problem.h"
#include "model/types.h"

namespace cc::lint {

// The most severe problem; ok when there are none, or only notes.
enum class Verdict { ok, warn, reject };
std::string_view to_string(Verdict verdict) noexcept;
Verdict compute_verdict(const std::vector<Problem>& problems) noexcept;

// Sorted by position. When validate_syntax() refuses the document, or it has markers of a merge conflict or is a
// pointer of Git LFS, only that error. Takes O(n log n).
std::vector<Problem> lint_content(Format format, std::string_view content, const Parsers& parsers = default_parsers());

// A warning for each password in clear text (documents/search/plaintext_secrets.h), without the text of its line.
std::vector<Problem> lint_passwords(Format format, std::string_view content);

// Fills in line, column and text of problems, which are in the order of their offsets. `content`: without a byte order
// mark.
void fill_line_info(std::string_view content, std::vector<Problem>& problems);

// Applies all available fixes. `remaining_problems`: those that remain.
struct FixResult {
  std::string content;
  std::size_t fix_count = 0;
  std::vector<Problem> remaining_problems;
};
FixResult apply_fixes(Format format, std::string_view content, const Parsers& parsers = default_parsers());

}  // namespace cc::lint
