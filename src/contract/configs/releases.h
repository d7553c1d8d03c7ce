// The history of a config, and revisions: the commits that have changed configs.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "contract/common.h"
#include "contract/configs/publish_response.h"
#include "model/changed_resources.h"

namespace cc::contract {

struct ReleaseWarning {
  std::string code;
  std::uint64_t line = 0, column = 0;
};
RecordDescriptor describe(TypeTag<ReleaseWarning>);
std::vector<ReleaseWarning> to_release_warnings(const ReleaseInfo& release);

// The members of a release in all responses.
RecordDescriptor describe(TypeTag<ReleaseInfo>);

// The edit of a change that is in progress or was stopped.
struct UnpublishedEdit {
  ChangeNumber change = 0;
  ChangeState state = ChangeState::stopped;
  std::string name{}, title{}, author{};
  Revision revision = 0;  // Change::state_revision
  Timestamp time{};
};
RecordDescriptor describe(TypeTag<UnpublishedEdit>);

struct HistoryEntry : ReleaseInfo {
  std::optional<ReleaseNumber> previous_release{};  // only in the changes of a revision
  std::vector<UnpublishedEdit> unpublished{};       // only in the history of a config
};
RecordDescriptor describe(TypeTag<HistoryEntry>);

struct ReleaseWithContent : ReleaseInfo {
  std::string content;
};
RecordDescriptor describe(TypeTag<ReleaseWithContent>);

struct DiffResponseLine {
  std::string kind;  // "same", "removed" or "added"
  std::string text;
  std::uint64_t old_line = 0, new_line = 0;
};
RecordDescriptor describe(TypeTag<DiffResponseLine>);

struct DiffResponse {
  std::string from, to;
  bool equal = false;
  std::vector<DiffResponseLine> lines;  // last, so that the server can append them one by one
};
RecordDescriptor describe(TypeTag<DiffResponse>);

// Requests one release, a diff in a given output format, or a page of the history.
struct ReleasesQuery {
  ConfigAddress address;
  std::optional<ReleaseNumber> release_number{};
  std::optional<std::string> diff_range{}, output_format{};
  PageRequest page{};
};
RecordDescriptor describe(TypeTag<ReleasesQuery>);

struct RollbackConfigRequest {
  ConfigAddress address;
  ReleaseNumber release_number = 0;
  std::string comment{};
  bool force = false;  // Lets an access key undo a person's rollback.
  Precondition precondition{};
};
RecordDescriptor describe(TypeTag<RollbackConfigRequest>);

struct WatchRevisionsRequest {
  std::optional<Revision> after_revision{};
  std::optional<std::string> wait_timeout{};
};
RecordDescriptor describe(TypeTag<WatchRevisionsRequest>);

RecordDescriptor describe(TypeTag<ChangedResource>);

struct WatchRevisionsResponse {
  Revision revision = 0;
  std::optional<std::vector<ChangedResource>> changed{};
};
RecordDescriptor describe(TypeTag<WatchRevisionsResponse>);

struct ReadOutcomeRequest {
  std::string idempotency_key{};
};
RecordDescriptor describe(TypeTag<ReadOutcomeRequest>);

struct RequestOutcome {
  bool is_applied = false;
};
RecordDescriptor describe(TypeTag<RequestOutcome>);

struct ReadRevisionRequest {
  Revision revision = 0;
};
RecordDescriptor describe(TypeTag<ReadRevisionRequest>);

struct RevisionChanges {
  Revision revision = 0;
  std::vector<HistoryEntry> changes;
};
RecordDescriptor describe(TypeTag<RevisionChanges>);

struct RollbackRevisionRequest {
  Revision revision = 0;
  std::string comment;
  bool force = false;  // also restores configs that have changed again since then
};
RecordDescriptor describe(TypeTag<RollbackRevisionRequest>);

inline constexpr Operation<ReleasesQuery, RawResponse> kReadReleases{
    {.path = "/v1/releases/{env}/{app}/{cluster}/{name...}",
     .id = "readReleases",
     .tag = "Releases",
     .summary = "Read the history of a config, one of its releases, or the differences between two",
     .auth = AuthPolicy::allow_anonymous_read,
     .responses =
         {{{.status = 200,
            .description =
                "Without parameters: the history, latest first; with release: one release; with diff: the differences",
            .header_names = "X-Config-Source X-Config-Secret",
            .openapi_content = R"({
       "application/json": {
         "schema": {"oneOf": [{"$ref": "#/components/schemas/ReleasePage"},
                              {"$ref": "#/components/schemas/ReleaseWithContent"},
                              {"$ref": "#/components/schemas/Diff"}]},
         "examples": {
           "history": {"value": {"items": [{"address": "prod/order-service/default/application.yaml", "release": 3,
             "revision": 42, "deleted": false, "format": "yaml", "secret": false, "size": 20,
             "md5": "65d12ed8d6d0dd9c1bd63adbeafcd5ab",
             "sha256": "c0b9dc8a9b2d8b9d3c0cd0b9d7d7a2c70f6d1f8a47ad6b9e2f27f8a8f0f2b0c3", "author": "zhang",
             "comment": "raise pool size", "time": "2026-01-02T03:04:05.678Z"}]}},
           "diff": {"value": {"from": "2", "to": "3", "equal": false, "lines": [
             {"kind": "same", "text": "pool:", "old_line": 1, "new_line": 1},
             {"kind": "removed", "text": "  size: 10", "old_line": 2},
             {"kind": "added", "text": "  size: 20", "new_line": 2}]}}}},
       "text/plain": {"schema": {"type": "string"},
                      "example": "@@ -1,2 +1,2 @@\n pool:\n-  size: 10\n+  size: 20\n"}})"}}},
     .referenced_codecs = {default_codec<Page<HistoryEntry>>, default_codec<ReleaseWithContent>,
                           default_codec<DiffResponse>}}};

struct ReleaseDiffQuery {
  ConfigAddress address;
  std::string diff_range, output_format;
};
RecordDescriptor describe(TypeTag<ReleaseDiffQuery>);
// Typed variants of kReadReleases for clients.
inline constexpr auto kReadReleaseHistory = Operation<ReleasesQuery, Page<HistoryEntry>>(kReadReleases);
inline constexpr auto kReadReleaseDiff = Operation<ReleaseDiffQuery, RawResponse>(kReadReleases);

inline constexpr Operation<RollbackConfigRequest, PublishResponse> kRollBackConfig{
    {.method = Method::post,
     .path = kReadReleases.path,
     .id = "rollBackConfig",
     .tag = "Releases",
     .summary = "Roll back: publish the content of an earlier release again",
     .features = kMutation | kAcceptsEmergencyHeader,
     .responses = {{{200, "A new release with the earlier content"}}}}};

inline constexpr Operation<WatchRevisionsRequest, WatchRevisionsResponse> kWatchRevisions{
    {.path = "/v1/revisions",
     .id = "watchRevisions",
     .tag = "Watching",
     .summary = "Wait for the next commit of any kind",
     .responses = {{{200,
                     "The latest revision of this node, as soon as it is newer than after, also for changes of drafts, "
                     "users and access keys. On timeout: the value of after"}}},
     .excluded_statuses = {403}}};

inline constexpr Operation<ReadOutcomeRequest, RequestOutcome> kReadOutcome{
    {.path = "/v1/outcome",
     .id = "readOutcome",
     .tag = "Releases",
     .summary = "Find out whether a request of your own took effect, without repeating it",
     .description = "An import or a promotion can make several commits, and counts as applied after the first.",
     .responses = {{{200, "The outcome, as the leader knows it"}}},
     .excluded_statuses = {403}}};

inline constexpr Operation<ReadRevisionRequest, RevisionChanges> kReadRevision{
    {.path = "/v1/revisions/{revision}",
     .id = "readRevision",
     .tag = "Releases",
     .summary = "List the configs changed by a commit",
     .responses = {{{200, "The changed configs, with their previous releases"}}}}};

inline constexpr Operation<RollbackRevisionRequest, CommitResponse> kRollBackRevision{
    {.method = Method::post,
     .path = "/v1/revisions/{revision}/rollback",
     .id = "rollBackRevision",
     .tag = "Releases",
     .summary = "Roll back all config changes of a commit",
     .features = kMutation | kAcceptsEmergencyHeader,
     .responses = {{{200, "All configs were restored to their previous state, in one commit"}}},
     .extra_statuses = {408, 412, 413}}};

}  // namespace cc::contract
