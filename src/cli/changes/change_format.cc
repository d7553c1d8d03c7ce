#include "cli/changes/change_format.h"

#include <algorithm>
#include <vector>

#include <fmt/format.h>

#include "base/text/table.h"
#include "cli/clients/instances.h"
#include "cli/i18n.h"
#include "cli/table_output.h"
#include "model/roles.h"

namespace cc::cli {

std::string format_actor(const std::string& actor) {
  const std::string_view name = parse_access_key_actor(actor).name;
  return escape_for_terminal(name.empty() ? actor : std::string(name));
}

std::string format_change_state(ChangeState state) {
  std::string name = translate_term("change", std::string(to_string(state)));
  std::ranges::replace(name, '_', ' ');
  return name;
}

std::string format_change_status(const contract::ChangeResponse& change) {
  if (change.state == ChangeState::open) {
    if (change.sent_back) return tr("sent back");
    if (change.publish_at) return tr("scheduled for {}", format_display_time(*change.publish_at));
    if (change.blocked_by != 0 && !change.publisher.empty()) return tr("waiting for change {}", change.blocked_by);
    if (!change.publisher.empty()) {
      const bool is_frozen = std::ranges::any_of(change.actions, [](const contract::ActionResponse& action) {
        return action.refusal && action.refusal->reason == "environment_frozen";
      });
      if (!is_frozen) return tr("waiting to be published");
      return change.approvals.empty() ? tr("to be published when the freeze ends")
                                      : tr("approved, to be published when the freeze ends");
    }
    if (!change.problem.empty()) return tr("could not be published");
  }
  if (change.baking_until && !change.stop && change.evidence && change.evidence->awaits_start())
    return tr("published, restart needed");
  if (change.baking_until && !change.stop) return tr("baking until {}", format_display_time(*change.baking_until));
  const bool has_selector = change.audience && !(change.audience->labels.empty() && change.audience->ip_ranges.empty());
  const bool is_rollout = change.steps && change.steps->then_publish && !has_selector;
  if (change.state != ChangeState::rolling_out || is_rollout) return format_change_state(change.state);
  return change.name.empty() ? tr("gray release") : tr("gray release {}", change.name);
}

std::string format_approval_count(const contract::ChangeResponse& change) {
  // An approval may cover only some of the edits.
  const std::size_t count =
      change.approvals_missing == 0 ? change.approvals.size() : change.approvals_needed - change.approvals_missing;
  return change.approvals_needed == 0 ? to_cell_if_nonzero(count) : tr("{} of {}", count, change.approvals_needed);
}

std::string summarize_change(const contract::ChangeResponse& change) {
  const std::uint64_t count = change.edit_count;
  std::string text = tr_plural(count, "change {} ({}/{}): {} config", "change {} ({}/{}): {} configs", change.number,
                               change.environment, change.application, count);
  if (change.state != ChangeState::open || change.approvals_needed == 0) return text;
  return text + tr_plural(change.approvals_needed, ", {} approval", ", {} approvals", format_approval_count(change));
}

std::string format_approver_shortage(const contract::EditResponse& edit) {
  return tr(
      "warning: too few users can approve {}, which needs {}. Ask an administrator to grant the publisher role (plus "
      "secrets, for a secret config) to a user who is not an author of the change",
      edit.address.to_string(), edit.approvals_needed);
}

std::string format_stop(const Stop& stop) {
  Stop shown = stop;
  shown.actor = format_actor(stop.actor);
  std::string sentence = escape_for_terminal(localize_message(describe_stop(shown)));
  if (stop.kind != Stop::Kind::refused) return sentence;
  if (stop.text_hidden) return tr("{} (only users who may reveal secrets can read its report)", sentence);
  return stop.text.empty() ? sentence : tr("{}: {}", sentence, escape_for_terminal(stop.text));
}

std::string format_problem(const contract::ChangeResponse& change) {
  return escape_for_terminal(change.problem_error ? localize_error(*change.problem_error) : change.problem);
}

std::string format_remedy(const contract::ChangeResponse& change) {
  return localize_message(describe_remedy(*change.stop, change.number, change.state));
}

std::string format_evidence(const contract::ChangeResponse& change) {
  if (!change.evidence) return "";
  const Evidence& evidence = *change.evidence;
  const std::string experiment =
      evidence.experiment
          ? tr("experiment: {}\n", escape_for_terminal(localize_message(describe_experiment(*evidence.experiment))))
          : "";
  if (change.published_revision == 0) return experiment;
  std::vector<std::string> parts;
  if (evidence.healthy != 0) parts.push_back(tr("{} validated and healthy", evidence.healthy));
  if (evidence.validated != 0) parts.push_back(tr("{} validated, health not reported", evidence.validated));
  if (evidence.running != 0) parts.push_back(tr("{} only seen running", evidence.running));
  if (evidence.unobserved != 0) parts.push_back(tr("{} not observed", evidence.unobserved));
  std::string text = parts.empty() ? tr("no instance was observed with it\n")
                                   : tr("instances during its steps: {}\n", fmt::to_string(fmt::join(parts, "; ")));
  if (!evidence.restart_keys.empty())
    text += tr("only used after a restart: {}\n", escape_for_terminal(format_list(evidence.restart_keys)));
  if (evidence.awaits_start() && change.baking_until)
    text +=
        tr("restart needed: these keys are untested until a process starts with them. If that fails, the change is "
           "undone\n");
  if (!evidence.overridden_keys.empty()) {
    text += tr("not checked, because an inherited variable hides them unless run has --override: {}\n",
               escape_for_terminal(format_list(evidence.overridden_keys)));
  }
  if (const std::uint64_t count = evidence.unusable_metrics) {
    text += tr_plural(count, "the metrics of {} instance are unusable; its log says why\n",
                      "the metrics of {} instances are unusable; their logs say why\n", count);
  }
  return text + experiment;
}

std::string format_audience(const contract::AudienceResponse& audience) {
  std::vector<std::string> selector;
  selector.reserve(audience.labels.size() + audience.ip_ranges.size());
  for (const std::string& label : audience.labels)
    selector.push_back(tr("label {}", escape_for_terminal(label)));
  selector.insert(selector.end(), audience.ip_ranges.begin(), audience.ip_ranges.end());
  const std::string percent = format_percent(audience.percent.share);
  const std::string share =
      selector.empty() ? tr("{}% of all instances", percent) : tr("{}% of {}", percent, format_list(selector));
  if (audience.members.empty()) return audience.percent.share == 0 ? tr("no instance yet") : share;
  const std::string members = escape_for_terminal(format_list(audience.members));
  return audience.percent.share == 0 ? members : tr("{}, and {}", share, members);
}

std::string format_steps(const contract::StepsResponse& steps) {
  std::vector<std::string> sizes;
  if (steps.instances != 0) sizes.push_back(std::to_string(steps.instances));
  for (const contract::Percent& percent : steps.percents)
    sizes.push_back(format_percent(percent.share) + "%");
  std::vector<std::string> parts;
  if (!sizes.empty()) parts.push_back(tr("{} every {}", fmt::format("{}", fmt::join(sizes, ",")), steps.interval));
  if (!steps.bake_time.empty()) parts.push_back(tr("bake time {}", steps.bake_time));
  if (!steps.auto_rollback) parts.push_back(tr("no automatic rollback"));
  if (steps.waits_for_restart) parts.push_back(tr("waits for a restart"));
  for (const contract::GuardSettings& guard : steps.guards)
    parts.push_back(tr("guard {}", escape_for_terminal(guard.prometheus_url + guard.webhook_url)));
  return format_list(parts);
}

std::string format_next_step(const contract::ChangeResponse& change) {
  if (change.state == ChangeState::paused || !is_in_progress(change.state)) return "";
  if (!change.steps || !change.step_due_at || !change.audience) return "";
  if (change.evidence && change.evidence->experiment &&
      change.evidence->experiment->result == Experiment::Result::running)
    return tr("the result of the experiment");
  const std::string due = format_display_time(*change.step_due_at);
  const auto next =
      std::ranges::upper_bound(change.steps->percents, change.audience->percent.share, {}, &contract::Percent::share);
  if (next != change.steps->percents.end()) return tr("{}% at {}", format_percent(next->share), due);
  return change.steps->then_publish ? tr("published at {}", due) : tr("guarded until {}", due);
}

std::string format_adoption(const contract::ChangeResponse& change) {
  if (!change.instances || change.instances->total == 0) return "";
  const contract::ChangeAdoption& adoption = *change.instances;
  std::string text =
      tr_plural(adoption.total, "{} of {} instance", "{} of {} instances", adoption.updated_instances, adoption.total);
  if (adoption.states.total() != 0) text = tr("{} ({})", text, format_state_counts(adoption.states));
  return adoption.incomplete ? text + tr("; some nodes did not respond") : text;
}

}  // namespace cc::cli
