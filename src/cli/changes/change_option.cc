#include "cli/changes/change_option.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>

#include "cli/changes/change_format.h"
#include "cli/changes/change_wait.h"
#include "cli/configs/warnings_output.h"
#include "cli/i18n.h"
#include "contract/identity/login.h"

namespace cc::cli {
namespace {

// Returns the caller's open changes with this title, the oldest of each application. Their edits have no contents.
Result<std::vector<contract::ChangeResponse>> find_own_changes(Session& session, const std::string& environment,
                                                               const std::string& title) {
  TRY(const auto caller, session.call(contract::kWhoAmI));
  TRY(auto open,
      session.list_all(contract::kListChanges, {.environment = environment, .author = caller.name, .state = "open"}));
  std::ranges::sort(open, {}, &contract::ChangeResponse::number);
  std::vector<contract::ChangeResponse> own;
  std::set<std::string> applications;
  for (contract::ChangeResponse& change : open) {
    if (change.title == title && applications.insert(change.application).second) own.push_back(std::move(change));
  }
  return own;
}

http::ClientRequest build_submit_request(const ChangePlan& plan) {
  if (plan.number == 0) return api_client::make_request(contract::kOpenChange, plan.desired);
  if (!plan.desired.edits.empty()) return api_client::make_request(contract::kUpdateChange, plan.to_update());
  return api_client::make_request(contract::kReviewChange,
                                  {.change = contract::make_change_ref(plan.number, plan.revision),
                                   .verdict = "close",
                                   .text = "nothing is left to change"});
}

Result<> print_planned_changes(Session& session, const std::vector<ChangePlan>& plans) {
  std::string list;
  std::vector<std::string> sentences;
  boost::json::array addresses;
  for (const ChangePlan& plan : plans) {
    for (const contract::EditRequest& edit : plan.desired.edits) {
      const std::string address = edit.address.to_string();
      list += edit.remove ? tr("to be deleted: {}\n", address) : tr("to be published: {}\n", address);
      addresses.emplace_back(address);
    }
    const std::size_t count = plan.desired.edits.size();
    sentences.push_back(plan.number == 0 ? tr_plural(count, "would open a change for {} config",
                                                     "would open a change for {} configs", count)
                        : count == 0     ? tr("would close change {}", plan.number)
                                         : tr("would update change {}", plan.number));
  }
  const std::string dry_run_message = fmt::format("{}", fmt::join(sentences, translate("; ")));
  return session.print({{"dry_run", true}, {"would", format_would_field(dry_run_message)}, {"configs", addresses}},
                       list + format_dry_run(dry_run_message));
}

}  // namespace

CLI::Option* add_review_options(CLI::App& command, ReviewOptions& options) {
  CLI::Option* request =
      command
          .add_option("--change-request", options.title, "Open or update a change for review, instead of publishing")
          ->type_name("TITLE");
  if (CLI::Option* emergency = command.get_option_no_throw("--emergency")) request->excludes(emergency);
  command.add_option("--reviewer", options.reviewers, "Request a review from this user; may be repeated")
      ->allow_extra_args(false)
      ->needs(request)
      ->type_name("USER");
  return request;
}

void add_publishing_options(CLI::App& command, Session& session, ReviewOptions& options) {
  add_no_wait_flag(command, session);
  add_emergency_option(command, session);
  add_review_options(command, options);
  add_yes_flag(command, session);
  add_dry_run_flag(command, session);
}

Result<> propose_edits(Session& session, const ReviewOptions& options, const std::string& description,
                       std::vector<contract::EditRequest> edits, const std::vector<ConfigAddress>& unchanged) {
  std::set<std::string> compared;
  std::map<std::string, std::vector<contract::EditRequest>> by_environment;
  for (const ConfigAddress& address : unchanged) {
    compared.insert(address.to_string());
    by_environment.try_emplace(address.environment);
  }
  for (contract::EditRequest& edit : edits) {
    compared.insert(edit.address.to_string());
    auto& group = by_environment[edit.address.environment];
    group.push_back(std::move(edit));
  }
  std::vector<ChangePlan> plans;
  for (auto& [environment, group] : by_environment) {
    TRY(const std::vector<ChangePlan> found,
        plan_changes(session, {.environment = environment,
                               .title = options.title,
                               .description = description,
                               .reviewers = options.reviewers,
                               .is_in_scope = [&](const std::string& address) { return compared.contains(address); },
                               .edits = std::move(group)}));
    plans.insert(plans.end(), found.begin(), found.end());
  }
  if (!session.dry_run || plans.empty())
    return submit_changes(session, plans, tr("nothing would change, so no review is needed\n"));
  TRYV(dry_run_changes(session, plans));
  return print_planned_changes(session, plans);
}

contract::UpdateChangeRequest ChangePlan::to_update() const {
  contract::UpdateChangeRequest update{.change = contract::make_change_ref(number, revision),
                                       .title = desired.title,
                                       .description = desired.description};
  if (!desired.edits.empty()) update.edits = desired.edits;
  if (!desired.reviewers.empty()) update.reviewers = desired.reviewers;
  return update;
}

Result<std::vector<ChangePlan>> plan_changes(Session& session, ChangeProposal proposal) {
  std::map<std::string, ChangePlan> by_application;
  const auto plan_for = [&](const std::string& application) -> ChangePlan& {
    const ChangePlan empty{
        .application = application,
        .desired = {.title = proposal.title, .description = proposal.description, .reviewers = proposal.reviewers}};
    return by_application.try_emplace(application, empty).first->second;
  };
  for (contract::EditRequest& edit : proposal.edits) {
    ChangePlan& plan = plan_for(edit.address.application);
    plan.desired.edits.push_back(std::move(edit));
  }
  const auto was_compared = [&](const contract::EditResponse& edit) {
    return proposal.is_in_scope(edit.address.to_string());
  };
  TRY(const auto own, find_own_changes(session, proposal.environment, proposal.title));
  for (const contract::ChangeResponse& change : own) {
    if (!by_application.contains(change.application) && std::ranges::none_of(change.edits, was_compared)) continue;
    ChangePlan& plan = plan_for(change.application);
    plan.number = change.number;
    plan.revision = change.revision;
    contract::OpenChangeRequest& desired = plan.desired;
    if (desired.description.empty()) desired.description = change.description;
    if (!desired.reviewers.empty())
      desired.reviewers.insert(desired.reviewers.begin(), change.reviewers.begin(), change.reviewers.end());
    for (const contract::EditResponse& edit : change.edits) {
      if (!was_compared(edit)) desired.edits.push_back({.address = edit.address, .keep = true});
    }
  }
  std::vector<ChangePlan> plans;
  plans.reserve(by_application.size());
  for (auto& [application, plan] : by_application)
    plans.push_back(std::move(plan));
  return plans;
}

Result<ParsedChange> submit_change(Session& session, const ChangePlan& plan) {
  TRY(const http::ClientResponse response, session.call(build_submit_request(plan)));
  TRY(ParsedChange change, api_client::parse_response(contract::kOpenChange, response));  // The others respond alike.
  report_warnings(session,
                  change.edits.size() == 1 ? change.edits.front().address.to_string()
                                           : change.environment + "/" + change.application,
                  change.warnings);
  return change;
}

Result<> submit_changes(Session& session, const std::vector<ChangePlan>& plans, const std::string& up_to_date_message) {
  if (plans.empty()) return session.print({{"changes", boost::json::array()}}, up_to_date_message);
  std::vector<ParsedChange> changes;
  Result<> outcome;
  for (const ChangePlan& plan : plans) {
    auto change = submit_change(session, plan);
    if (change) {
      changes.push_back(*std::move(change));
    } else if (outcome) {
      outcome = fail(std::move(change).error());
    } else {
      fmt::print(stderr, "{}\n", tr("{}: {}", plan.application, localize_error(change.error())));
    }
  }
  if (!changes.empty()) TRYV(print_submitted_changes(session, changes));
  return outcome;
}

Result<> dry_run_changes(Session& session, const std::vector<ChangePlan>& plans) {
  for (const ChangePlan& plan : plans) {
    if (plan.number != 0 && plan.desired.edits.empty()) {
      session.add_notice(tr("change {} would be closed, because nothing is left to change", plan.number));
    } else {
      TRYV(session.send_dry_run(build_submit_request(plan)));
    }
  }
  return {};
}

std::string report_submitted_change(Session& session, const contract::ChangeResponse& change) {
  if (change.sent_back) {
    session.add_notice(
        tr("change {0} stays sent back, because its content is unchanged; to see why: config-center change show {0}",
           change.number));
  }
  const auto stuck = std::ranges::find_if(change.edits, &contract::EditResponse::insufficient_approvers);
  if (stuck != change.edits.end()) session.add_notice(format_approver_shortage(*stuck));
  return change.updated_at == change.created_at ? tr("opened {}\n", summarize_change(change))
                                                : tr("updated {}\n", summarize_change(change));
}

Result<> print_submitted_changes(Session& session, const std::vector<ParsedChange>& changes) {
  std::string text;
  boost::json::array items;
  for (const ParsedChange& change : changes) {
    items.push_back(change.json);
    text += change.state == ChangeState::closed
                ? tr("closed change {}, because nothing is left to change\n", change.number)
                : report_submitted_change(session, change);
  }
  return session.print(items.size() == 1 ? items.front() : boost::json::object{{"changes", items}}, text);
}

Result<EditableContent> EditableContentLoader::load(const ConfigAddress& address,
                                                    const std::optional<PublishedConfig>& published) {
  EditableContent content{.content = published ? published->content : "", .masked = published && published->is_masked};
  if (!options_.is_set()) return content;
  const auto [changes, is_new] = changes_.try_emplace(address.environment);
  if (is_new) {
    TRY(changes->second, find_own_changes(session_, address.environment, options_.title));
    for (contract::ChangeResponse& change : changes->second) {
      // NOLINTNEXTLINE(cppcoreguidelines-slicing): the JSON is not needed
      TRY(change, session_.call(contract::kReadChange, {change.number}));
    }
  }
  for (const contract::ChangeResponse& change : changes->second) {
    const auto edit = std::ranges::find(change.edits, address, &contract::EditResponse::address);
    if (edit == change.edits.end()) continue;
    if (edit->content && !edit->remove && !edit->masked && !edit->outdated)
      return EditableContent{.content = *edit->content};
    session_.add_notice(
        tr("warning: this replaces the earlier edit of {} in change {}", address.to_string(), change.number));
  }
  return content;
}

}  // namespace cc::cli
