// Opens change requests and prints them.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "cli/session.h"
#include "contract/change_requests/change_requests.h"

namespace cc::cli {

// "0 of 1"; "" if no approvals are needed.
std::string format_approval_count(const ChangeRequest& request);
bool is_approved(const ChangeRequest& request);
// The warning for ProposedConfig::insufficient_approvers.
std::string format_approver_shortage(const ConfigAddress& address, std::uint32_t required_approvals);
// "change request 12 (prod): 2 configs, 0 of 1 approvals"
std::string summarize_change_request(const ChangeRequest& request, std::size_t config_count);
std::string summarize_change_request(const contract::ChangeRequestResponse& request);

// All configs of the change request after an update: `configs` replace those with the same addresses or are added, and
// the others are kept, except for the addresses in `removed_addresses`.
Result<std::vector<contract::ChangeRequestItem>> merge_proposed_configs(
    const contract::ChangeRequestWithContent& before, std::vector<contract::ChangeRequestItem> configs,
    const std::vector<std::string>& removed_addresses);

// --- a change request that is updated by each run with the same title ---

// The caller's change request with this title that is not closed.
Result<std::optional<ChangeRequest>> find_own_change_request(Session& session, const std::string& environment,
                                                             const std::string& title);

// The result of one run.
struct ChangeProposal {
  std::string environment, title;
  std::string description;                                      // empty: that of the open change request stays
  std::vector<std::string> reviewers;                           // in addition to those of the open change request
  std::function<bool(const std::string& address)> is_in_scope;  // whether the run has compared this config
  std::vector<contract::ChangeRequestItem> configs{};           // the differences
};

// The caller's open change request with the title of the proposal, and how it changes. It loses configs that were
// compared and are equal now, and keeps those that were not compared.
struct ChangeRequestPlan {
  std::uint64_t number = 0, revision = 0;  // 0: there is none, so a new one is opened
  contract::NewChangeRequest desired;      // what it is afterwards
  bool has_changes = false;                // whether the run has found or removed a difference

  bool is_empty() const { return desired.configs.empty(); }
  contract::ChangeRequestEdit to_edit() const;  // leaves out empty lists, which then stay as they are
};
Result<ChangeRequestPlan> plan_change_request(Session& session, ChangeProposal proposal);

// Opens or updates the change request. Without any difference it withdraws the open one, which would publish outdated
// contents, or prints `up_to_date_message` if there is none.
Result<> submit_change_request(Session& session, const ChangeRequestPlan& plan, const std::string& up_to_date_message);
// For --dry-run: returns the error of submit_change_request().
Result<> dry_run_change_request(Session& session, const ChangeRequestPlan& plan);
// Prints "opened change request 12 (prod): 2 configs".
Result<> print_change_request(Session& session,
                              const api_client::ParsedResponse<contract::ChangeRequestResponse>& request);

}  // namespace cc::cli
