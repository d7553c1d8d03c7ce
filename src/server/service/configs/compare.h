// Compares two environments, applications, clusters or configs, each now or at an earlier time.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "base/async/deadline.h"
#include "base/async/task.h"
#include "base/result.h"
#include "contract/configs/compare.h"
#include "model/types.h"
#include "server/service/context.h"

namespace cc::service {

using contract::ComparedConfig;
using contract::ComparedKey;
using contract::ComparedPlace;
using contract::Comparison;

// invalid_argument unless it is environment[/application[/cluster[/name]]].
Result<> check_place(const std::string& place, const Limits& limits);

// The rows of changed_keys(). Secret values are kMask. nullopt for secret XML and text, and if `until` passes.
std::optional<std::vector<ComparedKey>> compare_keys(Format left_format, std::string_view left, Format right_format,
                                                     std::string_view right, bool is_secret,
                                                     const Deadline& until = {});

// Replaces both releases by shorter ones with the same differences, if it can. Opens them. Each may be null.
void leave_out_equal_sections(const Call& call, ReleasePtr& left, ReleasePtr& right);

// Compares the configs that the caller may read. not_found if an environment or application does not exist, or if
// a cluster or config exists in neither of the places; invalid_argument if the places are of different types.
Task<Result<Comparison>> compare(Context& context, const Call& call, contract::ComparedPlaces places);

}  // namespace cc::service
