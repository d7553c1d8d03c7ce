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
std::string approvals_of(const ChangeRequest& request);
bool is_approved(const ChangeRequest& request);
// The warning for ProposedConfig::lacks_approvers.
std::string too_few_approvers_text(const ConfigKey& key, std::uint32_t needed);
// "change request 12 (prod): 2 configs, 0 of 1 approvals"
std::string summary_of(const ChangeRequest& request, std::size_t configs);
std::string summary_of(const contract::ShownChangeRequest& request);

// All configs of the change request after an update: `configs` replace those with the same
// keys or are added, and the others are kept, except for the keys in `without`.
Result<std::vector<contract::WantedConfig>> updated_configs(const contract::ChangeRequestWithContent& before,
                                                            std::vector<contract::WantedConfig> configs,
                                                            const std::vector<std::string>& without);

// --- a change request that is updated by each run with the same title ---

// The caller's change request with this title that is not closed.
Result<std::optional<ChangeRequest>> find_own_request(Session& session, const std::string& environment,
                                                      const std::string& title);

// The result of one run.
struct Proposal {
  std::string environment, title;
  std::string description;                               // empty: that of the open change request stays
  std::vector<std::string> reviewers;                    // in addition to those of the open change request
  std::function<bool(const std::string& key)> compares;  // whether the run has compared this config
  std::vector<contract::WantedConfig> configs{};         // the differences
};

// The caller's open change request with the title of the proposal, and how it changes. It loses configs that were
// compared and are equal now, and keeps those that were not compared.
struct ProposedRequest {
  std::uint64_t number = 0, revision = 0;  // 0: there is none, so a new one is opened
  contract::NewChangeRequest wanted;       // what it is afterwards
  bool changes = false;                    // whether the run has found or removed a difference

  bool is_empty() const { return wanted.configs.empty(); }
  contract::ChangeRequestEdit edit() const;  // leaves out empty lists, which then stay as they are
};
Result<ProposedRequest> plan_request(Session& session, Proposal proposal);

// Opens or updates the change request. Without any difference it withdraws the open one, which would publish outdated
// contents, or prints `up_to_date` if there is none.
Result<> put_request(Session& session, const ProposedRequest& planned, const std::string& up_to_date);
// For --dry-run: returns the error of put_request().
Result<> check_request(Session& session, const ProposedRequest& planned);
// Prints "opened change request 12 (prod): 2 configs".
Result<> print_request(Session& session, const client::Received<contract::ShownChangeRequest>& request);

}  // namespace cc::cli
