// Published configs.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "contract/configs/published.h"
#include "documents/keys/text_search.h"

namespace cc::contract {

inline constexpr std::string_view kConfigPath = "/v1/configs/{env}/{app}/{cluster}/{name...}";

// Parameters that drafts have, too.
template <auto pointer>
auto format_in_query() {
  return in_query<pointer>(
      "format", "The format of the body. Default: the config's format, or the one its name implies", R"("yaml")");
}
template <auto pointer>
auto empty_in_query() {
  return in_query<pointer>("empty", "true: the content can be blank, even if it replaces other content", "true");
}
template <auto pointer>
auto known_etag_header() {
  return in_header<pointer>(
      "If-None-Match", "The ETag that the client has; 304 if it is still current. Ignored with after.", R"("\"42\"")");
}
template <auto pointer>
auto last_event_header() {
  return in_header<pointer>("Last-Event-ID", "To continue an interrupted event stream: the revision of the last event",
                            "42");
}

// The first parts of keys. Empty: any.
struct KeyFilter {
  std::string environment{}, application{}, cluster{}, name_prefix{};
  bool operator==(const KeyFilter&) const = default;
};
Record describe(Of<KeyFilter>);

struct ConfigSearch {
  KeyFilter where{};
  std::string text{}, in{};
  PageRequest page{};
};
Record describe(Of<ConfigSearch>);

Record describe(Of<TextMatch>);

// A published config, without its content.
struct Config {
  std::string key, environment, application, cluster, name;
  Format format = Format::text;
  bool secret = false;
  Version version = 0;
  Revision revision = 0;
  std::uint64_t size = 0;
  std::string md5, sha256, author, comment;
  Wall time{};
  std::vector<TextMatch> matches;
};
Record describe(Of<Config>);
Record describe(Of<Page<Config>>);

inline constexpr Operation<ConfigSearch, Page<Config>> kListConfigs{
    {.path = "/v1/configs",
     .id = "listConfigs",
     .tag = "Configs",
     .summary = "List and search published configs",
     .accepts = kConsistency,
     .login = Login::unless_anonymous_read,
     .successes = {{{200, "The configs that the caller may read, by address"}}}}};

struct ConfigToRead {
  ConfigKey key;
  std::optional<Version> version{};
  std::string gray{};
  std::optional<Revision> after{};
  std::string wait{}, if_none_match{};
  Revision last_event = 0;
  std::string values{};  // empty, or kSealedValues
  std::string dictionary{}, dictionary_id{};
};
Record describe(Of<ConfigToRead>);
inline constexpr const char* kSealedValues = "sealed";

inline constexpr Success kConfigNotModified{
    304, "The client has the latest release, or no newer one was published in time",
    "ETag X-Config-Revision X-Config-Version X-Config-Missing X-Config-Deleted"};

inline constexpr Operation<ConfigToRead, Raw> kReadConfig{
    {.path = kConfigPath,
     .id = "readConfig",
     .tag = "Configs",
     .summary = "Read a config, or wait for its next change",
     .description = "With after and wait, the request is a long poll: it is answered immediately if the config, or its "
                    "deletion, is newer than the revision after; otherwise when this happens, or with 304 after the "
                    "time. These two parameters cannot be combined with version. An event stream contains a comment "
                    "line every 15 seconds, which keeps the connection alive.",
     .accepts = kConsistency,
     .login = Login::unless_anonymous_read,
     .successes = {{{.status = 200,
                     .description =
                         "The content exactly as it was published, in its own media type. With Accept: "
                         "text/event-stream: the latest release or deletion of the config, first the current one "
                         "unless the client has it, then each new one, as events named published and deleted. Releases "
                         "that were replaced before they could be sent are skipped.",
                     .headers = "ETag X-Config-Revision X-Config-Version X-Config-Format X-Config-Secret "
                                "X-Config-Masked X-Config-Md5 X-Config-Source X-Config-Gray X-Config-Forgotten",
                     .content = R"({"text/plain": {"schema": {"type": "string"}, "example": "pool:\n  size: 20\n"},
                       "*/*": {"schema": {}, "example": "pool:\n  size: 20\n"},
                       "text/event-stream": {"schema": {"type": "string"},
                         "example": "id: 42\nevent: published\ndata: {\"key\": \"prod/shop/default/a.yaml\", …}\n\n"}})"},
                    kConfigNotModified}},
     .further_errors = {404},
     .not_found = "ConfigNotFound"}};

inline constexpr Operation<ConfigToRead, Nothing> kReadConfigHead{
    {.method = Method::head,
     .path = kConfigPath,
     .id = "readConfigHead",
     .tag = "Configs",
     .summary = "Same as GET, without the content",
     .accepts = kConsistency,
     .login = Login::unless_anonymous_read,
     .successes = {{{200, "The config is published",
                     "ETag X-Config-Revision X-Config-Version X-Config-Format X-Config-Secret X-Config-Masked "
                     "X-Config-Md5 X-Config-Gray"},
                    kConfigNotModified}},
     .further_errors = {404},
     .not_found = "ConfigNotFound"}};

struct ConfigToPublish {
  ConfigKey key;
  std::string content{}, comment{};
  std::optional<Format> format{};
  std::optional<bool> secret{};
  std::optional<std::string> from{};  // kFromDraft
  std::optional<Revision> draft_revision{};
  bool may_be_empty = false, force = false;
  Precondition precondition{};
};
Record describe(Of<ConfigToPublish>);
inline constexpr const char* kFromDraft = "draft";

