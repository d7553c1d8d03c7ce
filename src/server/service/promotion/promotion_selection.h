// Selects the configs for a promotion: those of the source, and those with the same names in the target.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "model/types.h"
#include "server/service/checks/content_policy.h"
#include "server/service/context.h"
#include "server/service/promotion/promote.h"
#include "store/state/queries/queries.h"
#include "store/view/config_view.h"

namespace cc::service {

// One config, before its content is read.
struct PromotionJob {
  ConfigAddress source_address, target_address;
  view::PackedReleasePtr source, target;  // published release; null: none
  bool can_reveal_source = false, can_reveal_target = false;
  ContentPolicy policy{};
  std::optional<Draft> draft{};  // the draft in the target; if it belongs to the caller, with decrypted content
  bool is_own_draft = false;

  bool is_secret_in_target() const { return policy.is_secret || (draft && draft->secret); }
};

// "staging", "staging/shop", "staging/shop/default" or a config key.
struct PromotionScope {
  ConfigAddress partial_address;  // empty application, cluster or name: all
  std::string prefix;             // prefix of the keys
};
Result<PromotionScope> parse_promotion_scope(const std::string& scope, const SizeLimits& limits);
// The key in the other environment.
std::string replace_environment(const std::string& environment, std::string_view address);

// The published configs whose keys begin with `prefix`, by key.
std::vector<view::PackedReleasePtr> list_published_configs(const ServiceContext& services, const std::string& prefix);

// Data of both environments from the state.
struct PromotionTargetState {
  std::vector<EnvironmentKeyPatterns> environment_keys;
  std::map<std::string, Draft> drafts;  // by key; without content
};
// not_found if an environment or application does not exist.
Result<PromotionTargetState> load_target_state(const state::Queries& queries, const PromotionScope& source_scope,
                                               const std::string& target_environment);

// By key in the target. not_found if the source has no matching config; exhausted if they are too large for one
// request.
Result<std::map<std::string, PromotionJob>> select_promotion_jobs(const ServiceContext& services,
                                                                  const RequestContext& ctx,
                                                                  const PromotionScope& source_scope,
                                                                  const PromotionRequest& request);

}  // namespace cc::service
