#include <CLI/CLI.hpp>

#include "cli/administration/application_name_formatter.h"
#include "cli/administration/grants_output.h"
#include "cli/commands.h"
#include "cli/i18n.h"
#include "cli/session.h"
#include "cli/table_output.h"
#include "contract/identity/login.h"

namespace cc::cli {
namespace {

Result<> run_whoami(Session& session) {
  TRY(const auto caller, session.call(contract::kWhoAmI));
  TRY(const std::string url, session.current_server_url());
  return session.print(caller.json, [&] {
    return tr("server   {}\nname     {} ({})\ngrants   {}\nexpires  {}\n", url, caller.name,
              translate_term("caller", caller.kind), format_grants(caller.grants, ApplicationNameFormatter(session)),
              caller.expires_at == Timestamp{} ? tr("never") : format_display_time(caller.expires_at)) +
           (caller.workload.empty() ? "" : tr("workload {}\n", caller.workload));
  });
}

}  // namespace

void add_whoami_command(CLI::App& parent, Session& session) {
  CLI::App* command = add_command(parent, "whoami", "Show the current user and permissions");
  command->footer(
      format_examples({"config-center user whoami", "CONFIG_CENTER_TOKEN=ck_... config-center user whoami -o json"}));
  set_handler(*command, session, [&session] { return run_whoami(session); });
}

}  // namespace cc::cli
