// Errors of the files in this folder.
#pragma once

#include <system_error>

#include <string_view>

#include <fmt/format.h>

#include "base/result.h"
#include "base/system/file.h"

namespace cc::consensus {

// `error`: the errno of a system call.
inline std::unexpected<Error> disk_failure(std::string_view doing, const Path& path, int error) {
  return fail(Code::unavailable, fmt::format("{} {}: {}", doing, path.string(), std::system_category().message(error)));
}

inline std::unexpected<Error> damaged_log(std::string_view what) {
  return fail(Code::corruption, fmt::format("{}. Check the disk, then replace the data folder with an undamaged copy, "
                                            "restore a backup, or let the node join its group again",
                                            what));
}

}  // namespace cc::consensus
