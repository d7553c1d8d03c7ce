#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "cli/commands.h"
#include "cli/servers/node/node_settings.h"
#include "cli/session.h"
#include "cli/translated.h"
#include "server/node/lost_majority.h"

namespace cc::cli {
namespace {

namespace json = boost::json;

std::string what_recovery_means() {
  return translated(
      "If a majority of voters is permanently lost, one of the remaining nodes can become a single-node cluster.\n"
      "  * Data that only the lost nodes had is lost. Choose the node with the newest log: run --dry-run on each "
      "remaining\n"
      "    node. The highest term of the last entry decides; for equal terms, the highest entry.\n"
      "  * All nodes must be stopped. Never start the other nodes again with their old data folders: delete the "
      "folders,\n"
      "    and add the nodes again with: config-center cluster add\n");
}

json::object json_of_end(const node::Settings& settings, const consensus::Log::LastEntry& end) {
  return {{"node", to_json(settings.raft.node_id)},
          {"address", settings.raft.address},
          {"data_dir", settings.data_dir.string()},
          {"last", end.index},
          {"last_term", end.term}};
}

Result<> look(Session& session, const node::Settings& settings, const std::string& what) {
  TRY(const auto end, node::end_of_log(settings));
  TRY(const std::string code, node::recovery_code(settings));
  json::object out = json_of_end(settings, end);
  out["recovery_code"] = code;
  out["dry_run"] = true;
  out["would"] = what;
  return session.print(out, [&] {
    return translated("the log of node {} ends with entry {} of term {}\nwould {}; nothing was changed\n",
                      settings.raft.node_id, end.index, end.term, what) +
           translated("to do it at the next start instead, set raft.recover to {}\n", code);
  });
}

Result<> recover(Session& session, const NodeOptions& options) {
  TRY(const node::Settings settings, node_settings(options));
  const std::string what =
      translated("make node {} a new cluster, with the data in {}", settings.raft.node_id, settings.data_dir.string());
  fmt::print(stderr, "{}", what_recovery_means());
  if (session.dry_run) return look(session, settings, what);
  TRYV(session.confirm(what));
  TRY(const auto end, node::recover_group(settings));
  return session.print(json_of_end(settings, end), [&] {
    return translated(
        "node {} is a new cluster, with the address {}; its log ended with entry {} of term {}. Start it with "
        "this raft.address and without raft.peers, delete the data of the other nodes, and add them: config-center "
        "cluster add NODE@HOST:PORT\n",
        settings.raft.node_id, settings.raft.address, end.index, end.term);
  });
}

}  // namespace

void add_cluster_recover(CLI::App& group, Session& session) {
  auto options = std::make_shared<NodeOptions>();
  CLI::App* command =
      add_command(group, "recover", "Start a new cluster from a stopped node after the majority is permanently lost");
  add_node_options(*command, options);
  add_setting(*command, options, "--node-id", "raft.node_id", "raft.node_id of the node; default: from its settings",
              "NODE");
  add_setting(*command, options, "--address", "raft.address",
              "New raft.address of the node; default: from its settings", "ADDRESS");
  add_yes(*command, session);
  add_dry_run(*command, session);
  command->footer(examples({
      "config-center cluster recover --config /etc/config-center/config.yaml --dry-run",
      "config-center cluster recover --config /etc/config-center/config.yaml",
      "config-center cluster recover --data-dir /var/lib/config-center --node-id 2 --address 10.0.0.2:7848",
  }));
  on_run(*command, session, [&session, options] { return recover(session, *options); });
}

}  // namespace cc::cli
