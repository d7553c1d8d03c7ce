// Selects the configs for a promotion: those of the source, and those with the same names in the target.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "model/types.h"
#include "server/service/context.h"
#include "server/service/promotion/promote.h"
#include "store/state/queries/queries.h"
#include "store/view/config_view.h"

namespace cc::service {

// One config to promote, before its content is read.
struct PromotionJob {
  ConfigAddress source_address, target_address;
  view::PackedReleasePtr source, target;  // the published releases; either may be null
  bool can_reveal_source = false, can_reveal_target = false;
  bool is_target_secret = false;
  std::optional<Draft> draft{};  // the draft in the target; if it belongs to the caller, with decrypted content
  bool is_own_draft = false;
  struct Base : state::PromotionBase {
    ReleasePtr release{};  // null if it was purged, or the caller may not read it
  };
  std::vector<Base> bases{};        // of `target`, as in Queries::list_promotion_bases()
  std::vector<Base> draft_bases{};  // the promotions that the caller's draft has in addition
  ReleasePtr draft_origin{};        // the release that the caller's draft is based on, if that is not `target`

  bool is_secret_in_target() const { return is_target_secret || (draft && draft->secret); }
};

// The parsed form of "staging", "staging/shop", "staging/shop/default" or a config address.
struct PromotionScope {
  ConfigAddress partial_address;  // an empty application, cluster or name matches all
  std::string prefix;             // the common prefix of the addresses
};
Result<PromotionScope> parse_promotion_scope(const std::string& scope);
std::string replace_environment(const std::string& environment, std::string_view address);

// The inputs of a promotion that are not in the view.
struct PromotionTargetState {
  std::vector<EnvironmentSpecificKeyPatterns> environment_key_patterns;
  std::map<std::string, Draft> drafts;  // by address; without content
};
// Fails with not_found if an environment or application does not exist. Blocks.
Result<PromotionTargetState> load_target_state(const state::Queries& queries, const PromotionScope& source_scope,
                                               const std::string& target_environment);

// Returns the jobs by target address. Fails with not_found if the source has no matching config, and with exhausted if
// their total size exceeds the transfer limit.
Result<std::map<std::string, PromotionJob>> select_promotion_jobs(const ServiceContext& services,
                                                                  const RequestContext& ctx,
                                                                  const PromotionScope& source_scope,
                                                                  const PromotionRequest& request);

}  // namespace cc::service
