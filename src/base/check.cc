#include "base/check.h"

#include <cstdlib>

#include <fmt/ranges.h>

#include "base/log.h"

namespace cc {

void log_and_abort(std::source_location location, const char* condition, const char* value_names,
                   std::initializer_list<std::string> values) {
  set_log_level(LogLevel::error);
  Logger("check").error(
      "an invariant does not hold, so the program stops. This is a bug: please report it",
      {{"condition", condition},
       {"values", values.size() == 0 ? "" : fmt::format("{} = {}", value_names, fmt::join(values, ", "))},
       {"place", fmt::format("{}:{}", location.file_name(), location.line())}});
  std::abort();
}

}  // namespace cc
