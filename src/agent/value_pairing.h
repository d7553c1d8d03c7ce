// Finds the decrypted values of a config. A node returns the content with either the tokens or the values, but merging
// needs both: see documents/merge/decrypted_values.h.
#pragma once

#include <optional>
#include <string_view>

#include "documents/merge/decrypted_values.h"
#include "model/types.h"

namespace cc::agent {

// Returns values that turn the encrypted content into the decrypted one, or nullopt if there are none. In XML they keep
// their escapes. If a text with several tokens can be split in several ways, any of them is returned.
std::optional<DecryptedValues> pair_decrypted_values(ConfigFormat format, std::string_view encrypted_content,
                                                     std::string_view decrypted_content);

}  // namespace cc::agent
