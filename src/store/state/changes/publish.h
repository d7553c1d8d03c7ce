// The one gate through which commands publish, delete and roll back configs. It makes a change for each application,
// asks the policy how that takes effect, and resolves overlaps with other changes.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "model/changes/change.h"
#include "store/proto/command.pb.h"
#include "store/state/apply/apply_context.h"
#include "store/state/apply/latest_release_cache.h"
#include "store/state/tables/release_rows.h"

namespace cc::state {

// What a command does to one config, after it was checked.
struct PlannedRelease {
  std::optional<LatestRelease> before{};
  Release release{};
  std::optional<Draft> draft{};          // The published draft, without content.
  std::optional<std::uint64_t> flags{};  // Absent keeps them.
  bool unchanged = false;
  bool overwrites = false;                              // As in Edit.
  bool is_up_to_date = false;                           // It has been merged with `before`, whatever its base was.
  bool is_merged = false;                               // As in log::PublishConfigs::Item.
  bool has_same_text = false;                           // As `before`, even if it is encrypted in another way.
  bool has_no_instances = false;                        // According to a complete list of instances.
  const log::PublishConfigs::Item* imported = nullptr;  // Set if it has an origin: apply/imported_history.h.
  std::optional<Authorship> authorship{};

  // Set by commit_changes().
  bool repairs = false;                 // See log::Command::unloadable_configs.
  std::string_view immediate_reason{};  // As in log::PublishResult.
};

// Validates the items of `op`, which must outlive the result. Writes nothing, and sets the audit target.
Result<std::vector<PlannedRelease>> plan_releases(ApplyContext& context, const log::PublishConfigs& op);

struct Commit {
  std::string title{};
  bool from_compat_protocol = false;          // As in log::PublishConfigs.
  std::string migration{};                    // Likewise.
  const log::Targeting* targeting = nullptr;  // Starts a gray release.
  std::vector<ChangeNumber> supersedes{};
  // The change that the plans belong to, one for each of its edits. If this is absent, new changes are made.
  std::optional<Change> stored{};
  bool has_taken_steps = false;              // The leader publishes `stored` after its last step.
  bool may_bake = false;                     // It had instances, so it bakes if its policy or its steps say so.
  const log::StopChange* failure = nullptr;  // As in log::PublishConfigs.
};

// Publishes the plans, starts their changes or makes those wait. If the policy refuses one, nothing is written.
Result<> commit_changes(ApplyContext& context, std::span<PlannedRelease> plans, const Commit& commit);

// Replaces Change::evidence, unless `serialized` is empty or corrupt. That can start or end an experiment. Does not
// write the change.
void update_evidence(ApplyContext& context, Change& change, std::string_view serialized);

// Fails with exhausted if the change's owner would have too many open changes, or too much content in them.
Result<> check_open_quota(Database& db, const Change& change);

// Returns the change of the release that is about to be written: ApplyContext::staged_change, or else one of
// ApplyContext::new_changes.
ChangeNumber assign_change(ApplyContext& context, const Release& release);
// Writes ApplyContext::new_changes. Call it at the end of a command.
void write_new_changes(ApplyContext& context);

}  // namespace cc::state
