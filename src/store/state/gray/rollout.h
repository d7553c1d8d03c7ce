// The rule of an environment or a team that each change is rolled out in steps: docs/users/gray-releases.md.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"
#include "model/gray.h"
#include "store/proto/command.pb.h"
#include "store/state/apply/apply_context.h"
#include "store/state/apply/latest_release_cache.h"
#include "store/state/change_requests/change_request_rows.h"
#include "store/state/gray/gray_rows.h"
#include "store/state/tables/release_rows.h"

namespace cc::state {

// What a command does to one config, after it was checked.
struct PlannedRelease {
  std::optional<LatestRelease> before{};
  Release release{};
  std::optional<Draft> draft{};          // the published draft, without content
  std::optional<std::uint64_t> flags{};  // absent: unchanged
  bool unchanged = false;
  bool has_same_text = false;                           // as `before`, even if it is encrypted in another way
  bool has_no_instances = false;                        // according to a complete list of instances
  std::vector<Revision> abandon_gray_revisions{};       // as in log::PublishConfigs::Item
  const log::PublishConfigs::Item* imported = nullptr;  // if it has an origin: apply/imported_history.h
  std::optional<Authorship> authorship{};

  // Set by RolloutGate::plan().
  bool repairs = false;                 // see log::Command::unloadable_configs
  bool rolls_out = false;               // it gets no release now
  std::string_view immediate_reason{};  // as in log::PublishResult
};

// The gate for every command that publishes, deletes or rolls back configs. It decides which of them wait for the steps
// of a rollout, and which running rollouts end. Call its functions in this order, and write the releases of all other
// configs between the last two.
class RolloutGate {
 public:
  struct Commit {
    std::string comment{};
    bool is_rollback = false;
    bool from_compat_protocol = false;  // as in log::PublishConfigs
    std::string migration{};            // likewise
  };

  RolloutGate(ApplyContext& context, Commit commit) : context_(context), commit_(std::move(commit)) {}
  RolloutGate(const RolloutGate&) = delete;
  RolloutGate& operator=(const RolloutGate&) = delete;

  // Includes check_change_allowed(). Writes nothing. Sets Outcome::rollout.
  Result<> plan(std::span<PlannedRelease> plans);
  // Starts the rollout, and removes the gray releases of the rollouts that the commit replaces.
  void start();
  // Records the end of these.
  void finish();

 private:
  // The steps that the change of this config needs, unless it is harmless; null: none.
  const RequiredRolloutSteps* required_steps(const ConfigAddress& address) const;
  Result<> plan_config(PlannedRelease& planned);
  void replace(const GrayRelease& gray);
  Result<> join(PlannedRelease& planned, const GrayRelease& running);
  Result<> plan_start();

  ApplyContext& context_;
  const Commit commit_;
  std::vector<const PlannedRelease*> to_start_;
  std::vector<log::PublishConfigs::Item> contents_;  // of to_start_
  std::vector<PlannedGrayRelease> started_;          // likewise
  std::optional<GrayRelease> joined_;                // a running rollout that has contents of the commit
  std::vector<GrayRelease> replaced_;                // all members of their groups
};

// Abandons the rollout that has contents of the change request, if there is one, and adds the event to the stored
// request. So it must be called after the command has written that. `request`: with the configs from before the
// command.
void abandon_request_rollout(ApplyContext& context, const StoredChangeRequest& request, const std::string& reason);

// The gate for a gray release that a user starts or changes. It keeps rollouts to their steps, and other gray releases
// away from most instances. Emergencies are allowed.
Result<> check_manual_gray_change(ApplyContext& context, const log::PutGrayRelease& op,
                                  const PlannedGrayRelease& planned);
// The same for a promotion by a user, which is allowed for a rollout that the leader has paused.
Result<> check_manual_promotion(const ApplyContext& context, const GrayRelease& gray);

// Does for the promotion of a rollout what its publish has left undone. Must be called while the gray release exists.
// Returns the source for record_import(); empty if it is no migration.
std::string complete_rollout(ApplyContext& context, const GrayRelease& gray, Release& release);

}  // namespace cc::state
