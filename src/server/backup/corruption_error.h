// The error for a corrupt backup. Inside src/server/backup.
#pragma once

#include <string>

#include "base/result.h"
#include "server/backup/errors.h"

namespace cc::backup {

// `detail` is a localized phrase or a library's error text.
inline std::unexpected<Error> corruption_error(const std::string& location, const MessageArg& detail) {
  return fail(errors::BackupCorrupt{.backup = location, .how = detail});
}

}  // namespace cc::backup
