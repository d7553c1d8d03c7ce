#include <algorithm>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "cli/commands.h"
#include "cli/servers/deploy/installation.h"
#include "cli/servers/deploy/topology_file.h"
#include "cli/terminal.h"
#include "cli/translated.h"
#include "operations/deploy/files/node_service.h"
#include "operations/deploy/steps/removal.h"
#include "operations/deploy/steps/shell_script.h"
#include "operations/deploy/topology/sites.h"

namespace cc::cli {
namespace {

using namespace std::chrono_literals;

struct HostsOptions {
  std::string file = "topology.yaml", name, output;
  std::vector<std::string> hosts, words;
  bool root = false, keep_data = false;
};

Result<std::vector<deploy::Host>> chosen(const deploy::Topology& topology, const std::vector<std::string>& names) {
  if (names.empty()) return topology.hosts;
  TRYV(must_be_hosts(topology, names));
  std::vector<deploy::Host> hosts(names.size());
  std::ranges::transform(names, hosts.begin(), [&](const std::string& name) { return topology.host(name); });
  return hosts;
}

Result<int> execute(Session& session, const HostsOptions& options) {
  TRY(const Installation installation, open_installation(options.file));
  TRY(const auto hosts, chosen(installation.topology, options.hosts));
  std::string command;
  for (const std::string& word : options.words)
    command += (command.empty() ? "" : " ") + (options.words.size() == 1 ? word : deploy::shell_word(word));
  command += '\n';
  boost::json::array results;
  int status = 0;
  for (const deploy::Host& host : hosts) {
    const auto connection = deploy::connect(installation.topology, host);
    const auto finished = connection->run(options.root ? deploy::as_root(command) : command,
                                          {installation.clock, installation.clock.now() + 10min});
    if (!finished || !finished->good()) status = 1;
    const std::string output = finished ? finished->output : "",
                      errors = finished ? finished->errors : translated_error(finished.error()) + "\n";
    results.push_back({{"host", host.name},
                       {"status", finished ? boost::json::value(finished->status) : boost::json::value()},
                       {"output", output},
                       {"errors", errors}});
    if (session.output != Output::table) continue;
    TRYV(write_output(for_output(fmt::format(
        "== {}{}\n{}{}", host.name, finished && finished->good() ? "" : translated(" (failed)"), output, errors))));
  }
  if (session.output != Output::table) TRYV(session.print(results, [] { return std::string(); }));
  return status;
}

Result<> destroy(Session& session, const HostsOptions& options) {
  TRY(const Installation installation, open_installation(options.file));
  const std::string& name = installation.topology.name;
  std::string given = options.name;
  if (given.empty()) {
    const std::size_t hosts = installation.topology.hosts.size();
    auto answer = ask(
        options.keep_data
            ? translated_plural(
                  hosts, "This stops {} on {} host and removes its files; data is kept. To continue, type its name: ",
                  "This stops {} on {} hosts and removes its files; data is kept. To continue, type its name: ", name,
                  hosts)
            : translated_plural(
                  hosts,
                  "This stops {} on {} host and removes its files and ALL ITS DATA. To continue, type its name: ",
                  "This stops {} on {} hosts and removes its files and ALL ITS DATA. To continue, type its name: ",
                  name, hosts),
        false);
    if (!answer) return wrong_usage(translated("confirm with the installation's name: --name {}", name));
    given = trim(*answer);
  }
  if (given != name)
    return wrong_usage(translated("the name of the installation is {}, not \"{}\": nothing was done", name, given));
  deploy::Stages stages = deploy::stages_to_stop(deploy::services_of(installation.topology, installation.secrets));
  stages.push_back(deploy::removal_stage(installation.topology, options.keep_data));
  TRYV(carry_out(session, installation,
                 {.name = "destroy", .release = "", .text = installation.text, .undo = false, .whole = false},
                 {.number = installation.records.next_number()}, stages));
  if (options.keep_data) return {};
  if (session.output == Output::table && deploy::has_external_database(installation.topology))
    TRYV(write_output(translated("the external PostgreSQL still has the archive, in the schema config_center\n")));
  if (session.output == Output::table && deploy::has_external_cache(installation.topology))
    TRYV(write_output(translated("the external Redis still has the copy of the configs\n")));
  // The nodes of the next installation are initial members again.
  std::error_code error;
  std::filesystem::remove(installation.numbers_file, error);
  if (error)
    return fail(Code::internal,
                translated("cannot delete {}: {}", installation.numbers_file.string(), error.message()));
  return {};
}

// Diagnostic information about a host. Contains only files without secrets.
std::string diagnosis(const Installation& installation, const deploy::Host& host) {
  const deploy::NodeService& app = installation.topology.app;
  std::string files, units;
  for (const deploy::RenderedFile& file : deploy::files_of(installation.topology, installation.secrets, host))
    if (!file.secret) files += file.path + "\n";
  for (const deploy::Service& service : deploy::services_of(installation.topology, installation.secrets))
    if (service.host == host.name) units += service.unit + " ";
  std::string script = deploy::host_script(
      "diagnose", "diagnose_host",
      {{"program_folder", std::string(deploy::kServiceFolder)}, {"files", files}, {"units", units}});
  if (deploy::is_among(host.name, deploy::all_nodes(installation.topology)))
    script +=
        deploy::host_script("diagnose", "diagnose_node",
                            {{"port", std::to_string(app.port)}, {"metrics_port", std::to_string(app.metrics_port)}});
  return script;
}

Result<> diagnose(Session& session, const HostsOptions& options) {
  TRY(const Installation installation, open_installation(options.file));
  TRY(const auto hosts, chosen(installation.topology, options.hosts));
  std::string stamp = format_time(installation.clock.wall()).substr(0, 19);
  std::erase_if(stamp, [](char c) { return c == '-' || c == ':'; });
  const std::string name = fmt::format("diagnosis-{}-{}", installation.topology.name, stamp);
  const Path target = options.output.empty() ? Path(name + ".tar.gz") : Path(options.output);
  TRY(const TempDirectory temporary, TempDirectory::make());
  const Path work = temporary.path() / name;
  TRYV(make_directories(work, 0700));
  const auto with_records = [&]() -> Result<> {
    TRY(const auto records, installation.records.all());
    std::string output;
    for (const deploy::Record& each : records)
      output += fmt::format("{} {} {} {} by {}: {}\n", each.number, format_time(each.began), each.operation,
                            each.release, each.who, each.result);
    TRYV(write_file(work / "deployments.txt", output, 0600));
    TRYV(write_file(work / "topology.yaml", deploy::without_secrets(installation.text, installation.topology), 0600));
    Progress progress(translated("querying"), hosts.size());
    for (const deploy::Host& host : hosts) {
      const auto found = deploy::connect(installation.topology, host)
                             ->run(deploy::as_root(diagnosis(installation, host)),
                                   {installation.clock, installation.clock.now() + 2min});
      TRYV(write_file(work / (host.name + ".txt"),
                      found ? found->output + found->errors : translated_error(found.error()) + "\n", 0600));
      progress.advance();
    }
    TRY(const ProcessResult packed,
        run_process({"tar", "-czf", target.string(), "-C", work.parent_path().string(), name}, "",
                    {installation.clock, installation.clock.now() + 2min}));
    if (!packed.good())
      return fail(Code::internal, translated("cannot write {}: {}", target.string(), trim(packed.errors)));
    return {};
  };
  TRYV(with_records());
  return session.print({{"file", target.string()}, {"hosts", hosts.size()}}, [&] {
    return translated_plural(
        hosts.size(), "wrote {}: logs, settings without secrets, versions and metrics of {} host\n",
        "wrote {}: logs, settings without secrets, versions and metrics of {} hosts\n", target.string(), hosts.size());
  });
}

void add_hosts_option(CLI::App& command, HostsOptions& options) {
  command.add_option("--host", options.hosts, "Only on these hosts, separated by commas")
      ->delimiter(',')
      ->allow_extra_args(false)
      ->type_name("NAME");
  add_topology_option(command, options.file);
}

}  // namespace

void add_hosts(CLI::App& group, Session& session) {
  auto options = std::make_shared<HostsOptions>();
  CLI::App* command = add_command(group, "exec", "Run a command on the hosts of an installation");
  command->add_option("command", options->words, "Command, after --")->required()->type_name("COMMAND");
  command->add_flag("--root", options->root, "Run as root");
  add_hosts_option(*command, *options);
  command->footer(examples(
      {"config-center deploy exec -- uptime", "config-center deploy exec --host db1 --root -- 'journalctl -n 5'"}));
  on_run(*command, session, std::function<Result<int>()>([&session, options] { return execute(session, *options); }));

  command =
      add_command(group, "diagnose", "Collect logs, settings without secrets, versions and metrics in one archive");
  command->add_option("--output-file", options->output, "File to create; default: diagnosis-NAME-TIME.tar.gz")
      ->type_name("FILE");
  add_hosts_option(*command, *options);
  command->footer(examples(
      {"config-center deploy diagnose", "config-center deploy diagnose --host app1 --output-file app1.tar.gz"}));
  on_run(*command, session, [&session, options] { return diagnose(session, *options); });

  command = add_command(group, "destroy", "Stop an installation and remove it from its hosts; packages are kept");
  command->add_option("--name", options->name, "Name of the installation, to skip the confirmation prompt")
      ->type_name("NAME");
  command->add_flag("--keep-data", options->keep_data, "Keep the data of the nodes, PostgreSQL, Redis and Prometheus");
  add_topology_option(*command, options->file);
  command->footer(
      examples({"config-center deploy destroy", "config-center deploy destroy --name config-center --keep-data"}));
  on_run(*command, session, [&session, options] { return destroy(session, *options); });
}

}  // namespace cc::cli
