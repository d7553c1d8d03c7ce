// Published configs.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "contract/configs/publish_response.h"
#include "documents/search/text_search.h"

namespace cc::contract {

inline constexpr std::string_view kConfigRoute = "/v1/configs/{env}/{app}/{cluster}/{name...}";

// Parameters that drafts have, too.
template <auto pointer>
auto format_query_param() {
  return query_param<pointer>(
      "format", "The format of the body. Default: the config's format, or the one its name implies", R"("yaml")");
}
template <auto pointer>
auto allow_empty_query_param() {
  return query_param<pointer>("empty", "true: the content can be blank, even if it replaces other content", "true");
}
template <auto pointer>
auto if_none_match_header() {
  return header_param<pointer>(
      "If-None-Match", "The ETag that the client has; 304 if it is still current. Ignored with after.", R"("\"42\"")");
}
template <auto pointer>
auto last_event_id_header() {
  return header_param<pointer>("Last-Event-ID",
                               "To continue an interrupted event stream: the revision of the last event", "42");
}

// The leading parts of an address. Empty parts match everything.
struct AddressFilter {
  std::string environment{}, application{}, cluster{}, name_prefix{};
  bool operator==(const AddressFilter&) const = default;
};
RecordDescriptor describe(TypeTag<AddressFilter>);

struct ListConfigsRequest {
  AddressFilter filter{};
  std::string search_text{}, search_in{};
  PageRequest page{};
};
RecordDescriptor describe(TypeTag<ListConfigsRequest>);

RecordDescriptor describe(TypeTag<TextMatch>);

// A published config, without its content.
struct ConfigInfo {
  std::string address, environment, application, cluster, name;
  ConfigFormat format = ConfigFormat::text;
  bool secret = false;
  ReleaseNumber release_number = 0;
  Revision revision = 0;
  std::uint64_t size = 0;
  std::string md5, sha256, author, comment;
  Timestamp time{};
  std::vector<TextMatch> matches;
};
RecordDescriptor describe(TypeTag<ConfigInfo>);
RecordDescriptor describe(TypeTag<Page<ConfigInfo>>);

inline constexpr Operation<ListConfigsRequest, Page<ConfigInfo>> kListConfigs{
    {.path = "/v1/configs",
     .id = "listConfigs",
     .tag = "Configs",
     .summary = "List and search published configs",
     .auth = AuthPolicy::allow_anonymous_read,
     .responses = {{{200, "The configs that the caller may read, by address"}}}}};

struct ReadConfigRequest {
  ConfigAddress address;
  std::optional<ReleaseNumber> release_number{};
  std::optional<ChangeNumber> change_number{};  // 0 means the published release.
  std::optional<Revision> after_revision{};
  std::string wait_timeout{}, if_none_match{};
  Revision last_event_id = 0;
  std::string value_mode{};  // empty, kValueModeEncrypted or kValueModeDecrypted
  std::string compression_dictionary_hash{}, compression_dictionary_id{};
};
RecordDescriptor describe(TypeTag<ReadConfigRequest>);
inline constexpr const char* kValueModeEncrypted = "encrypted";
inline constexpr const char* kValueModeDecrypted = "decrypted";

inline constexpr ResponseSpec kConfigNotModifiedResponse{
    304, "The client has the latest release, or no newer one was published in time",
    "ETag X-Config-Revision X-Config-Release X-Config-Missing X-Config-Deleted"};

inline constexpr Operation<ReadConfigRequest, RawResponse> kReadConfig{
    {.path = kConfigRoute,
     .id = "readConfig",
     .tag = "Configs",
     .summary = "Read a config, or wait for its next change",
     .description = "With after and wait, the request is a long poll: it is answered immediately if the config, or its "
                    "deletion, is newer than the revision after; otherwise when this happens, or with 304 after the "
                    "time. These two parameters cannot be combined with release. An event stream contains a comment "
                    "line every 15 seconds, which keeps the connection alive.",
     .auth = AuthPolicy::allow_anonymous_read,
     .responses = {{{.status = 200,
                     .description =
                         "The content exactly as it was published, in its own media type. With Accept: "
                         "text/event-stream: the latest release or deletion of the config, first the current one "
                         "unless the client has it, then each new one, as events named published and deleted. Releases "
                         "that were replaced before they could be sent are skipped.",
                     .header_names = "ETag X-Config-Revision X-Config-Release X-Config-Format X-Config-Secret "
                                     "X-Config-Masked X-Config-Md5 X-Config-Source X-Config-Change X-Config-Forgotten",
                     .openapi_content =
                         R"({"text/plain": {"schema": {"type": "string"}, "example": "pool:\n  size: 20\n"},
                       "*/*": {"schema": {}, "example": "pool:\n  size: 20\n"},
                       "text/event-stream": {"schema": {"type": "string"},
                         "example": "id: 42\nevent: published\ndata: {\"address\": \"prod/shop/default/a.yaml\", …}\n\n"}})"},
                    kConfigNotModifiedResponse}},
     .not_found_response = "ConfigNotFound"}};

