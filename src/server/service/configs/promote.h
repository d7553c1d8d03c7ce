// Promotes configs from one environment to another: calculates the new contents, and saves them as drafts. Publishes
// nothing.
//
// Secret configs and encrypted values are only promoted if the caller may see them in the source, because more users
// may be able to see them in the target. Values that are encrypted in the source are also encrypted in the target.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "documents/lint/problem.h"
#include "model/types.h"
#include "server/service/change_requests/change_requests.h"
#include "server/service/configs/compare.h"
#include "server/service/context.h"

namespace cc::service {

struct PromotionRequest {
  std::string from;                    // "staging/shop", "staging/shop/default" or a config key
  std::string to;                      // an environment
  std::vector<std::string> configs{};  // names of configs; empty: all
  std::vector<std::string> keys{};     // patterns (documents/keys/property_pattern.h); empty: all keys of each config
  std::map<std::string, std::optional<std::string>, std::less<>> values{};  // see PromotionRules::values
  bool force = false;                                                       // also replaces drafts of other users
  bool with_diff = false;
  // Opens or changes this change request with the promoted drafts, in addition to its own configs.
  std::optional<ChangeRequestChange> change_request{};
};

enum class Promoted {
  created,
  keys,  // in `keys`
  text,  // the same keys and values, or content without keys
  unchanged,
  hidden,       // secret, and the caller may not see it: it is not promoted
  target_only,  // only the target has this config: it stays unchanged
};
std::string_view to_string(Promoted promoted) noexcept;

struct PromotedConfig {
  ConfigKey from, key;
  Promoted result = Promoted::unchanged;
  std::optional<Version> from_version{}, version{};  // the published versions
  bool secret = false;
  std::vector<ComparedKey> keys{};             // left: the published value in the target
  std::vector<std::string> kept{}, missing{};  // see PromotedText
  std::optional<Draft> draft{};                // the existing draft in the target, without its content
  std::string diff{};                          // unified diff; "" for a secret config
  std::optional<Error> problem{};              // the reason why it cannot be published
  std::vector<lint::Problem> warnings{};
};

// The new content of a config in the target, for a draft or another command that publishes it later.
struct PlannedContent {
  ConfigKey key, from;
  Version from_version = 0;
  Format format = Format::text;
  std::string content;
  Version base = 0;  // the version in the target on which the content is based; 0: none
  bool secret = false;
  Revision draft = 0;  // revision of the existing draft; 0: none
};

struct Promotion {
  std::vector<PromotedConfig> configs{};   // by key in the target
  std::vector<PlannedContent> contents{};  // contents that change, and have all values
  Revision revision = 0;                   // of the commit; the newest revision if nothing was saved
  bool saved = false, repeated = false;
  std::uint64_t change_request = 0;  // the number of the opened or changed change request; 0: none
  std::optional<Error> refusal{};  // only of a dry run: the error of the promotion itself, which the caller can correct
};

// Calculates the result of a promotion. not_found if an environment, an application, a config or a key does not exist.
Task<Result<Promotion>> plan_promotion(Context& context, const Call& call, const PromotionRequest& request);
// The same, and saves drafts of all changes in one commit, or none. invalid_argument, with the keys in details
// {"missing":[{"config","key"}]}, if the target lacks values; conflict if another user has a draft. With Call::dry_run
// it saves nothing, and returns the promotion with these two errors as `refusal`.
//
// With PromotionRequest::change_request, no drafts are saved if the change request would be refused. Without any config
// in it, no change request is opened.
Task<Result<Promotion>> promote(Context& context, const Call& call, PromotionRequest request);

}  // namespace cc::service
