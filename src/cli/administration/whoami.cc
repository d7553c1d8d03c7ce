#include <CLI/CLI.hpp>

#include "base/text/text.h"
#include "cli/administration/application_names.h"
#include "cli/administration/grants_output.h"
#include "cli/commands.h"
#include "cli/session.h"
#include "cli/table_output.h"
#include "cli/translated.h"
#include "contract/identity/login.h"

namespace cc::cli {
namespace {

Result<> whoami(Session& session) {
  TRY(const std::string url, session.server());
  TRY(const auto who, session.call(contract::kWhoAmI));
  return session.print(who.json, [&] {
    return translated("server   {}\nname     {} ({})\ngrants   {}\nexpires  {}\n", url, who.name,
                      translated_word("caller", who.kind), grants_text(who.grants, ApplicationNames(session)),
                      who.expires == Wall{} ? translated("never") : time_text(who.expires)) +
           (who.workload.empty() ? "" : translated("workload {}\n", who.workload));
  });
}

}  // namespace

void add_whoami(CLI::App& user, Session& session) {
  CLI::App* command = add_command(user, "whoami", "Show the current user and permissions");
  command->footer(
      examples({"config-center user whoami", "CONFIG_CENTER_TOKEN=ck_... config-center user whoami -o json"}));
  on_run(*command, session, [&session] { return whoami(session); });
}

}  // namespace cc::cli
