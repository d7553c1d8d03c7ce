#include "contract/identity/ldap.h"

#include <algorithm>
#include <memory>
#include <string>

#include <CLI/CLI.hpp>

#include "base/text/text.h"
#include "cli/administration/application_name_formatter.h"
#include "cli/administration/grants_output.h"
#include "cli/commands.h"
#include "cli/i18n.h"
#include "cli/session.h"

namespace cc::cli {
namespace {

std::string ldap_step_title(const std::string& name) {
  if (name == "server") return tr("server");
  if (name == "certificate") return tr("certificate");
  if (name == "service_account") return tr("service account");
  if (name == "entry") return tr("entry");
  if (name == "groups") return tr("groups");
  return name == "user" ? tr("user") : escape_unprintable(name);
}

std::string format_ldap_check(Session& session, const contract::LdapCheckResponse& check) {
  std::string text;
  for (const contract::LdapCheckStep& step : check.steps) {
    const std::string title = ldap_step_title(step.name);
    text += step.error ? tr("FAILED  {}: {}\n", title, escape_unprintable(localize_error(*step.error)))
                       : tr("ok      {}: {}\n", title, escape_unprintable(step.result));
    if (step.name != "groups") continue;
    for (const std::string& group : check.groups)
      text += "          " + escape_unprintable(group) + "\n";
  }
  if (!check.can_log_in) return text;
  if (check.grants.empty()) return text + tr("no roles yet; add one of the groups to a team\n");
  return text + tr("ok      {}: {}\n", tr("roles"), format_grants(check.grants, ApplicationNameFormatter(session)));
}

Result<> check_ldap_login(Session& session, const std::string& name) {
  TRY(const auto check, session.call(contract::kCheckLdap, {name}));
  TRYV(session.print(check.json, [&] { return format_ldap_check(session, check); }));
  if (!check.can_log_in) return fail(Code::unauthenticated, tr("{} cannot log in with LDAP", name));
  if (std::ranges::any_of(check.steps, [](const contract::LdapCheckStep& step) { return step.error.has_value(); }))
    return fail(Code::unavailable, tr("{} can log in, but some directory servers are failing", name));
  return {};
}

}  // namespace

void add_ldap_command(CLI::App& root, Session& session) {
  CLI::App* group = add_command_group(root, "ldap", "Troubleshoot LDAP login");
  group->footer(format_examples({"config-center ldap check lilei"}));
  auto name = std::make_shared<std::string>();
  CLI::App* command = add_command(*group, "check", "Trace a user's LDAP login step by step; no password required");
  command->add_option("name", *name, "The user's login name")->required()->type_name("NAME");
  command->footer(format_examples({"config-center ldap check lilei", "config-center ldap check lilei -o json"}));
  set_handler(*command, session, [&session, name] { return check_ldap_login(session, *name); });
}

}  // namespace cc::cli
