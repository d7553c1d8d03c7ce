#include "server/node/maintenance.h"

#include <CLI/CLI.hpp>
#include <boost/json.hpp>

#include "base/text/text.h"
#include "cli/commands.h"
#include "cli/i18n.h"
#include "cli/servers/node/node_settings.h"
#include "cli/session.h"

namespace cc::cli {
namespace {

Result<> run_node_maintenance(Session& session, const NodeSettingsOptions& options) {
  TRY(const node::Settings settings, load_node_settings_without_vault(options));
  const SystemClock clock;
  TRY(node::MaintenanceResult result, node::preview_maintenance(settings, clock.wall_time()));
  const bool will_reclaim = result.usage_before.should_vacuum();
  if (!session.dry_run) {
    TRY(result, node::run_maintenance(settings, clock.wall_time(), {}));
  }
  boost::json::array removed;
  std::string text = tr("state: {}, of which {} unused\n", format_byte_size(result.usage_after.total_bytes),
                        format_byte_size(result.usage_after.free_bytes));
  if (session.dry_run && will_reclaim) text += tr("  unused space will be reclaimed\n");
  for (const node::ObsoleteFile& leftover : result.removed_files) {
    removed.push_back({{"path", leftover.path.string()},
                       {"bytes", leftover.size_bytes},
                       {"reason", format_message(leftover.reason, MessageLanguage::english)}});
    const std::string path = leftover.path.string(), size = format_byte_size(leftover.size_bytes),
                      reason = localize_message(leftover.reason);
    text += session.dry_run ? tr("would remove {} ({}, {})\n", path, size, reason)
                            : tr("removed {} ({}, {})\n", path, size, reason);
  }
  return session.print({{"dry_run", session.dry_run},
                        {"due", session.dry_run && (will_reclaim || !result.removed_files.empty())},
                        {"state_bytes", result.usage_after.total_bytes},
                        {"unused_bytes", result.usage_after.free_bytes},
                        {"removed", removed}},
                       text);
}

}  // namespace

void add_node_maintenance_command(CLI::App& parent, Session& session) {
  auto options = std::make_shared<NodeSettingsOptions>();
  CLI::App* command =
      add_command(parent, "maintenance", "Reclaim unused space in the data directory, and remove old copies");
  add_node_options(*command, options);
  add_dry_run_flag(*command, session);
  command->footer(format_examples({"config-center node maintenance --data-dir ./data --dry-run",
                                   "config-center node maintenance --config /etc/config-center/config.yaml"}));
  set_handler(*command, session, [&session, options] { return run_node_maintenance(session, *options); });
}

}  // namespace cc::cli
