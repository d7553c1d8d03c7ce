#include "server/node/maintenance.h"

#include <CLI/CLI.hpp>
#include <boost/json.hpp>

#include "base/text/text.h"
#include "cli/commands.h"
#include "cli/servers/node/node_settings.h"
#include "cli/session.h"
#include "cli/translated.h"

namespace cc::cli {
namespace {

Result<> node_maintenance(Session& session, const NodeOptions& options) {
  TRY(const node::Settings settings, node_settings_without_vault(options));
  const SystemClock clock;
  TRY(node::MaintenanceResult found, node::preview_maintenance(settings, clock.wall()));
  const bool gives_back = found.before.has_much_unused();
  if (!session.dry_run) {
    TRY(found, node::maintain_data_folder(settings, clock.wall(), {}));
  }
  boost::json::array removed;
  std::string text =
      translated("state: {}, of which {} unused\n", format_size(found.after.bytes), format_size(found.after.unused));
  if (session.dry_run && gives_back) text += translated("  unused space will be reclaimed\n");
  for (const node::Leftover& each : found.removed) {
    removed.push_back(
        {{"path", each.path.string()}, {"bytes", each.bytes}, {"why", sentence_of(each.why, ErrorLanguage::english)}});
    const std::string path = each.path.string(), size = format_size(each.bytes), why = translated_phrase(each.why);
    text += session.dry_run ? translated("would remove {} ({}, {})\n", path, size, why)
                            : translated("removed {} ({}, {})\n", path, size, why);
  }
  return session.print({{"dry_run", session.dry_run},
                        {"due", session.dry_run && (gives_back || !found.removed.empty())},
                        {"state_bytes", found.after.bytes},
                        {"unused_bytes", found.after.unused},
                        {"removed", removed}},
                       [&] { return text; });
}

}  // namespace

void add_node_maintenance(CLI::App& group, Session& session) {
  auto options = std::make_shared<NodeOptions>();
  CLI::App* command =
      add_command(group, "maintenance", "Reclaim unused space in the data folder, and remove old copies");
  add_node_options(*command, options);
  add_dry_run(*command, session);
  command->footer(examples({"config-center node maintenance --data-dir ./data --dry-run",
                            "config-center node maintenance --config /etc/config-center/config.yaml"}));
  on_run(*command, session, [&session, options] { return node_maintenance(session, *options); });
}

}  // namespace cc::cli
