#include <algorithm>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "cli/commands.h"
#include "cli/i18n.h"
#include "cli/option_validators.h"
#include "cli/servers/deploy/installation.h"
#include "cli/servers/deploy/topology_file.h"
#include "cli/suggestion.h"
#include "cli/terminal.h"
#include "operations/deploy/checks/verify.h"
#include "operations/deploy/steps/shell_script.h"

namespace cc::cli {
namespace {

using namespace std::chrono_literals;

struct ServicesOptions {
  std::string file = "topology.yaml";
  std::vector<std::string> components, hosts, sites;
  std::uint64_t lines = 50;
};

// The selected services, or all. Returns a usage error if none matches.
Result<std::vector<deploy::SystemdService>> select_services(const Installation& installation,
                                                            const ServicesOptions& options) {
  const auto all_services = deploy::list_services(installation.topology, installation.secrets);
  TRYV(validate_host_names(installation.topology, options.hosts));
  TRYV(validate_site_names(installation.topology, options.sites));
  for (const std::string& component : options.components)
    TRYV(require_managed_component(installation.topology, component));
  std::vector<deploy::SystemdService> services;
  for (const deploy::SystemdService& service : all_services) {
    if ((options.components.empty() || deploy::is_host_listed(service.component, options.components)) &&
        (options.sites.empty() || deploy::is_host_listed(service.site, options.sites)) &&
        (options.hosts.empty() || deploy::is_host_listed(service.host, options.hosts)))
      services.push_back(service);
  }
  if (!services.empty()) return services;
  std::vector<std::string> known;
  for (const deploy::SystemdService& service : all_services)
    if (!deploy::is_host_listed(service.component, known)) known.push_back(service.component);
  const std::string suggestion = options.components.empty() ? "" : suggest_name(options.components.front(), known);
  return usage_error(tr("no such service in the installation; components: {}", format_list(known)) +
                     format_suggestion(suggestion));
}

Result<> verify_services(Session& session, const ServicesOptions& options) {
  TRY(const Installation installation, open_installation(options.file));
  if (options.components.empty() && options.hosts.empty() && options.sites.empty())
    return verify_installation(session, installation);
  TRY(const auto services, select_services(installation, options));
  std::vector<deploy::HostProbe> probes = deploy::make_verification_probes(installation.topology, installation.secrets);
  std::erase_if(probes, [&](const deploy::HostProbe& probe) {
    return std::ranges::none_of(services, [&](const deploy::SystemdService& service) {
      return service.host == probe.host && service.component == probe.component;
    });
  });
  return print_check_results(session, run_probes_with_progress(installation, probes), /*show_passed=*/true);
}

enum class ServiceAction { start, stop, restart, reload };

Result<> control_services(Session& session, const ServicesOptions& options, ServiceAction action) {
  TRY(const Installation installation, open_installation(options.file));
  TRY(const auto services, select_services(installation, options));
  TRY(const deploy::DeploymentRecord last, installation.history.last_successful());
  const deploy::DeploymentRun run{.number = installation.history.next_run_number()};
  const deploy::DesiredState desired{.topology = installation.topology,
                                     .secrets = installation.secrets,
                                     .release = deploy::make_installed_release(last.release_name),
                                     .run = run};
  std::string name = "restart";
  deploy::Stages stages;
  if (action == ServiceAction::start) {
    name = "start";
    stages = deploy::make_start_stages(desired, services);
  } else if (action == ServiceAction::stop) {
    name = "stop";
    TRYV(session.confirm(tr_plural(services.size(), "Really stop {} service of {}?", "Really stop {} services of {}?",
                                   services.size(), installation.topology.name)));
    stages = deploy::make_stop_stages(services);
  } else if (action == ServiceAction::reload) {
    name = "reload";
    stages = deploy::make_reload_stages(desired, services);
    if (stages.empty()) return usage_error(tr("none of these services can reload its settings: use restart"));
  } else {
    stages = deploy::make_restart_stages(desired, services);
  }
  return execute_deploy_operation(
      session, installation,
      {.name = name, .release_name = last.release_name, .roll_back_on_failure = false, .is_full_deployment = false},
      run, stages);
}

Result<> print_service_logs(const ServicesOptions& options) {
  TRY(const Installation installation, open_installation(options.file));
  TRY(const auto services, select_services(installation, options));
  for (const deploy::SystemdService& service : services) {
    const auto connection = deploy::connect_to_host(installation.topology, installation.topology.host(service.host));
    TRY(const ProcessResult finished,
        connection->run(
            deploy::wrap_as_root(deploy::make_host_script(
                "services", "show_log", {{"unit", service.unit_name}, {"lines", std::to_string(options.lines)}})),
            installation.deadline_in(1min)));
    if (!finished.succeeded())
      return fail(Code::unavailable, fmt::format("{}: {}", service.host, trim(finished.stderr_text)));
    TRYV(write_stdout(
        escape_control_chars_if_tty(tr("== {} on {}\n{}", service.unit_name, service.host, finished.stdout_text))));
  }
  return {};
}

CLI::App* add_service_subcommand(CLI::App& root, const std::string& name, const std::string& description,
                                 ServicesOptions& options) {
  CLI::App* command = add_command(root, name, description);
  command->add_option("--component", options.components, "Only these components, separated by commas")
      ->delimiter(',')
      ->allow_extra_args(false)
      ->type_name("NAME");
  command->add_option("--host", options.hosts, "Only on these hosts")
      ->delimiter(',')
      ->allow_extra_args(false)
      ->type_name("NAME");
  command->add_option("--site", options.sites, "Only in these sites")
      ->delimiter(',')
      ->allow_extra_args(false)
      ->type_name("NAME");
  add_topology_option(*command, options.file);
  return command;
}

}  // namespace

void add_deploy_service_commands(CLI::App& parent, Session& session) {
  auto options = std::make_shared<ServicesOptions>();
  CLI::App* command = add_service_subcommand(
      parent, "verify", "Verify an installation: its services, and publishing, reading and watching configs", *options);
  command->footer(
      format_examples({"config-center deploy verify", "config-center deploy verify --component app,database -o json"}));
  set_handler(*command, session, [&session, options] { return verify_services(session, *options); });

  command = add_service_subcommand(parent, "start", "Start an installation's services in dependency order", *options);
  command->footer(format_examples({"config-center deploy start", "config-center deploy start --host app1"}));
  set_handler(*command, session,
              [&session, options] { return control_services(session, *options, ServiceAction::start); });

  command = add_service_subcommand(parent, "stop", "Stop an installation's services in reverse order", *options);
  add_yes_flag(*command, session);
  command->footer(
      format_examples({"config-center deploy stop --yes", "config-center deploy stop --component app --host app1"}));
  set_handler(*command, session,
              [&session, options] { return control_services(session, *options, ServiceAction::stop); });

  command =
      add_service_subcommand(parent, "restart", "Restart an installation's services, one host at a time", *options);
  command->footer(
      format_examples({"config-center deploy restart --component app", "config-center deploy restart --host lb1"}));
  set_handler(*command, session,
              [&session, options] { return control_services(session, *options, ServiceAction::restart); });

  command = add_service_subcommand(parent, "reload",
                                   "Reload the settings and certificates of services without a restart", *options);
  command->footer(
      format_examples({"config-center deploy reload --component app", "config-center deploy reload --host lb1"}));
  set_handler(*command, session,
              [&session, options] { return control_services(session, *options, ServiceAction::reload); });

  command = add_service_subcommand(parent, "logs", "Print recent logs from an installation's services", *options);
  command->add_option("-n,--lines", options->lines, "Number of lines per service")
      ->check(positive_integer())
      ->capture_default_str();
  command->footer(
      format_examples({"config-center deploy logs --component app", "config-center deploy logs --host db1 -n 200"}));
  set_handler(*command, session, [options] { return print_service_logs(*options); });
}

}  // namespace cc::cli
