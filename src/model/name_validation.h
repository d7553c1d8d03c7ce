// New names must be in Unicode normalization form NFC: otherwise two names could look the same. Names from before this
// check stay valid.
#pragma once

#include <string_view>

#include "base/result.h"
#include "model/types.h"

namespace cc {

Result<> validate_nfc(std::string_view name, std::string_view field_name);
// Checks NFC, and calls validate_name().
Result<> validate_new_name(std::string_view name, std::string_view field_name,
                           std::size_t max_bytes = SizeLimits{}.max_name_bytes);

}  // namespace cc
