// The status of a projection as text, for the archive and the edge copy.
#pragma once

#include <string>

#include "model/projection_status.h"

namespace cc::cli {

std::string projection_text(const ProjectionStatus& status);

}  // namespace cc::cli
