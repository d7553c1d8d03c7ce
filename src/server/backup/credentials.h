// The credentials of an object store can be a mapping of names, which the settings pass on as a JSON object.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace cc::backup {

// Converts such a mapping to the text form of the store's type (docs/operators/backup.md). Returns other credentials
// unchanged, also the JSON key of a service account. invalid_argument for missing or unknown names; it contains no
// value.
Result<std::string> normalize_credentials(std::string_view type, std::string_view credentials);

}  // namespace cc::backup
