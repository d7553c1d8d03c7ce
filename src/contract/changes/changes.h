// Changes: one resource for reviews, schedules, gray releases, rollouts and the list of what has changed. JSON members
// are named like the C++ members, unless a comment says otherwise.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "contract/changes/change_status.h"
#include "contract/changes/steps.h"
#include "contract/cluster/instances.h"
#include "contract/common.h"
#include "contract/configs/compare.h"
#include "contract/configs/key_summary.h"
#include "contract/configs/publish_response.h"
#include "model/changes/policy.h"

namespace cc::contract {

// --- responses ---

// Left is before the edit, and right after it. The name is the whole address.
struct ConfigDiffSummary : ConfigDiff {
  std::uint64_t omitted_key_count = 0;
  bool superseded = false;               // The config has been published again since.
  std::vector<ChangeNumber> overlays{};  // The gray releases whose instances do not get this content.
};
RecordDescriptor describe(TypeTag<ConfigDiffSummary>);

// Contents and keys are omitted if the caller may not see them.
struct EditResponse {
  ConfigAddress address;
  bool create = false, remove = false;
  std::optional<ConfigFormat> format{};  // Absent for a deletion.
  std::optional<bool> secret{};
  bool masked = false;
  std::string author{};
  ReleaseNumber base_release = 0, release_number = 0;  // The second is "release" in JSON.
  Revision draft_revision = 0;
  std::vector<std::string> approvals{};
  std::uint32_t approvals_needed = 0;
  bool outdated = false;  // What was published since cannot be merged, so the change cannot go on as it is.
  std::optional<ConfigDiffSummary> summary{};

  // Only in the response for one change. The base is the release that the edit replaces, or would.
  bool insufficient_approvers = false;
  std::optional<ConfigFormat> base_format{};
  std::optional<bool> base_secret{};
  std::optional<std::string> content{}, base_content{}, diff{};
};
RecordDescriptor describe(TypeTag<EditResponse>);

struct AudienceResponse {
  Percent percent{};
  std::vector<std::string> labels{}, ip_ranges{}, members{};
};
RecordDescriptor describe(TypeTag<AudienceResponse>);

// Counts programs, however many of the configs each reads.
struct ChangeAdoption {
  std::uint64_t updated_instances = 0, total = 0;
  bool incomplete = false;
  bool watched = false;  // An exit of an instance would be noticed.
  // Covers the instances that received it: `updated_instances`, and those that refused it.
  InstanceStateCounts states{};
};
RecordDescriptor describe(TypeTag<ChangeAdoption>);

// What the policy and the caller's permissions say about one action.
struct ActionResponse {
  std::string action;              // to_string(ChangeAction)
  std::string route{};             // If it is allowed: "now", "steps" or "wait".
  std::optional<Error> refusal{};  // Otherwise, why not.
  bool emergency = false;          // The caller could override the refusal with an emergency.
};
RecordDescriptor describe(TypeTag<ActionResponse>);

RecordDescriptor describe(TypeTag<ChangeEvent>);
RecordDescriptor describe(TypeTag<Evidence>);
// Adds "description", which encodes describe_stop() like an error, so that clients can show it in their language.
const Codec& get_codec(TypeTag<Stop>);
const Codec& get_codec(TypeTag<Experiment>);

// See Change for the members that it shares.
struct ChangeResponse {
  ChangeNumber number = 0;
  std::string environment{}, application{};
  ChangeState state = ChangeState::open;
  ChangeKind kind = ChangeKind::publish;
  std::string title{}, description{}, author{}, emergency_reason{};
  std::string source{};  // Of its first edit that has one, encoded as for a release.
  Timestamp created_at{}, updated_at{};
  Revision revision = 0, state_revision = 0, start_revision = 0;
  Revision published_revision = 0;  // 0 if it has no releases.

  std::vector<std::string> authors{}, reviewers{};
  std::vector<std::string> approvals{}, ignored_approvals{};  // The second are by users who can no longer approve.
  std::uint32_t approvals_needed = 0, approvals_missing = 0;  // The most of any edit.
  bool sent_back = false, publish_when_approved = false;

