// The runbooks of the product's alerts (docs/runbooks), which are embedded in the program.
#pragma once

#include <string>
#include <string_view>

namespace cc::monitoring {

// The URL path at which every node serves the runbooks.
inline constexpr std::string_view kRunbooksPath = "/docs/runbooks.html";

// Returns a link such as "/docs/runbooks.html#hostdown", or "" if the alert has no runbook. `alert_name` may omit the
// "ConfigCenter" prefix.
std::string runbook_path(std::string_view alert_name);

// Renders all runbooks as a self-contained HTML page, with the same anchors as the page at kRunbooksPath.
std::string render_runbooks_page();

}  // namespace cc::monitoring
