// Drafts: content that clients do not see until it is published.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "contract/configs/configs.h"

namespace cc::contract {

inline constexpr std::string_view kDraftPath = "/v1/drafts/{env}/{app}/{cluster}/{name...}";

Record describe(Of<Draft>);

struct DraftFilter {
  KeyFilter where{};
  PageRequest page{};
};
Record describe(Of<DraftFilter>);

inline constexpr Operation<DraftFilter, Page<Draft>> kListDrafts{
    {.path = "/v1/drafts",
     .id = "listDrafts",
     .tag = "Drafts",
     .summary = "List drafts",
     .accepts = kConsistency,
     .successes = {{{200, "The drafts that the caller may read, by address"}}}}};

struct DraftToRead {
  ConfigKey key;
  std::string if_none_match{};
};
Record describe(Of<DraftToRead>);

inline constexpr std::string_view kHeadersOfDraft =
    "ETag X-Config-Revision X-Config-Base-Version X-Config-Format X-Config-Secret X-Config-Masked X-Config-Md5";
inline constexpr Success kDraftNotModified{304, "The client has the current draft",
                                           "ETag X-Config-Revision X-Config-Base-Version"};

inline constexpr Operation<DraftToRead, Raw> kReadDraft{
    {.path = kDraftPath,
     .id = "readDraft",
     .tag = "Drafts",
     .summary = "Read the draft of a config",
     .accepts = kConsistency,
     .successes = {{{.status = 200,
                     .description = "The content as it was saved",
                     .headers = kHeadersOfDraft,
                     .content = R"({"text/plain": {"schema": {"type": "string"}, "example": "pool:\n  size: 20\n"},
                       "*/*": {"schema": {}, "example": "pool:\n  size: 20\n"}})"},
                    kDraftNotModified}},
     .further_errors = {404}}};

inline constexpr Operation<DraftToRead, Nothing> kReadDraftHead{
    {.method = Method::head,
     .path = kDraftPath,
     .id = "readDraftHead",
     .tag = "Drafts",
     .summary = "Same as GET, without the content",
     .accepts = kConsistency,
     .successes = {{{200, "The draft exists", kHeadersOfDraft}, kDraftNotModified}},
     .further_errors = {404}}};

struct DraftToSave {
  ConfigKey key;
  std::string content{};
  std::optional<Format> format{};
  std::optional<Version> base_version{};
  bool may_be_empty = false, force = false;
  Precondition precondition{};
};
Record describe(Of<DraftToSave>);

struct SavedDraft {
  std::string key;
  Revision revision = 0;
  Version base_version = 0;
  std::string md5;
  bool valid = false;
  std::optional<Invalid> problem{};
  std::vector<Warning> warnings{};
};
Record describe(Of<SavedDraft>);

inline constexpr Operation<DraftToSave, SavedDraft> kSaveDraft{
    {.method = Method::put,
     .path = kDraftPath,
     .id = "saveDraft",
     .tag = "Drafts",
     .summary = "Save the draft of a config",
     .accepts = kIdempotencyKey,
     .body = R"({"description":
         "The content. It can be invalid; the response shows whether it is valid. Other content types are accepted, too.",
       "required": false, "content": {"application/octet-stream": {"schema": {"type": "string", "format": "binary"},
         "example": "pool:\n  size: 20\n"}}})",
     .successes = {{{200, "The draft was saved; clients see it only after it is published"}}},
     .further_errors = {404, 412}}};

struct DraftToDiscard {
  ConfigKey key;
  bool force = false;
  std::string if_match{};
};
Record describe(Of<DraftToDiscard>);

struct DiscardedDraft {
  std::string key;
  Revision revision = 0;
};
Record describe(Of<DiscardedDraft>);

inline constexpr Operation<DraftToDiscard, DiscardedDraft> kDiscardDraft{
    {.method = Method::delete_,
     .path = kDraftPath,
     .id = "discardDraft",
     .tag = "Drafts",
     .summary = "Discard the draft of a config",
     .accepts = kIdempotencyKey,
     .successes = {{{200, "The draft was discarded; the published config is unchanged"}}},
     .further_errors = {404, 412}}};

}  // namespace cc::contract
