// Identifies an imported release in its source, if its time here does not.
#pragma once

#include <string>
#include <string_view>

#include "model/types.h"

namespace cc::state {

// A repeated migration recognizes the releases that it has by their times. But no release is stored with a time in the
// future. So if the source's clock is ahead, the import mark of this name has the source's time, in Unix milliseconds.
inline std::string source_time_mark_name(std::string_view address, Revision revision) {
  return "source-time:" + std::string(address) + '@' + std::to_string(revision);
}

}  // namespace cc::state
