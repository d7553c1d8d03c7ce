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
#include "cli/option_checks.h"
#include "cli/servers/deploy/deployment_output.h"
#include "cli/servers/deploy/installation.h"
#include "cli/servers/deploy/secret_rotation.h"
#include "cli/servers/deploy/topology_file.h"
#include "cli/terminal.h"
#include "cli/translated.h"
#include "operations/deploy/files/load_balancer.h"
#include "operations/deploy/topology/sites.h"

namespace cc::cli {
namespace {

using namespace std::chrono_literals;
using State = deploy::Outcome::State;

constexpr auto kBuildTimeout = 3h;
constexpr std::size_t kEndOfOutput = 2000;

struct DeployOptions {
  std::string file = "topology.yaml";
  Deployment deployment;
  std::vector<std::string> skipped_sites;
  Rotation rotation;
  bool no_undo = false, no_verify = false, no_check = false, no_backup = false, build = false;
};

// Builds a .deb with script/package, in the source folder in which the command runs.
Result<std::string> build_package() {
  const Path script = std::filesystem::current_path() / "script/package";
  std::error_code error;
  if (!std::filesystem::exists(script, error))
    return wrong_usage(
        translated("--build must run in the source folder of config-center: script/package is missing here"));
  const Waiting waiting(translated("building, testing and packaging: script/package"));
  const SystemClock clock;
  TRY(const ProcessResult finished, run_process({script.string()}, "", {clock, clock.now() + kBuildTimeout}));
  if (!finished.good()) {
    const std::string_view said = trim(finished.errors.empty() ? finished.output : finished.errors);
    return fail(Code::unavailable, translated("script/package failed with status {}:\n{}", finished.status,
                                              said.substr(said.size() - std::min(said.size(), kEndOfOutput))));
  }
  TRY(const std::string sums, read_file("build/packages/SHA256SUMS"));
  for (const std::string_view line : split(sums, '\n')) {
    const std::string_view name = line.substr(std::min(line.rfind(' ') + 1, line.size()));
    if (name.ends_with(".deb")) return fmt::format("build/packages/{}", name);
  }
  return fail(Code::internal,
              translated("build/packages/SHA256SUMS contains no .deb: check the output of script/package"));
}

Result<> plan(Session& session, const DeployOptions& options) {
  TRY(const Installation installation, open_reachable_installation(session, options.file, options.skipped_sites));
  TRY(const deploy::Release release, release_of(installation, options.deployment.package));
  TRYV(must_suit_the_systems(session, installation.topology, release));
  const deploy::Stages stages =
      stages_of(installation, release, {.number = installation.records.next_number()}, options.deployment, {});
  TRY(const std::vector<deploy::Outcome> outcomes, plan_of(installation, stages));
  boost::json::array changes;
  std::string text;
  for (const deploy::Host& host : installation.topology.hosts) {
    bool first = true;
    for (const deploy::Outcome& each : outcomes) {
      if (each.host != host.name || each.state == State::unchanged) continue;
      if (first) text += fmt::format("{}{} ({})\n", text.empty() ? "" : "\n", host.name, host.address);
      first = false;
      text += fmt::format("  {}\n", translated_phrase(each.step));
      const std::string message = translated_phrase(each.message);
      for (const std::string_view line : split(message, '\n'))
        text += fmt::format("      {}\n", line);
      changes.push_back(json_of(each));
    }
  }
  const std::size_t count = changes.size();
  return session.print({{"release", release.name}, {"changes", std::move(changes)}}, [&] {
    if (count == 0) return translated("no changes: all {} steps are up to date\n", outcomes.size());
    return for_output(text) + "\n" +
           translated_plural(count, "{} step to do; nothing was changed. To deploy: config-center deploy apply -t {}\n",
                             "{} steps to do; nothing was changed. To deploy: config-center deploy apply -t {}\n",
                             count, options.file);
  });
}

std::string url_for_clients(const deploy::Topology& site) {
  const auto& balancer = site.load_balancer;
  if (!balancer) return deploy::node_url(site, site.host(site.app.hosts.front()));
  return deploy::balancer_url(
      site, balancer->virtual_address.empty() ? site.host(balancer->hosts.front()).address : balancer->virtual_ip());
}

// Prints the address for the clients of each site, and the CA certificate.
Result<> tell_clients(const Session& session, const Installation& installation) {
  const deploy::Topology& topology = installation.topology;
  if (session.output != Output::table || !topology.security.tls.enabled) return {};
  const std::string ca_file = (installation.folder / topology.security.secrets_dir / "tls/ca.pem").string();
  std::string text = translated("options for clients: --server {} --ca-file {}\n", url_for_clients(topology), ca_file);
  for (const deploy::Site& site : topology.sites)
    text += translated("  in the site {}: --server {}\n", site.name,
                       url_for_clients(deploy::site_topology(topology, site)));
  return write_output(text);
}

Result<> deploy(Session& session, DeployOptions options) {
  const auto open = [&] { return open_reachable_installation(session, options.file, options.skipped_sites); };
  if (!options.rotation.secrets.empty()) {
    TRY(const Installation installation, open());
    TRYV(begin_rotation(installation, options.rotation));
  }
  options.deployment.undo = !options.no_undo;
  options.deployment.verify = false;
  options.deployment.check = !options.no_check;
  options.deployment.backup = !options.no_backup;
  while (true) {  // once for each phase of a rotation
    TRY(const Installation installation, open());
    if (std::exchange(options.build, false)) {
      TRY(options.deployment.package, build_package());
    }
    TRYV(deploy_installation(session, installation, options.deployment));
    TRY(const bool again, advance_rotation(session, installation, options.rotation));
    if (again) continue;
    if (!options.no_verify) TRYV(verify_installation(session, installation));
    return tell_clients(session, installation);
  }
}

void add_skip_site(CLI::App& command, DeployOptions& options) {
  command.add_option("--skip-site", options.skipped_sites, "Skip these sites, as if they were unreachable")
      ->delimiter(',')
      ->allow_extra_args(false)
      ->type_name("NAME");
}

CLI::Option* add_package(CLI::App& command, DeployOptions& options) {
  return command
      .add_option("--package", options.deployment.package,
                  "The .deb or .tar.gz built by script/package; default: the installed release")
      ->check(CLI::ExistingFile)
      ->type_name("FILE");
}

}  // namespace

void add_plan(CLI::App& group, Session& session) {
  auto options = std::make_shared<DeployOptions>();
  CLI::App* command = add_command(group, "plan", "Show what a deployment would change on each host; changes nothing");
  add_topology_option(*command, options->file);
  add_package(*command, *options);
  add_skip_site(*command, *options);
  command->footer(examples({"config-center deploy plan --package config-center_" CC_VERSION "_amd64.deb",
                            "config-center deploy plan -o json"}));
  on_run(*command, session, [&session, options] { return plan(session, *options); });
}

void add_deploy_apply(CLI::App& group, Session& session) {
  auto options = std::make_shared<DeployOptions>();
  CLI::App* command =
      add_command(group, "apply", "Deploy the topology to its hosts: install or upgrade, configure, start, verify");
  add_topology_option(*command, options->file);
  CLI::Option* package = add_package(*command, *options);
  command->add_flag("--build", options->build, "Build the package first, with script/package in this folder")
      ->excludes(package);
  command->add_flag("--no-undo", options->no_undo, "Do not undo the steps after a failure");
  command->add_flag("--no-check", options->no_check, "Skip the host checks on the first deployment");
  command->add_flag("--no-backup", options->no_backup, "Do not back up the nodes' data before an upgrade");
  command->add_flag("--no-verify", options->no_verify, "Do not verify the installation after it starts");
  command->add_flag("--overwrite", options->deployment.overwrite,
                    "Also replace files that were changed manually; copies are kept");
  add_skip_site(*command, *options);
  command
      ->add_option("--rotate", options->rotation.secrets,
                   "Replace raft.secret, security.jwt_secret or both, node by node and without downtime")
      ->delimiter(',')
      ->allow_extra_args(false)
      ->check(one_of({"raft", "jwt"}))
      ->type_name("SECRETS");
  command->add_flag(
      "--end-sessions", options->rotation.end_sessions,
      "Remove the previous security.jwt_secret immediately, ending sessions that began before the rotation");
  command->footer(examples({"config-center deploy apply --package config-center_" CC_VERSION "_amd64.deb",
                            "config-center deploy apply -t prod.yaml", "config-center deploy apply --build",
                            "config-center deploy apply --rotate raft,jwt", "config-center deploy apply -o json"}));
  on_run(*command, session, [&session, options] { return deploy(session, *options); });
}

}  // namespace cc::cli
