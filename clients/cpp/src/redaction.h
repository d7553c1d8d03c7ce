#pragma once

#include <string>
#include <vector>

namespace config_center::detail {

// Returns the reason with *** in place of each secret and each of its fragments, also of escaped ones. Other bytes stay
// as they are, even if they are not UTF-8. docs/reference/client-protocol.md has the rules.
std::string redact(const std::string& reason, const std::vector<std::string>& secrets);

}  // namespace config_center::detail
