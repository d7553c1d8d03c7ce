// Errors of the files in this folder.
#pragma once

#include <system_error>

#include "base/result.h"
#include "base/system/file.h"
#include "store/consensus/storage/errors.h"

namespace cc::consensus {

// `error`: the errno of a system call.
inline std::unexpected<Error> disk_failure(const Phrase& doing, const Path& path, int error) {
  return fail(errors::RaftFileOperationFailed{
      .operation = doing, .path = path.string(), .cause = std::system_category().message(error)});
}

inline std::unexpected<Error> damaged_log(const Phrase& what) {
  return fail(errors::RaftLogDamaged{.damage = what});
}

}  // namespace cc::consensus
