// New names must be in Unicode normalization form NFC: otherwise two names could look the same. Names from before this
// check stay valid.
#pragma once

#include <string_view>

#include "base/result.h"
#include "model/types.h"

namespace cc {

Result<> validate_nfc(std::string_view name, std::string_view subject);
// Checks NFC, and calls validate_name().
Result<> validate_new_name(std::string_view name, std::string_view subject, std::size_t max_bytes = Limits{}.max_name_bytes);

}  // namespace cc
