// config-center-agent: the commands `agent` and `run_cli` as a small program of their own, for images without
// libraries.
#include "cli/cli.h"
#include "cli/commands.h"
#include "net/http/transport/static_build.h"

namespace {
constexpr cc::cli::CommandSpec kCommands[] = {{"agent", cc::cli::add_agent_command, "Keep files in sync with configs"},
                                              {"run", cc::cli::add_run_command, "Start a program with its configs"}};
constexpr cc::cli::CommandGroup kGroups[] = {{"Commands", kCommands}};
}  // namespace

int main(int argc, char** argv) {
  cc::http::disable_dynamic_module_loading();
  return cc::cli::run_cli(argc, argv,
                          {.description = "Files and environment variables from configs of a config-center server.",
                           .quick_start = "Start here:\n  config-center-agent run dev/shop -- env\n"
                                          "  config-center-agent --config /etc/config-center/agent.yaml",
                           .groups = kGroups,
                           .default_command = "agent"});
}
