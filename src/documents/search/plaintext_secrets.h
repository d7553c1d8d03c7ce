// Finds passwords, tokens and private keys that anybody who reads a config can read.
#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

#include "documents/search/text_search.h"
#include "model/types.h"

namespace cc {

inline constexpr std::size_t kMaxPlaintextSecretMatches = 100;  // per document

// Applies the test of find_plaintext_secrets() to one value. `key` comes from effective_key_name().
bool should_report_as_secret(std::string_view key, std::string_view value);

// Returns up to kMaxPlaintextSecretMatches matches in line order. A match has its key, if any, but never the line's
// text. This is a heuristic based on key names and the shape of values. Takes near-linear time. Invalid content with
// keys has no matches. requires: XML passes validate_syntax()
std::vector<TextMatch> find_plaintext_secrets(ConfigFormat format, std::string_view content);

}  // namespace cc
