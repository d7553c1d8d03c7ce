// Whitespace and special characters in YAML, for lint_yaml().
#pragma once

#include <cstddef>
#include <vector>

#include "documents/lint/rule.h"

namespace cc::lint {

struct YamlNodeRange {
  std::size_t begin = 0, end = 0;
  bool is_quoted = false;
};

// Bytes since the start of the line.
std::size_t column_at(std::string_view content, std::size_t pos);
// The start of the next line, or the end of the content.
std::size_t find_next_line(std::string_view content, std::size_t pos);

// Tabs, and U+0085, U+2028 and U+2029, which some parsers treat as line ends.
bool has_unusual_whitespace(std::string_view content) noexcept;
// `scalars`: quoted and block scalars, in order. `flow_collections`: the outermost [...] and {...}.
void lint_yaml_whitespace(ProblemCollector& problems, const std::vector<YamlNodeRange>& scalars,
                          const std::vector<YamlNodeRange>& flow_collections);
// Byte order marks within the document.
void lint_yaml_byte_order_marks(ProblemCollector& problems);

}  // namespace cc::lint
