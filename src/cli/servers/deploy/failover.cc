#include "operations/deploy/steps/failover.h"

#include <CLI/CLI.hpp>
#include <boost/json.hpp>

#include "cli/commands.h"
#include "cli/servers/deploy/installation.h"
#include "cli/servers/deploy/topology_file.h"
#include "cli/terminal.h"
#include "cli/translated.h"
#include "operations/deploy/files/database.h"
#include "operations/deploy/topology/topology_edit.h"

namespace cc::cli {
namespace {

struct FailoverOptions {
  std::string file = "topology.yaml", to;
  std::vector<std::string> move_to;
  bool lost = false;
};

deploy::DesiredState next_state(const Installation& installation, const deploy::Release& release) {
  const auto records = installation.records.all();  // if they cannot be read, carry_out() fails before any step
  return {.topology = installation.topology,
          .secrets = installation.secrets,
          .release = release,
          .run = {.number = installation.records.next_number()},
          .last_restore = records ? deploy::last_restore(*records) : 0};
}

Result<> move_database(Session& session, const FailoverOptions& options, const Installation& before) {
  if (!before.topology.database) return wrong_usage(translated("the topology deploys no database"));
  TRYV(must_be_hosts(before.topology, options.move_to));
  if (const std::string& primary = before.topology.database->primary; deploy::is_among(primary, options.move_to))
    return wrong_usage(translated("{} is the primary now: move the database to other hosts", primary));
  if (const auto last = before.records.last_good(); !last) return fail(last.error());
  TRY(const std::string text, deploy::with_database_on(before.text, before.topology, options.move_to));
  TRY(const Installation after, with_text(before, options.file, text));
  TRY(const deploy::Release release, release_of(before, ""));
  TRYV(must_suit_the_systems(session, after.topology, release));
  TRYV(
      session.confirm(translated("move the database from {} to {}; the old servers are stopped, and their data is kept",
                                 list_text(deploy::hosts_of(*before.topology.database)), list_text(options.move_to))));
  const deploy::DesiredState copied = next_state(after, release);
  TRYV(carry_out(session, after, {.name = std::string(kMoveOfDatabase), .release = "", .text = text, .whole = false},
                 copied.run, deploy::database_move(copied, before.topology)));
  // From here on, the new primary has the archive, and `deploy` completes the move.
  TRYV(write_output_file(options.file, text));
  TRY(const Installation moved, open_reachable_installation(session, options.file));
  const deploy::DesiredState used = next_state(moved, release);
  const auto done =
      carry_out(session, moved, {.name = "failover database", .release = release.name, .text = text, .undo = false},
                used.run, deploy::after_database_move(used));
  if (done) return verify_installation(session, moved);
  return fail(
      done.error().code,
      translated("{}\nThe database has been moved, and {} is updated. To finish, run: config-center deploy apply",
                 translated_error(done.error()), options.file));
}

Result<> failover_database(Session& session, const FailoverOptions& options) {
  TRY(const Installation before, open_installation(options.file));
  TRYV(must_not_be_external(before.topology, "database"));
  if (!options.move_to.empty()) return move_database(session, options, before);
  if (!before.topology.database || before.topology.database->replicas.empty())
    return wrong_usage(translated("the topology has no database replica that could become the primary"));
  const std::string old_primary = before.topology.database->primary;
  std::string to = options.to;
  if (to.empty()) {
    const Waiting waiting(translated("finding the most up-to-date replica"));
    TRY(to, deploy::most_advanced_replica(before.hosts(), *before.topology.database));
  }
  TRY(const std::string text, deploy::with_primary(before.text, before.topology, to));
  TRY(Installation after, with_text(before, options.file, text));
  TRYV(leave_out_sites(session, after));
  TRYV(session.confirm(
      options.lost ? translated("make {} the database primary and drop {}: changes that it did not replicate are lost",
                                to, old_primary)
                   : translated("stop {} and make {} the database primary", old_primary, to)));
  const auto last = before.records.last_good();
  if (!last) return fail(last.error());
  const deploy::DesiredState desired = next_state(after, deploy::release_on_hosts(last->release));
  TRYV(carry_out(session, after,
                 {.name = "failover database",
                  .release = last->release,
                  .text = text,
                  .undo = false,
                  .lost_host = options.lost ? old_primary : ""},
                 desired.run, deploy::database_failover(desired, old_primary, options.lost)));
  TRYV(write_output_file(options.file, text));
  if (session.output != Output::table) return {};
  return write_output(
      translated("{} is now the primary, and {} is updated", to, options.file) +
      (options.lost
           ? translated("; when {} is available again, make it a replica with: config-center deploy apply", old_primary)
           : "") +
      "\n");
}

Result<> failover_cache(Session& session, const FailoverOptions& options) {
  TRY(const Installation installation, open_installation(options.file));
  TRYV(must_not_be_external(installation.topology, "cache"));
  if (!installation.topology.cache || installation.topology.cache->sentinels.empty())
    return wrong_usage(translated("the topology has no Sentinels, which a cache failover requires"));
  TRYV(session.confirm(translated("let the Sentinels promote another Redis to primary")));
  const deploy::Run run{.number = installation.records.next_number()};
  return carry_out(session, installation,
                   {.name = "failover cache", .release = "", .text = installation.text, .undo = false, .whole = false},
                   run, deploy::cache_failover(installation.topology, installation.secrets, run));
}

}  // namespace

void add_failover(CLI::App& parent, Session& session) {
  auto options = std::make_shared<FailoverOptions>();
  CLI::App* group =
      add_command(parent, "failover", "Promote another host to database or cache primary")->require_subcommand(1);
  group->footer(examples({"config-center deploy failover database", "config-center deploy failover cache --yes"}));

  CLI::App* command = add_command(*group, "database", "PostgreSQL: the old primary becomes a replica");
  command->add_option("--to", options->to, "Replica to promote; default: the most up-to-date one")->type_name("HOST");
  command->add_flag("--lost", options->lost, "Continue without the old primary, whose host is permanently lost");
  command
      ->add_option("--move-to", options->move_to,
                   "Move the database to hosts with a newer PostgreSQL: the primary, then its replicas")
      ->delimiter(',')
      ->allow_extra_args(false)
      ->excludes("--to")
      ->excludes("--lost")
      ->type_name("HOSTS");
  add_topology_option(*command, options->file);
  add_yes(*command, session);
  command->footer(examples({"config-center deploy failover database --to db2",
                            "config-center deploy failover database --lost --yes",
                            "config-center deploy failover database --move-to db4,db5"}));
  on_run(*command, session, [&session, options] { return failover_database(session, *options); });

  command = add_command(*group, "cache", "Redis: the Sentinels choose another primary");
  add_topology_option(*command, options->file);
  add_yes(*command, session);
  command->footer(examples({"config-center deploy failover cache", "config-center deploy failover cache --yes"}));
  on_run(*command, session, [&session, options] { return failover_cache(session, *options); });
}

}  // namespace cc::cli