  std::string publisher{};
  std::optional<Timestamp> publish_at{};
  ChangeNumber blocked_by = 0;  // The change that a pending one waits for.
  std::vector<ChangeNumber> supersedes{};

  std::string name{};
  std::optional<AudienceResponse> audience{};  // Present once it has started.
  std::optional<StepsResponse> steps{};        // Its own or, while it is open, those that it will take.
  std::optional<Timestamp> step_due_at{}, baking_until{};
  std::vector<std::string> tried_members{};
  std::string problem{};
  std::optional<Error> problem_error{};       // The same, for translation.
  std::optional<ChangeAdoption> instances{};  // While it is in progress, or is the latest change of its configs.

  std::optional<Evidence> evidence{};  // Lists omit Evidence::requests.
  std::optional<Stop> stop{};
  ChangeNumber rolled_back_by = 0;
  ChangeNumber restored_by = 0;            // A later rollback has published its content again, which is still live.
  std::vector<ChangeNumber> rolls_back{};  // The first changes that have it as their `rolled_back_by`.

  std::uint64_t edit_count = 0;         // Includes edits that a list omits, but not hidden ones.
  std::uint64_t hidden_edit_count = 0;  // Edits of shared configs that the caller may not read.
  std::vector<EditResponse> edits{};    // A list has five, or all while it is active, and summarizes five.
  // The actions that make sense in its state, except `advance`. The first is the one to offer most prominently.
  std::vector<ActionResponse> actions{};
  std::optional<Error> obstacle{};  // Why nobody can publish an open change, or resume a paused one.
  bool can_comment = false;
  bool can_propose = false;  // The caller may open a change of its configs: a retry, new content, or a rollback.

  // Only in the response for one change.
  std::vector<ChangeEvent> events{};
  std::optional<KeyDiffSummary> summary{};
  std::vector<std::string> possible_approvers{};

  // Only in the response to a mutation.
  std::vector<LintWarning> warnings{};
  bool selects_no_instance = false;  // Its configs have instances, but its audience includes none.
};
RecordDescriptor describe(TypeTag<ChangeResponse>);

// --- requests ---

// The desired state of a config: new content, the content of a draft, its deletion, or the edit that the change has.
struct EditRequest {
  ConfigAddress address;
  bool remove = false;
  bool keep = false;  // Even if that edit is outdated.
  std::optional<std::string> content{};
  std::optional<ConfigFormat> format{};         // Defaults to the format of the config, or else of its name.
  std::optional<bool> secret{};                 // Absent keeps the flag.
  std::optional<Revision> draft_revision{};     // Takes the content from this revision of the draft.
  std::optional<Revision> expected_revision{};  // Of the config. 0 means that it must not exist.
  std::optional<ReleaseNumber> base_release{};  // The release that was edited. 0 means that there was none.
  bool allow_empty = false;                     // Accepts blank content for a config that has content.
};
RecordDescriptor describe(TypeTag<EditRequest>);

// An audience or steps set by hand. Absent members keep their value.
struct Targeting {
  std::optional<Percent> percent{};
  std::optional<std::vector<std::string>> labels{}, ip_ranges{}, members{};
  std::optional<NullableSteps> steps{};
  std::string name{};  // Supersedes the overlapping gray release of this name, if there is one.

