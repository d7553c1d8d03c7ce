#include "contract/identity/ldap.h"

#include <algorithm>
#include <memory>
#include <string>

#include <CLI/CLI.hpp>

#include "base/text/text.h"
#include "cli/administration/application_names.h"
#include "cli/administration/grants_output.h"
#include "cli/commands.h"
#include "cli/session.h"
#include "cli/table_output.h"
#include "cli/translated.h"

namespace cc::cli {
namespace {

std::string ldap_step_title(const std::string& name) {
  if (name == "server") return translated("server");
  if (name == "certificate") return translated("certificate");
  if (name == "service_account") return translated("service account");
  if (name == "entry") return translated("entry");
  if (name == "groups") return translated("groups");
  return name == "user" ? translated("user") : printable(name);
}

std::string ldap_check_text(Session& session, const contract::LdapCheck& check) {
  std::string text;
  for (const contract::LdapStep& step : check.steps) {
    const std::string title = ldap_step_title(step.name);
    text += step.error ? translated("FAILED  {}: {}\n", title, printable(translated_error(*step.error)))
                       : translated("ok      {}: {}\n", title, printable(step.found));
    if (step.name != "groups") continue;
    for (const std::string& group : check.groups)
      text += "          " + printable(group) + "\n";
  }
  if (!check.can_log_in) return text;
  if (check.grants.empty()) return text + translated("no roles yet; add one of the groups to a team\n");
  return text +
         translated("ok      {}: {}\n", translated("roles"), grants_text(check.grants, ApplicationNames(session)));
}

Result<> check_ldap_login(Session& session, const std::string& name) {
  TRY(const auto check, session.call(contract::kCheckLdap, {name}));
  TRYV(session.print(check.json, [&] { return ldap_check_text(session, check); }));
  if (!check.can_log_in) return fail(Code::unauthenticated, translated("{} cannot log in with LDAP", name));
  if (std::ranges::any_of(check.steps, [](const contract::LdapStep& step) { return step.error.has_value(); }))
    return fail(Code::unavailable, translated("{} can log in, but some directory servers are failing", name));
  return {};
}

}  // namespace

void add_ldap(CLI::App& root, Session& session) {
  CLI::App* group = add_command(root, "ldap", "Troubleshoot LDAP login")->require_subcommand(1);
  group->footer(examples({"config-center ldap check lilei"}));
  auto name = std::make_shared<std::string>();
  CLI::App* command = add_command(*group, "check", "Trace a user's LDAP login step by step; no password required");
  command->add_option("name", *name, "The user's login name")->required()->type_name("NAME");
  command->footer(examples({"config-center ldap check lilei", "config-center ldap check lilei -o json"}));
  on_run(*command, session, [&session, name] { return check_ldap_login(session, *name); });
}

}  // namespace cc::cli
