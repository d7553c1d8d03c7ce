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

using contract::CompareResponse;
using contract::CompareSide;
using contract::ConfigDiff;
using contract::KeyDiff;

// invalid_argument unless it is environment[/application[/cluster[/name]]].
Result<> validate_scope_path(const std::string& scope, const SizeLimits& limits);

// The rows of changed_keys(). Secret values are kSecretMask. nullopt for secret XML and text, and if `deadline` passes.
std::optional<std::vector<KeyDiff>> compare_keys(Format left_format, std::string_view left, Format right_format,
                                                 std::string_view right, bool is_secret, const Deadline& deadline = {});

// Replaces both releases by shorter ones with the same differences, if it can. Opens them. Each may be null.
void strip_common_sections(const RequestContext& ctx, ReleasePtr& left, ReleasePtr& right);

// Compares the configs that the caller may read. not_found if an environment or application does not exist, or if
// a cluster or config exists in neither of the places; invalid_argument if the places are of different types.
Task<Result<CompareResponse>> compare_scopes(ServiceContext& services, const RequestContext& ctx,
                                             contract::CompareRequest request);

}  // namespace cc::service
