#include <CLI/CLI.hpp>

#include "cli/commands.h"
#include "cli/servers/cluster/projection_output.h"
#include "cli/session.h"
#include "contract/cluster/projections.h"

namespace cc::cli {
void add_edge_command(CLI::App& parent, Session& session) {
  CLI::App* group = add_command_group(parent, "edge", "Show the status of the copy of published configs in Redis");
  group->footer(format_examples({"config-center cluster edge status"}));
  CLI::App* status = add_command(*group, "status", "Show the Redis copy's progress, servers and errors");
  status->footer(format_examples({"config-center cluster edge status", "config-center cluster edge status -o json",
                                  "config-center cluster edge status --server http://10.0.0.2:8848"}));
  set_handler(*status, session, [&session]() -> Result<> {
    TRY(const auto edge, session.call(contract::kReadEdgeCopyStatus));
    return session.print(edge.json, [&] { return format_projection_status(edge); });
  });
}

}  // namespace cc::cli
