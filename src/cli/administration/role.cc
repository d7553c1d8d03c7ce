#include <CLI/CLI.hpp>

#include "cli/commands.h"
#include "cli/i18n.h"
#include "cli/session.h"
#include "contract/identity/roles.h"

namespace cc::cli {
namespace {

Result<> list_roles(Session& session) {
  TRY(const auto roles, session.call(contract::kListRoles));
  return session.print(roles.json.at("items"), [&] {
    TextTable table(translate_table_headers({"ROLE", "DESCRIPTION", "PERMISSIONS"}));
    for (const contract::RoleSummary& role : roles.items)
      table.add_row({role.name, translate_term("role", role.description), format_list(role.permissions)});
    return table.render();
  });
}

}  // namespace

void add_roles_command(CLI::App& parent, Session& session) {
  CLI::App* command = add_command(parent, "roles", "List the roles and their permissions");
  command->footer(format_examples({"config-center user roles"}));
  set_handler(*command, session, [&session] { return list_roles(session); });
}

}  // namespace cc::cli
