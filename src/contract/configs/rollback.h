// Rollbacks of several configs, with a preview: of one revision, or back to a time.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "contract/change_requests/change_requests.h"
#include "contract/configs/recent_changes.h"

namespace cc::contract {

// One of `revision`, `to` and `version`. The last two need a place.
struct RollbackTarget {
  std::string place{};  // "prod", "prod/shop", "prod/shop/default" or a config key
  Revision revision = 0;
  std::string to{};  // for parse_moment()
  Version version = 0;
  bool force = false;
  bool keep_passwords = false;
};
Record describe(Of<RollbackTarget>);

struct GrayToAbandon {
  std::string key{}, name{};
};
Record describe(Of<GrayToAbandon>);

struct RollbackPreview {
  Revision revision = 0;
  std::uint64_t config_count = 0;
  std::vector<ConfigSummary> configs{};
  std::optional<Error> refusal{};
  std::vector<GrayToAbandon> abandons{};
  std::vector<Error> not_undone{}, old_passwords{};
};
Record describe(Of<RollbackPreview>);

struct Rollback {
  RollbackTarget target;
  std::optional<Revision> previewed{};
  std::string comment{};
};
Record describe(Of<Rollback>);

struct RollbackRequest {
  RollbackTarget target;
  std::optional<Revision> previewed{};
  std::string title{}, description{};
  std::vector<std::string> reviewers{};
};
Record describe(Of<RollbackRequest>);

inline constexpr Operation<RollbackTarget, RollbackPreview> kPreviewRollback{
    {.path = "/v1/rollback",
     .id = "previewRollback",
     .tag = "Releases",
     .summary = "Preview which keys would change if you roll back a revision or go back to a time",
     .description = "404 if a part of the history that it needs is no longer kept.",
     .accepts = kConsistency,
     .successes = {{{200, "The changes, and whether the rollback would be refused"}}},
     .further_errors = {404, 412}}};

inline constexpr Operation<Rollback, Committed> kRollBack{
    {.method = Method::post,
     .path = kPreviewRollback.path,
     .id = "rollBack",
     .tag = "Releases",
     .summary = "Roll back a revision, or go back to a time, in one commit",
     .description = "Configs that were created since are deleted, and deleted ones are published again. Going back to "
                    "a time abandons the gray releases that have begun since.",
     .accepts = kChange | kEmergency,
     .successes = {{{200, "All configs were rolled back"}}},
     .further_errors = {404, 408, 412, 413}}};

inline constexpr Operation<RollbackRequest, ShownChangeRequest> kOpenRollbackRequest{
    {.method = Method::post,
     .path = "/v1/rollback/change-request",
     .id = "openRollbackRequest",
     .tag = "Change requests",
     .summary = "Open a change request for a rollback",
     .description = "Requires permission to edit drafts, and to see the secret configs that it changes.",
     .accepts = kChange,
     .successes = {{{201, "The change request is open; nothing is published"}}},
     .further_errors = {404, 412}}};

}  // namespace cc::contract
