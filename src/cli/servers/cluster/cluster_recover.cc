#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "cli/commands.h"
#include "cli/i18n.h"
#include "cli/servers/node/node_settings.h"
#include "cli/session.h"
#include "server/node/quorum_recovery.h"

namespace cc::cli {
namespace {

namespace json = boost::json;

std::string recovery_instructions() {
  return tr(
      "If a majority of voters is permanently lost, one of the remaining nodes can become a single-node cluster.\n"
      "  * Data that only the lost nodes had is lost. Choose the node with the latest log: run --dry-run on each "
      "remaining\n"
      "    node. The highest term of the last entry decides; for equal terms, the highest entry.\n"
      "  * All nodes must be stopped. Never start the other nodes again with their old data directories: delete the "
      "directories,\n"
      "    and add the nodes again with: config-center cluster add\n");
}

json::object last_entry_to_json(const node::Settings& settings, const consensus::Log::EntryId& last_entry) {
  return {{"node", to_json(settings.raft.node_id)},
          {"address", settings.raft.address},
          {"data_dir", settings.data_dir.string()},
          {"last", last_entry.index},
          {"last_term", last_entry.term}};
}

Result<> preview_recovery(Session& session, const node::Settings& settings, const std::string& dry_run_message) {
  TRY(const auto last_entry, node::read_last_log_entry_id(settings));
  TRY(const std::string code, node::read_quorum_recovery_code(settings));
  json::object out = last_entry_to_json(settings, last_entry);
  out["recovery_code"] = code;
  out["dry_run"] = true;
  out["would"] = format_would_field(dry_run_message);
  return session.print(out, tr("the log of node {} ends with entry {} of term {}\n", settings.raft.node_id,
                               last_entry.index, last_entry.term) +
                                format_dry_run(dry_run_message) +
                                tr("to do it at the next start instead, set raft.recover to {}\n", code));
}

Result<> run_recover(Session& session, const NodeSettingsOptions& options) {
  TRY(const node::Settings settings, load_node_settings(options));
  fmt::print(stderr, "{}", recovery_instructions());
  if (session.dry_run)
    return preview_recovery(
        session, settings,
        tr("would make node {} a new cluster, with the data in {}", settings.raft.node_id, settings.data_dir.string()));
  TRYV(session.confirm(tr("Really make node {} a new cluster, with the data in {}?", settings.raft.node_id,
                          settings.data_dir.string())));
  TRY(const auto last_entry, node::force_new_cluster(settings));
  return session.print(
      last_entry_to_json(settings, last_entry),
      tr("node {} is a new cluster, with the address {}; its log ended with entry {} of term {}. Start it with "
         "this raft.address and without raft.peers, delete the data of the other nodes, and add them: config-center "
         "cluster add NODE@HOST:PORT\n",
         settings.raft.node_id, settings.raft.address, last_entry.index, last_entry.term));
}

}  // namespace

void add_cluster_recover_command(CLI::App& parent, Session& session) {
  auto options = std::make_shared<NodeSettingsOptions>();
  CLI::App* command =
      add_command(parent, "recover", "Start a new cluster from a stopped node after the majority is permanently lost");
  add_node_options(*command, options);
  add_setting_option(*command, options, "--node-id", "raft.node_id",
                     "raft.node_id of the node; default: from its settings", "NODE");
  add_setting_option(*command, options, "--address", "raft.address",
                     "New raft.address of the node; default: from its settings", "ADDRESS");
  add_yes_flag(*command, session);
  add_dry_run_flag(*command, session);
  command->footer(format_examples({
      "config-center cluster recover --config /etc/config-center/config.yaml --dry-run",
      "config-center cluster recover --config /etc/config-center/config.yaml",
      "config-center cluster recover --data-dir /var/lib/config-center --node-id 2 --address 10.0.0.2:7848",
  }));
  set_handler(*command, session, [&session, options] { return run_recover(session, *options); });
}

}  // namespace cc::cli
