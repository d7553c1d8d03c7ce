// The status of a projection as text, for the archive and the edge copy.
#pragma once

#include <string>

#include "model/projection_status.h"

namespace cc::cli {

std::string format_projection_status(const ProjectionStatus& status);

}  // namespace cc::cli
