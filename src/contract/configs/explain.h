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
struct LastChange {
  // Not empty: that release was not found. The others then say since when the content is known to be unchanged, and
  // name no person.
  std::string unknown{};
  Version version = 0;
  Revision revision = 0;
  Wall time{};
  std::string author{}, draft_author{}, comment{};
  std::uint64_t change_request = 0;
  std::string emergency{};
  std::optional<Version> rolled_back_from{};
  std::string source{};  // as in ReleaseInfo
  std::string gray{};
};
Record describe(Of<LastChange>);

// The values of LastChange::unknown.
inline constexpr const char* kHistoryDeleted = "history_deleted";
inline constexpr const char* kHistoryUnavailable = "history_unavailable";
inline constexpr const char* kHistoryTooLong = "history_too_long";
inline constexpr const char* kHistorySecret = "history_secret";

struct KeyToExplain {
  std::string environment, application, cluster, key;
  std::optional<std::string> profiles{}, configs{};
  std::string apollo_namespace{}, data_center{};
  std::string instance{}, labels{}, address{};
  bool reveal = false;
};
Record describe(Of<KeyToExplain>);

// A key in one config.
struct KeySource {
  std::string config;
  std::uint64_t line = 0;
  Version version = 0;
  std::string gray{};
  std::optional<std::string> value{};
  bool secret = false;
  std::string overridden_by{};
};
Record describe(Of<KeySource>);

// The values of KeySource::overridden_by.
inline constexpr const char* kByPriority = "priority";
inline constexpr const char* kByList = "list";
inline constexpr const char* kByGrayRelease = "gray";
inline constexpr const char* kByCluster = "cluster";

struct UnreadSource {
  std::string name, reason;
};
Record describe(Of<UnreadSource>);

// The values of UnreadSource::reason.
inline constexpr const char* kUnreadSecret = "secret";
inline constexpr const char* kUnreadShared = "shared_application";
inline constexpr const char* kUnreadDirective = "sealed_directive";

struct ExplainedInstance {
  std::string name, address;
  Wall seen{};
};
Record describe(Of<ExplainedInstance>);

// A key in the configs of an application, and in those of the shared application.
struct ListedKey {
  std::string key;
  std::optional<KeySource> own{}, inherited{};
};
Record describe(Of<ListedKey>);

struct Explanation {
  static constexpr std::size_t kMaxKeys = 5000;

  std::string key;
  std::optional<KeySource> source{};
  std::optional<LastChange> changed{}, origin{};
  std::optional<std::string> previous{};
  std::vector<KeySource> overridden{};
  std::vector<std::string> configs{}, left_out{};
  std::vector<UnreadSource> unread{};
  std::vector<std::string> similar{};
  std::optional<ExplainedInstance> instance{};
  std::vector<ListedKey> keys{};
  bool has_more_keys = false;
};
Record describe(Of<Explanation>);

inline constexpr Operation<KeyToExplain, Explanation> kExplainKey{
    {.path = "/v1/explain/{env}/{app}/{cluster}",
     .id = "explainKey",
     .tag = "Configs",
     .summary = "Show where the value of a key comes from, what it overrides, and who changed it",
     .description = "The configs are selected and merged as for clients: as for Spring Boot and /v1/merged, or with "
                    "namespace as for a client of Apollo. Placeholders are not replaced. The request does not count as "
                    "a read of an instance. Without key, it lists all keys, with the inherited values beside the "
                    "application's own.",
     .accepts = kConsistency,
     .successes = {{{200, "The explanation, even if the key has no value"}}}}};

struct ConfigToBlame {
  ConfigKey key;
  std::optional<Version> version{};
};
Record describe(Of<ConfigToBlame>);

struct BlamedLines {
  std::uint64_t line = 0, count = 0, change = 0;
};
Record describe(Of<BlamedLines>);

struct Blame {
  Version version = 0;
  std::vector<LastChange> changes{};
  std::vector<BlamedLines> lines{};
};
Record describe(Of<Blame>);

inline constexpr Operation<ConfigToBlame, Blame> kBlameConfig{
    {.path = "/v1/blame/{env}/{app}/{cluster}/{name...}",
     .id = "blameConfig",
     .tag = "Releases",
     .summary = "Show who last changed each line of a config",
     .description = "A line with one value belongs to the release that changed this value: moving the line or editing "
                    "its comment does not count. Other lines are compared as text. A secret config requires the "
                    "permission reveal.",
     .accepts = kConsistency,
     .successes = {{{200, "The releases, and their lines"}}},
     .further_errors = {404}}};

}  // namespace cc::contract
