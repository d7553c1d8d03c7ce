// Decides what may happen to a change. Applying and reading use the same function, so clients only display its result.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "model/changes/change.h"
#include "model/team.h"
#include "model/types.h"

namespace cc {

// Where steps are required, the gray releases of a config may together reach at most this share of its instances.
inline constexpr std::uint32_t kMaxManualShare = kSlotCount / 2;
// The leader queries all nodes for the instances of each edit.
inline constexpr std::size_t kMaxEditsInProgress = 1000;

// An Environment whose approvals, freezes, steps and exemptions have been merged with the rules of teams.
struct Policy : Environment {
  std::string team{};  // The team that contributed rules, or empty.
  bool team_requires_steps = false;
  std::vector<Guard> team_guards{};  // The guards of `steps` that the environment does not have.
  bool has_quick_rollback = false;   // The team that owns the configs has this rule, and the environment allows it.
};

// Combines both so that the stricter rule wins. If the team requires steps, exemptions no longer apply.
Policy merge_team_rules(Policy policy, std::string team, const TeamRules& team_rules);
// Returns the environment's name for an error message, with the team's name if the team adds rules.
MessageArg describe_policy_scope(const Policy& policy);

enum class ChangeAction : unsigned char {
  update,
  approve,
  send_back,
  close,
  publish,  // To all instances.
  target,   // Sets the audience or the steps by hand, which starts or alters a gray release.
  advance,  // The leader takes the next step, or publishes after the last.
  pause,
  resume,
  stop,
  roll_back,
};
std::string_view to_string(ChangeAction action);

// What the decision depends on, besides the policy and the change.
struct ChangeFacts {
  Timestamp now{};
  bool is_emergency = false;
  bool is_quick_rollback = false;  // It undoes the latest change, and Policy::has_quick_rollback holds for its configs.
  bool from_compat_protocol = false;  // Its client reads back what it wrote, so it cannot wait for steps.
  // For the edit that lacks the most approvals, how many valid ones it has and needs.
  std::uint32_t approvals = 0, approvals_needed = 0;
  bool has_masked_edits = false;
  // False if steps could show nothing: no edit alters the text of a config that has instances.
  bool reaches_instances = true;
  bool empties_application = false;  // It deletes the last config, and that has instances.
  std::string outdated_config{};     // A config that has been published since its edit's base release.
  bool is_mergeable = false;         // Its outdated edits will be merged, so `outdated_config` stays empty.
  std::string secrecy_config{};      // A published config that it makes secret, or no longer secret.
  // An overlapping change whose steps are running, and that this one does not supersede.
  ChangeNumber blocked_by = 0;
  // For `target`, the change as it would be afterwards. Null asks whether any audience can be set.
  const Change* targeted = nullptr;
  std::uint32_t other_manual_share = 0;           // What overlapping gray releases without a selector reach, or will.
  bool can_overrule_any_automatic_pause = false;  // The rule of release 2.0.0, whose commands must keep their results.
};

// How an allowed action takes effect.
enum class Route : unsigned char {
  now,
  steps,  // The change takes Policy::steps.
  wait,   // The change stays open until ChangeFacts::blocked_by has ended.
};

// Returns how the action takes effect, or why it is not possible: permission_denied if a rule forbids it, and conflict
// if the state of the change does. Permissions of the caller are not its concern.
Result<Route> evaluate_policy(const Policy& policy, const Change& change, ChangeAction action,
                              const ChangeFacts& facts);

// Who would read the gray releases of a config without its required steps.
struct GrayCoverage {
  std::uint64_t reached = 0, total = 0;  // Instances, or slots if only percentages are known.
  bool has_unknown_readers = false;
};
// Fails with permission_denied if the gray releases would take the place of the steps. evaluate_policy() calls it for
// percentages. For other audiences the proposer does, because the state does not know the instances.
Result<> check_gray_coverage(const MessageArg& scope, const std::string& address, const GrayCoverage& coverage);

// Returns the largest share that the change will have without another decision by a person.
std::uint32_t final_share(const Change& change);

// One result of evaluate_policy(), as part of a response.
struct NextAction {
  ChangeAction action = ChangeAction::publish;
  Result<Route> result = Route::now;
};

}  // namespace cc
