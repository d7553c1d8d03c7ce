// New names must be in Unicode Normalization Form C, so that two different names cannot look identical. Names that
// predate this check remain valid.
#pragma once

#include <string_view>

#include "base/result.h"
#include "model/types.h"

namespace cc {

Result<> validate_nfc(std::string_view name, std::string_view field_name);
// Fails with invalid_argument unless `name` passes both validate_name() and validate_nfc().
Result<> validate_new_name(std::string_view name, std::string_view field_name,
                           std::size_t max_bytes = SizeLimits{}.max_name_bytes);

}  // namespace cc
