#include "cli/role_advice.h"

#include <algorithm>
#include <array>
#include <string>
#include <string_view>

#include <CLI/CLI.hpp>
#include <boost/json/value.hpp>

#include "base/error.h"
#include "cli/usage_errors.h"
#include "model/roles.h"

namespace cc::cli {
namespace {

struct CommandPermission {
  std::string_view commands;  // Each stands between two commas.
  Permission permission;
  Role role;  // The one with the fewest permissions that has it.
};

constexpr auto kCommandPermissions = std::to_array<CommandPermission>({
    {.commands = ",draft save,draft discard,change open,change update,change retry,",
     .permission = Permission::edit_draft,
     .role = Role::developer},
    {.commands = ",publish,set,edit,delete,rollback,draft publish,change publish,change approve,change pause,"
                 "change resume,change stop,",
     .permission = Permission::publish,
     .role = Role::publisher},
    {.commands = ",app add,app set,app delete,app cluster add,app cluster set,app cluster delete,schema set,"
                 "schema delete,notify add,notify set,notify delete,env keys add,env keys delete,env keys reset,",
     .permission = Permission::manage_applications,
     .role = Role::admin},
    {.commands = ",env add,env set,env delete,team rules,app mapping set,app mapping delete,",
     .permission = Permission::manage_environments,
     .role = Role::admin},
    {.commands = ",team set,team delete,user add,user set,user disable,user enable,user unlock,user password,"
                 "user delete,user grant,user revoke,",
     .permission = Permission::manage_users,
     .role = Role::admin},
});

}  // namespace

Error with_role_for_command(Error error, const CLI::App& command) {
  if (error.reason != "user_missing_permission" && error.reason != "user_missing_permission_in_scope") return error;
  const CLI::Option* const proposal = command.get_option_no_throw("--change-request");
  const std::string path = command_path(command);
  const std::string entry = proposal != nullptr && proposal->count() != 0 && command.get_name() != "promote"
                                ? ",change open,"
                                : "," + path.substr(path.find(' ') + 1) + ",";
  const auto* const needed = std::ranges::find_if(
      kCommandPermissions, [&](const CommandPermission& candidate) { return candidate.commands.contains(entry); });
  const boost::json::value* const named = error.values.if_contains("role");
  if (needed == kCommandPermissions.end() || named == nullptr || !named->is_string()) return error;
  // Any other role is named for a write, or is needed in addition, like secrets.
  const Role role = parse_role(std::string_view(named->get_string())).value_or(Role::unknown);
  const bool only_reads = role == Role::viewer || role == Role::auditor;
  if (!only_reads && (role != Role::developer || needed->role == Role::developer)) return error;
  // The phrases are the server's, whose headers this layer may not include.
  const std::string action = "action_" + std::string(to_string(needed->permission));
  error.values["action"] = MessageArg(LocalizedMessage{.reason = action, .values = {}}).json();
  error.values["role"] = to_string(needed->role);
  error.message = format_message(error, MessageLanguage::english);
  return error;
}

}  // namespace cc::cli
