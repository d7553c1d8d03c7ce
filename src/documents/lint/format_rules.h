// The lint rules of each format, for check.cc only. The content is valid, and has no byte order mark.
#pragma once

#include "documents/formats/document.h"
#include "documents/lint/rule.h"

namespace cc::lint {

void lint_yaml(const Document& document, ProblemCollector& problems);
void lint_env(const Document& document, ProblemCollector& problems);
void lint_properties(const Document& document, ProblemCollector& problems);
void lint_json(const Document& document, ProblemCollector& problems);
void lint_toml(ProblemCollector& problems);
void lint_xml(ProblemCollector& problems);

// What no author means, in any format with keys.
void lint_slips(const Document& document, ProblemCollector& problems);

// Keys that differ only in case. In YAML and TOML, only for Go parsers that are set for the application, because others
// distinguish them.
void lint_key_case(const Document& document, ProblemCollector& problems);

// Checks the YAML and properties keys that restrict a document to profiles.
void lint_spring_profiles(const Document& document, ProblemCollector& problems);

// Checks JSON and YAML that looks like flagd feature flags, regardless of the parsers.
void lint_flagd(const Document& document, ProblemCollector& problems);

}  // namespace cc::lint
