#include <algorithm>
#include <chrono>
#include <filesystem>
#include <utility>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/system/process.h"
#include "base/text/text.h"
#include "cli/commands.h"
#include "cli/i18n.h"
#include "cli/option_validators.h"
#include "cli/servers/deploy/deployment_output.h"
#include "cli/servers/deploy/installation.h"
#include "cli/servers/deploy/secret_rotation.h"
#include "cli/servers/deploy/topology_file.h"
#include "cli/terminal.h"
#include "operations/deploy/files/load_balancer.h"
#include "operations/deploy/files/rendered_files.h"
#include "operations/deploy/topology/sites.h"

namespace cc::cli {
namespace {

using namespace std::chrono_literals;
using State = deploy::StepResult::State;

constexpr auto kBuildTimeout = 3h;
constexpr std::size_t kOutputTailBytes = 2000;

struct DeployOptions {
  std::string file = "topology.yaml";
  DeploymentRequest deployment;
  std::vector<std::string> skipped_sites;
  SecretRotationOptions rotation;
  bool no_undo = false, no_verify = false, no_check = false, no_backup = false, build = false;
};

// Builds a .deb with script/package, in the source directory in which the command runs.
Result<std::string> build_package() {
  const Path script = std::filesystem::current_path() / "script/package";
  std::error_code error;
  if (!std::filesystem::exists(script, error))
    return usage_error(tr("--build must run in the source directory of config-center: script/package is missing here"));
  const WaitIndicator waiting(tr("building, testing and packaging: script/package"));
  const SystemClock clock;
  TRY(const ProcessResult finished, run_process({script.string()}, "", {clock, clock.now() + kBuildTimeout}));
  if (!finished.succeeded()) {
    const std::string_view output = trim(finished.stderr_text.empty() ? finished.stdout_text : finished.stderr_text);
    return fail(Code::unavailable, tr("script/package failed with status {}:\n{}", finished.exit_code,
                                      output.substr(output.size() - std::min(output.size(), kOutputTailBytes))));
  }
  TRY(const std::string checksums, read_file("build/packages/SHA256SUMS"));
  for (const std::string_view line : split(checksums, '\n')) {
    const std::string_view name = line.substr(std::min(line.rfind(' ') + 1, line.size()));
    if (name.ends_with(".deb")) return fmt::format("build/packages/{}", name);
  }
  return fail(Code::internal, tr("build/packages/SHA256SUMS contains no .deb: check the output of script/package"));
}

// Before the first deployment, the steps depend on the package, but the files follow from the topology alone.
Result<> print_planned_files(Session& session, const Installation& installation) {
  boost::json::array files;
  std::string text;
  for (const deploy::Host& host : installation.topology.hosts) {
    text += fmt::format("{} ({})\n", host.name, host.address);
    for (const deploy::RenderedFile& file :
         deploy::render_host_files(installation.topology, installation.secrets, host)) {
      files.push_back({{"host", host.name}, {"file", file.path}});
      text += fmt::format("  {}\n", file.path);
    }
    text += '\n';
  }
  return session.print({{"files", std::move(files)}}, [&] {
    return escape_control_chars_if_tty(text) +
           tr("the first deployment writes these files; nothing was changed. To compare them with the hosts and see "
              "all steps, add --package\n");
  });
}

Result<> run_deploy_plan(Session& session, const DeployOptions& options) {
  TRY(const Installation installation, open_installation_skipping_sites(session, options.file, options.skipped_sites));
  if (options.deployment.package_path.empty() && !installation.history.last_successful())
    return print_planned_files(session, installation);
  TRY(const deploy::ProgramRelease release, resolve_program_release(installation, options.deployment.package_path));
  TRYV(check_host_compatibility(session, installation.topology, release));
  const deploy::Stages stages = build_deployment_stages(
      installation, release, {.number = installation.history.next_run_number()}, options.deployment, {});
  TRY(const std::vector<deploy::StepResult> outcomes, dry_run_stages(installation, stages));
  boost::json::array changes;
  std::string text;
  for (const deploy::Host& host : installation.topology.hosts) {
    bool first = true;
    for (const deploy::StepResult& outcome : outcomes) {
      if (outcome.host != host.name || outcome.state == State::unchanged) continue;
      if (first) text += fmt::format("{}{} ({})\n", text.empty() ? "" : "\n", host.name, host.address);
      first = false;
      text += fmt::format("  {}\n", localize_message(outcome.step_name));
      const std::string message = localize_message(outcome.message);
      for (const std::string_view line : split(message, '\n'))
        text += fmt::format("      {}\n", line);
      changes.push_back(step_result_to_json(outcome));
    }
  }
  const std::size_t count = changes.size();
  return session.print({{"release", release.name}, {"changes", std::move(changes)}}, [&] {
    if (count == 0) return tr("no changes: all steps are up to date\n");
    return escape_control_chars_if_tty(text) + "\n" +
           tr_plural(count, "{} step to do; nothing was changed. To deploy: config-center deploy apply -t {}\n",
                     "{} steps to do; nothing was changed. To deploy: config-center deploy apply -t {}\n", count,
                     options.file);
  });
}

std::string client_url(const deploy::Topology& site) {
  const auto& balancer = site.load_balancer;
  if (!balancer) return deploy::node_url(site, site.host(site.app.hosts.front()));
  return deploy::balancer_url(
      site, balancer->virtual_address.empty() ? site.host(balancer->hosts.front()).address : balancer->virtual_ip());
}

// Prints the address for the clients of each site, and the CA certificate.
Result<> print_client_options(const Session& session, const Installation& installation) {
  const deploy::Topology& topology = installation.topology;
  if (session.output_format != OutputFormat::table || !topology.security.tls.enabled) return {};
  const std::string ca_file = (installation.secrets_dir() / "tls/ca.pem").string();
  std::string text = tr("options for clients: --server {} --ca-file {}\n", client_url(topology), ca_file);
  for (const deploy::Site& site : topology.sites)
    text += tr("  in the site {}: --server {}\n", site.name, client_url(deploy::site_topology(topology, site)));
  return write_stdout(text);
}

Result<> run_deploy_apply(Session& session, DeployOptions options) {
  const auto open = [&] { return open_installation_skipping_sites(session, options.file, options.skipped_sites); };
  if (!options.rotation.secret_names.empty()) {
    TRY(const Installation installation, open());
    TRYV(start_secret_rotation(installation, options.rotation));
  }
  options.deployment.roll_back_on_failure = !options.no_undo;
  options.deployment.verify = false;
  options.deployment.run_preflight = !options.no_check;
  options.deployment.create_backup = !options.no_backup;
  while (true) {  // once for each phase of a rotation
    TRY(const Installation installation, open());
    if (std::exchange(options.build, false)) {
      TRY(options.deployment.package_path, build_package());
    }
    TRYV(deploy_installation(session, installation, options.deployment));
    TRY(const bool redeploy, advance_secret_rotation(session, installation, options.rotation));
    if (redeploy) continue;
    if (!options.no_verify) TRYV(verify_installation(session, installation));
    return print_client_options(session, installation);
  }
}

CLI::Option* add_package_option(CLI::App& command, DeployOptions& options) {
  return command
      .add_option("--package", options.deployment.package_path,
                  "The .deb or .tar.gz built by script/package; default: the installed release")
      ->check(CLI::ExistingFile)
      ->type_name("FILE");
}

}  // namespace

void add_deploy_plan_command(CLI::App& parent, Session& session) {
  auto options = std::make_shared<DeployOptions>();
  CLI::App* command = add_command(parent, "plan", "Show what a deployment would change on each host; changes nothing");
  add_topology_option(*command, options->file);
  add_package_option(*command, *options);
  add_skip_site_option(*command, options->skipped_sites);
  command->footer(format_examples({"config-center deploy plan --package config-center_" CC_VERSION "_amd64.deb",
                                   "config-center deploy plan -o json"}));
  set_handler(*command, session, [&session, options] { return run_deploy_plan(session, *options); });
}

void add_deploy_apply_command(CLI::App& parent, Session& session) {
  auto options = std::make_shared<DeployOptions>();
  CLI::App* command =
      add_command(parent, "apply", "Deploy the topology to its hosts: install or upgrade, configure, start, verify");
  add_topology_option(*command, options->file);
  CLI::Option* package = add_package_option(*command, *options);
  command->add_flag("--build", options->build, "Build the package first, with script/package in this directory")
      ->excludes(package);
  command->add_flag("--no-undo", options->no_undo, "Do not undo the steps after a failure");
  command->add_flag("--no-check", options->no_check, "Skip the host checks on the first deployment");
  command->add_flag("--no-backup", options->no_backup, "Do not back up the nodes' data before an upgrade");
  command->add_flag("--no-verify", options->no_verify, "Do not verify the installation after it starts");
  command->add_flag("--overwrite", options->deployment.overwrite,
                    "Also replace files that were changed manually; copies are kept");
  add_skip_site_option(*command, options->skipped_sites);
  command
      ->add_option("--rotate", options->rotation.secret_names,
                   "Replace raft.secret, security.jwt_secret or both, node by node and without downtime")
      ->delimiter(',')
      ->allow_extra_args(false)
      ->check(one_of({"raft", "jwt"}))
      ->type_name("SECRETS");
  command->add_flag(
      "--end-sessions", options->rotation.revoke_user_sessions,
      "Remove the previous security.jwt_secret immediately, ending sessions that began before the rotation");
  command->footer(
      format_examples({("config-center deploy apply --package config-center_" CC_VERSION "_amd64.deb"),
                       "config-center deploy apply -t prod.yaml", "config-center deploy apply --build",
                       "config-center deploy apply --rotate raft,jwt", "config-center deploy apply -o json"}));
  set_handler(*command, session, [&session, options] { return run_deploy_apply(session, *options); });
}

}  // namespace cc::cli
