// Builds the errors that the log storage reports.
#pragma once

#include <system_error>

#include "base/result.h"
#include "base/system/file.h"
#include "store/consensus/storage/errors.h"

namespace cc::consensus {

// `error_number` is the errno of the failed system call.
inline std::unexpected<Error> disk_error(const LocalizedMessage& operation, const Path& path, int error_number) {
  return fail(errors::RaftFileOperationFailed{
      .operation = operation, .path = path.string(), .cause = std::system_category().message(error_number)});
}

inline std::unexpected<Error> corrupt_log_error(const LocalizedMessage& detail) {
  return fail(errors::RaftLogCorrupt{.cause = detail});
}

}  // namespace cc::consensus
