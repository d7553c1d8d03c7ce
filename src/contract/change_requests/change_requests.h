// Change requests.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "contract/common.h"
#include "contract/configs/key_summary.h"
#include "contract/configs/publish_response.h"
#include "contract/gray/gray.h"
#include "model/change_request.h"

namespace cc::contract {

// --- responses ---

// What a response says of a ProposedConfig.
struct ProposedConfigSummary {
  ConfigAddress address;
  ReleaseNumber base_release = 0;
  std::string author;
  bool remove = false;
  std::optional<ConfigFormat> format;  // absent for a deletion
  std::optional<bool> secret;
  bool masked = false;
  ReleaseNumber release_number = 0;
  Revision draft_revision = 0;
  std::string source{};
  std::vector<std::string> gray_releases_to_abandon{};
  std::vector<std::string> approvals{};
  std::uint32_t approvals_needed = 0;
  bool insufficient_approvers = false;
};
RecordDescriptor describe(TypeTag<ProposedConfigSummary>);
ProposedConfigSummary to_proposed_config_summary(const ProposedConfig& config);
const Codec& get_codec(TypeTag<ProposedConfig>);  // as a ProposedConfigSummary

// Without contents and events.
struct ChangeRequestResponse : ChangeRequest {
  bool selects_no_instance = false;
  std::optional<RolloutStatus> rollout{};
};
RecordDescriptor describe(TypeTag<ChangeRequest>);
RecordDescriptor describe(TypeTag<ChangeRequestResponse>);

// Contents are masked if the caller may not see them. The optionals are absent once the change request is closed,
// except for the `diff` of a published one.
struct ProposedConfigDetails : ProposedConfigSummary {
  ReleaseNumber published_release = 0;             // the current release; 0: not published
  std::optional<bool> outdated{};                  // it was published since the request was made, which must be updated
  std::optional<ConfigFormat> published_format{};  // absent also if it is not published
  std::optional<bool> published_secret{};  // also of a deleted config, which stays secret when it is published again
  std::optional<std::string> content{}, published_content{}, diff{};
};
RecordDescriptor describe(TypeTag<ProposedConfigDetails>);
RecordDescriptor describe(TypeTag<ReviewEvent>);

struct ChangeRequestWithContent {
  ChangeRequest request;  // clients get its configs and events only as the following members
  std::vector<ProposedConfigDetails> configs;
  std::vector<ReviewEvent> events;
  std::optional<KeyDiffSummary> summary{};
  std::vector<std::string> possible_approvers{};
};
RecordDescriptor describe(TypeTag<ChangeRequestWithContent>);

// --- requests ---

// The desired state of a config: new content, the content of a draft, its deletion, or what the change request has now.
struct ChangeRequestItem {
  ConfigAddress address;
  bool remove = false;
  bool keep = false;  // as it is in the change request, also if it is outdated
  std::optional<std::string> content{};
  std::optional<ConfigFormat> format{};                 // absent: the format of the config, otherwise by its name
  std::optional<bool> secret{};                         // absent: unchanged
  std::optional<Revision> draft_revision{};             // the revision of the draft with the content
  std::optional<Revision> expected_revision{};          // of the config; 0: it must not exist
  bool allow_empty = false;                             // accepts blank content for a config that has content
  ReleaseNumber rolled_back_from = 0;                   // set by the server for a rollback
  std::vector<std::string> gray_releases_to_abandon{};  // likewise
};
RecordDescriptor describe(TypeTag<ChangeRequestItem>);

struct NewChangeRequest {
  std::string title, description;
  std::vector<ChangeRequestItem> configs;
  std::vector<std::string> reviewers{};
};
RecordDescriptor describe(TypeTag<NewChangeRequest>);

// Absent members stay as they are.
struct ChangeRequestEdit {
  std::optional<std::string> title{}, description{};
  std::optional<std::vector<ChangeRequestItem>> configs{};  // all that it has afterwards; not empty
  std::optional<std::vector<std::string>> reviewers{};      // all that it has afterwards
};
RecordDescriptor describe(TypeTag<ChangeRequestEdit>);

struct ChangeRequestNumber {
  std::uint64_t number = 0;
};
RecordDescriptor describe(TypeTag<ChangeRequestNumber>);

// A change request, with the contents that the user has seen.
struct ChangeRequestRef {
  std::uint64_t number = 0;
  std::string if_match{};
};
RecordDescriptor describe(TypeTag<ChangeRequestRef>);
// nullopt: whatever its contents are.
ChangeRequestRef make_change_request_ref(std::uint64_t number, std::optional<Revision> revision);

struct ChangeRequestUpdate {
  ChangeRequestRef request;
  ChangeRequestEdit edit{};
};
RecordDescriptor describe(TypeTag<ChangeRequestUpdate>);

struct ChangeRequestQuery {
  ChangeRequestFilter filter{};
  PageRequest page{};
};
RecordDescriptor describe(TypeTag<ChangeRequestFilter>);
RecordDescriptor describe(TypeTag<ChangeRequestQuery>);

struct ReviewRequest {
  ChangeRequestRef request;
  std::string verdict;  // "comment", "approve", "send_back", "withdraw", "resolve" or "unresolve"
  std::string text{};
  std::string address{};                // the config of a comment; "": the whole change request
  std::optional<std::uint32_t> line{};  // of its content, from 1
  std::uint32_t thread = 0;             // the id of a comment, to reply to its thread or to resolve it
  std::vector<std::string> configs{};   // of an approval: those that the user has seen; empty: all that are visible
};
RecordDescriptor describe(TypeTag<ReviewRequest>);

struct NamedTargeting {
  std::string name;
  GrayTargeting targeting;
};
RecordDescriptor describe(TypeTag<NamedTargeting>);

struct PublishChangeRequest {
  ChangeRequestRef request;
  std::string comment{};
  std::optional<Timestamp> publish_at{};
  std::optional<NamedTargeting> gray{};  // not together with `publish_at`
};
RecordDescriptor describe(TypeTag<PublishChangeRequest>);

inline constexpr Operation<ChangeRequestQuery, Page<ChangeRequestResponse>> kListChangeRequests{
    {.path = "/v1/change-requests",
     .id = "listChangeRequests",
     .tag = "Change requests",
     .summary = "List change requests, latest first",
     .features = kAcceptsConsistency,
     .responses = {{{200, "The requests, each with the configs whose drafts the caller may read"}}}}};

inline constexpr Operation<NewChangeRequest, ChangeRequestResponse> kOpenChangeRequest{
    {.method = Method::post,
     .path = kListChangeRequests.path,
     .id = "openChangeRequest",
     .tag = "Change requests",
     .summary = "Open a change request",
     .description = "The contents are validated as for publishing. Requires permission to edit drafts there.",
     .features = kMutation | kAcceptsPipelineHeader,
     .responses = {{{201, "The change request is open; nothing is published"},
                    {200,
                     "A request with these contents was sent back and is not reopened; or a pipeline has one open"}}},
     .extra_statuses = {404, 412}}};

inline constexpr Operation<ChangeRequestNumber, ChangeRequestWithContent> kReadChangeRequest{
    {.path = "/v1/change-requests/{number}",
     .id = "readChangeRequest",
     .tag = "Change requests",
     .summary = "Read a change request with its differences, comments and reviews",
     .features = kAcceptsConsistency,
     .responses = {{{200, "The change request"}}},
     .extra_statuses = {404}}};

inline constexpr Operation<ChangeRequestUpdate, ChangeRequestResponse> kUpdateChangeRequest{
    {.method = Method::put,
     .path = kReadChangeRequest.path,
     .id = "updateChangeRequest",
     .tag = "Change requests",
     .summary = "Update a change request, or request another review",
     .description = "{} changes nothing and requests another review.",
     .features = kMutation | kAcceptsPipelineHeader,
     .responses = {{{200, "The change request; if it was sent back, it is open again"}}},
     .extra_statuses = {404, 412}}};

inline constexpr Operation<ReviewRequest, ChangeRequestResponse> kReviewChangeRequest{
    {.method = Method::post,
     .path = "/v1/change-requests/{number}/reviews",
     .id = "reviewChangeRequest",
     .tag = "Change requests",
     .summary = "Comment on, approve, send back or withdraw a change request, or resolve a thread",
     .description =
         "An approval counts for the configs that the user may publish, unless the user has opened or changed "
         "the request. Access keys cannot approve.",
     .features = kAcceptsIdempotencyKey,
     .responses = {{{200, "The change request"}}},
     .extra_statuses = {404, 412}}};

// Raw, since it has two responses: a CommitResponse, or with `publish_at`, `gray` or a rollout a ChangeRequestResponse.
inline constexpr Operation<PublishChangeRequest, RawResponse> kPublishChangeRequest{
    {.method = Method::post,
     .path = "/v1/change-requests/{number}/publish",
     .id = "publishChangeRequest",
     .tag = "Change requests",
     .summary = "Publish a change request in one commit, now or at a scheduled time",
     .features = kAcceptsIdempotencyKey | kAcceptsEmergencyHeader,
     .responses = {{{.status = 200,
                     .description = "All configs were published",
                     .response_codec = default_codec<CommitResponse>},
                    {.status = 202,
                     .description = "The change request is rolling out, has gray releases, or is scheduled. A "
                                    "scheduled one is published at that time if all rules permit it then.",
                     .response_codec = default_codec<ChangeRequestResponse>}}},
     .extra_statuses = {404, 412}}};
// Typed variants for clients, one per response.
inline constexpr auto kPublishChangeRequestNow = Operation<PublishChangeRequest, CommitResponse>(kPublishChangeRequest);
inline constexpr auto kPublishChangeRequestLater =
    Operation<PublishChangeRequest, ChangeRequestResponse>(kPublishChangeRequest);

inline constexpr Operation<ChangeRequestNumber, ChangeRequestResponse> kUnscheduleChangeRequest{
    {.method = Method::delete_,
     .path = kPublishChangeRequest.path,
     .id = "unscheduleChangeRequest",
     .tag = "Change requests",
     .summary = "Cancel the schedule of a change request",
     .features = kAcceptsIdempotencyKey,
     .responses = {{{200, "The change request"}}},
     .extra_statuses = {404, 412}}};

}  // namespace cc::contract
