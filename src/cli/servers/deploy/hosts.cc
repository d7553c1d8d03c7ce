#include <algorithm>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/shell_quote.h"
#include "base/text/text.h"
#include "cli/commands.h"
#include "cli/i18n.h"
#include "cli/servers/deploy/installation.h"
#include "cli/servers/deploy/topology_file.h"
#include "cli/terminal.h"
#include "operations/deploy/files/node_service.h"
#include "operations/deploy/steps/shell_script.h"
#include "operations/deploy/steps/uninstall.h"
#include "operations/deploy/topology/sites.h"

namespace cc::cli {
namespace {

using namespace std::chrono_literals;

struct HostsOptions {
  std::string file = "topology.yaml", name, output;
  std::vector<std::string> hosts, args;
  bool root = false, keep_data = false;
};

Result<std::vector<deploy::Host>> select_hosts(const deploy::Topology& topology,
                                               const std::vector<std::string>& names) {
  if (names.empty()) return topology.hosts;
  TRYV(validate_host_names(topology, names));
  std::vector<deploy::Host> hosts(names.size());
  std::ranges::transform(names, hosts.begin(), [&](const std::string& name) { return topology.host(name); });
  return hosts;
}

Result<int> run_deploy_exec(Session& session, const HostsOptions& options) {
  TRY(const Installation installation, open_installation(options.file));
  TRY(const auto hosts, select_hosts(installation.topology, options.hosts));
  std::string command;
  for (const std::string& arg : options.args)
    command += (command.empty() ? "" : " ") + (options.args.size() == 1 ? arg : shell_quote(arg));
  command += '\n';
  boost::json::array results;
  int status = 0;
  for (const deploy::Host& host : hosts) {
    const auto connection = deploy::connect_to_host(installation.topology, host);
    const auto finished =
        connection->run(options.root ? deploy::wrap_as_root(command) : command, installation.deadline_in(10min));
    if (!finished || !finished->succeeded()) status = 1;
    const std::string output = finished ? finished->stdout_text : "",
                      errors = finished ? finished->stderr_text : localize_error(finished.error()) + "\n";
    results.push_back({{"host", host.name},
                       {"status", finished ? boost::json::value(finished->exit_code) : boost::json::value()},
                       {"output", output},
                       {"errors", errors}});
    if (session.output_format != OutputFormat::table) continue;
    TRYV(write_stdout(escape_control_chars_if_tty(fmt::format(
        "== {}{}\n{}{}", host.name, finished && finished->succeeded() ? "" : tr(" (failed)"), output, errors))));
  }
  if (session.output_format != OutputFormat::table) TRYV(session.print(results));
  return status;
}

Result<> run_deploy_destroy(Session& session, const HostsOptions& options) {
  TRY(const Installation installation, open_installation(options.file));
  const std::string& name = installation.topology.name;
  std::string entered_name = options.name;
  if (entered_name.empty()) {
    const std::size_t hosts = installation.topology.hosts.size();
    auto reply = prompt_line(
        options.keep_data
            ? tr_plural(
                  hosts, "This stops {} on {} host and removes its files; data is kept. To continue, type its name: ",
                  "This stops {} on {} hosts and removes its files; data is kept. To continue, type its name: ", name,
                  hosts)
            : tr_plural(
                  hosts,
                  "This stops {} on {} host and removes its files and ALL ITS DATA. To continue, type its name: ",
                  "This stops {} on {} hosts and removes its files and ALL ITS DATA. To continue, type its name: ",
                  name, hosts),
        false);
    if (!reply) return usage_error(tr("confirm with the installation's name: --name {}", name));
    entered_name = trim(*reply);
  }
  if (entered_name != name)
    return usage_error(tr("the name of the installation is {}, not \"{}\": nothing was done", name, entered_name));
  deploy::Stages stages = deploy::make_stop_stages(deploy::list_services(installation.topology, installation.secrets));
  stages.push_back(deploy::make_uninstall_stage(installation.topology, options.keep_data));
  TRYV(execute_deploy_operation(session, installation,
                                {.name = "destroy", .roll_back_on_failure = false, .is_full_deployment = false},
                                {.number = installation.history.next_run_number()}, stages));
  if (options.keep_data) return {};
  session.add_notice(
      tr("the backups are kept, and need the secrets in {}. To restore one: config-center deploy restore",
         installation.secrets_dir().string()));
  if (session.output_format == OutputFormat::table && deploy::has_external_database(installation.topology))
    TRYV(write_stdout(tr("the external PostgreSQL still has the archive, in the schema config_center\n")));
  if (session.output_format == OutputFormat::table && deploy::has_external_cache(installation.topology))
    TRYV(write_stdout(tr("the external Redis still has the copy of the configs\n")));
  // The nodes of the next installation are initial members again.
  std::error_code error;
  std::filesystem::remove(installation.node_ids_file, error);
  if (error)
    return fail(Code::internal, tr("cannot delete {}: {}", installation.node_ids_file.string(), error.message()));
  return {};
}

// Diagnostic information about a host. Contains only files without secrets.
std::string build_diagnostic_script(const Installation& installation, const deploy::Host& host) {
  const deploy::AppSpec& app = installation.topology.app;
  std::string files, units;
  for (const deploy::RenderedFile& file : deploy::render_host_files(installation.topology, installation.secrets, host))
    if (!file.is_secret) files += file.path + "\n";
  for (const deploy::SystemdService& service : deploy::list_services(installation.topology, installation.secrets))
    if (service.host == host.name) units += service.unit_name + " ";
  std::string script =
      deploy::make_host_script("diagnose", "diagnose_host",
                               {{"program_dir", std::string(deploy::kInstallDir)}, {"files", files}, {"units", units}});
  if (deploy::is_host_listed(host.name, deploy::all_node_hosts(installation.topology)))
    script += deploy::make_host_script(
        "diagnose", "diagnose_node",
        {{"port", std::to_string(app.port)}, {"metrics_port", std::to_string(app.metrics_port)}});
  return script;
}

Result<> run_deploy_diagnose(Session& session, const HostsOptions& options) {
  TRY(const Installation installation, open_installation(options.file));
  TRY(const auto hosts, select_hosts(installation.topology, options.hosts));
  std::string stamp = format_timestamp(installation.clock.wall_time()).substr(0, 19);
  std::erase_if(stamp, [](char c) { return c == '-' || c == ':'; });
  const std::string name = fmt::format("diagnosis-{}-{}", installation.topology.name, stamp);
  const Path target = options.output.empty() ? Path(name + ".tar.gz") : Path(options.output);
  TRY(const TempDirectory temporary, TempDirectory::create());
  const Path work_dir = temporary.path() / name;
  TRYV(make_directories(work_dir, 0700));
  const auto collect = [&]() -> Result<> {
    TRY(const auto records, installation.history.list());
    std::string output;
    for (const deploy::DeploymentRecord& record : records)
      output += fmt::format("{} {} {} {} by {}: {}\n", record.run_number, format_timestamp(record.started_at),
                            record.operation, record.release_name, record.user, record.outcome);
    TRYV(write_file(work_dir / "deployments.txt", output, 0600));
    TRYV(write_file(work_dir / "topology.yaml",
                    deploy::redact_secrets(installation.topology_yaml, installation.topology), 0600));
    ProgressBar progress(tr("querying"), hosts.size());
    for (const deploy::Host& host : hosts) {
      const auto found =
          deploy::connect_to_host(installation.topology, host)
              ->run(deploy::wrap_as_root(build_diagnostic_script(installation, host)), installation.deadline_in(2min));
      TRYV(write_file(work_dir / (host.name + ".txt"),
                      found ? found->stdout_text + found->stderr_text : localize_error(found.error()) + "\n", 0600));
      progress.advance();
    }
    TRY(const ProcessResult packed,
        run_process({"tar", "-czf", target.string(), "-C", work_dir.parent_path().string(), name}, "",
                    installation.deadline_in(2min)));
    if (!packed.succeeded())
      return fail(Code::internal, tr("cannot write {}: {}", target.string(), trim(packed.stderr_text)));
    return {};
  };
  TRYV(collect());
  return session.print(
      {{"file", target.string()}, {"hosts", hosts.size()}},
      tr_plural(hosts.size(), "wrote {}: logs, settings without secrets, versions and metrics of {} host\n",
                "wrote {}: logs, settings without secrets, versions and metrics of {} hosts\n", target.string(),
                hosts.size()));
}

void add_hosts_option(CLI::App& command, HostsOptions& options) {
  command.add_option("--host", options.hosts, "Only on these hosts, separated by commas")
      ->delimiter(',')
      ->allow_extra_args(false)
      ->type_name("NAME");
  add_topology_option(command, options.file);
}

}  // namespace

void add_deploy_host_commands(CLI::App& parent, Session& session) {
  auto options = std::make_shared<HostsOptions>();
  CLI::App* command = add_command(parent, "exec", "Run a command on the hosts of an installation");
  command->add_option("command", options->args, "Command, after --")->required()->type_name("COMMAND");
  command->add_flag("--root", options->root, "Run as root");
  add_hosts_option(*command, *options);
  command->footer(format_examples(
      {"config-center deploy exec -- uptime", "config-center deploy exec --host db1 --root -- 'journalctl -n 5'"}));
  set_handler(*command, session, [&session, options] { return run_deploy_exec(session, *options); });

  command =
      add_command(parent, "diagnose", "Collect logs, settings without secrets, versions and metrics in one archive");
  command->add_option("--output-file", options->output, "File to create; default: diagnosis-NAME-TIME.tar.gz")
      ->type_name("FILE");
  add_hosts_option(*command, *options);
  command->footer(format_examples(
      {"config-center deploy diagnose", "config-center deploy diagnose --host app1 --output-file app1.tar.gz"}));
  set_handler(*command, session, [&session, options] { return run_deploy_diagnose(session, *options); });

  command = add_command(parent, "destroy", "Stop an installation and remove it from its hosts; packages are kept");
  command->add_option("--name", options->name, "Name of the installation, to skip the confirmation prompt")
      ->type_name("NAME");
  command->add_flag("--keep-data", options->keep_data, "Keep the data of the nodes, PostgreSQL, Redis and Prometheus");
  add_topology_option(*command, options->file);
  command->footer(format_examples(
      {"config-center deploy destroy", "config-center deploy destroy --name config-center --keep-data"}));
  set_handler(*command, session, [&session, options] { return run_deploy_destroy(session, *options); });
}

}  // namespace cc::cli
