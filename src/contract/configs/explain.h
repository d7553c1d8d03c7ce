// Where a value comes from, and who changed it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "contract/common.h"

namespace cc::contract {

// The release that gave a key or a line its present content.
struct ChangeAttribution {
  // Set if that release was not found. The other members then say since when the content is known to be unchanged, and
  // name no author.
  std::string unknown_reason{};
  ReleaseNumber release_number = 0;
  Revision revision = 0;
  Timestamp time{};
  std::string author{}, draft_author{}, comment{};
  ChangeNumber change_number = 0;
  std::string emergency_reason{};
  std::optional<ReleaseNumber> rolled_back_from{};
  std::string source{};      // as in ReleaseInfo
  bool in_progress = false;  // The change is not published, and `release_number` is the base of its edit.
};
RecordDescriptor describe(TypeTag<ChangeAttribution>);

// The values of ChangeAttribution::unknown_reason.
inline constexpr const char* kUnknownReasonHistoryDeleted = "history_deleted";
inline constexpr const char* kUnknownReasonHistoryUnavailable = "history_unavailable";
inline constexpr const char* kUnknownReasonHistoryTooLong = "history_too_long";
inline constexpr const char* kUnknownReasonHistorySecret = "history_secret";

struct ExplainKeyRequest {
  std::string environment, application, cluster, key;
  std::optional<std::string> profiles{}, configs{};
  std::string apollo_namespace{}, data_center{};
  std::string instance{}, labels{}, ip{};
  bool reveal = false;
};
RecordDescriptor describe(TypeTag<ExplainKeyRequest>);

// A key in one config.
struct KeySource {
  std::string config;
  std::uint64_t line = 0;
  ReleaseNumber release_number = 0;
  ChangeNumber change_number = 0;  // Set only for the edit of a change in progress.
  std::optional<std::string> value{};
  bool secret = false;
  std::string overridden_by{};
};
RecordDescriptor describe(TypeTag<KeySource>);

// The values of KeySource::overridden_by.
inline constexpr const char* kOverriddenByPriority = "priority";
inline constexpr const char* kOverriddenByListReplacement = "list";
inline constexpr const char* kOverriddenByChange = "change";
inline constexpr const char* kOverriddenByCluster = "cluster";

struct UnreadableKeySource {
  std::string name, reason;
};
RecordDescriptor describe(TypeTag<UnreadableKeySource>);

// The values of UnreadableKeySource::reason.
inline constexpr const char* kUnreadableReasonSecret = "secret";
inline constexpr const char* kUnreadableReasonSharedApplication = "shared_application";
inline constexpr const char* kUnreadableReasonEncryptedDirective = "encrypted_directive";

struct InstanceSummary {
  std::string name, ip;
  Timestamp last_seen_at{};
};
RecordDescriptor describe(TypeTag<InstanceSummary>);

// A key in the configs of an application, and in those of the shared application.
struct KeyInheritance {
  std::string key;
  std::optional<KeySource> local{}, inherited{};
};
RecordDescriptor describe(TypeTag<KeyInheritance>);

struct ExplainKeyResponse {
  static constexpr std::size_t kMaxKeys = 5000;

  std::string key;
  std::optional<KeySource> source{};
  std::optional<ChangeAttribution> last_change{}, origin{};
  std::optional<std::string> previous_value{};
  std::vector<KeySource> overridden{};
  std::vector<std::string> configs{}, omitted_configs{};
  std::string proposed_declaration{};
  std::vector<UnreadableKeySource> unreadable_sources{};
  std::vector<std::string> similar_keys{};
  std::optional<InstanceSummary> instance{};
  std::vector<KeyInheritance> keys{};
  bool has_more_keys = false;
};
RecordDescriptor describe(TypeTag<ExplainKeyResponse>);

inline constexpr Operation<ExplainKeyRequest, ExplainKeyResponse> kExplainKey{
    {.path = "/v1/explain/{env}/{app}/{cluster}",
     .id = "explainKey",
     .tag = "Configs",
     .summary = "Show where the value of a key comes from, what it overrides, and who changed it",
     .description = "The configs are selected and merged as for clients: as for Spring Boot and /v1/merged, or with "
                    "namespace as for a client of Apollo. Placeholders are not replaced. The request does not count as "
                    "a read of an instance. Without key, it lists all keys, with the inherited values beside the "
                    "application's own.",
     .responses = {{{200, "The explanation, even if the key has no value"}}},
     .excluded_statuses = {404}}};

struct BlameRequest {
  ConfigAddress address;
  std::optional<ReleaseNumber> release_number{};
};
RecordDescriptor describe(TypeTag<BlameRequest>);

struct BlameHunk {
  std::uint64_t first_line = 0, line_count = 0, change_index = 0;
};
RecordDescriptor describe(TypeTag<BlameHunk>);

struct BlameResponse {
  ReleaseNumber release_number = 0;
  std::vector<ChangeAttribution> changes{};
  std::vector<BlameHunk> hunks{};
};
RecordDescriptor describe(TypeTag<BlameResponse>);

inline constexpr Operation<BlameRequest, BlameResponse> kBlameConfig{
    {.path = "/v1/blame/{env}/{app}/{cluster}/{name...}",
     .id = "blameConfig",
     .tag = "Releases",
     .summary = "Show who last changed each line of a config",
     .description = "A line with one value belongs to the release that changed this value: moving the line or editing "
                    "its comment does not count. Other lines are compared as text. A secret config requires the "
                    "permission reveal.",
     .responses = {{{200, "The releases, and their lines"}}}}};

}  // namespace cc::contract
