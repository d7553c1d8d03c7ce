// Whitespace and special characters in YAML, for lint_yaml().
#pragma once

#include <cstddef>
#include <vector>

#include "documents/lint/rule.h"

namespace cc::lint {

struct Range {
  std::size_t begin = 0, end = 0;
  bool is_quoted = false;
};

// Tabs, and U+0085, U+2028 and U+2029, which some parsers treat as line ends.
bool has_unusual_blanks(std::string_view content) noexcept;
// `texts`: quoted and block scalars, in order. `brackets`: the outermost [...] and {...}.
void lint_yaml_blanks(Problems& problems, const std::vector<Range>& texts, const std::vector<Range>& brackets);
// Byte order marks within the document.
void lint_yaml_marks(Problems& problems);

}  // namespace cc::lint
