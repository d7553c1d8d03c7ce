// The nouns by which checks name what they check.
#pragma once

#include <string_view>

#include "base/error.h"

namespace cc {

// "user name" as the phrase noun_user_name of model/errors.toml. A text without a phrase, such as the name of a field,
// stays as it is. Checks take the text and call this only when they fail, so that a valid name costs nothing.
ErrorValue localize_noun(std::string_view english_noun);

}  // namespace cc
