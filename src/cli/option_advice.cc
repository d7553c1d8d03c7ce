#include "cli/option_advice.h"

#include <algorithm>
#include <array>
#include <optional>
#include <string_view>
#include <utility>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>

#include "base/text/text.h"
#include "cli/errors.h"
#include "model/errors.h"

// Reasons are written as in the API, because this layer may not include the server's headers.
namespace cc::cli {
namespace {

// The sentences that replace those whose own advice gives way to another.
constexpr std::array kSentencesWithoutAdvice = {
    errors::CliUserMissingPermission::kReason,
    errors::CliUserMissingPermissionInScope::kReason,
    errors::CliReviewRequired::kReason,
    errors::CliEnvironmentFrozen::kReason,
    errors::CliLoginRequired::kReason,
    errors::CliLoginRequiredForLargeBody::kReason,
    errors::CliNotLoggedIn::kReason,
    errors::CliTokenInvalid::kReason,
    errors::CliCredentialNotAccepted::kReason,
    errors::CliServerConnectionFailed::kReason,
    errors::CliServerResponseTimedOut::kReason,
    errors::CliProxyWithoutServer::kReason,
    errors::CliImportMixesSources::kReason,
    errors::CliImportOverwritesLocalChanges::kReason,
    errors::CliImportChangedSinceExport::kReason,
    errors::CliImportFilesBlank::kReason,
    errors::CliPipelineUndoesChanges::kReason,
};

// Error::with_advice() also appends details, such as further problems. These phrases are the ones that say what to do.
constexpr std::string_view kRemedyReasons =
    "ask_team_advice propose_instead_advice ask_publisher_advice encrypted_values_advice agent_set_variable_instead "
    "audit_of_own_applications advice_anonymous_read did_you_mean change_may_have_been_made";

// The options that carry out the advice at the end of a sentence. The command must have the first.
struct OptionsOfAdvice {
  std::string_view options, reasons;
};
constexpr std::array kOptionsOfAdvice = std::to_array<OptionsOfAdvice>({
    {.options = "--emergency TEXT",
     .reasons = "review_required mapping_needs_emergency empty_cluster_needs_approvals cannot_delete_last_config "
                "rollout_keeps_its_steps gray_reaches_too_many gray_reach_unknown redirection_skips_steps "
                "redirection_unknown"},
    {.options = "--force",
     .reasons = "promotion_would_replace_draft promotion_own_draft_invalid promotion_own_draft_outdated "
                "rollback_with_force encrypted_value_replaced_by_plain key_encrypted_in_variant"},
    {.options = "--old-passwords", .reasons = "rollback_cannot_keep_passwords rollback_only_passwords"},
    {.options = "--secret", .reasons = "variant_becomes_secret"},
    {.options = "--guard-token-file FILE, --no-guard-token", .reasons = "guard_token_required"},
    {.options = "--empty", .reasons = "empty_content_replaces_version empty_content_replaces_draft"},
    {.options = "--with-configs", .reasons = "delete_with_configs_advice"},
    {.options = "--set KEY=VALUE, --unset KEY, --take KEY", .reasons = "promotion_values_missing"},
    {.options = "--take KEY, --keep KEY, --set KEY=VALUE", .reasons = "promotion_has_conflicts"},
});

bool is_reason_among(std::string_view reason, std::string_view reasons) {
  return std::ranges::count(split(reasons, ' '), reason) != 0;
}

// Returns an empty text if there is no such string. An error from a server can have any structure.
std::string_view text_member(const boost::json::value& object, std::string_view name) {
  const boost::json::value* const member = object.is_object() ? object.get_object().if_contains(name) : nullptr;
  return member != nullptr && member->is_string() ? std::string_view(member->get_string()) : std::string_view();
}

// A message is an object {"reason","values"}: an error, a cause or a phrase.
bool is_message(const boost::json::value& value) {
  return !text_member(value, "reason").empty() && value.get_object().contains("values") &&
         value.at("values").is_object();
}

class AdviceChooser {
 public:
  explicit AdviceChooser(const AdviceContext& context) : context_(&context) {}

  // Rewords all messages in `value`.
  void reword(boost::json::value& value) const {
    if (value.is_array()) {
      for (boost::json::value& item : value.get_array())
        reword(item);
    }
    if (!is_message(value)) return;
    for (auto& member : value.at("values").get_object())
      reword(member.value());
    reword_message(value);
  }

 private:
  bool has_option(std::string_view name) const {
    return context_->command->get_option_no_throw(std::string(name)) != nullptr;
  }

  bool is_given(const std::string& name) const { return has_option(name) && context_->command->count(name) != 0; }

  void reword_message(boost::json::value& message) const {
    const std::string reason(text_member(message, "reason"));
    boost::json::object& values = message.at("values").get_object();
    boost::json::array appended;
    if (const auto* const list = values.if_contains("advice"); list != nullptr && list->is_array())
      appended = list->get_array();
    const std::optional<boost::json::value> remedy = take_last_remedy(appended);
    const std::optional<boost::json::value> advice = remedy ? remedy : find_own_advice(reason, message.at("values"));
    if (advice) {
      // The team's administrators are those whom the sentence itself says to ask.
      const bool keeps_own_advice = text_member(*advice, "reason") == errors::TeamAdministrators::kReason;
      if (!keeps_own_advice && std::ranges::count(kSentencesWithoutAdvice, "cli_" + reason) != 0)
        message.at("reason") = "cli_" + reason;
      if (text_member(*advice, "reason") == errors::RepeatCommandWithKey::kReason)
        erase_advice(appended, "nothing_was_changed");
      // Details that continue the sentence come first, and further lines last.
      const auto starts_line = [](const boost::json::value& item) {
        return item.is_string() && item.get_string().starts_with('\n');
      };
      appended.insert(std::ranges::find_if(appended, starts_line), *advice);
    } else if (const std::string_view options = find_options(reason); !options.empty()) {
      appended.insert(appended.begin(), MessageArg(errors::WithOptions{.options = options}).json());
    }
    if (!appended.empty() || values.contains("advice")) values["advice"] = std::move(appended);
  }

