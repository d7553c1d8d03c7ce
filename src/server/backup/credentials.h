// Object store credentials may be configured as named fields, which the settings pass on as a JSON object.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace cc::backup {

// Converts such an object to the text form for the store's type (docs/operators/backup.md). Other credentials,
// including a service account's JSON key, are returned unchanged. Fails with invalid_argument for missing or unknown
// fields, without quoting any value.
Result<std::string> normalize_credentials(std::string_view storage_type, std::string_view credentials);

}  // namespace cc::backup
