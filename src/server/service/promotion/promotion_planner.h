// Calculates the new content of each config in the target environment, the differences, and the reasons why a config
// cannot be promoted.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/async/deadline.h"
#include "base/result.h"
#include "documents/keys/key_patterns.h"
#include "documents/keys/parsed_config.h"
#include "documents/promote/promote_text.h"
#include "server/service/history/history_source.h"
#include "server/service/promotion/promote.h"
#include "server/service/promotion/promotion_selection.h"
#include "store/encryption/keyring.h"
#include "store/state/queries/queries.h"

namespace cc::service {

// Loads the caller's own draft into job.draft, or clears that if it was discarded since it was listed. Blocks.
Result<> load_caller_draft(const RequestContext& ctx, const state::Queries& queries, const encryption::Keyring* keyring,
                           PromotionJob& job);

// Loads job.bases, job.draft_bases and job.draft_origin. Call it after load_caller_draft(). Blocks.
Result<> load_promotion_bases(const HistorySource& history, PromotionJob& job);

// Plans one promotion. It blocks, so use it on a worker. Not thread-safe. The constructor's arguments must outlive it.
class PromotionPlanner {
 public:
  PromotionPlanner(const RequestContext& ctx, const PromotionRequest& request, const encryption::Keyring* keyring,
                   const Deadline& deadline)
      : ctx_(ctx), request_(request), selected_keys_(request.keys), keyring_(keyring), deadline_(deadline) {}

  // Sets the patterns of environment-specific keys for the following jobs: each application has its own.
  void set_environment_specific_key_patterns(const std::vector<std::string>& patterns) {
    environment_keys_ = KeyPatterns(patterns);
  }
  // Adds the job's config to `result`. Fails with timeout after the deadline.
  Result<> plan(const PromotionJob& job, PromotionResult& result);
  // Call after all jobs. Fails with not_found if a key or value in the request matched no config.
  Result<> check_all_keys_matched() const;

 private:
  // The content of the target that receives the keys.
  struct TargetText {
    std::optional<std::string> content;
    ConfigFormat format = ConfigFormat::text;
    ReleaseNumber base_release = 0;
    bool is_draft = false;
    std::vector<PromotionJob::Base> bases{};  // the promotions that `content` has
  };

  // Whether the config has one of the selected keys, in the source or in the target.
  bool has_selected_key(const Release& source, const ReleasePtr& target);
  // Returns the caller's draft with what has been published since, or nullopt if these cannot be merged.
  std::optional<std::string> rebase_draft(const PromotionJob& job, const ReleasePtr& target) const;
  Result<TargetText> load_target_text(const PromotionJob& job, const ReleasePtr& target) const;
  // Returns nullopt if the user has omitted the config.
  Result<std::optional<PlannedPromotionWrite>> plan_text(const PromotionJob& job, const Release& source,
                                                         const ReleasePtr& target, bool hide_values,
                                                         PromotedConfig& config, PromotionResult& promotion);
  // For a config that is new in the target, or has another format there. To replace that needs a decision.
  Result<TextPromotionResult> plan_whole_text(const Release& source, std::string_view content,
                                              const TargetText& target_text, const PromotionRules& rules) const;
  // Tells the rows that come from the caller's draft from those that the promotion adds.
  Result<> mark_rows_of_draft(const TargetText& draft, const PlannedPromotionWrite& planned,
                              PromotedConfig& config) const;
  // Returns the source as the target has last taken it into account, or nullopt if that cannot be read. Encrypted
  // values that `source_content` also has get the same text, unless that is null.
  std::optional<std::string> load_base_text(const PromotionJob& job, const TargetText& target_text,
                                            const std::string* source_content) const;
  PromotionRules make_rules(const PromotionJob& job, bool is_secret, bool hide_values) const;
  void mark_rules_used(const ConfigAddress& address, const TextPromotionResult& promoted);
  // With different formats, no content of the target can be kept.
  Result<> check_format_change(const Release& source, const TargetText& target_text, const PromotionRules& rules) const;
  Result<> compare_with_target(const ReleasePtr& target, const PlannedPromotionWrite& planned,
                               PromotedConfig& config) const;

  const RequestContext& ctx_;
  const PromotionRequest& request_;
  KeyPatterns environment_keys_, selected_keys_;
  const encryption::Keyring* keyring_;
  const Deadline& deadline_;
  mutable ParseCache parsed_;                    // the texts of the current job
  std::set<std::size_t> matched_keys_;           // indexes of the request's keys that were found
  std::set<std::string> used_values_;            // names of its values that were used
  std::set<std::string> matched_keep_patterns_;  // the patterns in its `keep_keys` that matched a key
  bool has_hidden_configs_ = false;              // a config was left out, because the caller may not see it
};

}  // namespace cc::service
