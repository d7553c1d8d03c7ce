// Keywords of a JSON Schema that have no effect because they stand next to `$ref`.
#pragma once

#include <string_view>
#include <vector>

#include "documents/lint/problem.h"

namespace cc::schema {

// The code of these warnings.
inline constexpr std::string_view kIgnoredKeywordsProblemCode = "schema-ignored-keywords";

// Drafts 4, 6 and 7 ignore all keywords next to `$ref`, but some validators, such as Ajv, check them. Reports those
// that restrict documents: at most 20 warnings, in the order of the text. requires: `schema` passes Schema::parse()
std::vector<lint::Problem> find_ignored_keywords(std::string_view schema);

}  // namespace cc::schema
