#include "cli/changes/change_details.h"

#include <algorithm>
#include <vector>

#include <fmt/format.h>

#include "base/text/table.h"
#include "base/text/text.h"
#include "cli/changes/change_format.h"
#include "cli/configs/git_source.h"
#include "cli/configs/key_summary_output.h"
#include "cli/configs/release_output.h"
#include "cli/i18n.h"
#include "cli/table_output.h"
#include "cli/terminal.h"

namespace cc::cli {
namespace {

// Returns a line for each thing that the edit changes besides the text.
std::string format_metadata_changes(const contract::EditResponse& edit) {
  const std::string address = edit.address.to_string();
  if (edit.remove) return tr("{}: deletes the config\n", address);
  const std::string_view format = to_string(edit.format.value_or(ConfigFormat::text));
  std::string text;
  if (edit.create) {
    text += tr("{}: new config in {} format\n", address, format);
  } else if (edit.base_format && edit.base_format != edit.format) {
    text += tr("{}: the format changes from {} to {}\n", address, to_string(*edit.base_format), format);
  }
  // Who may not see the content of an ended change does not learn the earlier flag either.
  if (!edit.create && !edit.base_secret) return text;
  if (!edit.secret || *edit.secret == edit.base_secret.value_or(false)) return text;
  return text + (*edit.secret ? tr("{}: becomes secret\n", address)
                              : tr("{}: will no longer be secret; all readers will see its content\n", address));
}

bool has_secret(const contract::EditResponse& edit) {
  return edit.secret.value_or(false) || edit.base_secret.value_or(false);
}

std::string format_edit(const contract::EditResponse& edit) {
  const std::string address = edit.address.to_string();
  std::string text = format_metadata_changes(edit);
  if (edit.release_number != 0) text += tr("{}: release {}\n", address, edit.release_number);
  if (edit.outdated) text += tr("{}: outdated, because the config has changed since this edit was written\n", address);
  const bool is_secret = has_secret(edit);
  if (edit.masked) {
    // An auditor gets no content of any config.
    return text + (is_secret ? secret_diff_placeholder(address)
                             : tr("{}: you do not have permission to see its content\n", address));
  }
  if (!edit.diff) return text + tr("{}: the content is no longer kept\n", address);
  if (!edit.diff->empty()) return text + render_diff_unless_logged(*edit.diff, address, is_secret);
  return text.empty() ? tr("{}: no difference\n", address) : text;
}

// "#3 prod/shop/default/a.yaml:2 (outdated)", the line, and the comments of the thread.
std::string format_thread(const ChangeEvent& first, const std::vector<ChangeEvent>& events) {
  std::string text = fmt::format("#{}", first.id);
  if (!first.address.empty()) text += " " + first.address;
  if (first.line != 0) text += fmt::format(":{}", first.current_line != 0 ? first.current_line : first.line);
  if (first.outdated) text += tr(" (outdated)");
  if (!first.resolved_by.empty()) text += tr(" (resolved by {})", format_actor(first.resolved_by));
  text += '\n';
  if (!first.quote.empty()) text += fmt::format("  > {}\n", escape_for_terminal(first.quote));
  for (const ChangeEvent& event : events) {
    if (event.action != "comment" || (&event != &first && (event.thread == 0 || event.thread != first.id))) continue;
    text += fmt::format("  {} {}:\n", format_display_time(event.time), format_actor(event.user));
    // Indented, so that a comment cannot look like other output.
    const std::string comment = escape_lines_for_terminal(event.text);
    for (const std::string_view line : split(comment, '\n'))
      text += fmt::format("    {}\n", line);
  }
  return text;
}

std::string format_threads(const std::vector<ChangeEvent>& events) {
  std::string text;
  for (const ChangeEvent& event : events) {
    if (event.action == "comment" && event.thread == 0) text += "\n" + format_thread(event, events);
  }
  return text;
}

std::string format_event_text(const ChangeEvent& event) {
  if (event.action == "start" || event.action == "step") return event.text == "0" ? "" : event.text + "%";
  if (event.action == "pause" || event.action == "stop" || event.action == "fail") {
    if (const auto stop = parse_stop(event.text)) return format_stop(*stop);
  }
  return event.text;
}

std::string format_timeline(const std::vector<ChangeEvent>& events) {
  if (events.empty()) return "";
  TextTable table(translate_table_headers({"TIME", "USER", "WHAT", "TEXT"}));
  for (const ChangeEvent& event : events) {
    if (event.action == "comment") continue;
    std::string action = translate_term("event", event.action);
    std::ranges::replace(action, '_', ' ');
    table.add_row(make_row(event.time, format_actor(event.user), action, format_event_text(event)));
  }
  return "\n" + render_table(table);
}

std::string format_reviews(const contract::ChangeResponse& change) {
  std::string text;
  if (!change.ignored_approvals.empty()) {
    text += tr("not counted: {}, who have lost the permission to publish or to read what they approved\n",
               format_list(change.ignored_approvals));
  }
  if (!change.reviewers.empty()) text += tr("reviewers: {}\n", format_list(change.reviewers));
  if (!change.approvals.empty()) text += tr("approved by: {}\n", format_list(change.approvals));
  if (!change.possible_approvers.empty()) text += tr("can approve: {}\n", format_list(change.possible_approvers));
  if (const std::uint64_t hidden = change.hidden_edit_count; hidden != 0) {
    text += tr_plural(hidden, "it also has {} config that you cannot read\n",
                      "it also has {} configs that you cannot read\n", hidden);
  }
  if (change.state != ChangeState::open) return text;
  if (change.publish_when_approved && change.publisher.empty()) text += tr("the last approval publishes it\n");
  std::vector<std::string> waiting;
  for (const contract::EditResponse& edit : change.edits) {
    if (edit.approvals.size() < edit.approvals_needed) waiting.push_back(edit.address.to_string());
  }
  if (waiting.empty() && change.approvals_missing != 0) {
    text += tr("your part is approved; the other configs are still waiting for approval\n");
  } else if (!waiting.empty() && waiting.size() < change.edits.size()) {
    text += tr("waiting for approvals: {}\n", format_list(waiting));
  }
  const auto stuck = std::ranges::find_if(change.edits, &contract::EditResponse::insufficient_approvers);
  return stuck == change.edits.end() ? text : text + format_approver_shortage(*stuck) + "\n";
}

std::string format_progress_and_outcome(const contract::ChangeResponse& change) {
  std::string text;
  if (change.stop) {
    const std::string stop = format_stop(*change.stop);
    text += change.state == ChangeState::paused                           ? tr("paused: {}\n", stop)
            : change.state == ChangeState::stopped                        ? tr("stopped: {}\n", stop)
            : change.stop->rollback_withheld == Stop::Withheld::not_cause ? tr("trouble with another cause: {}\n", stop)
                                                                          : tr("failed: {}\n", stop);
    if (change.published_revision != 0 || change.stop->rollback_withheld) text += format_remedy(change) + "\n";
    if (const std::uint64_t spared = change.stop->spared_count; spared != 0)
      text += tr_plural(spared, "{} instance never got it\n", "{} instances never got it\n", spared);
  }
  if (!change.problem.empty()) text += tr("problem: {}\n", format_problem(change));
  if (!change.emergency_reason.empty()) text += tr("emergency: {}\n", escape_for_terminal(change.emergency_reason));
  if (change.published_revision != 0) text += tr("published in revision {}\n", change.published_revision);
  text += format_evidence(change);
  if (change.rolled_back_by != 0) text += tr("rolled back by change {}\n", change.rolled_back_by);
  if (!change.supersedes.empty()) text += tr("also stops these gray releases: {}\n", format_list(change.supersedes));
  if (change.steps) text += tr("steps: {}\n", format_steps(*change.steps));
  if (change.audience && is_in_progress(change.state)) text += tr("audience: {}\n", format_audience(*change.audience));
  if (const std::string next = format_next_step(change); !next.empty()) text += tr("next: {}\n", next);
  if (const std::string adoption = format_adoption(change); !adoption.empty()) text += tr("live on {}\n", adoption);
  return text;
}

std::string format_action_command(const contract::ChangeResponse& change, const std::string& action) {
  if (action == "roll_back") return fmt::format("config-center rollback --change {}", change.number);
  if (action == "target") return fmt::format("config-center change publish {} --percent PERCENT", change.number);
  if (action == "send_back") return fmt::format("config-center change send-back {} -m TEXT", change.number);
  const std::string command = fmt::format("config-center change {} {}", action, change.number);
  if (action == "update") {
    const auto outdated = std::ranges::find_if(change.edits, &contract::EditResponse::outdated);
    return fmt::format("{} {} --file FILE", command,
                       outdated == change.edits.end() ? "CONFIG" : outdated->address.to_string());
  }
  // With --if-match, an approval would also cover the edits for which the user gets a role until then.
  const bool names_revision = action == "publish" || (action == "approve" && change.hidden_edit_count == 0);
  return names_revision ? fmt::format("{} --if-match {}", command, change.revision) : command;
}

}  // namespace

std::string format_edits(const contract::ChangeResponse& change) {
  std::string text;
  for (const contract::EditResponse& edit : change.edits)
    text += format_edit(edit);
  return text;
}

std::string format_change_details(const contract::ChangeResponse& change) {
  std::string text = change.title.empty() ? "" : escape_for_terminal(change.title) + "\n";
  text += tr("{}, {}\n", summarize_change(change), format_change_status(change));
  text += tr("author: {}\n", format_actor(change.author));
  if (const std::string source = format_release_source(change.source); !source.empty())
    text += escape_for_terminal(source) + "\n";
  text += format_progress_and_outcome(change) + format_reviews(change);
  if (!change.description.empty()) text += fmt::format("\n{}\n", escape_lines_for_terminal(change.description));
  text += '\n';
  if (change.summary && !change.summary->keys.empty()) text += format_key_summary(*change.summary) + "\n";
  std::vector<ChangeEvent> events = change.events;
  if (!is_stdout_tty() && std::ranges::any_of(change.edits, has_secret)) {
    for (ChangeEvent& event : events)
      event.quote.clear();
  }
  return text + format_edits(change) + format_threads(events) + format_timeline(events);
}

bool was_for_all_instances(const contract::ChangeResponse& change) {
  return change.start_revision == 0 ? change.state == ChangeState::rolled_back
                                    : change.steps && change.steps->then_publish;
}

std::string format_change_actions(const contract::ChangeResponse& change, bool can_copy) {
  std::string allowed, refused;
  for (const contract::ActionResponse& action : change.actions) {
    const std::string command = format_action_command(change, action.action);
    if (action.refusal) {
      refused += fmt::format("  {}\n    {}{}\n", command, escape_for_terminal(localize_error(*action.refusal)),
                             action.emergency ? tr(". In an emergency, add --emergency TEXT") : "");
    } else {
      const std::string note = action.route == "steps"  ? tr("  (in steps)")
                               : action.route == "wait" ? tr("  (after the change in progress)")
                                                        : "";
      allowed += fmt::format("  {}{}\n", command, note);
    }
  }
  if (can_copy) {
    allowed += fmt::format("  config-center change {} {}\n", was_for_all_instances(change) ? "retry" : "open --from",
                           change.number);
  }
  return (allowed.empty() ? "" : "\n" + tr("what you can do:\n") + allowed) +
         (refused.empty() ? "" : "\n" + tr("not possible now:\n") + refused);
}

}  // namespace cc::cli