  static void erase_advice(boost::json::array& appended, std::string_view reasons) {
    const auto removed = std::ranges::remove_if(appended, [&](const boost::json::value& item) {
      return is_reason_among(text_member(item, "reason"), reasons);
    });
    appended.erase(removed.begin(), removed.end());
  }

  // Removes all remedies, and returns the last one that works here: each was added by a layer that knew more.
  std::optional<boost::json::value> take_last_remedy(boost::json::array& appended) const {
    std::optional<boost::json::value> last;
    for (const boost::json::value& item : appended) {
      if (!is_message(item) || !is_reason_among(text_member(item, "reason"), kRemedyReasons)) continue;
      if (const auto reason = translate_remedy(text_member(item, "reason")))
        last = boost::json::object{{"reason", *reason}, {"values", item.at("values")}};
    }
    erase_advice(appended, kRemedyReasons);
    return last;
  }

  // Returns the phrase that says the same for this command, or nullopt if the remedy does not work for it.
  std::optional<std::string_view> translate_remedy(std::string_view reason) const {
    if (reason == errors::ChangeMayHaveBeenMade::kReason) return errors::RepeatCommandWithKey::kReason;
    if (reason == "ask_team_advice") return errors::TeamAdministrators::kReason;
    if (reason == "ask_publisher_advice") return errors::AskForApproval::kReason;
    if (reason == "propose_instead_advice" && has_option("--change-request"))
      return errors::AddChangeRequestOption::kReason;
    if (reason != "encrypted_values_advice") return reason;
    // A whole config can be edited with its values encrypted. Whoever asks for a value needs the permission.
    if (has_option("--encrypted") && !is_given("key") && !is_given("--merged"))
      return errors::AddEncryptedOption::kReason;
    return std::nullopt;
  }

  // Returns what replaces the advice in the sentence of `reason`, if anything.
  std::optional<boost::json::value> find_own_advice(std::string_view reason, const boost::json::value& values) const {
    const auto advise = [](const MessageArg& phrase) { return std::optional(phrase.json()); };
    if (reason == "review_required" && has_option("--change-request")) return advise(errors::AddChangeRequestOption{});
    if (reason == "environment_frozen") {
      const bool can_bypass = has_option("--emergency") && context_->may_use_emergency &&
                              context_->may_use_emergency(text_member(values, "environment"));
      return can_bypass ? advise(errors::AddEmergencyOption{}) : advise(errors::PublishAfterFreeze{});
    }
    if (is_reason_among(reason,
                        "login_required login_required_for_large_body not_logged_in token_invalid "
                        "credential_not_accepted")) {
      if (context_->credential_source.empty()) return advise(errors::LogInWith{.command = context_->login_command()});
      return advise(errors::ReplaceCredential{.source = context_->credential_source});
    }
    if (const auto* const why = values.get_object().if_contains("why");
        why != nullptr && is_reason_among(text_member(*why, "reason"), "key_has_role key_has_role_in_several"))
      return advise(errors::AskForOtherKey{});
    if (reason == "server_connection_failed" && text_member(values, "url") == context_->unchosen_server_url())
      return advise(errors::ChooseServer{});
    if (reason == "import_mixes_sources" && has_option("--name"))
      return advise(errors::WithOptions{.options = "--name NAME"});
    if (!has_option("--force")) return std::nullopt;
    if (is_reason_among(reason, "import_mixes_sources import_files_blank access_key_undoes_rollback"))
      return advise(errors::AddForceOption{});
    if (is_reason_among(reason, "import_overwrites_local_changes pipeline_undoes_changes"))
      return advise(errors::CorrectFilesOrForce{});
    if (reason == "import_changed_since_export") return advise(errors::ExportAgainOrForce{});
    return std::nullopt;
  }

  std::string_view find_options(std::string_view reason) const {
    for (const auto& [options, reasons] : kOptionsOfAdvice) {
      if (is_reason_among(reason, reasons) && has_option(options.substr(0, options.find(' ')))) return options;
    }
    return {};
  }

  const AdviceContext* context_;
};

}  // namespace

Error with_one_advice(Error error, const AdviceContext& context) {
  const boost::json::value original = boost::json::object{{"reason", error.reason}, {"values", error.values}};
  boost::json::value message = original;
  AdviceChooser(context).reword(message);
  if (message == original) return error;
  Error reworded =
      error_from_fields(error.code, text_member(message, "reason"), message.at("values").get_object(), error.message);
  // If a newer server has sent what this program cannot render, its own words remain.
  reworded.message = format_message(reworded, MessageLanguage::english);
  reworded.details_json = std::move(error.details_json);
  return reworded;
}

}  // namespace cc::cli
