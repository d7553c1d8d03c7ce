// Change requests.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "contract/common.h"
#include "contract/configs/key_summary.h"
#include "contract/configs/published.h"
#include "contract/gray/gray.h"
#include "model/change_request.h"

namespace cc::contract {

// --- responses ---

// What a response says of a ProposedConfig.
struct ListedConfig {
  ConfigKey key;
  Version base_version = 0;
  std::string author;
  bool remove = false;
  std::optional<Format> format;  // absent for a deletion
  std::optional<bool> secret;
  bool masked = false;
  Version version = 0;
  Revision draft = 0;
  std::string source{};
  std::vector<std::string> abandons{};
  std::vector<std::string> approvals{};
  std::uint32_t approvals_needed = 0;
  bool lacks_approvers = false;
};
Record describe(Of<ListedConfig>);
ListedConfig listed_config(const ProposedConfig& config);
const Type& type_of(Of<ProposedConfig>);  // as a ListedConfig

// Without contents and events.
struct ShownChangeRequest : ChangeRequest {
  bool selects_no_instance = false;
  std::optional<RolloutStatus> rollout{};
};
Record describe(Of<ChangeRequest>);
Record describe(Of<ShownChangeRequest>);

// Contents are masked if the caller may not see them. The optionals are absent once the change request is closed,
// except for the `diff` of a published one.
struct ShownConfig : ListedConfig {
  Version published_version = 0;             // the current version; 0: not published
  std::optional<bool> outdated{};            // it was published since the request was made, which must be updated
  std::optional<Format> published_format{};  // absent also if it is not published
  std::optional<bool> published_secret{};    // also of a deleted config, which stays secret when it is published again
  std::optional<std::string> content{}, published_content{}, diff{};
};
Record describe(Of<ShownConfig>);
Record describe(Of<ReviewEvent>);

struct ChangeRequestWithContent {
  ChangeRequest request;  // clients get its configs and events only as the following members
  std::vector<ShownConfig> configs;
  std::vector<ReviewEvent> events;
  std::optional<KeySummary> summary{};
  std::vector<std::string> possible_approvers{};
};
Record describe(Of<ChangeRequestWithContent>);

// --- requests ---

// The wanted state of a config: new content, the content of a draft, its deletion, or what the change request has now.
struct WantedConfig {
  ConfigKey key;
  bool remove = false;
  bool keep = false;  // as it is in the change request, also if it is outdated
  std::optional<std::string> content{};
  std::optional<Format> format{};       // absent: the format of the config, otherwise by its name
  std::optional<bool> secret{};         // absent: unchanged
  std::optional<Revision> draft{};      // the revision of the draft with the content
  std::optional<Revision> expected{};   // of the config; 0: it must not exist
  bool may_be_empty = false;            // accepts blank content for a config that has content
  Version rolled_back_from = 0;         // set by the server for a rollback
  std::vector<std::string> abandons{};  // likewise
};
Record describe(Of<WantedConfig>);

struct NewChangeRequest {
  std::string title, description;
  std::vector<WantedConfig> configs;
  std::vector<std::string> reviewers{};
};
Record describe(Of<NewChangeRequest>);

// Absent members stay as they are.
struct ChangeRequestEdit {
  std::optional<std::string> title{}, description{};
  std::optional<std::vector<WantedConfig>> configs{};   // all that it has afterwards; not empty
  std::optional<std::vector<std::string>> reviewers{};  // all that it has afterwards
};
Record describe(Of<ChangeRequestEdit>);

struct ChangeRequestNumber {
  std::uint64_t number = 0;
};
Record describe(Of<ChangeRequestNumber>);

// A change request, with the contents that the user has seen.
struct SeenChangeRequest {
  std::uint64_t number = 0;
  std::string if_match{};
};
Record describe(Of<SeenChangeRequest>);
// nullopt: whatever its contents are.
SeenChangeRequest seen_at(std::uint64_t number, std::optional<Revision> revision);

struct ChangeRequestUpdate {
  SeenChangeRequest request;
  ChangeRequestEdit edit{};
};
Record describe(Of<ChangeRequestUpdate>);

struct ChangeRequestQuery {
  ChangeRequestFilter filter{};
  PageRequest page{};
};
Record describe(Of<ChangeRequestFilter>);
Record describe(Of<ChangeRequestQuery>);

struct Review {
  SeenChangeRequest request;
  std::string verdict;  // "comment", "approve", "send_back", "withdraw", "resolve" or "unresolve"
  std::string text{};
  std::string key{};                    // the config of a comment; "": the whole change request
  std::optional<std::uint32_t> line{};  // of its content, from 1
  std::uint32_t thread = 0;             // the id of a comment, to reply to its thread or to resolve it
  std::vector<std::string> configs{};   // of an approval: those that the user has seen; empty: all that are visible
};
Record describe(Of<Review>);

struct NamedTargeting {
  std::string name;
  GrayTargeting targeting;
};
Record describe(Of<NamedTargeting>);

struct PublishChangeRequest {
  SeenChangeRequest request;
  std::string comment{};
  std::optional<Wall> at{};
  std::optional<NamedTargeting> gray{};  // not together with `at`
};
Record describe(Of<PublishChangeRequest>);

inline constexpr Operation<ChangeRequestQuery, Page<ShownChangeRequest>> kListChangeRequests{
    {.path = "/v1/change-requests",
     .id = "listChangeRequests",
     .tag = "Change requests",
     .summary = "List change requests, latest first",
     .accepts = kConsistency,
     .successes = {{{200, "The requests, each with the configs whose drafts the caller may read"}}}}};

inline constexpr Operation<NewChangeRequest, ShownChangeRequest> kOpenChangeRequest{
    {.method = Method::post,
     .path = kListChangeRequests.path,
     .id = "openChangeRequest",
     .tag = "Change requests",
     .summary = "Open a change request",
     .description = "The contents are validated as for publishing. Requires permission to edit drafts there.",
     .accepts = kChange | kPipeline,
     .successes = {{{201, "The change request is open; nothing is published"},
                    {200,
                     "A request with these contents was sent back and is not reopened; or a pipeline has one open"}}},
     .further_errors = {404, 412}}};

inline constexpr Operation<ChangeRequestNumber, ChangeRequestWithContent> kReadChangeRequest{
    {.path = "/v1/change-requests/{number}",
     .id = "readChangeRequest",
     .tag = "Change requests",
     .summary = "Read a change request with its differences, comments and reviews",
     .accepts = kConsistency,
     .successes = {{{200, "The change request"}}},
     .further_errors = {404}}};

inline constexpr Operation<ChangeRequestUpdate, ShownChangeRequest> kUpdateChangeRequest{
    {.method = Method::put,
     .path = kReadChangeRequest.path,
     .id = "updateChangeRequest",
     .tag = "Change requests",
     .summary = "Update a change request, or request another review",
     .description = "{} changes nothing and requests another review.",
     .accepts = kChange | kPipeline,
     .successes = {{{200, "The change request; if it was sent back, it is open again"}}},
     .further_errors = {404, 412}}};

inline constexpr Operation<Review, ShownChangeRequest> kReviewChangeRequest{
    {.method = Method::post,
     .path = "/v1/change-requests/{number}/reviews",
     .id = "reviewChangeRequest",
     .tag = "Change requests",
     .summary = "Comment on, approve, send back or withdraw a change request, or resolve a thread",
     .description =
         "An approval counts for the configs that the user may publish, unless the user has opened or changed "
         "the request. Access keys cannot approve.",
     .accepts = kIdempotencyKey,
     .successes = {{{200, "The change request"}}},
     .further_errors = {404, 412}}};

// Raw, since it has two responses: Committed, or with `at`, `gray` or a rollout a ShownChangeRequest.
inline constexpr Operation<PublishChangeRequest, Raw> kPublishChangeRequest{
    {.method = Method::post,
     .path = "/v1/change-requests/{number}/publish",
     .id = "publishChangeRequest",
     .tag = "Change requests",
     .summary = "Publish a change request in one commit, now or at a scheduled time",
     .accepts = kIdempotencyKey | kEmergency,
     .successes = {{{.status = 200, .description = "All configs were published", .response = type_for<Committed>},
                    {.status = 202,
                     .description = "The change request is rolling out, has gray releases, or is scheduled. A "
                                    "scheduled one is published at that time if all rules permit it then.",
                     .response = type_for<ShownChangeRequest>}}},
     .further_errors = {404, 412}}};
// The same for clients, by the response that they expect.
inline constexpr auto kPublishChangeRequestNow = Operation<PublishChangeRequest, Committed>(kPublishChangeRequest);
inline constexpr auto kPublishChangeRequestLater =
    Operation<PublishChangeRequest, ShownChangeRequest>(kPublishChangeRequest);

inline constexpr Operation<ChangeRequestNumber, ShownChangeRequest> kUnscheduleChangeRequest{
    {.method = Method::delete_,
     .path = kPublishChangeRequest.path,
     .id = "unscheduleChangeRequest",
     .tag = "Change requests",
     .summary = "Cancel the schedule of a change request",
     .accepts = kIdempotencyKey,
     .successes = {{{200, "The change request"}}},
     .further_errors = {404, 412}}};

}  // namespace cc::contract
