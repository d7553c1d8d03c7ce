#include "cli/releases/open_change_request.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "cli/i18n.h"
#include "contract/identity/login.h"

namespace cc::cli {
namespace {

using contract::ChangeRequestItem;

http::ClientRequest build_submit_request(const ChangeRequestPlan& plan) {
  if (plan.number == 0) return api_client::make_request(contract::kOpenChangeRequest, plan.desired);
  return api_client::make_request(
      contract::kUpdateChangeRequest,
      {.request = contract::make_change_request_ref(plan.number, plan.revision), .edit = plan.to_edit()});
}

Result<> withdraw_request(Session& session, const ChangeRequestPlan& plan) {
  TRY(const auto request, session.call(contract::kReviewChangeRequest,
                                       {.request = contract::make_change_request_ref(plan.number, plan.revision),
                                        .verdict = "withdraw",
                                        .text = "nothing is left to change"}));
  return session.print(request.json, [&] {
    return tr("withdrew {}, because nothing is left to change\n", summarize_change_request(request));
  });
}

}  // namespace

std::string format_approval_count(const ChangeRequest& request) {
  const std::size_t count = request.approval_count();
  return count == 0 && request.approvals_needed == 0 ? "" : tr("{} of {}", count, request.approvals_needed);
}

bool is_approved(const ChangeRequest& request) {
  return request.approvals_missing == 0;
}

std::string format_approver_shortage(const ConfigAddress& address, std::uint32_t required_approvals) {
  return tr(
      "warning: too few users can approve {}, which needs {}. Ask an administrator to grant the publisher role (plus "
      "secrets, for a secret config) to a user who is not an author of the request",
      address.to_string(), required_approvals);
}

std::string summarize_change_request(const contract::ChangeRequestResponse& request) {
  return summarize_change_request(request, request.configs.size());
}

std::string summarize_change_request(const ChangeRequest& request, std::size_t config_count) {
  const std::string approvals = format_approval_count(request);
  if (request.approvals.size() > request.approval_count()) {
    return tr("change request {} ({}): one of its parts still has only {} approvals", request.number,
              request.environment, approvals);
  }
  if (approvals.empty()) {
    return tr_plural(config_count, "change request {} ({}): {} config", "change request {} ({}): {} configs",
                     request.number, request.environment, config_count);
  }
  return tr_plural(config_count, "change request {} ({}): {} config, {} approvals",
                   "change request {} ({}): {} configs, {} approvals", request.number, request.environment,
                   config_count, approvals);
}

Result<std::vector<ChangeRequestItem>> merge_proposed_configs(const contract::ChangeRequestWithContent& before,
                                                              std::vector<ChangeRequestItem> configs,
                                                              const std::vector<std::string>& removed_addresses) {
  std::map<std::string, ChangeRequestItem> replacements;
  for (ChangeRequestItem& config : configs) {
    std::string address = config.address.to_string();
    replacements.insert_or_assign(std::move(address), std::move(config));
  }
  std::set<std::string> removed(removed_addresses.begin(), removed_addresses.end());
  std::vector<ChangeRequestItem> merged;
  for (const contract::ProposedConfigDetails& config : before.configs) {
    const std::string address = config.address.to_string();
    if (removed.erase(address) != 0) continue;
    if (auto replaced = replacements.extract(address); !replaced.empty()) {
      merged.push_back(std::move(replaced.mapped()));
    } else {
      merged.push_back({.address = config.address, .keep = true});
    }
  }
  const std::uint64_t number = before.request.number;
  if (!removed.empty()) return usage_error(tr("{} is not in change request {}", *removed.begin(), number));
  for (auto& [address, config] : replacements)
    merged.push_back(std::move(config));
  if (!merged.empty()) return merged;
  return usage_error(tr("change request {0} would be empty; to close it: config-center change withdraw {0}", number));
}

contract::ChangeRequestEdit ChangeRequestPlan::to_edit() const {
  contract::ChangeRequestEdit edit{.title = desired.title, .description = desired.description};
  if (!is_empty()) edit.configs = desired.configs;
  if (!desired.reviewers.empty()) edit.reviewers = desired.reviewers;
  return edit;
}

Result<std::optional<ChangeRequest>> find_own_change_request(Session& session, const std::string& environment,
                                                             const std::string& title) {
  TRY(const auto caller, session.call(contract::kWhoAmI));
  TRY(const auto open,
      session.list_all(contract::kListChangeRequests, {.filter = {.environment = environment, .author = caller.name}}));
  std::optional<ChangeRequest> oldest;
  for (const ChangeRequest& request : open)
    if (request.title == title) oldest = request;
  return oldest;
}

Result<ChangeRequestPlan> plan_change_request(Session& session, ChangeProposal proposal) {
  TRY(const auto request, find_own_change_request(session, proposal.environment, proposal.title));
  ChangeRequestPlan plan;
  plan.has_changes = !proposal.configs.empty();
  if (request) {
    if (proposal.description.empty()) proposal.description = request->description;
    if (!proposal.reviewers.empty())
      proposal.reviewers.insert(proposal.reviewers.begin(), request->reviewers.begin(), request->reviewers.end());
    plan.number = request->number;
    plan.revision = request->revision;
    for (const ProposedConfig& config : request->configs) {
      if (proposal.is_in_scope(config.address.to_string())) {
        plan.has_changes = true;
      } else {
        proposal.configs.push_back({.address = config.address, .keep = true});
      }
    }
  }
  // Always in the same order, because approvals of the same contents remain valid.
  std::ranges::sort(proposal.configs, {}, [](const ChangeRequestItem& config) { return config.address.to_string(); });
  plan.desired = {.title = proposal.title,
                  .description = proposal.description,
                  .configs = std::move(proposal.configs),
                  .reviewers = std::move(proposal.reviewers)};
  return plan;
}

Result<> submit_change_request(Session& session, const ChangeRequestPlan& plan, const std::string& up_to_date_message) {
  if (!plan.has_changes) return session.print({{"configs", boost::json::array()}}, [&] { return up_to_date_message; });
  if (plan.is_empty()) return withdraw_request(session, plan);
  TRY(const http::ClientResponse response, session.call(build_submit_request(plan)));
  // That of an update is the same.
  TRY(const auto request, api_client::parse_response(contract::kOpenChangeRequest, response));
  return print_change_request(session, request);
}

Result<> dry_run_change_request(Session& session, const ChangeRequestPlan& plan) {
  if (!plan.has_changes) return {};
  if (!plan.is_empty()) return session.send_dry_run(build_submit_request(plan));
  if (!session.notice_text.empty()) session.notice_text += '\n';
  session.notice_text += tr("change request {} would be withdrawn, because nothing is left to change", plan.number);
  return {};
}

Result<> print_change_request(Session& session,
                              const api_client::ParsedResponse<contract::ChangeRequestResponse>& request) {
  if (request.status == "sent_back") {
    session.add_notice(
        tr("change request {0} stays sent back, because its content is unchanged; to see why: config-center "
           "change show {0}",
           request.number));
  }
  if (const auto config = std::ranges::find_if(request.configs, &ProposedConfig::insufficient_approvers);
      config != request.configs.end())
    session.add_notice(format_approver_shortage(config->address, config->approvals_needed));
  return session.print(request.json, [&] {
    return request.updated_at == request.created_at ? tr("opened {}\n", summarize_change_request(request))
                                                    : tr("updated {}\n", summarize_change_request(request));
  });
}

}  // namespace cc::cli
