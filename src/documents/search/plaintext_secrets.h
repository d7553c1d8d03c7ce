// Finds passwords, tokens and private keys that anybody who reads a config can read.
#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

#include "documents/search/text_search.h"
#include "model/types.h"

namespace cc {

inline constexpr std::size_t kMaxPlaintextSecrets = 100;  // per document

// The test for one value. `key`: as resolve_classification_key() returns it.
bool is_exposed_secret(std::string_view key, std::string_view value);

// The first ones, by line, each with its key if it has one, and never with its text. This is a guess by the names of
// keys and the look of values. Takes near-linear time. requires: `content` passes validate_syntax()
std::vector<TextMatch> find_plaintext_secrets(Format format, std::string_view content);

}  // namespace cc
