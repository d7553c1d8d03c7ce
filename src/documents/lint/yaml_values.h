// Plain keys and values in YAML that parsers read differently, or not as a text: 0644, no, 12:30. For lint_yaml().
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>

#include "documents/formats/document.h"
#include "documents/lint/rule.h"

namespace cc::lint {

// `key_offset`: the position of its key, or of itself. requires: might_parsers_disagree(node.text)
void lint_ambiguous_scalar(ProblemCollector& problems, const DocumentNode& node, bool is_key, std::size_t key_offset);
// 1.10 may be a version or a number, depending on its key. 1.0 and 0.50 are the same as both.
bool looks_like_version(std::string_view content, std::string_view text, std::size_t key_offset);
// Puts the text in quotation marks. Returns nullopt unless the document contains it literally.
std::optional<Replacement> make_quoting_fix(std::string_view content, std::string_view text, std::size_t pos);

}  // namespace cc::lint
