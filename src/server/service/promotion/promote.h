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
#include "server/service/change_requests/change_requests.h"
#include "server/service/configs/compare.h"
#include "server/service/context.h"

namespace cc::service {

using contract::PromotedConfig;
using contract::PromotionOutcome;
using contract::PromotionRequest;

// The new content of a config in the target, for a draft or another command that publishes it later.
struct PlannedContent {
  ConfigAddress target, source;
  ReleaseNumber source_release = 0;
  Format format = Format::text;
  std::string content;
  ReleaseNumber base_release = 0;  // the version in the target on which the content is based; 0: none
  bool is_secret = false;
  Revision draft_revision = 0;  // revision of the existing draft; 0: none
};

struct PromotionResult : contract::PromotionResponse {
  std::vector<PlannedContent> contents{};  // contents that change, and have all values
  bool replayed = false;
};

// Calculates the result of a promotion. not_found if an environment, an application, a config or a key does not exist.
Task<Result<PromotionResult>> plan_promotion(ServiceContext& services, const RequestContext& ctx,
                                             const PromotionRequest& request);
// The same, and saves drafts of all changes in one commit, or none. invalid_argument, with the keys in details
// {"missing":[{"config","key"}]}, if the target lacks values; conflict if another user has a draft. With
// RequestContext::dry_run it saves nothing, and returns the promotion with these two errors as `refusal`.
//
// With PromotionRequest::change_request, no drafts are saved if the change request would be refused. Without any config
// in it, no change request is opened.
Task<Result<PromotionResult>> promote_configs(ServiceContext& services, const RequestContext& ctx,
                                              PromotionRequest request);

}  // namespace cc::service
