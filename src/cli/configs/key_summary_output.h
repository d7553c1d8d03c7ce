// The changed keys of several configs, for people.
#pragma once

#include <string>

#include "model/key_summary.h"

namespace cc::cli {

// "pool.size 10 → 3", and " in 15 configs" if there are several. Safe for a terminal.
std::string format_key_change(const KeyChangeSummary& change);

// One line for each change, and for what the summary leaves out; "" if it has no keys.
std::string format_key_summary(const KeyDiffSummary& summary);

}  // namespace cc::cli
