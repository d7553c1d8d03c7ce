// Content is parsed before it is accepted, and is never changed. docs/users/formats.md describes the rules for each
// case, and tests check them; in short:
//
//   all         valid UTF-8 (text included); CRLF, and a final newline or none, are kept; a byte order mark at
//               the start is kept, and skipped while parsing; at most 100 levels of nesting; empty is valid except
//               in json and xml; the flat size (document.h) is at most 16 MiB, or 16 times the size of the text
//   yaml        several documents, anchors, aliases and merge keys are valid. Rejected: a duplicate key in one
//               mapping, tabs as indentation, an alias inside its own node
//   json        RFC 8259, with comments and trailing commas; a duplicate key in one object is rejected
//   toml        1.0; the format itself forbids duplicates; at most 20,000 tables and dotted keys
//   xml         well-formed; a DOCTYPE is valid without declarations of its own; only the five entities of XML
//   properties  java.util.Properties; a malformed \uXXXX is rejected; of duplicate keys the last wins, as in Java
//   env         see env.h
#pragma once

#include <cstdint>
#include <string_view>

#include "base/result.h"
#include "model/types.h"

namespace cc {

struct Document;

// Checks `content` against the rules above. Fails with errors::SyntaxError, which has a message such as `line 3, column
// 5: duplicate key "port" (first on line 1)` and details such as {"line":3,"column":5,"reason":"duplicate key …"}.
// Lines and columns are 1-based. Columns count code points, excluding the byte order mark. The caller should add the
// config's name as context.
Result<> validate_syntax(ConfigFormat format, std::string_view content);

// Estimates the time and memory needed to parse `content`, as the size in bytes of an ordinary document that costs as
// much. All parsing budgets use this unit. The result exceeds content.size() if the content expands a lot when
// flattened. Parses the content unless it is larger than `max_cost`.
std::uint64_t estimate_parse_cost(ConfigFormat format, std::string_view content, std::uint64_t max_cost);
struct DocumentCost {
  std::uint64_t parse = 0;  // estimate_parse_cost()
  std::uint64_t diff = 0;   // in the same unit; at least what an ordinary document with as many flat keys costs
};
// Parses the content.
DocumentCost measure_document(ConfigFormat format, std::string_view content);
DocumentCost measure_document(const Document& document);
// False if the text has no alias of YAML.
constexpr bool might_have_yaml_aliases(std::string_view content) noexcept {
  return content.contains('&') && content.contains('*');
}
// Returns true if `content` is safe to parse on an I/O thread in any format, because it is short and has no aliases.
bool is_cheap_to_parse(std::string_view content) noexcept;
// Likewise for validating and linting it in one format. Properties and JSON can then be longer.
bool is_cheap_to_validate(ConfigFormat format, std::string_view content) noexcept;

// Returns true if `content` has nothing but whitespace and an optional byte order mark.
bool is_blank_text(std::string_view content) noexcept;

}  // namespace cc
