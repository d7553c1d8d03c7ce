#pragma once

#include "base/log.h"

namespace cc::grpc {

inline const Logger kLog{"grpc"};

}  // namespace cc::grpc
