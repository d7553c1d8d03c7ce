// Translates the nouns with which validation errors refer to their input.
#pragma once

#include <string_view>

#include "base/error.h"

namespace cc {

// Returns the phrase in model/errors.toml for an English noun: "user name" yields noun_user_name. A string without a
// phrase, such as a field name, is returned unchanged. Validators call this only on failure, to keep success cheap.
MessageArg localize_noun(std::string_view english_noun);

}  // namespace cc
