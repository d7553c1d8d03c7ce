// Parses gray releases in JSON bodies.
#pragma once

#include "base/result.h"
#include "server/api/native/json_members.h"
#include "server/service/gray/gray.h"

namespace cc::api::native {

// Parses {"content","format","comment","percent","labels","addresses","steps","held","empty","force"}; unknown members
// are ignored. Does not set key, name and expected revision.
Result<service::GrayChange> gray_change_in(const json::object& body);

}  // namespace cc::api::native
