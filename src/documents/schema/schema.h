// Validates configs in YAML, JSON, TOML and properties against JSON Schema.
//
// It supports the drafts 4, 6, 7, 2019-09 and 2020-12, except unevaluatedProperties, unevaluatedItems and $dynamicRef.
// `format` is not checked, as in the default of the standard. References must stay within the document; nothing is
// fetched.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/async/deadline.h"
#include "base/result.h"
#include "documents/lint/parser.h"
#include "documents/lint/problem.h"
#include "model/types.h"

namespace cc::schema {

struct Subschema;

// The code of problems that are violations of a schema.
inline constexpr std::string_view kViolationProblemCode = "schema";

inline constexpr std::size_t kMaxSchemaBytes = 256 * 1024;

// Returns true if the format supports schemas. Configs in other formats satisfy every schema.
bool supports_schema(ConfigFormat format) noexcept;

// Tracks the work spent on one config. Validations that share a budget stop after about half a second in total, or at
// the deadline, and then report that the config takes too long to check.
struct EvaluationBudget {
  Deadline deadline{};
  std::uint64_t steps_used = 0;
  std::uint64_t char_comparisons = 0;  // spent on finding spelling suggestions
};

// A compiled schema. Immutable, thread-safe and cheap to copy.
class Schema {
 public:
  // Fails with invalid_argument if the schema is invalid or uses unsupported keywords, and exhausted if it is too
  // large.
  static Result<Schema> parse(std::string_view text);

  // Returns up to 100 violations in document order. They quote the content only if `show_values_in_errors` is true.
  // YAML must satisfy the schema as read by each of `parsers`, or by Spring Boot if none of them reads YAML. Keys
  // match as they do for `parsers`. Blocks for
  // up to half a second. requires: `content` passes validate_syntax()
  std::vector<lint::Problem> validate(ConfigFormat format, std::string_view content, bool show_values_in_errors = true,
                                      const lint::ParserSpecs& parsers = {}) const;

  // Like validate(), but compiles and checks several schemas within one budget. Skips schemas that parse() rejects,
  // since a newer version of the program must have saved them.
  static std::vector<lint::Problem> validate_all(std::span<const std::string_view> schema_texts, ConfigFormat format,
                                                 std::string_view content, bool show_values_in_errors,
                                                 EvaluationBudget& budget, const lint::ParserSpecs& parsers = {});

 private:
  explicit Schema(std::deque<Subschema> subschemas);
  std::shared_ptr<const std::deque<Subschema>> subschemas_;
};

// Merges `extra` into `problems`. Both must be sorted by offset.
void merge_problems(std::vector<lint::Problem>& problems, std::vector<lint::Problem> extra);

// Combines schemas into one that requires all of them. requires: `schema_texts` pass Schema::parse()
std::string combine_schemas(std::span<const std::string_view> schema_texts);

}  // namespace cc::schema