  bool is_empty() const { return !percent && !labels && !ip_ranges && !members && !steps && name.empty(); }
};
RecordDescriptor describe(TypeTag<Targeting>);

struct OpenChangeRequest {
  std::string title{}, description{};  // The title is required, except with `targeting` or `from`.
  std::vector<EditRequest> edits{};    // Of one application.
  ChangeNumber from = 0;               // Instead of `edits`, copies those of this change.
  std::vector<std::string> reviewers{};
  std::optional<Targeting> targeting{};  // Starts it as a gray release in the same commit.
  bool force = false;                    // With `targeting`, as for a publish.
  std::string gray_release{};  // Publishing the change replaces the gray release of this name, for its instances only.
};
RecordDescriptor describe(TypeTag<OpenChangeRequest>);

// The number is in the path. `if_match` is the header with the Change::revision that the caller has seen.
struct ChangeRef {
  ChangeNumber number = 0;
  std::string if_match{};
};
RecordDescriptor describe(TypeTag<ChangeRef>);
ChangeRef make_change_ref(ChangeNumber number, std::optional<Revision> revision);

struct ReadChangeRequest {
  ChangeNumber number = 0;
  bool brief = false;  // A query parameter. Returns the change as in a list, for callers that poll.
};
RecordDescriptor describe(TypeTag<ReadChangeRequest>);

// Absent members keep their value.
struct UpdateChangeRequest {
  ChangeRef change;
  std::optional<std::string> title{}, description{};
  std::optional<std::vector<EditRequest>> edits{};  // Replaces all edits. Not empty.
  std::optional<std::vector<std::string>> reviewers{};
};
RecordDescriptor describe(TypeTag<UpdateChangeRequest>);

struct ReviewChangeRequest {
  ChangeRef change;
  std::string verdict;  // "comment", "approve", "send_back", "close", "resolve" or "unresolve"
  std::string text{};
  std::string address{};                // The config of a comment, or empty for the whole change.
  std::optional<std::uint32_t> line{};  // Counts from 1.
  std::uint32_t thread = 0;             // The ID of a comment, to reply to its thread or to resolve it.
  std::vector<std::string> configs{};   // For an approval, those that the user has seen. Empty means all visible ones.
};
RecordDescriptor describe(TypeTag<ReviewChangeRequest>);

struct PublishChangeRequest {
  ChangeRef change;
  std::optional<Timestamp> publish_at{};
  std::optional<Targeting> targeting{};  // Starts or alters a gray release. Not together with `publish_at`.
  bool force = false;                    // Publishes even a value that was stopped since the change was written.
};
RecordDescriptor describe(TypeTag<PublishChangeRequest>);

struct StopChangeRequest {
  ChangeNumber number = 0;
  std::string comment{};
};
RecordDescriptor describe(TypeTag<StopChangeRequest>);

// All members are query parameters.
struct ListChangesRequest {
  std::string environment{}, application{}, author{};
  std::string config{};  // Only changes that edit the config with this address.
  std::string team{};    // Only changes of the applications and shared configs that this team has now.
  // Names of states, separated by commas. "active" stands for open and "in_progress", which stands for rolling_out
  // and paused. "baking" selects a part of the published ones. Empty means all.
  std::string state{};
  bool waiting = false;  // Only open changes that wait for the caller.
  bool emergency = false;
  std::optional<Timestamp> since{}, until{};  // since <= ChangeResponse::updated_at < until
  PageRequest page{};
};
RecordDescriptor describe(TypeTag<ListChangesRequest>);

struct PreviewAudienceRequest {
  std::vector<ConfigAddress> configs{};
  ChangeNumber change = 0;  // The change that would get the audience, if it exists.
  Targeting targeting{};
};
RecordDescriptor describe(TypeTag<PreviewAudienceRequest>);

struct PreviewedInstance {
  std::string name, ip;
  std::string labels{};                    // As in Instance.
  bool matches = false, selected = false;  // `matches` ignores the percentage.
};
RecordDescriptor describe(TypeTag<PreviewedInstance>);

struct AudiencePreview {
  std::vector<PreviewedInstance> items{};
  bool incomplete = false;
};
RecordDescriptor describe(TypeTag<AudiencePreview>);

inline constexpr Operation<ListChangesRequest, Page<ChangeResponse>> kListChanges{
    {.path = "/v1/changes",
     .id = "listChanges",
     .tag = "Changes",
     .summary = "List changes, the most recently updated first",
     .description = "A page has at most 100 items. Changes that only the archive has are not listed.",
     .responses = {{{200, "The changes that the caller may read"}}}}};

inline constexpr Operation<OpenChangeRequest, ChangeResponse> kOpenChange{
    {.method = Method::post,
     .path = kListChanges.path,
     .id = "openChange",
     .tag = "Changes",
     .summary = "Open a change for review, or start a gray release",
     .description = "The contents are validated as for publishing. Requires permission to edit drafts, and with "
                    "`targeting` to publish.",
     .features = kMutation | kAcceptsPipelineHeader | kAcceptsEmergencyHeader,
     .responses = {{{201, "The new change"},
                    {200,
                     "A change with these edits was sent back and is not reopened, or the pipeline has one open"}}},
     .extra_statuses = {404, 412}}};

inline constexpr Operation<PreviewAudienceRequest, AudiencePreview> kPreviewAudience{
    {.method = Method::post,
     .path = "/v1/changes/audience",
     .id = "previewAudience",
     .tag = "Changes",
     .summary = "Show which instances an audience would include",
     .description = "Nothing is changed. If other gray releases leave too few instances, the response is 412.",
     .stale_policy = StaleNodePolicy::serve_stale,
     .responses = {{{200, "The instances of the configs, except lost ones, sorted by name and address"}}},
     .extra_statuses = {404, 412}}};

inline constexpr Operation<ReadChangeRequest, ChangeResponse> kReadChange{
    {.path = "/v1/changes/{number}",
     .id = "readChange",
     .tag = "Changes",
     .summary = "Read a change with its differences, timeline, instances and possible actions",
     .responses = {{{200, "The change"}}}}};

inline constexpr Operation<UpdateChangeRequest, ChangeResponse> kUpdateChange{
    {.method = Method::put,
     .path = kReadChange.path,
     .id = "updateChange",
     .tag = "Changes",
     .summary = "Update an open change, or request another review",
     .description = "{} changes nothing and requests another review.",
     .features = kMutation | kAcceptsPipelineHeader,
     .responses = {{{200, "The change"}}}}};

inline constexpr Operation<ReviewChangeRequest, ChangeResponse> kReviewChange{
    {.method = Method::post,
     .path = "/v1/changes/{number}/reviews",
     .id = "reviewChange",
     .tag = "Changes",
     .summary = "Comment on, approve, send back or close a change, or resolve a thread",
     .description = "An approval counts for the configs that the user may publish. Authors and access keys cannot "
                    "approve. The last approval of a pipeline's change publishes it.",
     .features = kAcceptsIdempotencyKey,
     .responses = {{{200, "The change"}}}}};

inline constexpr Operation<PublishChangeRequest, ChangeResponse> kPublishChange{
    {.method = Method::post,
     .path = "/v1/changes/{number}/publish",
     .id = "publishChange",
     .tag = "Changes",
     .summary = "Publish a change now or later, to all instances or to an audience",
     .description = "Raising the percentage only adds instances. Overlapping gray releases with the same selector have "
                    "separate shares; if these would exceed 100, the response is 412 with the available percentage.",
     .features = kAcceptsIdempotencyKey | kAcceptsEmergencyHeader,
     .responses = {{{200, "The change is published"}, {202, "The change is in progress, scheduled or waiting"}}}}};

inline constexpr Operation<StopChangeRequest, ChangeResponse> kPauseChange{
    {.method = Method::post,
     .path = "/v1/changes/{number}/pause",
     .id = "pauseChange",
     .tag = "Changes",
     .summary = "Pause the steps of a change, or cancel its pending publish",
     .features = kAcceptsIdempotencyKey,
     .responses = {{{200, "The change"}}},
     .extra_statuses = {412}}};

inline constexpr Operation<StopChangeRequest, ChangeResponse> kResumeChange{
    {.method = Method::post,
     .path = "/v1/changes/{number}/resume",
     .id = "resumeChange",
     .tag = "Changes",
     .summary = "Resume the steps of a change, with the caller's permissions",
     .features = kAcceptsIdempotencyKey | kAcceptsEmergencyHeader,
     .responses = {{{200, "The change"}}},
     .extra_statuses = {412}}};

inline constexpr Operation<StopChangeRequest, ChangeResponse> kStopChange{
    {.method = Method::post,
     .path = "/v1/changes/{number}/stop",
     .id = "stopChange",
     .tag = "Changes",
     .summary = "Stop a change in progress: its instances get what they had before",
     .description = "No policy prevents it. Stopping a change that is already stopped has no effect.",
     .features = kAcceptsIdempotencyKey,
     .responses = {{{200, "The change"}}},
     .extra_statuses = {412}}};

}  // namespace cc::contract
