#include "operations/deploy/files/monitoring.h"

#include <CLI/CLI.hpp>

#include "cli/commands.h"
#include "cli/servers/deploy/rendered_files.h"
#include "cli/servers/deploy/topology_file.h"
#include "cli/session.h"
#include "operations/deploy/files/secrets.h"

namespace cc::cli {
namespace {

struct Rendering {
  std::string file = "topology.yaml", folder;
};

Result<> render(Session& session, const Rendering& options) {
  return write_rendered(session, options.folder, options.file, deploy::monitoring_files);
}

}  // namespace

void add_monitoring(CLI::App& parent, Session& session) {
  CLI::App* group =
      add_command(parent, "monitoring", "Generate and test the Prometheus, Alertmanager and Grafana configuration")
          ->require_subcommand(1);
  group->footer(
      examples({"config-center deploy monitoring check", "config-center deploy monitoring test-alert operators"}));

  auto options = std::make_shared<Rendering>();
  CLI::App* command =
      add_command(*group, "render",
                  "Write each host's monitoring files to a folder: settings, targets, rules, receivers, dashboards");
  add_topology_option(*command, options->file);
  command
      ->add_option("-o,--folder", options->folder,
                   "Target folder; the output format -o must be given before the command")
      ->required()
      ->type_name("DIR");
  command->footer(examples({"config-center deploy monitoring render -o rendered",
                            "config-center -o json deploy monitoring render -o rendered -t prod.yaml"}));
  on_run(*command, session, [&session, options] { return render(session, *options); });

  add_monitoring_check(*group, session);
  add_monitoring_query(*group, session);
  add_monitoring_routes(*group, session);
  add_monitoring_test_alert(*group, session);
}

}  // namespace cc::cli
