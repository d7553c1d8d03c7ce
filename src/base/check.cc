#include "base/check.h"

#include <cstdlib>

#include <fmt/ranges.h>

#include "base/log.h"

namespace cc {

void abort_after_check(std::source_location where, const char* condition, const char* names,
                       std::initializer_list<std::string> values) {
  set_log_level(LogLevel::error);
  Logger("check").error("an invariant does not hold, so the program stops. This is a bug: please report it",
                        {{"condition", condition},
                         {"values", values.size() == 0 ? "" : fmt::format("{} = {}", names, fmt::join(values, ", "))},
                         {"place", fmt::format("{}:{}", where.file_name(), where.line())}});
  std::abort();
}

}  // namespace cc
