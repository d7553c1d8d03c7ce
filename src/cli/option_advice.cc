#include "cli/option_advice.h"

#include <algorithm>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/json.hpp>

#include "cli/errors.h"
#include "model/errors.h"

namespace cc::cli {
namespace {

struct OptionAdvice {
  LocalizedMessage advice;
  std::vector<std::string_view> reasons;  // as in the API: this layer may not include the server's headers
};

std::vector<OptionAdvice> option_advice_table() {
  return {
      {errors::AddChangeRequestOption{}, {"review_required", "propose_instead_advice"}},
      {errors::AddEmergencyOption{},
       {"review_required", "environment_frozen", "mapping_needs_emergency", "empty_cluster_needs_approvals",
        "cannot_delete_last_config", "rollout_keeps_its_steps", "gray_reaches_too_many", "gray_reach_unknown",
        "redirection_skips_steps", "redirection_unknown", "rollback_uncovers_untested"}},
      {errors::AddExcludeOption{}, {"import_overwrites_local_changes"}},
      {errors::AddForceOption{},
       {"import_mixes_sources", "import_overwrites_local_changes", "import_changed_since_export", "import_files_blank",
        "pipeline_undoes_changes", "access_key_undoes_rollback", "promotion_would_replace_draft",
        "promotion_own_draft_invalid", "promotion_own_draft_outdated", "rollback_with_force",
        "encrypted_value_replaced_by_plain", "key_encrypted_in_variant"}},
      {errors::AddOldPasswordsOption{}, {"rollback_cannot_keep_passwords", "rollback_only_passwords"}},
      {errors::AddSecretOption{}, {"variant_becomes_secret"}},
      {errors::AddGuardTokenOptions{}, {"guard_token_required"}},
      {errors::AddNameOption{}, {"import_mixes_sources"}},
      {errors::AddEmptyOption{}, {"empty_content_replaces_version", "empty_content_replaces_draft"}},
      {errors::AddWithConfigsOption{}, {"delete_with_configs_advice"}},
      {errors::AddValueOptions{}, {"promotion_values_missing"}},
      {errors::AddConflictOptions{}, {"promotion_has_conflicts"}},
  };
}

// The member "reason" of the advice with this reason; null if the error has no such advice.
boost::json::value* find_advice(Error& error, std::string_view reason) {
  boost::json::value* const advice_list = error.values.if_contains("advice");
  if (advice_list == nullptr || !advice_list->is_array()) return nullptr;
  for (boost::json::value& advice : advice_list->get_array()) {
    boost::json::value* const advice_reason = advice.is_object() ? advice.get_object().if_contains("reason") : nullptr;
    if (advice_reason != nullptr && *advice_reason == boost::json::string(reason)) return advice_reason;
  }
  return nullptr;
}

}  // namespace

Error with_cli_flag_hint(Error error) {
  // This advice mentions a header, so it is replaced.
  if (boost::json::value* const reason = find_advice(error, errors::ChangeMayHaveBeenMade::kReason)) {
    *reason = errors::RepeatCommandWithKey::kReason;
    error.message = format_message(error, MessageLanguage::english);
  }
  const auto applies = [&](std::string_view reason) {
    return error.reason == reason || find_advice(error, reason) != nullptr;
  };
  for (const OptionAdvice& entry : option_advice_table()) {
    if (std::ranges::any_of(entry.reasons, applies) && !applies(entry.advice.reason))
      error = std::move(error).with_advice(entry.advice);
  }
  return error;
}

}  // namespace cc::cli
