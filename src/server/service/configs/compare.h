// Compares two environments, applications, clusters or configs, each now or at an earlier time.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "base/async/deadline.h"
#include "base/async/task.h"
#include "base/result.h"
#include "contract/configs/compare.h"
#include "documents/diff/key_matching.h"
#include "model/types.h"
#include "server/service/context.h"

namespace cc::service {

using contract::CompareResponse;
using contract::CompareSide;
using contract::ConfigDiff;
using contract::KeyDiff;

// Returns true if `scope` is the address of one config.
bool is_config_path(std::string_view scope);
// Returns the prefix of the addresses in `scope`, or the full address of a single config.
std::string scope_prefix(const std::string& scope);
// Fails with invalid_argument unless `scope` has the form environment[/application[/cluster[/name]]].
Result<> validate_scope_path(const std::string& scope);

// Returns the rows of diff_keys(), with the values replaced by kSecretMask if `is_secret`. Returns nullopt for secret
// XML or text, or if `deadline` passes. `mask` and `naming` are those of diff_keys().
std::optional<std::vector<KeyDiff>> compare_keys(ConfigFormat left_format, std::string_view left,
                                                 ConfigFormat right_format, std::string_view right, bool is_secret,
                                                 const Deadline& deadline = {}, std::string_view mask = "",
                                                 const KeyMatching::NameNormalizer& naming = {});

// Replaces both releases with shorter copies that have the same diff, if possible. Counts as revealing them. Either may
// be null.
void strip_common_sections(const RequestContext& ctx, ReleasePtr& left, ReleasePtr& right);

// Compares the configs that the caller may read. Fails with not_found if an environment or application does not exist,
// or if a cluster or config exists on neither side. Fails with invalid_argument if the scopes are of different kinds.
Task<Result<CompareResponse>> compare_scopes(ServiceContext& services, const RequestContext& ctx,
                                             contract::CompareRequest request);

}  // namespace cc::service
