#include "operations/deploy/steps/maintenance.h"

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/system/portable.h"
#include "base/text/text.h"
#include "cli/commands.h"
#include "cli/option_checks.h"
#include "cli/servers/deploy/deployment_output.h"
#include "cli/servers/deploy/installation.h"
#include "cli/servers/deploy/topology_file.h"
#include "cli/session.h"
#include "cli/table_output.h"
#include "cli/terminal.h"
#include "cli/translated.h"

namespace cc::cli {
namespace {

using State = deploy::Outcome::State;

constexpr std::string_view kName = "maintenance";  // name in the deployment records

struct MaintenanceOptions {
  std::string file = "topology.yaml";
  std::vector<std::string> tasks;
  std::string calendar = "Sun 03:00", to;

  bool has(std::string_view task) const { return tasks.empty() || deploy::is_among(task, tasks); }
};

deploy::Stages databases_and_cleaning(const Installation& installation, const MaintenanceOptions& options,
                                      const deploy::Run& run) {
  deploy::Stages stages;
  if (options.has("databases")) stages.push_back(deploy::databases_stage(installation.topology, run));
  if (options.has("cleaning")) stages.push_back(deploy::cleaning_stage(installation.topology));
  return stages;
}

Result<std::vector<deploy::Outcome>> due(const Installation& installation, const deploy::Stages& stages) {
  TRY(auto outcomes, plan_of(installation, stages));
  std::erase_if(outcomes, [](const deploy::Outcome& each) { return each.state == State::unchanged; });
  return outcomes;
}

// The pending steps of all tasks.
Result<std::vector<deploy::Outcome>> due(const Installation& installation, const MaintenanceOptions& options,
                                         const deploy::Run& run) {
  deploy::Stages stages = databases_and_cleaning(installation, options, run);
  if (options.has("updates")) stages.push_back(deploy::updates_stage(installation.topology, installation.secrets));
  return due(installation, stages);
}

boost::json::array list_of(const std::vector<deploy::Outcome>& outcomes) {
  boost::json::array items;
  for (const deploy::Outcome& each : outcomes)
    items.push_back(json_of(each));
  return items;
}

std::string text_of(const std::vector<deploy::Outcome>& outcomes) {
  if (outcomes.empty()) return translated("no maintenance is needed\n");
  std::string text;
  for (const deploy::Outcome& each : outcomes) {
    text += fmt::format("{:<10} {:<12} {}\n", translated_word("stage", each.stage), each.host,
                        translated_phrase(each.step));
    const std::string message = translated_phrase(each.message);
    for (const std::string_view line : split(message, '\n'))
      text += fmt::format("           | {}\n", line);
  }
  return text;
}

Result<> run_maintenance(Session& session, const MaintenanceOptions& options) {
  TRY(const Installation installation, open_reachable_installation(session, options.file));
  TRY(const deploy::Record last, installation.records.last_good());
  if (session.output == Output::table && options.has("databases") &&
      deploy::has_external_database(installation.topology))
    TRYV(write_output(translated("the external PostgreSQL is skipped: its operator maintains it\n")));
  if (session.dry_run) {
    TRY(const auto outcomes, due(installation, options, {.number = installation.records.next_number()}));
    return session.print({{"due", list_of(outcomes)}}, [&] { return text_of(outcomes); });
  }
  // Maintenance requires a healthy installation.
  if (options.has("status"))
    TRYV(verify_installation(session, installation, {deploy::same_state(installation.topology)}));

  const deploy::Run run{.number = installation.records.next_number()};
  deploy::Stages stages = databases_and_cleaning(installation, options, run);
  if (options.has("updates")) stages.push_back(deploy::package_lists_stage(installation.topology));
  const Operation operation{
      .name = std::string(kName), .release = last.release, .text = installation.text, .undo = false, .whole = false};
  TRYV(carry_out(session, installation, operation, run, stages));
  if (!options.has("updates")) return {};

  // The updates are known only after the package lists were updated.
  const deploy::Run updates{.number = installation.records.next_number()};
  TRY(const auto outcomes, due(installation, {deploy::updates_stage(installation.topology, installation.secrets)}));
  if (!outcomes.empty()) {
    fmt::print(stderr, "{}", for_output(text_of(outcomes)));
    TRYV(session.confirm(translated_plural(
        outcomes.size(), "update packages on {} host; services restart if their packages require it",
        "update packages on {} hosts, one host at a time; services restart if their packages require it",
        outcomes.size())));
  }
  std::vector<std::string> hosts(outcomes.size());
  std::ranges::transform(outcomes, hosts.begin(), &deploy::Outcome::host);
  deploy::Stages more = deploy::updates_stages(installation.topology, installation.secrets, hosts);
  more.push_back(deploy::report_stage(installation.topology, updates));
  TRYV(carry_out(session, installation, operation, updates, more));
  return hosts.empty() ? Result<>() : verify_installation(session, installation);
}

Result<> maintenance_status(Session& session, const MaintenanceOptions& options) {
  TRY(const Installation installation, open_reachable_installation(session, options.file));
  TRYV(installation.records.last_good());
  TRY(const auto records, installation.records.all());
  const deploy::Run run{.number = installation.records.next_number()};
  TRY(const auto outcomes, due(installation, options, run));
  boost::json::array runs;
  Table table(columns({"NUMBER", "STARTED", "WHO", "STEPS", "RESULT"}));
  for (const deploy::Record& each : records) {
    if (each.operation != kName) continue;
    runs.push_back(json_of(each));
    table.add({fmt::to_string(each.number), time_text(each.began), each.who, fmt::to_string(each.outcomes.size()),
               translated_word("result", each.result)});
  }
  return session.print({{"runs", runs}, {"due", list_of(outcomes)}}, [&] {
    return fmt::format("{}\n{}", table.rows() == 0 ? translated("no maintenance yet\n") : table.to_text(),
                       text_of(outcomes));
  });
}

// --- scheduled maintenance ---

// Runs on the operator's machine, which has the topology, the secrets and access to the hosts.
Result<> maintenance_schedule(Session& session, const MaintenanceOptions& options) {
  TRY(const deploy::Topology topology, read_topology_file(options.file));
  std::error_code error;
  const Path file = std::filesystem::absolute(options.file, error);
  const Path program = own_program(error);
  const std::string unit = fmt::format("config-center-maintenance-{}", topology.name);
  const std::string service = fmt::format(
      "[Unit]\nDescription=Maintenance of the config-center installation {}\n\n"
      "[Service]\nType=oneshot\nWorkingDirectory={}\nExecStart={} deploy maintenance run --yes --topology {}\n",
      topology.name, file.parent_path().string(), program.string(), file.string());
  const std::string timer = fmt::format(
      "[Unit]\nDescription=Maintenance of the config-center installation {}\n\n"
      "[Timer]\nOnCalendar={}\nPersistent=true\n\n[Install]\nWantedBy=timers.target\n",
      topology.name, options.calendar);
  if (!options.to.empty()) {
    const Path folder = options.to;
    TRYV(make_directories(folder));
    TRYV(write_file(folder / (unit + ".service"), service));
    TRYV(write_file(folder / (unit + ".timer"), timer));
  }
  return session.print({{"service", service}, {"timer", timer}}, [&] {
    if (options.to.empty()) return fmt::format("# {0}.service\n{1}\n# {0}.timer\n{2}", unit, service, timer);
    return translated(
        "wrote {0}/{1}.service and {1}.timer. To enable them: systemctl daemon-reload && systemctl enable --now "
        "{1}.timer (with --user for your own units)\n",
        options.to, unit);
  });
}

}  // namespace

void add_maintenance(CLI::App& parent, Session& session) {
  auto options = std::make_shared<MaintenanceOptions>();
  CLI::App* group = add_command(parent, "maintenance", "Maintain an installation")->require_subcommand(1);
  group->footer(
      examples({"config-center deploy maintenance status", "config-center deploy maintenance run --dry-run"}));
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
  add_dry_run(*command, session);
  add_yes(*command, session);
  command->footer(
      examples({"config-center deploy maintenance run", "config-center deploy maintenance run --only status,databases",
                "config-center deploy maintenance run --dry-run -o json"}));
  on_run(*command, session, [&session, options] { return run_maintenance(session, *options); });

  command = add_command(*group, "status", "Show pending tasks, and the last maintenance");
  add_topology_option(*command, options->file);
  add_tasks(*command);
  command->footer(
      examples({"config-center deploy maintenance status", "config-center deploy maintenance status -o json"}));
  on_run(*command, session, [&session, options] { return maintenance_status(session, *options); });

  command = add_command(*group, "schedule", "Write systemd units for scheduled maintenance, on the operator's machine");
  add_topology_option(*command, options->file);
  command
      ->add_option("--calendar", options->calendar, "Schedule in the format of systemd.time(7); default: \"Sun 03:00\"")
      ->type_name("WHEN");
  command->add_option("--to", options->to, "Folder for both files; default: print them")->type_name("DIR");
  command->footer(
      examples({"config-center deploy maintenance schedule",
                "config-center deploy maintenance schedule --calendar 'Mon 02:30' --to /etc/systemd/system"}));
  on_run(*command, session, [&session, options] { return maintenance_schedule(session, *options); });
}

}  // namespace cc::cli
