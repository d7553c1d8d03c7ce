// Rollbacks of several configs, with a preview: of one revision, or back to a time.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "contract/change_requests/change_requests.h"
#include "contract/configs/recent_changes.h"

namespace cc::contract {

// Set one of `revision`, `restore_point` and `release_number`. The last two need a scope.
struct RollbackTarget {
  std::string scope{};  // "prod", "prod/shop", "prod/shop/default" or a config address
  Revision revision = 0;
  std::string restore_point{};  // for parse_point_in_time()
  ReleaseNumber release_number = 0;
  bool force = false;
  bool keep_passwords = false;
};
RecordDescriptor describe(TypeTag<RollbackTarget>);

struct GrayReleaseRef {
  std::string address{}, name{};
};
RecordDescriptor describe(TypeTag<GrayReleaseRef>);

struct RollbackPreview {
  Revision revision = 0;
  std::uint64_t config_count = 0;
  std::vector<ConfigDiffSummary> configs{};
  std::optional<Error> rejection{};
  std::vector<GrayReleaseRef> gray_releases_to_abandon{};
  std::vector<Error> unreverted_change_warnings{}, reverted_password_warnings{};
};
RecordDescriptor describe(TypeTag<RollbackPreview>);

struct RollbackRequest {
  RollbackTarget target;
  std::optional<Revision> preview_revision{};
  std::string comment{};
};
RecordDescriptor describe(TypeTag<RollbackRequest>);

struct ProposeRollbackRequest {
  RollbackTarget target;
  std::optional<Revision> preview_revision{};
  std::string title{}, description{};
  std::vector<std::string> reviewers{};
};
RecordDescriptor describe(TypeTag<ProposeRollbackRequest>);

inline constexpr Operation<RollbackTarget, RollbackPreview> kPreviewRollback{
    {.path = "/v1/rollback",
     .id = "previewRollback",
     .tag = "Releases",
     .summary = "Preview which keys would change if you roll back a revision or go back to a time",
     .description = "404 if a part of the history that it needs is no longer kept.",
     .features = kAcceptsConsistency,
     .responses = {{{200, "The changes, and whether the rollback would be refused"}}},
     .extra_statuses = {404, 412}}};

inline constexpr Operation<RollbackRequest, CommitResponse> kRollBack{
    {.method = Method::post,
     .path = kPreviewRollback.path,
     .id = "rollBack",
     .tag = "Releases",
     .summary = "Roll back a revision, or go back to a time, in one commit",
     .description = "Configs that were created since are deleted, and deleted ones are published again. Going back to "
                    "a time abandons the gray releases that have begun since.",
     .features = kMutation | kAcceptsEmergencyHeader,
     .responses = {{{200, "All configs were rolled back"}}},
     .extra_statuses = {404, 408, 412, 413}}};

inline constexpr Operation<ProposeRollbackRequest, ChangeRequestResponse> kProposeRollback{
    {.method = Method::post,
     .path = "/v1/rollback/change-request",
     .id = "openRollbackRequest",
     .tag = "Change requests",
     .summary = "Open a change request for a rollback",
     .description = "Requires permission to edit drafts, and to see the secret configs that it changes.",
     .features = kMutation,
     .responses = {{{201, "The change request is open; nothing is published"}}},
     .extra_statuses = {404, 412}}};

}  // namespace cc::contract
