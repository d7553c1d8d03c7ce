#include <CLI/CLI.hpp>

#include "cli/commands.h"
#include "cli/session.h"
#include "cli/translated.h"
#include "contract/identity/roles.h"

namespace cc::cli {
namespace {

Result<> list_roles(Session& session) {
  TRY(const auto roles, session.call(contract::kListRoles));
  return session.print(roles.json.at("items"), [&] {
    Table table(columns({"ROLE", "DESCRIPTION", "PERMISSIONS"}));
    for (const contract::RoleSummary& each : roles.items)
      table.add({each.name, translated_word("role", each.description), list_text(each.permissions)});
    return table.to_text();
  });
}

}  // namespace

void add_roles(CLI::App& user, Session& session) {
  CLI::App* command = add_command(user, "roles", "List the roles and their permissions");
  command->footer(examples({"config-center user roles"}));
  on_run(*command, session, [&session] { return list_roles(session); });
}

}  // namespace cc::cli
