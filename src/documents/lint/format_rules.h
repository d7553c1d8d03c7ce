// The lint rules of each format, for check.cc only. Content has no byte order mark and passes validate_syntax(), except
// YAML, which is checked in the same pass.
#pragma once

#include "base/result.h"
#include "documents/lint/rule.h"

namespace cc::lint {

Result<> lint_yaml(ProblemCollector& problems);
void lint_properties(ProblemCollector& problems);
void lint_json(ProblemCollector& problems);
void lint_toml(ProblemCollector& problems);
void lint_xml(ProblemCollector& problems);

// Keys in YAML and TOML that differ only in case. Only for Go parsers that are set for the application, because others
// distinguish them.
void lint_key_case(ConfigFormat format, ProblemCollector& problems);

// Checks the YAML and properties keys that restrict a document to profiles.
void lint_spring_profiles(ConfigFormat format, ProblemCollector& problems);

// Checks JSON and YAML that looks like flagd feature flags, regardless of the parsers.
void lint_flagd(ConfigFormat format, ProblemCollector& problems);

}  // namespace cc::lint
