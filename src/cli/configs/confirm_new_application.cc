#include "cli/configs/confirm_new_application.h"

#include <algorithm>

#include <fmt/format.h>

#include "cli/administration/application_name_formatter.h"
#include "cli/i18n.h"
#include "cli/suggestion.h"
#include "cli/terminal.h"
#include "contract/scopes/applications.h"
#include "contract/scopes/environments.h"

namespace cc::cli {
namespace {

struct NewScopePrompt {
  std::string notice, question;  // "this creates the application \"shpo\"", "Really create …?"
  std::string suggestion;        // an existing name, or ""
};

// nullopt if everything exists, or if the application is only new in this environment.
Result<std::optional<NewScopePrompt>> detect_new_scope(Session& session, const ConfigAddress& address) {
  TRY(const auto known, session.call_ignoring_not_found(contract::kReadApplication, {address.application}));
  if (!known) {
    TRYV(session.call(contract::kReadEnvironment, {address.environment}));  // must exist
    TRY(const auto applications, session.list_all(contract::kListApplications));
    if (ApplicationNameFormatter(session).is_shared(address.application)) {
      return NewScopePrompt{
          tr("this creates the shared application \"{}\", which every application can read", address.application),
          tr("Really create the shared application \"{}\", which every application can read?", address.application),
          ""};
    }
    return NewScopePrompt{tr("this creates the application \"{}\"", address.application),
                          tr("Really create the application \"{}\"?", address.application),
                          suggest_name(address.application, collect_names(applications, &Application::name))};
  }
  if (address.cluster.empty()) return std::nullopt;
  TRY(const auto clusters, session.list_all(contract::kListConfigClusters, {address.environment, address.application}));
  if (clusters.empty() || std::ranges::find(clusters, address.cluster, &ConfigCluster::name) != clusters.end())
    return std::nullopt;
  return NewScopePrompt{tr("the cluster \"{}\" of {} is new", address.cluster, address.application),
                        tr("Really use the new cluster \"{}\" of {}?", address.cluster, address.application),
                        suggest_name(address.cluster, collect_names(clusters, &ConfigCluster::name))};
}

}  // namespace

Result<> confirm_new_application(Session& session, const ConfigAddress& address) {
  const auto found = detect_new_scope(session, address);
  // Without read permission, the change itself returns the error.
  if (!found || !*found) return {};
  const auto& [notice, question, suggestion] = **found;
  fmt::print(stderr, "{}{}\n", notice, format_suggestion(suggestion));
  if (suggestion.empty() || !is_stdin_tty()) return {};
  return session.confirm(question);
}

}  // namespace cc::cli
