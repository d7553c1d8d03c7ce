#include "cli/releases/open_change_request.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "cli/translated.h"
#include "contract/identity/login.h"

namespace cc::cli {
namespace {

using contract::WantedConfig;

http::ClientRequest proposing_request(const ProposedRequest& planned) {
  if (planned.number == 0) return client::request_of(contract::kOpenChangeRequest, planned.wanted);
  return client::request_of(contract::kUpdateChangeRequest,
                            {.request = contract::seen_at(planned.number, planned.revision), .edit = planned.edit()});
}

Result<> withdraw_request(Session& session, const ProposedRequest& planned) {
  TRY(const auto request,
      session.call(contract::kReviewChangeRequest, {.request = contract::seen_at(planned.number, planned.revision),
                                                    .verdict = "withdraw",
                                                    .text = "nothing is left to change"}));
  return session.print(request.json, [&] {
    return translated("withdrew {}, because nothing is left to change\n", summary_of(request));
  });
}

}  // namespace

std::string approvals_of(const ChangeRequest& request) {
  const std::size_t given = request.approvals_given();
  return given == 0 && request.approvals_needed == 0 ? "" : translated("{} of {}", given, request.approvals_needed);
}

bool is_approved(const ChangeRequest& request) {
  return request.approvals_missing == 0;
}

std::string too_few_approvers_text(const ConfigKey& key, std::uint32_t needed) {
  return translated(
      "warning: too few users can approve {}, which needs {}. Ask an administrator to grant the publisher role (plus "
      "secrets, for a secret config) to a user who is not an author of the request",
      key.to_string(), needed);
}

std::string summary_of(const contract::ShownChangeRequest& request) {
  return summary_of(request, request.configs.size());
}

std::string summary_of(const ChangeRequest& request, std::size_t configs) {
  const std::string approvals = approvals_of(request);
  if (request.approvals.size() > request.approvals_given()) {
    return translated("change request {} ({}): one of its parts still has only {} approvals", request.number,
                      request.environment, approvals);
  }
  if (approvals.empty()) {
    return translated_plural(configs, "change request {} ({}): {} config", "change request {} ({}): {} configs",
                             request.number, request.environment, configs);
  }
  return translated_plural(configs, "change request {} ({}): {} config, {} approvals",
                           "change request {} ({}): {} configs, {} approvals", request.number, request.environment,
                           configs, approvals);
}

Result<std::vector<WantedConfig>> updated_configs(const contract::ChangeRequestWithContent& before,
                                                  std::vector<WantedConfig> configs,
                                                  const std::vector<std::string>& without) {
  std::map<std::string, WantedConfig> named;
  for (WantedConfig& config : configs) {
    std::string key = config.key.to_string();
    named.insert_or_assign(std::move(key), std::move(config));
  }
  std::set<std::string> removed(without.begin(), without.end());
  std::vector<WantedConfig> all;
  for (const contract::ShownConfig& config : before.configs) {
    const std::string key = config.key.to_string();
    if (removed.erase(key) != 0) continue;
    if (auto replaced = named.extract(key); !replaced.empty()) {
      all.push_back(std::move(replaced.mapped()));
    } else {
      all.push_back({.key = config.key, .keep = true});
    }
  }
  const std::uint64_t number = before.request.number;
  if (!removed.empty()) return wrong_usage(translated("{} is not in change request {}", *removed.begin(), number));
  for (auto& [key, config] : named)
    all.push_back(std::move(config));
  if (!all.empty()) return all;
  return wrong_usage(
      translated("change request {0} would be empty; to close it: config-center change withdraw {0}", number));
}

contract::ChangeRequestEdit ProposedRequest::edit() const {
  contract::ChangeRequestEdit edit{.title = wanted.title, .description = wanted.description};
  if (!is_empty()) edit.configs = wanted.configs;
  if (!wanted.reviewers.empty()) edit.reviewers = wanted.reviewers;
  return edit;
}

Result<std::optional<ChangeRequest>> find_own_request(Session& session, const std::string& environment,
                                                      const std::string& title) {
  TRY(const auto caller, session.call(contract::kWhoAmI));
  TRY(const auto open,
      session.list(contract::kListChangeRequests, {.filter = {.environment = environment, .author = caller.name}}));
  std::optional<ChangeRequest> oldest;
  for (const ChangeRequest& each : open)
    if (each.title == title) oldest = each;
  return oldest;
}

Result<ProposedRequest> plan_request(Session& session, Proposal proposal) {
  TRY(const auto request, find_own_request(session, proposal.environment, proposal.title));
  ProposedRequest planned;
  planned.changes = !proposal.configs.empty();
  if (request) {
    if (proposal.description.empty()) proposal.description = request->description;
    if (!proposal.reviewers.empty())
      proposal.reviewers.insert(proposal.reviewers.begin(), request->reviewers.begin(), request->reviewers.end());
    planned.number = request->number;
    planned.revision = request->revision;
    for (const ProposedConfig& config : request->configs) {
      if (proposal.compares(config.key.to_string())) {
        planned.changes = true;
      } else {
        proposal.configs.push_back({.key = config.key, .keep = true});
      }
    }
  }
  // Always in the same order, because approvals of the same contents remain valid.
  std::ranges::sort(proposal.configs, {}, [](const WantedConfig& config) { return config.key.to_string(); });
  planned.wanted = {.title = proposal.title,
                    .description = proposal.description,
                    .configs = std::move(proposal.configs),
                    .reviewers = std::move(proposal.reviewers)};
  return planned;
}

Result<> put_request(Session& session, const ProposedRequest& planned, const std::string& up_to_date) {
  if (!planned.changes) return session.print({{"configs", boost::json::array()}}, [&] { return up_to_date; });
  if (planned.is_empty()) return withdraw_request(session, planned);
  TRY(const http::ClientResponse response, session.call(proposing_request(planned)));
  TRY(const auto request,
      client::response_of(contract::kOpenChangeRequest, response));  // that of an update is the same
  return print_request(session, request);
}

Result<> check_request(Session& session, const ProposedRequest& planned) {
  if (!planned.changes) return {};
  if (!planned.is_empty()) return session.check_change(proposing_request(planned));
  if (!session.notice.empty()) session.notice += '\n';
  session.notice +=
      translated("change request {} would be withdrawn, because nothing is left to change", planned.number);
  return {};
}

Result<> print_request(Session& session, const client::Received<contract::ShownChangeRequest>& request) {
  if (request.status == "sent_back") {
    session.add_notice(
        translated("change request {0} stays sent back, because its content is unchanged; to see why: config-center "
                   "change show {0}",
                   request.number));
  }
  if (const auto config = std::ranges::find_if(request.configs, &ProposedConfig::lacks_approvers);
      config != request.configs.end())
    session.add_notice(too_few_approvers_text(config->key, config->approvals_needed));
  return session.print(request.json, [&] {
    return request.updated == request.created ? translated("opened {}\n", summary_of(request))
                                              : translated("updated {}\n", summary_of(request));
  });
}

}  // namespace cc::cli
