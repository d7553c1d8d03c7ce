// Formats a user's grants as text.
#pragma once

#include <string>
#include <vector>

#include "cli/administration/application_name_formatter.h"
#include "model/roles.h"

namespace cc::cli {

// "publisher in environment prod, application shop; viewer everywhere".
std::string format_grants(const std::vector<Grant>& grants, const ApplicationNameFormatter& name_formatter);

}  // namespace cc::cli
