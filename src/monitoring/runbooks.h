// The runbooks of the product's alerts (docs/runbooks), which are embedded in the program.
#pragma once

#include <string>
#include <string_view>

namespace cc::monitoring {

// The page with all runbooks in the documentation that each node serves.
inline constexpr std::string_view kRunbooksPath = "/docs/runbooks.html";

// The path and anchor of an alert's runbook: "/docs/runbooks.html#hostdown". The prefix "ConfigCenter" of the name is
// optional. Empty if there is no such runbook.
std::string runbook_path(std::string_view alert_name);

// All runbooks as one HTML page that needs no other file. It has the same anchors as the page of the nodes.
std::string render_runbooks_page();

}  // namespace cc::monitoring
