// Validates a document against a schema. Internal to this directory.
#pragma once

#include <cstdint>
#include <vector>

#include "base/error.h"
#include "documents/keys/document_tree.h"
#include "documents/schema/schema.h"
#include "documents/schema/subschema.h"

namespace cc::schema {

struct Violation {
  std::uint64_t position = 0;  // see TreeNode
  Error error;                 // "server.port must be an integer, not "eighty""
};

// Several documents in one file complement each other: each value is checked, and required keys can be in any of them.
// `show_values_in_errors`: messages can contain values of the document.
//
// Texts with `${…}` and encrypted texts satisfy every schema, because their values are unknown here.
//
// If the budget is used up, the result is a single violation with this reason.
std::vector<Violation> find_violations(const CompiledSchema& schema, const DocumentTree& tree,
                                       bool show_values_in_errors, EvaluationBudget& budget);

inline constexpr std::uint64_t kMaxEvaluationSteps = 10'000'000;  // takes about half a second

}  // namespace cc::schema
