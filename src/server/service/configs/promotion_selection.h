// Selects the configs for a promotion: those of the source, and those with the same names in the target.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "model/types.h"
#include "server/service/checks/lint_and_schema_policy.h"
#include "server/service/configs/promote.h"
#include "server/service/context.h"
#include "store/state/queries/queries.h"
#include "store/view/config_view.h"

namespace cc::service {

// One config, before its content is read.
struct PromotionJob {
  ConfigKey from, key;
  view::PackedPtr source, target;  // published release; null: none
  bool reveals_source = false, reveals_target = false;
  ContentPolicy policy{};
  std::optional<Draft> draft{};  // the draft in the target; if it belongs to the caller, with decrypted content
  bool is_own_draft = false;

  bool is_secret_in_target() const { return policy.secret || (draft && draft->secret); }
};

// "staging", "staging/shop", "staging/shop/default" or a config key.
struct PlaceToPromote {
  ConfigKey parts;     // empty application, cluster or name: all
  std::string prefix;  // prefix of the keys
};
Result<PlaceToPromote> parse_promoted(const std::string& place, const Limits& limits);
// The key in the other environment.
std::string key_in_environment(const std::string& environment, std::string_view key);

// The published configs whose keys begin with `prefix`, by key.
std::vector<view::PackedPtr> published_below(const Context& context, const std::string& prefix);

// Data of both environments from the state.
struct KnownOfTarget {
  std::vector<EnvironmentKeys> keys;
  std::map<std::string, Draft> drafts;  // by key; without content
};
// not_found if an environment or application does not exist.
Result<KnownOfTarget> look_up_target(const state::Queries& queries, const PlaceToPromote& from, const std::string& to);

// By key in the target. not_found if the source has no matching config; exhausted if they are too large for one
// request.
Result<std::map<std::string, PromotionJob>> jobs_for(const Context& context, const Call& call,
                                                     const PlaceToPromote& from, const PromotionRequest& request);

}  // namespace cc::service
