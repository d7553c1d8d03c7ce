#include "operations/deploy/steps/maintenance.h"

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/system/portable.h"
#include "base/text/text.h"
#include "cli/commands.h"
#include "cli/i18n.h"
#include "cli/option_validators.h"
#include "cli/servers/deploy/deployment_output.h"
#include "cli/servers/deploy/installation.h"
#include "cli/servers/deploy/topology_file.h"
#include "cli/session.h"
#include "cli/table_output.h"
#include "cli/terminal.h"

namespace cc::cli {
namespace {

using State = deploy::StepResult::State;

constexpr std::string_view kMaintenanceOperation = "maintenance";  // name in the deployment records

struct MaintenanceOptions {
  std::string file = "topology.yaml";
  std::vector<std::string> tasks, skipped_sites;
  std::string calendar = "Sun 03:00", output_dir;

  bool includes_task(std::string_view task) const { return tasks.empty() || deploy::is_host_listed(task, tasks); }
};

deploy::Stages build_housekeeping_stages(const Installation& installation, const MaintenanceOptions& options,
                                         const deploy::DeploymentRun& run) {
  deploy::Stages stages;
  if (options.includes_task("databases"))
    stages.push_back(deploy::make_database_maintenance_stage(installation.topology, run));
  if (options.includes_task("cleaning")) stages.push_back(deploy::make_cleanup_stage(installation.topology));
  return stages;
}

Result<std::vector<deploy::StepResult>> find_due_steps(const Installation& installation, const deploy::Stages& stages) {
  TRY(auto outcomes, dry_run_stages(installation, stages));
  std::erase_if(outcomes, [](const deploy::StepResult& outcome) { return outcome.state == State::unchanged; });
  return outcomes;
}

// The pending steps of all tasks.
Result<std::vector<deploy::StepResult>> find_due_steps(const Installation& installation,
                                                       const MaintenanceOptions& options,
                                                       const deploy::DeploymentRun& run) {
  deploy::Stages stages = build_housekeeping_stages(installation, options, run);
  if (options.includes_task("updates"))
    stages.push_back(deploy::make_update_check_stage(installation.topology, installation.secrets));
  return find_due_steps(installation, stages);
}

boost::json::array outcomes_to_json(const std::vector<deploy::StepResult>& outcomes) {
  boost::json::array items;
  for (const deploy::StepResult& outcome : outcomes)
    items.push_back(step_result_to_json(outcome));
  return items;
}

std::string format_due_steps(const std::vector<deploy::StepResult>& outcomes) {
  if (outcomes.empty()) return tr("no maintenance is needed\n");
  std::string text;
  for (const deploy::StepResult& outcome : outcomes) {
    text += fmt::format("{:<10} {:<12} {}\n", translate_term("stage", outcome.stage_name), outcome.host,
                        localize_message(outcome.step_name));
    const std::string message = localize_message(outcome.message);
    for (const std::string_view line : split(message, '\n'))
      text += fmt::format("           | {}\n", line);
  }
  return text;
}

Result<> run_maintenance(Session& session, const MaintenanceOptions& options) {
  TRY(const Installation installation, open_installation_skipping_sites(session, options.file, options.skipped_sites));
  TRY(const deploy::DeploymentRecord last, installation.history.last_successful());
  if (session.output_format == OutputFormat::table && options.includes_task("databases") &&
      deploy::has_external_database(installation.topology))
    TRYV(write_stdout(tr("the external PostgreSQL is skipped: its operator maintains it\n")));
  if (session.dry_run) {
    TRY(const auto outcomes, find_due_steps(installation, options, {.number = installation.history.next_run_number()}));
    return session.print({{"due", outcomes_to_json(outcomes)}}, [&] { return format_due_steps(outcomes); });
  }
  // Maintenance requires a healthy installation.
  if (options.includes_task("status"))
    TRYV(verify_installation(session, installation, {deploy::make_state_consistency_probe(installation.topology)}));

  const deploy::DeploymentRun run{.number = installation.history.next_run_number()};
  deploy::Stages stages = build_housekeeping_stages(installation, options, run);
  if (options.includes_task("updates")) stages.push_back(deploy::make_apt_update_stage(installation.topology));
  const DeployOperation operation{.name = std::string(kMaintenanceOperation),
                                  .release_name = last.release_name,
                                  .roll_back_on_failure = false,
                                  .is_full_deployment = false};
  TRYV(execute_deploy_operation(session, installation, operation, run, stages));
  if (!options.includes_task("updates")) return {};

  // The updates are known only after the package lists were updated.
  const deploy::DeploymentRun updates{.number = installation.history.next_run_number()};
  TRY(const auto outcomes,
      find_due_steps(installation, {deploy::make_update_check_stage(installation.topology, installation.secrets)}));
  if (!outcomes.empty()) {
    fmt::print(stderr, "{}", escape_control_chars_if_tty(format_due_steps(outcomes)));
    TRYV(session.confirm(tr_plural(
        outcomes.size(), "Really update packages on {} host? Services restart if their packages require it.",
        "Really update packages on {} hosts, one host at a time? Services restart if their packages require it.",
        outcomes.size())));
  }
  std::vector<std::string> hosts(outcomes.size());
  std::ranges::transform(outcomes, hosts.begin(), &deploy::StepResult::host);
  deploy::Stages update_stages = deploy::make_rolling_update_stages(installation.topology, installation.secrets, hosts);
  update_stages.push_back(deploy::make_maintenance_metrics_stage(installation.topology, updates));
  TRYV(execute_deploy_operation(session, installation, operation, updates, update_stages));
  return hosts.empty() ? Result<>() : verify_installation(session, installation);
}

Result<> show_maintenance_status(Session& session, const MaintenanceOptions& options) {
  TRY(const Installation installation, open_installation_skipping_sites(session, options.file, options.skipped_sites));
  TRYV(installation.history.last_successful());
  TRY(const auto records, installation.history.list());
  const deploy::DeploymentRun run{.number = installation.history.next_run_number()};
  TRY(const auto outcomes, find_due_steps(installation, options, run));
  boost::json::array runs;
  TextTable table(translate_table_headers({"NUMBER", "STARTED", "WHO", "STEPS", "RESULT"}));
  for (const deploy::DeploymentRecord& record : records) {
    if (record.operation != kMaintenanceOperation) continue;
    runs.push_back(deployment_to_json(record));
    table.add_row(make_row(record.run_number, format_display_time(record.started_at), record.user,
                           record.step_results.size(), translate_term("result", record.outcome)));
  }
  return session.print({{"runs", runs}, {"due", outcomes_to_json(outcomes)}}, [&] {
    return fmt::format("{}\n{}", table.row_count() == 0 ? tr("no maintenance yet\n") : table.render(),
                       format_due_steps(outcomes));
  });
}

// --- scheduled maintenance ---

// Runs on the operator's machine, which has the topology, the secrets and access to the hosts.
Result<> write_maintenance_timer(Session& session, const MaintenanceOptions& options) {
  TRY(const deploy::Topology topology, read_topology_file(options.file));
  std::error_code error;
  const Path file = std::filesystem::absolute(options.file, error);
  const Path program = executable_path(error);
  const std::string unit = fmt::format("config-center-maintenance-{}", topology.name);
  const std::string service = fmt::format(
      "[Unit]\nDescription=Maintenance of the config-center installation {}\n\n"
      "[Service]\nType=oneshot\nWorkingDirectory={}\nExecStart={} deploy maintenance run --yes --topology {}\n",
      topology.name, file.parent_path().string(), program.string(), file.string());
  const std::string timer = fmt::format(
      "[Unit]\nDescription=Maintenance of the config-center installation {}\n\n"
      "[Timer]\nOnCalendar={}\nPersistent=true\n\n[Install]\nWantedBy=timers.target\n",
      topology.name, options.calendar);
  if (!options.output_dir.empty()) {
    const Path directory = options.output_dir;
    TRYV(make_directories(directory));
    TRYV(write_file(directory / (unit + ".service"), service));
    TRYV(write_file(directory / (unit + ".timer"), timer));
  }
  return session.print({{"service", service}, {"timer", timer}}, [&] {
    if (options.output_dir.empty()) return fmt::format("# {0}.service\n{1}\n# {0}.timer\n{2}", unit, service, timer);
    return tr(
        "wrote {0}/{1}.service and {1}.timer. To enable them: systemctl daemon-reload && systemctl enable --now "
        "{1}.timer (with --user for your own units)\n",
        options.output_dir, unit);
  });
}

}  // namespace

void add_deploy_maintenance_command(CLI::App& parent, Session& session) {
  auto options = std::make_shared<MaintenanceOptions>();
  CLI::App* group = add_command_group(parent, "maintenance", "Maintain an installation");
  group->footer(
      format_examples({"config-center deploy maintenance status", "config-center deploy maintenance run --dry-run"}));
  const auto add_tasks = [&](CLI::App& command) {
    command.add_option("--only", options->tasks, "Run only these tasks")
        ->delimiter(',')
        ->check(one_of({"status", "databases", "cleaning", "updates"}))
        ->type_name("TASKS");
  };

  CLI::App* command = add_command(
      *group, "run", "Verify, maintain the databases, clean up, and apply security updates, one host at a time");
  add_topology_option(*command, options->file);
  add_tasks(*command);
  add_skip_site_option(*command, options->skipped_sites);
  add_dry_run_flag(*command, session);
  add_yes_flag(*command, session);
  command->footer(format_examples({"config-center deploy maintenance run",
                                   "config-center deploy maintenance run --only status,databases",
                                   "config-center deploy maintenance run --dry-run -o json"}));
  set_handler(*command, session, [&session, options] { return run_maintenance(session, *options); });

  command = add_command(*group, "status", "Show pending tasks, and the last maintenance");
  add_topology_option(*command, options->file);
  add_tasks(*command);
  add_skip_site_option(*command, options->skipped_sites);
  command->footer(
      format_examples({"config-center deploy maintenance status", "config-center deploy maintenance status -o json"}));
  set_handler(*command, session, [&session, options] { return show_maintenance_status(session, *options); });

  command = add_command(*group, "schedule", "Write systemd units for scheduled maintenance, on the operator's machine");
  add_topology_option(*command, options->file);
  command
      ->add_option("--calendar", options->calendar, "Schedule in the format of systemd.time(7); default: \"Sun 03:00\"")
      ->type_name("WHEN");
  command->add_option("--to", options->output_dir, "Directory for both files; default: print them")->type_name("DIR");
  command->footer(
      format_examples({"config-center deploy maintenance schedule",
                       "config-center deploy maintenance schedule --calendar 'Mon 02:30' --to /etc/systemd/system"}));
  set_handler(*command, session, [&session, options] { return write_maintenance_timer(session, *options); });
}

}  // namespace cc::cli