inline constexpr Operation<ReadConfigRequest, Empty> kHeadConfig{
    {.method = Method::head,
     .path = kConfigRoute,
     .id = "readConfigHead",
     .tag = "Configs",
     .summary = "Same as GET, without the content",
     .auth = AuthPolicy::allow_anonymous_read,
     .responses = {{{200, "The config is published",
                     "ETag X-Config-Revision X-Config-Release X-Config-Format X-Config-Secret X-Config-Masked "
                     "X-Config-Md5 X-Config-Change"},
                    kConfigNotModifiedResponse}},
     .not_found_response = "ConfigNotFound"}};

struct PublishConfigRequest {
  ConfigAddress address;
  std::string content{}, comment{};
  std::optional<ConfigFormat> format{};
  std::optional<bool> secret{};
  std::optional<std::string> content_source{};  // kContentSourceDraft
  std::optional<Revision> draft_revision{};
  std::optional<ReleaseNumber> base_release{};
  bool allow_empty = false, force = false;
  Precondition precondition{};
};
RecordDescriptor describe(TypeTag<PublishConfigRequest>);
// What `base_release` means wherever a request has a content.
inline constexpr std::string_view kBaseReleaseDescription =
    "The release that was edited; 0: there was none. What others have published since is merged in; 412 if they have "
    "changed the same keys. Without it, the content replaces whatever is published";
inline constexpr const char* kContentSourceDraft = "draft";

inline constexpr Operation<PublishConfigRequest, PublishResponse> kPublishConfig{
    {.method = Method::put,
     .path = kConfigRoute,
     .id = "publishConfig",
     .tag = "Configs",
     .summary = "Publish a config",
     .description = "Creates the application and the cluster if they do not exist; the environment must exist. The "
                    "response is sent when every thread of the node serves the new content.",
     .features = kMutation | kAcceptsPipelineHeader | kAcceptsEmergencyHeader,
     .openapi_request_body = R"({"description":
         "The content; it is stored unchanged. Empty with from=draft. Other content types are accepted, too.",
       "required": false, "content": {"application/octet-stream": {"schema": {"type": "string", "format": "binary"},
         "example": "pool:\n  size: 20\n"}}})",
     .responses = {{{200, "A new release of an existing config"},
                    {201, "The first release of a config"},
                    kChangeStartedResponse}}}};

struct DeleteConfigRequest {
  ConfigAddress address;
  std::string comment{}, if_match{};
};
RecordDescriptor describe(TypeTag<DeleteConfigRequest>);

inline constexpr Operation<DeleteConfigRequest, DeleteConfigResponse> kDeleteConfig{
    {.method = Method::delete_,
     .path = kConfigRoute,
     .id = "deleteConfig",
     .tag = "Configs",
     .summary = "Delete a config",
     .features = kMutation | kAcceptsEmergencyHeader,
     .responses = {{{200, "The config was deleted; watchers are notified"}, kChangeStartedResponse}}}};

// Has exactly one of content, draft_revision and remove.
struct ConfigWrite {
  ConfigAddress address;
  std::optional<std::string> content{};
  std::optional<Revision> draft_revision{};
  std::optional<ConfigFormat> format{};
  bool remove = false;
  std::optional<Revision> if_match{};
  std::optional<bool> allow_empty{};
  std::optional<ReleaseNumber> base_release{};
};
const Codec& get_codec(TypeTag<ConfigWrite>);

