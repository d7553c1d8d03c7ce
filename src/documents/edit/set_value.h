// Replaces one value in the text of a config. Everything else, including comments and order, is unchanged.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "model/types.h"

namespace cc {

// `key` is named as by flatten_config(), such as "server.hosts[0]". The result has the same flat keys as `content`,
// except that this key has the value `value`: a string stays quoted, and a value that would be read differently gets
// quotes. With `add_if_missing`, a missing key is added at the end of properties and env.
//
// requires: `content` passes validate_syntax(). Returns not_found when the key does not exist; invalid_argument for a
// value that cannot be replaced alone, such as a list, a string of several lines, or a value repeated by an anchor or a
// merge key.
Result<std::string> set_config_value(ConfigFormat format, std::string_view content, std::string_view key,
                                     std::string_view value, bool add_if_missing = false);

// Returns ways to write `value` in place of the document's `old_literal`, best first. Some may parse as another value.
std::vector<std::string> make_literal_candidates(ConfigFormat format, std::string_view old_literal,
                                                 std::string_view value);

// Changes the strings that are values of a document, and nothing else in it. `transform` is called for each string with
// its unescaped text, and returns the new text, or nullopt to keep it. A changed string gets quotes if the
// format needs them, so whether it can be written does not depend on the new text.
//
// requires: `content` passes validate_syntax(), and the format has flat keys. Returns invalid_argument for a string
// that has several lines in the document.
using StringTransform = std::function<std::optional<std::string>(std::string_view text)>;
Result<std::string> transform_string_values(ConfigFormat format, std::string_view content,
                                            const StringTransform& transform);

}  // namespace cc
