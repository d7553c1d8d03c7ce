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
#include "documents/keys/promote_text.h"
#include "documents/keys/property_pattern.h"
#include "server/service/configs/promote.h"
#include "server/service/configs/promotion_selection.h"
#include "store/sealing/keyring.h"
#include "store/state/queries/queries.h"

namespace cc::service {

// Reads the content of the draft, which belongs to the caller. It may have been discarded since it was listed.
Result<> read_own_draft(const Call& call, const state::Queries& queries, const sealing::Keyring* keyring,
                        PromotionJob& job);

// Blocks; any thread. The arguments must outlive it.
class PromotionPlanner {
 public:
  PromotionPlanner(const Call& call, const PromotionRequest& request, const sealing::Keyring* keyring,
                   const Limits& limits, const Deadline& until)
      : call_(call), request_(request), chosen_(request.keys), keyring_(keyring), limits_(limits), until_(until) {}

  // Sets the patterns of environment-specific keys for the following jobs: each application has its own.
  void use_patterns(const std::vector<std::string>& patterns) { stays_ = PropertyPatterns(patterns); }
  // Adds the config to the promotion. Returns timeout after the deadline.
  Result<> plan(const PromotionJob& job, Promotion& promotion);
  // Must be called after all jobs. Returns not_found if no config has a key or a value of the request.
  Result<> check_all_found() const;

 private:
  // The content of the target that receives the keys.
  struct TargetText {
    std::optional<std::string> content;
    Format format = Format::text;
    Version base = 0;
  };

  // Whether the config has one of the selected keys, in the source or in the target.
  bool has_chosen(const Release& source, const ReleasePtr& target);
  Result<TargetText> text_of_target(const PromotionJob& job, const ReleasePtr& target) const;
  // nullopt if the user has omitted the config.
  Result<std::optional<PlannedContent>> plan_text(const PromotionJob& job, const Release& source,
                                                  const ReleasePtr& target, bool hides_values, PromotedConfig& config,
                                                  Promotion& promotion);
  PromotionRules rules_for(const PromotionJob& job, bool is_secret, bool hides_values) const;
  void note_used(const ConfigKey& key, const PromotedText& promoted);
  // With different formats, no content of the target can be kept.
  Result<> check_other_format(const Release& source, const TargetText& there, const PromotionRules& rules) const;
  Result<> compare_with_target(const ReleasePtr& target, const PlannedContent& planned, PromotedConfig& config) const;

  const Call& call_;
  const PromotionRequest& request_;
  PropertyPatterns stays_, chosen_;
  const sealing::Keyring* keyring_;
  const Limits& limits_;
  const Deadline& until_;
  std::set<std::size_t> found_;  // indexes of the request's keys that were found
  std::set<std::string> given_;  // names of its values that were used
  std::set<std::string> kept_;   // its patterns of `keep` that have selected a key
  bool has_hidden_ = false;      // a config was left out, because the caller may not see it
};

}  // namespace cc::service
