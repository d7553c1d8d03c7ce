#pragma once

#include "base/log.h"

namespace cc::http {

inline const Logger kLog{"http"};

}  // namespace cc::http
