// The promotion of configs from one environment to another, as drafts.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "contract/change_requests/change_requests.h"
#include "contract/configs/published.h"

namespace cc::contract {

// The change request that gets the promoted drafts, in addition to the configs of `edit`.
struct ChangeRequestOfPromotion {
  std::uint64_t number = 0;  // 0: a new one
  std::optional<Revision> if_match{};
  ChangeRequestEdit edit{};
};
Record describe(Of<ChangeRequestOfPromotion>);

struct PromotionRequest {
  using Values = std::map<std::string, std::optional<std::string>, std::less<>>;  // see PromotionRules::values

  std::string from, to;
  std::vector<std::string> configs{};  // empty: all
  std::vector<std::string> keys{};     // patterns (documents/keys/property_pattern.h); empty: all keys of each config
  std::vector<std::string> take{}, keep{};  // see PromotionRules; like `values`, optionally as CONFIG:KEY
  Values values{};
  bool dry_run = false;  // the service follows Call::dry_run
  bool force = false, with_diff = false;
  std::optional<ChangeRequestOfPromotion> change_request{};
  std::string fingerprint{};
};
Record describe(Of<PromotionRequest>);

enum class Promoted {
  created,
  keys,  // in `keys`
  text,  // the same keys and values, but other comments or layout
  unchanged,
  hidden,       // secret, and the caller may not see it: it is not promoted
  target_only,  // only the target has this config: it stays unchanged
};
std::string_view to_string(Promoted promoted) noexcept;
const Type& type_of(Of<Promoted>);

// A release of the target that is later than the last change of the same thing in the source.
struct ChangeInTarget {
  Version version = 0;
  std::string author;
  Wall time{};
  bool emergency = false;
};
Record describe(Of<ChangeInTarget>);

struct PromotedKey {
  std::string key;
  std::optional<std::string> before, after;  // absent: there is no such key
  std::string item{};                        // these two as in ComparedKey
  bool moved = false;
  std::optional<ChangeInTarget> changed_in_target{};
};
Record describe(Of<PromotedKey>);

struct DraftInTarget {
  std::string author;
  Revision revision = 0;
  Wall time{};
};
Record describe(Of<DraftInTarget>);

struct PromotedConfig {
  ConfigKey from, key;
  Promoted result = Promoted::unchanged;
  std::optional<Version> from_version{}, version{};  // the published versions
  bool secret = false;
  std::vector<PromotedKey> keys{};
  std::vector<std::string> kept{}, missing{};  // see PromotedText; clients get `missing` in the Promotion
  std::vector<PromotedKey> kept_values{};
  std::optional<ChangeInTarget> changed_in_target{};
  std::optional<DraftInTarget> draft{};
  std::string diff{};
  std::optional<Invalid> problem{};
  std::vector<Warning> warnings{};

  // Whether the promotion saves a draft of it.
  bool changes() const { return result == Promoted::created || result == Promoted::keys || result == Promoted::text; }
};
Record describe(Of<PromotedConfig>);

struct MissingValue {
  std::string config, key;
  std::string in_source{};
};
Record describe(Of<MissingValue>);

struct Promotion {
  bool saved = false;
  Revision revision = 0;
  std::vector<MissingValue> missing{};
  std::vector<PromotedConfig> configs{};  // by key in the target
  std::optional<Error> refusal{};
  std::optional<ShownChangeRequest> change_request{};
  std::string fingerprint{};
};
Record describe(Of<Promotion>);

inline constexpr Operation<PromotionRequest, Promotion> kPromote{
    {.method = Method::post,
     .path = "/v1/promote",
     .id = "promote",
     .tag = "Drafts",
     .summary = "Copy configs or keys from one environment to another, as drafts",
     .description = "Nothing is published. Environment-specific keys (addresses, credentials, secrets, and "
                    "`/v1/environment-keys`) keep the values of the "
                    "target. If the target has no value for one, it must be given: 400 with `details.missing`, as in "
                    "the response of a dry run. All drafts are saved in one commit, or none. 412 if another user has a "
                    "draft there, unless `force` is set, and if `fingerprint` is outdated.",
     .accepts = kIdempotencyKey,
     .successes = {{{200, "The changes that were made, or would be made"}}},
     .further_errors = {404, 412}}};

}  // namespace cc::contract
