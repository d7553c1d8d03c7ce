#include "cli/releases/change_request_option.h"

#include <algorithm>
#include <set>
#include <utility>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>

#include "cli/releases/open_change_request.h"
#include "cli/translated.h"

namespace cc::cli {
namespace {

Result<> print_planned_request(Session& session, const ProposedRequest& planned) {
  const std::size_t count = planned.wanted.configs.size();
  std::string list;
  boost::json::array keys;
  for (const contract::WantedConfig& config : planned.wanted.configs) {
    const std::string key = config.key.to_string();
    list += config.remove ? translated("to be deleted: {}\n", key) : translated("to be published: {}\n", key);
    keys.emplace_back(key);
  }
  const std::string what = planned.number == 0 ? translated_plural(count, "open a change request for {} config",
                                                                   "open a change request for {} configs", count)
                                               : translated("update change request {}", planned.number);
  return session.print({{"dry_run", true}, {"would", what}, {"configs", keys}},
                       [&] { return list + translated("would {}; nothing was changed\n", what); });
}

}  // namespace

CLI::Option* add_change_request(CLI::App& command, ChangeRequestOption& option) {
  CLI::Option* request = command
                             .add_option("--change-request", option.title,
                                         "Open a change request with this title instead of publishing, or update the "
                                         "open one")
                             ->type_name("TITLE");
  if (CLI::Option* emergency = command.get_option_no_throw("--emergency")) request->excludes(emergency);
  command.add_option("--reviewer", option.reviewers, "Request a review from this user; may be repeated")
      ->allow_extra_args(false)
      ->needs(request)
      ->type_name("USER");
  return request;
}

Result<> propose(Session& session, const ChangeRequestOption& option, const std::string& description,
                 std::vector<contract::WantedConfig> configs, const std::vector<ConfigKey>& unchanged) {
  std::set<std::string> compared;
  for (const contract::WantedConfig& config : configs)
    compared.insert(config.key.to_string());
  for (const ConfigKey& key : unchanged)
    compared.insert(key.to_string());
  std::string environment = configs.empty() ? unchanged.front().environment : configs.front().key.environment;
  TRY(const ProposedRequest planned,
      plan_request(session, {.environment = std::move(environment),
                             .title = option.title,
                             .description = description,
                             .reviewers = option.reviewers,
                             .compares = [&](const std::string& key) { return compared.contains(key); },
                             .configs = std::move(configs)}));
  if (!session.dry_run || !planned.changes)
    return put_request(session, planned, translated("nothing would change; no change request is needed\n"));
  TRYV(check_request(session, planned));
  return print_planned_request(session, planned);
}

Result<ContentToEdit> ProposedContents::to_edit(const ConfigKey& key, const std::optional<Published>& published) {
  if (option_.is_given() && !request_) {
    request_.emplace();
    TRY(const auto open, find_own_request(session_, key.environment, option_.title));
    if (open) {
      TRY(const auto request, session_.call(contract::kReadChangeRequest, {open->number}));
      request_ = static_cast<const contract::ChangeRequestWithContent&>(request);
    }
  }
  ContentToEdit content{.content = published ? published->content : "", .masked = published && published->masked};
  if (!request_) return content;
  const auto config = std::ranges::find(request_->configs, key, &contract::ShownConfig::key);
  if (config == request_->configs.end()) return content;
  if (config->content && !config->remove && !config->masked && !config->outdated.value_or(false))
    return ContentToEdit{.content = *config->content};
  session_.add_notice(translated("warning: this replaces the earlier change of {} in change request {}",
                                 key.to_string(), request_->request.number));
  return content;
}

}  // namespace cc::cli
