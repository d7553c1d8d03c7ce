// The error for a damaged backup. Inside src/server/backup.
#pragma once

#include <string>

#include "base/result.h"
#include "server/backup/errors.h"

namespace cc::backup {

// `how`: a phrase, or the text of a library.
inline std::unexpected<Error> damaged(const std::string& where, const ErrorValue& how) {
  return fail(errors::BackupDamaged{.backup = where, .how = how});
}

}  // namespace cc::backup
