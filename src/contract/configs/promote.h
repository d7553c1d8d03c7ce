// The promotion of configs from one environment to another, as drafts.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "contract/changes/changes.h"
#include "contract/configs/publish_response.h"

namespace cc::contract {

// The change that gets the promoted drafts of an application, in addition to `edits`.
struct PromotionChange {
  std::string application{};  // empty: each application that has no entry of its own
  ChangeNumber number = 0;    // 0: a new one
  std::optional<Revision> if_match{};
  std::optional<std::string> title{}, description{};
  std::vector<EditRequest> edits{};
  std::optional<std::vector<std::string>> reviewers{};
};
RecordDescriptor describe(TypeTag<PromotionChange>);

struct PromotionRequest {
  // see PromotionRules::overrides
  using ValueOverrides = std::map<std::string, std::optional<std::string>, std::less<>>;

  std::string from, to;
  std::vector<std::string> configs{};  // empty: all
  std::vector<std::string> keys{};     // patterns (documents/keys/key_patterns.h); empty: all keys of each config
  // See PromotionRules; like `values`, optionally as CONFIG:KEY.
  std::vector<std::string> overwrite_keys{}, keep_keys{};
  ValueOverrides values{};
  bool dry_run = false;  // the service uses RequestContext::dry_run instead
  bool takes_conflicts = false, force = false, with_diff = false;
  std::vector<PromotionChange> changes{};
  std::string fingerprint{};
  bool as_files = false;
};
RecordDescriptor describe(TypeTag<PromotionRequest>);

enum class PromotionOutcome {
  created,
  keys_changed,  // at least one key differs
  text_changed,  // the same keys and values, but other comments or layout
  unchanged,
  hidden,       // secret, and the caller may not see it: it is not promoted
  target_only,  // only the target has this config: it stays unchanged
};
std::string_view to_string(PromotionOutcome outcome) noexcept;
const Codec& get_codec(TypeTag<PromotionOutcome>);

// Why a key gets the value of the source, or does not.
enum class PromotionReason {
  changed_in_source,
  differs,  // there is no base: taken if only the source has the key, and a conflict if both do
  chosen,   // taken, set or kept at the user's request
  unchanged_in_source,
  environment_specific,
  names_source,  // the value in the source has the name of its environment
  changed_in_both,
  base_lost,  // a conflict, because the base cannot be read
  undecided,  // depends on how the conflicts are decided
  only_in_target,
  in_draft,  // the caller's draft already has this value
};
std::string_view to_string(PromotionReason reason) noexcept;
const Codec& get_codec(TypeTag<PromotionReason>);

struct PromotedKey {
  std::string key;
  std::optional<std::string> before, after;  // absent: there is no such key
  std::string item_name{};                   // this and the next member are as in KeyDiff
  bool moved = false;
  PromotionReason reason = PromotionReason::differs;
};
RecordDescriptor describe(TypeTag<PromotedKey>);

struct PromotionConflict {
  std::string key;
  PromotionReason reason = PromotionReason::changed_in_both;
  std::vector<PromotedKey> values{};
};
RecordDescriptor describe(TypeTag<PromotionConflict>);

struct PromotionTargetDraft {
  std::string author;
  Revision revision = 0;
  Timestamp time{};
};
RecordDescriptor describe(TypeTag<PromotionTargetDraft>);

struct PromotedConfig {
  ConfigAddress source_address, address;
  PromotionOutcome result = PromotionOutcome::unchanged;
  std::optional<ReleaseNumber> source_release{}, target_release{};  // the published releases
  std::optional<ReleaseNumber> base_release{};
  bool secret = false;
  std::vector<PromotedKey> keys{};
  // See TextPromotionResult; clients get `missing` in the PromotionResponse.
  std::vector<std::string> retained_keys{}, missing{};
  std::vector<PromotedKey> retained_values{};
  std::vector<PromotionConflict> conflicts{};
  std::optional<PromotionTargetDraft> draft{};
  std::string diff{};
  std::optional<ValidationFailure> problem{};
  std::vector<LintWarning> warnings{};
  // With PromotionRequest::as_files, for a config that has changes and is not secret.
  std::optional<std::string> content{};
  std::optional<ConfigFormat> format{};

  // Whether the promotion saves a draft of it.
  bool has_changes() const {
    return result == PromotionOutcome::created || result == PromotionOutcome::keys_changed ||
           result == PromotionOutcome::text_changed;
  }
};
RecordDescriptor describe(TypeTag<PromotedConfig>);

struct MissingPromotionValue {
  std::string config, key;
  std::string source_value{};
};
RecordDescriptor describe(TypeTag<MissingPromotionValue>);

struct PromotionResponse {
  bool saved = false;
  Revision revision = 0;
  std::vector<MissingPromotionValue> missing{};
  std::vector<PromotedConfig> configs{};  // by address in the target
  std::optional<Error> rejection{};
  std::vector<ChangeResponse> changes{};
  std::string fingerprint{};
};
RecordDescriptor describe(TypeTag<PromotionResponse>);

inline constexpr Operation<PromotionRequest, PromotionResponse> kPromoteConfigs{
    {.method = Method::post,
     .path = "/v1/promote",
     .id = "promote",
     .tag = "Drafts",
     .summary = "Copy configs or keys from one environment to another, as drafts",
     .description = "Nothing is published. The target gets what has changed in the source since the last published "
                    "promotion, on top of the caller's draft. At the first one, a key that both sides have with "
                    "different values is a conflict. Environment-specific keys (addresses, credentials, secrets, and "
                    "`/v1/environment-keys`) keep the values of the target. If the target has no value for one, it "
                    "must be given: 400 with `details.missing`, as in the response of a dry run. Conflicts must be "
                    "decided with `take`, `keep` or `values`: 400 with `details.conflicts`. All drafts are saved in "
                    "one commit, or none. 412 if another user has a draft there, unless `force` is set, and if "
                    "`fingerprint` is outdated.",
     .features = kAcceptsIdempotencyKey,
     .responses = {{{200, "The changes that were made, or would be made"}}},
     .extra_statuses = {404, 412}}};

}  // namespace cc::contract
