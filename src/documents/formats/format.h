// Content is parsed before it is accepted, and is never changed. docs/users/formats.md describes the rules for each
// case, and tests check them; in short:
//
//   all         valid UTF-8 (text included); CRLF, and a final newline or none, are kept; a byte order mark at
//               the start is kept, and skipped while parsing; at most 100 levels of nesting; empty is valid except
//               in json and xml; the flat size (flattened_size.h) is at most 16 MiB, or 16 times the size of the text
//   yaml        several documents, anchors, aliases and merge keys are valid. Rejected: a duplicate key in one
//               mapping, tabs as indentation, an alias inside its own node, aliases that would expand to more than
//               10 MiB (they are never expanded)
//   json        RFC 8259; a duplicate key in one object, a trailing comma and a comment are rejected
//   toml        1.0; the format itself forbids duplicates; at most 20,000 tables and dotted keys
//   xml         well-formed; a DOCTYPE is valid without declarations of its own; only the five entities of XML
//   properties  java.util.Properties; a malformed \uXXXX is rejected; of duplicate keys the last wins, as in Java
#pragma once

#include <cstdint>
#include <string_view>

#include "base/result.h"
#include "model/types.h"

namespace cc {

// errors::SyntaxError with message `line 3, column 5: duplicate key "port" (first on line 1)` and details
// {"line":3,"column":5,"reason":"duplicate key …"}; lines and columns count from 1, columns in code points without the
// byte order mark. The caller adds the config's name as context.
Result<> validate_syntax(Format format, std::string_view content);

// The work and memory of parsing, for all budgets: the size of an ordinary text that costs as much. That is more than
// the size of `content` if it expands. Parses it, unless it is larger than `max_cost`.
std::uint64_t estimate_parse_cost(Format format, std::string_view content, std::uint64_t max_cost);
// Whether an I/O thread may parse it in any format: it is short, and has no aliases.
bool is_cheap_to_parse(std::string_view content) noexcept;

// Valid JSON except for comments and trailing commas. Some readers accept these: .NET, TypeScript, VS Code.
bool is_json_with_comments(std::string_view content);

// Whether it is empty or has only blanks and line ends, with or without a byte order mark.
bool is_blank_text(std::string_view content) noexcept;

}  // namespace cc
