#include "operations/deploy/steps/failover.h"

#include <CLI/CLI.hpp>
#include <boost/json.hpp>

#include "cli/commands.h"
#include "cli/i18n.h"
#include "cli/servers/deploy/installation.h"
#include "cli/servers/deploy/topology_file.h"
#include "cli/terminal.h"
#include "operations/deploy/files/database.h"
#include "operations/deploy/topology/topology_edit.h"

namespace cc::cli {
namespace {

struct FailoverOptions {
  std::string file = "topology.yaml", new_primary;
  std::vector<std::string> move_to, skipped_sites;
  bool primary_lost = false;
};

deploy::DesiredState make_desired_state(const Installation& installation, const deploy::ProgramRelease& release) {
  // If they cannot be read, execute_deploy_operation() fails before any step.
  const auto records = installation.history.list();
  return {.topology = installation.topology,
          .secrets = installation.secrets,
          .release = release,
          .run = {.number = installation.history.next_run_number()},
          .last_restore_run_number = records ? deploy::last_restore_run_number(*records) : 0};
}

Result<> move_database(Session& session, const FailoverOptions& options, const Installation& before) {
  if (!before.topology.database) return usage_error(tr("the topology deploys no database"));
  TRYV(validate_host_names(before.topology, options.move_to));
  if (const std::string& primary = before.topology.database->primary; deploy::is_host_listed(primary, options.move_to))
    return usage_error(tr("{} is the primary now: move the database to other hosts", primary));
  TRYV(before.history.last_successful());
  TRY(const std::string text, deploy::set_database_hosts(before.topology_yaml, before.topology, options.move_to));
  TRY(Installation after, copy_with_topology(before, options.file, text));
  TRYV(skip_sites(session, after, options.skipped_sites));
  TRY(const deploy::ProgramRelease release, resolve_program_release(before, ""));
  TRYV(check_host_compatibility(session, after.topology, release));
  TRYV(session.confirm(
      tr("Really move the database from {} to {}? The old servers are stopped, and their data is kept.",
         format_list(deploy::database_hosts(*before.topology.database)), format_list(options.move_to))));
  const deploy::DesiredState copied = make_desired_state(after, release);
  TRYV(execute_deploy_operation(session, after,
                                {.name = std::string(kMoveDatabaseOperationName), .is_full_deployment = false},
                                copied.run, deploy::make_database_migration_stages(copied, before.topology)));
  // From here on, the new primary has the archive, and `deploy` completes the move.
  TRYV(write_output_file(options.file, text));
  TRY(Installation moved, open_installation(options.file));
  moved.topology.sites = after.topology.sites;  // with the marks of the skipped ones
  const deploy::DesiredState used = make_desired_state(moved, release);
  const auto result = execute_deploy_operation(
      session, moved, {.name = "failover database", .release_name = release.name, .roll_back_on_failure = false},
      used.run, deploy::make_database_cutover_stages(used));
  if (result) return verify_installation(session, moved);
  return fail(result.error().code,
              tr("{}\nThe database has been moved, and {} is updated. To finish, run: config-center deploy apply",
                 localize_error(result.error()), options.file));
}

Result<> failover_database(Session& session, const FailoverOptions& options) {
  TRY(const Installation before, open_installation(options.file));
  TRYV(require_managed_component(before.topology, "database"));
  if (!options.move_to.empty()) return move_database(session, options, before);
  if (!before.topology.database || before.topology.database->replicas.empty())
    return usage_error(tr("the topology has no database replica that could become the primary"));
  const std::string old_primary = before.topology.database->primary;
  std::string new_primary = options.new_primary;
  if (new_primary.empty()) {
    const WaitIndicator waiting(tr("finding the most up-to-date replica"));
    TRY(new_primary, deploy::find_most_advanced_replica(before.make_host_context(), *before.topology.database));
  }
  TRY(const std::string text, deploy::set_database_primary(before.topology_yaml, before.topology, new_primary));
  TRY(Installation after, copy_with_topology(before, options.file, text));
  TRYV(skip_sites(session, after, options.skipped_sites));
  TRYV(session.confirm(
      options.primary_lost
          ? tr("Really make {} the database primary and drop {}? Changes that it did not replicate are lost.",
               new_primary, old_primary)
          : tr("Really stop {} and make {} the database primary?", old_primary, new_primary)));
  TRY(const deploy::DeploymentRecord last, before.history.last_successful());
  const deploy::DesiredState desired = make_desired_state(after, deploy::make_installed_release(last.release_name));
  TRYV(execute_deploy_operation(session, after,
                                {.name = "failover database",
                                 .release_name = last.release_name,
                                 .roll_back_on_failure = false,
                                 .lost_host = options.primary_lost ? old_primary : ""},
                                desired.run,
                                deploy::make_database_failover_stages(desired, old_primary, options.primary_lost)));
  TRYV(write_output_file(options.file, text));
  if (session.output_format != OutputFormat::table) return {};
  return write_stdout(
      tr("{} is now the primary, and {} is updated", new_primary, options.file) +
      (options.primary_lost
           ? tr("; when {} is available again, make it a replica with: config-center deploy apply", old_primary)
           : "") +
      "\n");
}

Result<> failover_cache(Session& session, const FailoverOptions& options) {
  TRY(const Installation installation, open_installation(options.file));
  TRYV(require_managed_component(installation.topology, "cache"));
  if (!installation.topology.cache || installation.topology.cache->sentinels.empty())
    return usage_error(tr("the topology has no Sentinels, which a cache failover requires"));
  TRYV(session.confirm(tr("Really let the Sentinels promote another Redis to primary?")));
  const deploy::DeploymentRun run{.number = installation.history.next_run_number()};
  return execute_deploy_operation(
      session, installation, {.name = "failover cache", .roll_back_on_failure = false, .is_full_deployment = false},
      run, deploy::make_cache_failover_stages(installation.topology, installation.secrets, run));
}

}  // namespace

void add_failover_command(CLI::App& parent, Session& session) {
  auto options = std::make_shared<FailoverOptions>();
  CLI::App* group = add_command_group(parent, "failover", "Promote another host to database or cache primary");
  group->footer(
      format_examples({"config-center deploy failover database", "config-center deploy failover cache --yes"}));

  CLI::App* command = add_command(*group, "database", "PostgreSQL: the old primary becomes a replica");
  command->add_option("--to", options->new_primary, "Replica to promote; default: the most up-to-date one")
      ->type_name("HOST");
  command->add_flag("--lost", options->primary_lost,
                    "Continue without the old primary, whose host is permanently lost");
  command
      ->add_option("--move-to", options->move_to,
                   "Move the database to hosts with a newer PostgreSQL: the primary, then its replicas")
      ->delimiter(',')
      ->allow_extra_args(false)
      ->excludes("--to")
      ->excludes("--lost")
      ->type_name("HOSTS");
  add_skip_site_option(*command, options->skipped_sites);
  add_topology_option(*command, options->file);
  add_yes_flag(*command, session);
  command->footer(format_examples({"config-center deploy failover database --to db2",
                                   "config-center deploy failover database --lost --yes",
                                   "config-center deploy failover database --move-to db4,db5"}));
  set_handler(*command, session, [&session, options] { return failover_database(session, *options); });

  command = add_command(*group, "cache", "Redis: the Sentinels choose another primary");
  add_topology_option(*command, options->file);
  add_yes_flag(*command, session);
  command->footer(
      format_examples({"config-center deploy failover cache", "config-center deploy failover cache --yes"}));
  set_handler(*command, session, [&session, options] { return failover_cache(session, *options); });
}

}  // namespace cc::cli
