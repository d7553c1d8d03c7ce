// Promotes configs from one environment to another: calculates the new contents, and saves them as drafts. Publishes
// nothing.
//
// Secret configs and encrypted values are only promoted if the caller may see them in the source, because more users
// may be able to see them in the target. Values that are encrypted in the source are also encrypted in the target.
#pragma once

#include <string>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "contract/configs/promote.h"
#include "model/types.h"
#include "server/service/configs/compare.h"
#include "server/service/context.h"
#include "server/service/writes/proposed_edit.h"

namespace cc::service {

using contract::PromotedConfig;
using contract::PromotionOutcome;
using contract::PromotionRequest;

// The new content of a config in the target, for a draft or another command that publishes it later.
struct PlannedPromotionWrite {
  ProposedEdit edit;  // Its base is the release of the target, or 0.
  ConfigAddress source_address;
  ReleaseNumber source_release = 0;
  Revision draft_revision = 0;  // the revision of the existing draft, or 0
  bool extends_draft = false;

  const NewContent& content() const { return std::get<NewContent>(edit.source); }
  bool is_secret() const { return edit.secret.value_or(false); }
};

struct PromotionResult : contract::PromotionResponse {
  std::vector<PlannedPromotionWrite> planned_writes{};  // the changed contents that have no missing values or conflicts
  std::vector<PlannedPromotionWrite> unchanged{};       // the configs that only get a new base; without contents
  bool replayed = false;
};

// Computes a promotion without checking or saving its contents. Fails with not_found if an environment, application,
// config or key does not exist.
Task<Result<PromotionResult>> plan_promotion(ServiceContext& services, const RequestContext& ctx,
                                             const PromotionRequest& request);
// Plans a promotion and atomically saves all changes as drafts. Fails with invalid_argument and the details
// {"missing":[{"config","key"}]} if the target is missing values, likewise with "conflicts", and with conflict if
// another user has a draft. A dry run saves nothing, and returns these errors in `rejection`.
//
// PromotionRequest::changes are checked before any draft is saved, and then opened in a commit for each application.
Task<Result<PromotionResult>> promote_configs(ServiceContext& services, const RequestContext& ctx,
                                              PromotionRequest request);

}  // namespace cc::service
