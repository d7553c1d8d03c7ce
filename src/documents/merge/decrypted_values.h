// The plaintext of encrypted values. Documents are merged, and their placeholders resolved, with the "SEALED(…)" tokens
// still in them. The plaintext is inserted last, so nothing in it is ever interpreted.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "documents/keys/flat_keys.h"

namespace cc {

// The plaintext of each token.
using DecryptedValues = std::map<std::string, std::string, std::less<>>;

// Returns `text` with the plaintext in place of each token of `values`, or nullopt if it has none of them.
std::optional<std::string> insert_decrypted_values(std::string_view text, const DecryptedValues& values);
// Does the same for the value of each key.
void insert_decrypted_values(FlatKeyValues& keys, const DecryptedValues& values);

}  // namespace cc
