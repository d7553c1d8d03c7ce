// Drafts: content that clients do not see until it is published.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "contract/configs/configs.h"

namespace cc::contract {

inline constexpr std::string_view kDraftPath = "/v1/drafts/{env}/{app}/{cluster}/{name...}";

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
     .features = kConsistency,
     .responses = {{{200, "The drafts that the caller may read, by address"}}}}};

struct ReadDraftRequest {
  ConfigAddress address;
  std::string if_none_match{};
};
RecordDescriptor describe(TypeTag<ReadDraftRequest>);

inline constexpr std::string_view kDraftHeaders =
    "ETag X-Config-Revision X-Config-Base-Release X-Config-Format X-Config-Secret X-Config-Masked X-Config-Md5";
inline constexpr ResponseSpec kDraftNotModified{304, "The client has the current draft",
                                                "ETag X-Config-Revision X-Config-Base-Release"};

inline constexpr Operation<ReadDraftRequest, RawResponse> kReadDraft{
    {.path = kDraftPath,
     .id = "readDraft",
     .tag = "Drafts",
     .summary = "Read the draft of a config",
     .features = kConsistency,
     .responses = {{{.status = 200,
                     .description = "The content as it was saved",
                     .header_names = kDraftHeaders,
                     .content_spec = R"({"text/plain": {"schema": {"type": "string"}, "example": "pool:\n  size: 20\n"},
                       "*/*": {"schema": {}, "example": "pool:\n  size: 20\n"}})"},
                    kDraftNotModified}},
     .extra_statuses = {404}}};

inline constexpr Operation<ReadDraftRequest, Empty> kReadDraftHead{
    {.method = Method::head,
     .path = kDraftPath,
     .id = "readDraftHead",
     .tag = "Drafts",
     .summary = "Same as GET, without the content",
     .features = kConsistency,
     .responses = {{{200, "The draft exists", kDraftHeaders}, kDraftNotModified}},
     .extra_statuses = {404}}};

struct SaveDraftRequest {
  ConfigAddress address;
  std::string content{};
  std::optional<Format> format{};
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
  std::vector<Warning> warnings{};
};
RecordDescriptor describe(TypeTag<SaveDraftResponse>);

inline constexpr Operation<SaveDraftRequest, SaveDraftResponse> kSaveDraft{
    {.method = Method::put,
     .path = kDraftPath,
     .id = "saveDraft",
     .tag = "Drafts",
     .summary = "Save the draft of a config",
     .features = kIdempotencyKey,
     .raw_body_spec = R"({"description":
         "The content. It can be invalid; the response shows whether it is valid. Other content types are accepted, too.",
       "required": false, "content": {"application/octet-stream": {"schema": {"type": "string", "format": "binary"},
         "example": "pool:\n  size: 20\n"}}})",
     .responses = {{{200, "The draft was saved; clients see it only after it is published"}}},
     .extra_statuses = {404, 412}}};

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
     .path = kDraftPath,
     .id = "discardDraft",
     .tag = "Drafts",
     .summary = "Discard the draft of a config",
     .features = kIdempotencyKey,
     .responses = {{{200, "The draft was discarded; the published config is unchanged"}}},
     .extra_statuses = {404, 412}}};

}  // namespace cc::contract
