#include "cli/releases/change_request_option.h"

#include <algorithm>
#include <set>
#include <utility>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>

#include "cli/i18n.h"
#include "cli/releases/open_change_request.h"

namespace cc::cli {
namespace {

Result<> print_planned_request(Session& session, const ChangeRequestPlan& plan) {
  const std::size_t count = plan.desired.configs.size();
  std::string list;
  boost::json::array addresses;
  for (const contract::ChangeRequestItem& config : plan.desired.configs) {
    const std::string address = config.address.to_string();
    list += config.remove ? tr("to be deleted: {}\n", address) : tr("to be published: {}\n", address);
    addresses.emplace_back(address);
  }
  const std::string action = plan.number == 0 ? tr_plural(count, "open a change request for {} config",
                                                          "open a change request for {} configs", count)
                                              : tr("update change request {}", plan.number);
  return session.print({{"dry_run", true}, {"would", action}, {"configs", addresses}},
                       [&] { return list + tr("would {}; nothing was changed\n", action); });
}

}  // namespace

CLI::Option* add_change_request_options(CLI::App& command, ChangeRequestOptions& options) {
  CLI::Option* request = command
                             .add_option("--change-request", options.title,
                                         "Open a change request with this title instead of publishing, or update the "
                                         "open one")
                             ->type_name("TITLE");
  if (CLI::Option* emergency = command.get_option_no_throw("--emergency")) request->excludes(emergency);
  command.add_option("--reviewer", options.reviewers, "Request a review from this user; may be repeated")
      ->allow_extra_args(false)
      ->needs(request)
      ->type_name("USER");
  return request;
}

Result<> propose_changes(Session& session, const ChangeRequestOptions& options, const std::string& description,
                         std::vector<contract::ChangeRequestItem> configs,
                         const std::vector<ConfigAddress>& unchanged) {
  std::set<std::string> compared;
  for (const contract::ChangeRequestItem& config : configs)
    compared.insert(config.address.to_string());
  for (const ConfigAddress& address : unchanged)
    compared.insert(address.to_string());
  std::string environment = configs.empty() ? unchanged.front().environment : configs.front().address.environment;
  TRY(const ChangeRequestPlan plan,
      plan_change_request(session,
                          {.environment = std::move(environment),
                           .title = options.title,
                           .description = description,
                           .reviewers = options.reviewers,
                           .is_in_scope = [&](const std::string& address) { return compared.contains(address); },
                           .configs = std::move(configs)}));
  if (!session.dry_run || !plan.has_changes)
    return submit_change_request(session, plan, tr("nothing would change; no change request is needed\n"));
  TRYV(dry_run_change_request(session, plan));
  return print_planned_request(session, plan);
}

Result<EditableContent> EditableContentLoader::load(const ConfigAddress& address,
                                                    const std::optional<PublishedConfig>& published) {
  if (options_.is_set() && !request_) {
    request_.emplace();
    TRY(const auto open, find_own_change_request(session_, address.environment, options_.title));
    if (open) {
      TRY(const auto request, session_.call(contract::kReadChangeRequest, {open->number}));
      request_ = static_cast<const contract::ChangeRequestWithContent&>(request);
    }
  }
  EditableContent content{.content = published ? published->content : "", .masked = published && published->is_masked};
  if (!request_) return content;
  const auto config = std::ranges::find(request_->configs, address, &contract::ProposedConfigDetails::address);
  if (config == request_->configs.end()) return content;
  if (config->content && !config->remove && !config->masked && !config->outdated.value_or(false))
    return EditableContent{.content = *config->content};
  session_.add_notice(tr("warning: this replaces the earlier change of {} in change request {}", address.to_string(),
                         request_->request.number));
  return content;
}

}  // namespace cc::cli
