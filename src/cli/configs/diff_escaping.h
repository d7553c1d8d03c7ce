// Formats a unified diff for a terminal.
#pragma once

#include <string>
#include <string_view>

namespace cc::cli {

// Shows control characters instead of sending them to the terminal. A removed and an added line can look the same,
// because they differ in line ends, whitespace, byte order marks, zero-width characters or composed letters. Then the
// difference is shown as an escape: "\r", "\t", "\x20", "\u00a0", "\ufeff".
std::string escape_diff_for_terminal(std::string_view diff_text);

}  // namespace cc::cli
