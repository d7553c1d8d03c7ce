// Keys from which Spring Boot removes characters.
#pragma once

#include "documents/lint/rule.h"

namespace cc::lint {

// For keys of YAML or properties, without escapes. Only for parsers set for the application, since the key may not
// belong to a Map.
void lint_spring_key(ProblemCollector& problems, std::string_view key, std::size_t offset);

}  // namespace cc::lint
