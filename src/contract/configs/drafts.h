// Drafts: content that clients do not see until it is published.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "contract/configs/configs.h"

namespace cc::contract {

inline constexpr std::string_view kDraftRoute = "/v1/drafts/{env}/{app}/{cluster}/{name...}";

RecordDescriptor describe(TypeTag<Draft>);

struct ListDraftsRequest {
  AddressFilter filter{};
  PageRequest page{};
};
RecordDescriptor describe(TypeTag<ListDraftsRequest>);

inline constexpr Operation<ListDraftsRequest, Page<Draft>> kListDrafts{
    {.path = "/v1/drafts",
     .id = "listDrafts",
     .tag = "Drafts",
     .summary = "List drafts",
     .responses = {{{200, "The drafts that the caller may read, by address"}}}}};

struct ReadDraftRequest {
  ConfigAddress address;
  std::string if_none_match{};
};
RecordDescriptor describe(TypeTag<ReadDraftRequest>);

inline constexpr std::string_view kDraftResponseHeaders =
    "ETag X-Config-Revision X-Config-Base-Release X-Config-Format X-Config-Secret X-Config-Masked X-Config-Md5";
inline constexpr ResponseSpec kDraftNotModifiedResponse{304, "The client has the current draft",
                                                        "ETag X-Config-Revision X-Config-Base-Release"};

inline constexpr Operation<ReadDraftRequest, RawResponse> kReadDraft{
    {.path = kDraftRoute,
     .id = "readDraft",
     .tag = "Drafts",
     .summary = "Read the draft of a config",
     .responses = {{{.status = 200,
                     .description = "The content as it was saved",
                     .header_names = kDraftResponseHeaders,
                     .openapi_content =
                         R"({"text/plain": {"schema": {"type": "string"}, "example": "pool:\n  size: 20\n"},
                       "*/*": {"schema": {}, "example": "pool:\n  size: 20\n"}})"},
                    kDraftNotModifiedResponse}}}};

inline constexpr Operation<ReadDraftRequest, Empty> kHeadDraft{
    {.method = Method::head,
     .path = kDraftRoute,
     .id = "readDraftHead",
     .tag = "Drafts",
     .summary = "Same as GET, without the content",
     .responses = {{{200, "The draft exists", kDraftResponseHeaders}, kDraftNotModifiedResponse}}}};

struct SaveDraftRequest {
  ConfigAddress address;
  std::string content{};
  std::optional<ConfigFormat> format{};
  std::optional<ReleaseNumber> base_release{};
  bool allow_empty = false, force = false;
  Precondition precondition{};
};
RecordDescriptor describe(TypeTag<SaveDraftRequest>);

struct SaveDraftResponse {
  std::string address;
  Revision revision = 0;
  ReleaseNumber base_release = 0;
  std::string md5;
  bool valid = false;
  std::optional<ValidationFailure> problem{};
  std::vector<LintWarning> warnings{};
};
RecordDescriptor describe(TypeTag<SaveDraftResponse>);

inline constexpr Operation<SaveDraftRequest, SaveDraftResponse> kSaveDraft{
    {.method = Method::put,
     .path = kDraftRoute,
     .id = "saveDraft",
     .tag = "Drafts",
     .summary = "Save the draft of a config",
     .features = kAcceptsIdempotencyKey,
     .openapi_request_body = R"({"description":
         "The content. It can be invalid; the response shows whether it is valid. Other content types are accepted, too.",
       "required": false, "content": {"application/octet-stream": {"schema": {"type": "string", "format": "binary"},
         "example": "pool:\n  size: 20\n"}}})",
     .responses = {{{200, "The draft was saved; clients see it only after it is published"}}}}};

struct DiscardDraftRequest {
  ConfigAddress address;
  bool force = false;
  std::string if_match{};
};
RecordDescriptor describe(TypeTag<DiscardDraftRequest>);

struct DiscardDraftResponse {
  std::string address;
  Revision revision = 0;
};
RecordDescriptor describe(TypeTag<DiscardDraftResponse>);

inline constexpr Operation<DiscardDraftRequest, DiscardDraftResponse> kDiscardDraft{
    {.method = Method::delete_,
     .path = kDraftRoute,
     .id = "discardDraft",
     .tag = "Drafts",
     .summary = "Discard the draft of a config",
     .features = kAcceptsIdempotencyKey,
     .responses = {{{200, "The draft was discarded; the published config is unchanged"}}}}};

}  // namespace cc::contract
