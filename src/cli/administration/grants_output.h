// Formats a user's grants as text.
#pragma once

#include <string>
#include <vector>

#include "cli/administration/application_names.h"
#include "model/roles.h"

namespace cc::cli {

// "publisher in environment prod, application shop; viewer everywhere".
std::string grants_text(const std::vector<Grant>& grants, const ApplicationNames& names);

}  // namespace cc::cli
