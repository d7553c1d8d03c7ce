#include "deploy/steps/failover.h"

#include <CLI/CLI.hpp>
#include <boost/json.hpp>

#include "cli/commands.h"
#include "cli/deployment/installation.h"
#include "cli/deployment/topology_file.h"
#include "cli/terminal.h"
#include "cli/translated.h"
#include "deploy/topology/topology_edit.h"

namespace cc::cli {
namespace {

struct FailoverOptions {
  std::string file = "topology.yaml", to;
  bool lost = false;
};

Result<> failover_database(Session& session, const FailoverOptions& options) {
  TRY(const Installation before, open_installation(options.file));
  TRYV(must_not_be_external(before.topology, "database"));
  if (!before.topology.database || before.topology.database->replicas.empty())
    return wrong_usage(translated("the topology has no replica of the database that could become the primary"));
  const std::string old_primary = before.topology.database->primary;
  std::string to = options.to;
  if (to.empty()) {
    const Waiting waiting(translated("finding the most advanced replica"));
    TRY(to, deploy::most_advanced_replica(before.hosts(), *before.topology.database));
  }
  TRY(const std::string text, deploy::with_primary(before.text, before.topology, to));
  TRY(const Installation after, with_text(before, options.file, text));
  TRYV(session.confirm(
      options.lost
          ? translated("make {} the primary of the database and drop {}: changes that it did not replicate are lost",
                       to, old_primary)
          : translated("stop {} and make {} the primary of the database", old_primary, to)));
  const auto last = before.records.last_good();
  if (!last) return fail(last.error());
  const deploy::Run run{.number = before.records.next_number()};
  const deploy::DesiredState desired{.topology = after.topology,
                                     .secrets = after.secrets,
                                     .release = deploy::release_on_hosts(last->release),
                                     .run = run};
  TRYV(carry_out(session, after,
                 {.name = "failover database",
                  .release = last->release,
                  .text = text,
                  .undo = false,
                  .lost_host = options.lost ? old_primary : ""},
                 run, deploy::database_failover(desired, old_primary, options.lost)));
  TRYV(write_output_file(options.file, text));
  if (session.output != Output::table) return {};
  return write_output(
      translated("{} is now the primary, also in {}", to, options.file) +
      (options.lost
           ? translated("; when {} is available again, make it a replica with: config-center deploy", old_primary)
           : "") +
      "\n");
}

Result<> failover_cache(Session& session, const FailoverOptions& options) {
  TRY(const Installation installation, open_installation(options.file));
  TRYV(must_not_be_external(installation.topology, "cache"));
  if (!installation.topology.cache || installation.topology.cache->sentinels.empty())
    return wrong_usage(translated("the topology has no Sentinels, which a failover of the cache requires"));
  TRYV(session.confirm(translated("let the Sentinels promote another Redis to primary")));
  const deploy::Run run{.number = installation.records.next_number()};
  return carry_out(session, installation,
                   {.name = "failover cache", .release = "", .text = installation.text, .undo = false, .whole = false},
                   run, deploy::cache_failover(installation.topology, installation.secrets, run));
}

}  // namespace

void add_failover(CLI::App& root, Session& session) {
  auto options = std::make_shared<FailoverOptions>();
  CLI::App* group = add_command(root, "failover", "Promote another host to primary of the database or the cache")
                        ->require_subcommand(1);
  group->footer(examples({"config-center failover database", "config-center failover cache --yes"}));

  CLI::App* command = add_command(*group, "database", "PostgreSQL: the old primary becomes a replica");
  command->add_option("--to", options->to, "Replica to promote; default: the most advanced one")->type_name("HOST");
  command->add_flag("--lost", options->lost, "The host of the old primary is permanently lost: continue without it");
  add_topology_option(*command, options->file);
  add_yes(*command, session);
  command->footer(
      examples({"config-center failover database --to db2", "config-center failover database --lost --yes"}));
  on_run(*command, session, [&session, options] { return failover_database(session, *options); });

  command = add_command(*group, "cache", "Redis: the Sentinels choose another primary");
  add_topology_option(*command, options->file);
  add_yes(*command, session);
  command->footer(examples({"config-center failover cache", "config-center failover cache --yes"}));
  on_run(*command, session, [&session, options] { return failover_cache(session, *options); });
}

}  // namespace cc::cli