inline constexpr Operation<ConfigToPublish, Published> kPublishConfig{
    {.method = Method::put,
     .path = kConfigPath,
     .id = "publishConfig",
     .tag = "Configs",
     .summary = "Publish a config",
     .description = "Creates the application and the cluster if they do not exist; the environment must exist. The "
                    "response is sent when every thread of the node serves the new content.",
     .accepts = kChange | kPipeline | kEmergency,
     .body = R"({"description":
         "The content; it is stored unchanged. Empty with from=draft. Other content types are accepted, too.",
       "required": false, "content": {"application/octet-stream": {"schema": {"type": "string", "format": "binary"},
         "example": "pool:\n  size: 20\n"}}})",
     .successes = {{{200, "A new release of an existing config"}, {201, "The first release of a config"}, kRollingOut}},
     .further_errors = {404, 412}}};

struct ConfigToDelete {
  ConfigKey key;
  std::string comment{}, if_match{};
};
Record describe(Of<ConfigToDelete>);

inline constexpr Operation<ConfigToDelete, Deleted> kDeleteConfig{
    {.method = Method::delete_,
     .path = kConfigPath,
     .id = "deleteConfig",
     .tag = "Configs",
     .summary = "Delete a config",
     .accepts = kChange | kEmergency,
     .successes = {{{200, "The config was deleted; watchers are notified"}}},
     .further_errors = {404, 412}}};

// Has exactly one of content, draft_revision and remove.
struct ConfigWrite {
  ConfigKey key;
  std::optional<std::string> content{};
  std::optional<Revision> draft_revision{};
  std::optional<Format> format{};
  bool remove = false;
  std::optional<Revision> if_match{};
  std::optional<bool> may_be_empty{};
};
const Type& type_of(Of<ConfigWrite>);

// Each config at most once.
struct ConfigWrites {
  static constexpr std::size_t kMax = 1000;
  std::vector<ConfigWrite> configs;
  std::string comment{};
};
Record describe(Of<ConfigWrites>);

inline constexpr Operation<ConfigWrites, Committed> kWriteConfigs{
    {.method = Method::post,
     .path = "/v1/configs",
     .id = "writeConfigs",
     .tag = "Configs",
     .summary = "Publish and delete several configs in one commit, or none",
     .accepts = kChange | kPipeline | kEmergency,
     .successes = {{{200, "All changes were made in one commit; unchanged configs were skipped"}, kRollingOut}},
     .further_errors = {404, 412}}};

struct ConfigsToMerge {
  std::string environment, application, cluster;
  std::optional<std::string> profiles{}, configs{}, as{};
  bool resolve = false;
};
Record describe(Of<ConfigsToMerge>);

struct Merged {
  Revision revision = 0;
  bool secret = false;
  std::vector<std::string> sources{};
  Entries<std::string> keys{};
  std::optional<std::string> document{};
  std::vector<std::string> left_out{};
};
Record describe(Of<Merged>);

inline constexpr Operation<ConfigsToMerge, Merged> kReadMerged{
    {.path = "/v1/merged/{env}/{app}/{cluster}",
     .id = "readMerged",
     .tag = "Configs",
     .summary = "Read the configs of an application as one list of keys and values",
     .description = "As Spring Boot reads them: configs of a profile have priority over those without one, and configs "
                    "of the application over those of the shared application (security.shared_application). A config "
                    "that is missing in the cluster is taken from the cluster default. Lists are not merged: the first "
                    "source that has one provides all of it.",
     .accepts = kConsistency,
     .successes = {{{200, "The keys and values"}}}}};

struct ValueToSeal {
  std::string environment, application, value;
};
Record describe(Of<ValueToSeal>);

struct SealedValue {
  std::string sealed;
};
Record describe(Of<SealedValue>);

inline constexpr Operation<ValueToSeal, SealedValue> kSealValue{
    {.method = Method::post,
     .path = "/v1/seal/{env}/{app}",
     .id = "sealValue",
     .tag = "Configs",
     .summary = "Encrypt a single value for use in a config",
     .description = "The response is a text that represents the value in configs of this application and environment. "
                    "Readers with permission to see secret configs there get the config with the value; all others get "
                    "this text. Requires permission to save drafts there.",
     .if_behind = IfBehind::answer,
     .body = R"({"description": "The value, UTF-8 text of at most 16 KiB. Other content types are accepted, too.",
       "required": true, "content": {"application/octet-stream": {"schema": {"type": "string", "format": "binary"},
         "example": "correct horse"}}})",
     .successes = {{{200, "The text for the config"}}},
     .never = {504}}};

struct ValueToUnseal {
  std::string environment, application, sealed;
};
Record describe(Of<ValueToUnseal>);

struct UnsealedValue {
  std::string value;
};
Record describe(Of<UnsealedValue>);

inline constexpr Operation<ValueToUnseal, UnsealedValue> kUnsealValue{
    {.method = Method::post,
     .path = "/v1/unseal/{env}/{app}",
     .id = "unsealValue",
     .tag = "Configs",
     .summary = "Decrypt a single value of a config",
     .description = "Requires the permission reveal for this application and environment. It is audited.",
     .if_behind = IfBehind::answer,
     .successes = {{{200, "The value"}}},
     .never = {504}}};

}  // namespace cc::contract
