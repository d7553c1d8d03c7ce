// Validates a document against a schema. Internal to this directory.
#pragma once

#include <cstdint>
#include <vector>

#include "base/error.h"
#include "documents/formats/document.h"
#include "documents/schema/schema.h"
#include "documents/schema/subschema.h"

namespace cc::schema {

struct Violation {
  std::uint64_t position = 0;  // an offset in the content
  Error error;                 // "server.port must be an integer, not "eighty""
};

// Which keys of a config a parser takes for the property `max-items` or `maxItems` of a schema.
enum class KeyMatch {
  exact,
  ignore_case,  // as Go's JSON and TOML parsers
  relaxed,      // as Spring Boot: also without regard to - and _, and `a.b: 1` is `a: {b: 1}`
};

// Several documents in one file complement each other: each value is checked, and required keys can be in any of them.
// `show_values_in_errors`: messages can contain values of the document.
//
// Texts with `${…}` and encrypted texts satisfy every schema, because their values are unknown here.
//
// If the budget is used up, the result is a single violation with this reason.
std::vector<Violation> find_violations(const CompiledSchema& schema, const Document& tree, KeyMatch key_match,
                                       bool show_values_in_errors, EvaluationBudget& budget);

inline constexpr std::uint64_t kMaxEvaluationSteps = 10'000'000;  // takes about half a second

}  // namespace cc::schema