// Each config may appear only once.
struct WriteConfigsRequest {
  static constexpr std::size_t kMaxWrites = 1000;
  std::vector<ConfigWrite> configs;
  std::string comment{};
};
RecordDescriptor describe(TypeTag<WriteConfigsRequest>);

inline constexpr Operation<WriteConfigsRequest, CommitResponse> kWriteConfigs{
    {.method = Method::post,
     .path = "/v1/configs",
     .id = "writeConfigs",
     .tag = "Configs",
     .summary = "Publish and delete several configs in one commit, or none",
     .features = kMutation | kAcceptsPipelineHeader | kAcceptsEmergencyHeader,
     .responses = {{{200, "All changes were made in one commit; unchanged configs were skipped"},
                    kChangeStartedResponse}},
     .extra_statuses = {404, 412}}};

struct ReadMergedConfigRequest {
  std::string environment, application, cluster;
  std::optional<std::string> profiles{}, configs{}, output_format{};
  bool resolve_placeholders = false;
};
RecordDescriptor describe(TypeTag<ReadMergedConfigRequest>);

struct ReadMergedConfigResponse {
  Revision revision = 0;
  bool secret = false;
  std::vector<std::string> sources{};
  OrderedEntries<std::string> keys{};
  std::optional<std::string> document{};
  std::vector<std::string> omitted_configs{}, masked_configs{};
};
RecordDescriptor describe(TypeTag<ReadMergedConfigResponse>);

inline constexpr Operation<ReadMergedConfigRequest, ReadMergedConfigResponse> kReadMergedConfig{
    {.path = "/v1/merged/{env}/{app}/{cluster}",
     .id = "readMerged",
     .tag = "Configs",
     .summary = "Read the configs of an application as one list of keys and values",
     .description = "As Spring Boot reads them: configs of a profile have priority over those without one, and configs "
                    "of the application over those of the shared application (security.shared_application). A config "
                    "that is missing in the cluster is taken from the cluster default. Lists are not merged: the first "
                    "source that has one provides all of it.",
     .responses = {{{200, "The keys and values"}}},
     .excluded_statuses = {404}}};

struct EncryptValueRequest {
  std::string environment, application, value;
};
RecordDescriptor describe(TypeTag<EncryptValueRequest>);

struct EncryptValueResponse {
  std::string ciphertext;
};
RecordDescriptor describe(TypeTag<EncryptValueResponse>);

inline constexpr Operation<EncryptValueRequest, EncryptValueResponse> kEncryptValue{
    {.method = Method::post,
     .path = "/v1/encrypt/{env}/{app}",
     .id = "encryptValue",
     .tag = "Configs",
     .summary = "Encrypt a single value for use in a config",
     .description = "The response is a text that represents the value in configs of this application and environment. "
                    "Readers with permission to see secret configs there get the config with the value; all others get "
                    "this text. Requires permission to save drafts there.",
     .stale_policy = StaleNodePolicy::serve_stale,
     .openapi_request_body =
         R"({"description": "The value, UTF-8 text of at most 16 KiB. Other content types are accepted, too.",
       "required": true, "content": {"application/octet-stream": {"schema": {"type": "string", "format": "binary"},
         "example": "correct horse"}}})",
     .responses = {{{200, "The text for the config"}}},
     .excluded_statuses = {404, 504}}};

struct DecryptValueRequest {
  std::string environment, application, ciphertext;
};
RecordDescriptor describe(TypeTag<DecryptValueRequest>);

struct DecryptValueResponse {
  std::string value;
};
RecordDescriptor describe(TypeTag<DecryptValueResponse>);

inline constexpr Operation<DecryptValueRequest, DecryptValueResponse> kDecryptValue{
    {.method = Method::post,
     .path = "/v1/decrypt/{env}/{app}",
     .id = "decryptValue",
     .tag = "Configs",
     .summary = "Decrypt a single value of a config",
     .description = "Requires the permission reveal for this application and environment. It is audited.",
     .stale_policy = StaleNodePolicy::serve_stale,
     .responses = {{{200, "The value"}}},
     .excluded_statuses = {404, 504}}};

}  // namespace cc::contract
