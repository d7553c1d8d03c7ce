#include "cli/servers/deploy/installation.h"

#include <cstdlib>
#include <map>
#include <ranges>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/mutex.h"
#include "base/text/text.h"
#include "cli/deferred_signals.h"
#include "cli/i18n.h"
#include "cli/servers/deploy/deployment_output.h"
#include "cli/servers/deploy/topology_file.h"
#include "cli/suggestion.h"
#include "cli/terminal.h"
#include "operations/deploy/checks/external_servers.h"
#include "operations/deploy/hosts/parallel_for_each.h"
#include "operations/deploy/steps/failover.h"
#include "operations/deploy/steps/stored_backups.h"
#include "operations/deploy/topology/sites.h"

namespace cc::cli {
namespace {

using namespace std::chrono_literals;
using State = deploy::StepResult::State;

constexpr auto kPackageTimeout = 1min, kReachabilityTimeout = 1min;

std::string operator_name() {
  const char* user = std::getenv("USER");
  return user != nullptr ? user : "somebody";
}

// Prints one line for each finished step; with -o json, one event on each line.
Result<> print_step_outcome(const Session& session, const deploy::StepResult& outcome) {
  if (session.output_format == OutputFormat::json) {
    boost::json::object event = step_result_to_json(outcome);
    event["took_ms"] = outcome.elapsed.count();
    return write_stdout(boost::json::serialize(event) + "\n");
  }
  if (outcome.state == State::started) return {};
  std::string line =
      fmt::format("{:<10} {:<12} {}", translate_term("step", std::string(deploy::to_string(outcome.state))),
                  outcome.host, localize_message(outcome.step_name));
  if (outcome.elapsed >= 100ms)
    line += fmt::format("  ({:.1f} s)", std::chrono::duration<double>(outcome.elapsed).count());
  if (const std::string message = localize_message(outcome.message); !message.empty()) {
    for (const std::string_view part : split(message, '\n'))
      line += fmt::format("\n           | {}", part);
  }
  return write_stdout(escape_control_chars_if_tty(line) + "\n");
}

// A copy of each deployed package, which is used for new hosts.
Path cached_package_path(const Installation& installation, const std::string& release, std::string_view extension) {
  return installation.node_ids_file.parent_path() / "packages" / fmt::format("{}{}", release, extension);
}

deploy::ProgramRelease deployed_release(const Installation& installation, const std::string& name) {
  for (const std::string_view extension : deploy::kPackageSuffixes) {
    const auto cached = deploy::inspect_package(cached_package_path(installation, name, extension),
                                                installation.deadline_in(kPackageTimeout));
    if (cached && cached->name == name) return *cached;
  }
  return deploy::make_installed_release(name);
}

Result<deploy::ProgramRelease> find_release(const Installation& installation, const std::string& package,
                                            const std::string& release) {
  if (!package.empty()) return deploy::inspect_package(package, installation.deadline_in(kPackageTimeout));
  if (!release.empty()) return deployed_release(installation, release);
  const auto last = installation.history.last_successful();
  if (last && !last->release_name.empty()) return deployed_release(installation, last->release_name);
  return usage_error(tr("this is the first deployment: specify the package from script/package with --package"));
}

Result<> cache_package(const Installation& installation, const deploy::ProgramRelease& release) {
  const Path cached = cached_package_path(installation, release.name, release.package_suffix());
  std::error_code error;
  if (release.package_path.empty() || std::filesystem::exists(cached, error)) return {};
  TRYV(make_directories(cached.parent_path(), 0700));
  TRY(const std::string bytes, read_file(release.package_path));
  return write_file(cached, bytes, 0600);
}

std::string describe_execution_failure(const deploy::ExecutionResult& result, bool roll_back_on_failure) {
  std::string reason;
  bool undone = false, undo_failed = false;
  for (const deploy::StepResult& outcome : result.step_results) {
    if (outcome.state == State::failed && reason.empty()) {
      const std::string message = localize_message(outcome.message);
      reason =
          tr("{}, {}: {}", outcome.host, localize_message(outcome.step_name), message.substr(0, message.find('\n')));
    }
    undone = undone || outcome.state == State::undone;
    undo_failed = undo_failed || outcome.state == State::undo_failed;
  }
  if (undo_failed)
    return reason +
           tr("\nsome steps could not be undone, see above: fix the problem, then rerun the command to continue");
  if (undone) return reason + tr("\nall steps were undone; packages and users are kept");
  return reason + (roll_back_on_failure ? tr("\nno steps had to be undone; rerun the command to continue")
                                        : tr("\nthe finished steps were not undone; rerun the command to continue"));
}

}  // namespace

deploy::HostContext Installation::make_host_context() const {
  return {.topology = topology,
          .connect = [this](const deploy::Host& host) { return deploy::connect_to_host(topology, host); },
          .clock = clock};
}

Result<Installation> open_installation(const std::string& topology_file) {
  TRY(deploy::Topology topology, read_topology_file(topology_file));
  TRY(std::string text, read_file(topology_file));
  const Path directory = Path(topology_file).parent_path() / "deployments" / topology.name;
  const Path node_ids_file = directory / "nodes.json";
  const deploy::DeploymentHistory records(directory);
  TRY(deploy::NodeIdRegistry node_ids, deploy::NodeIdRegistry::load(node_ids_file));
  TRYV(node_ids.check_roles_unchanged(topology));
  node_ids.assign_ids(topology.app, topology);
  TRY(deploy::Secrets secrets, load_or_create_secrets(Path(topology_file).parent_path(), topology));
  return Installation{.topology = std::move(topology),
                      .topology_yaml = std::move(text),
                      .topology_dir = Path(topology_file).parent_path(),
                      .secrets = std::move(secrets),
                      .history = records,
                      .node_ids = std::move(node_ids),
                      .node_ids_file = node_ids_file,
                      .latest_deployment_record = records.read_latest_record_text()};
}

Result<Installation> copy_with_topology(const Installation& installation, const std::string& topology_file,
                                        std::string topology_yaml) {
  Installation other = installation;
  TRY(other.topology, deploy::parse_topology(topology_yaml, topology_file));
  TRY(other.node_ids, deploy::NodeIdRegistry::load(installation.node_ids_file));
  TRYV(other.node_ids.check_roles_unchanged(other.topology));
  other.node_ids.assign_ids(other.topology.app, other.topology);
  // The new topology may have other hosts.
  TRY(other.secrets, load_or_create_secrets(installation.topology_dir, other.topology));
  other.topology_yaml = std::move(topology_yaml);
  return other;
}

Result<deploy::ProgramRelease> resolve_program_release(const Installation& installation,
                                                       const std::string& package_path,
                                                       const std::string& release_name) {
  TRY(deploy::ProgramRelease found, find_release(installation, package_path, release_name));
  TRY(const auto records, installation.history.list());
  TRYV(deploy::check_same_major_version(records, found.version));
  return found;
}

void add_skip_site_option(CLI::App& command, std::vector<std::string>& skipped_sites) {
  command.add_option("--skip-site", skipped_sites, "Leave these sites unchanged; needed if one cannot be reached")
      ->delimiter(',')
      ->allow_extra_args(false)
      ->type_name("NAME");
}

Result<> skip_sites(Session& session, Installation& installation, const std::vector<std::string>& skipped_sites) {
  deploy::Topology& topology = installation.topology;
  TRYV(validate_site_names(topology, skipped_sites));
  std::vector<deploy::Host> candidates = topology.hosts;
  std::erase_if(candidates, [&](const deploy::Host& host) {
    const deploy::Site* site = deploy::find_site_by_host(topology, host.name);
    return site == nullptr || deploy::is_host_listed(site->name, skipped_sites);
  });
  Mutex mutex;                               // guards `unreachable`
  std::map<std::string, Error> unreachable;  // by site
  deploy::parallel_for_each(candidates, candidates.size(), [&](const deploy::Host& host) {
    const auto result =
        deploy::connect_to_host(topology, host)->run(":", installation.deadline_in(kReachabilityTimeout));
    const MutexLock lock(mutex);
    if (!result) unreachable.emplace(deploy::find_site_by_host(topology, host.name)->name, result.error());
  });
  if (!unreachable.empty()) {
    std::string causes, names;
    for (const auto& [name, error] : unreachable) {
      causes += localize_error(error) + "\n";
      names += (names.empty() ? "" : ",") + name;
    }
    return fail(Code::unavailable,
                causes + tr("a site cannot be reached, so the operation was not started. To go on without it, add "
                            "--skip-site {}",
                            names));
  }
  for (deploy::Site& site : topology.sites) {
    site.is_skipped_in_run = deploy::is_host_listed(site.name, skipped_sites);
    if (!site.is_skipped_in_run) continue;
    session.add_notice(
        tr("the site {} was skipped; to bring it up to date, run config-center deploy apply when it is available",
           site.name));
  }
  return {};
}

Result<Installation> open_installation_skipping_sites(Session& session, const std::string& topology_file,
                                                      const std::vector<std::string>& skipped_sites) {
  TRY(Installation installation, open_installation(topology_file));
  TRYV(skip_sites(session, installation, skipped_sites));
  return installation;
}

Result<> validate_site_names(const deploy::Topology& topology, const std::vector<std::string>& names) {
  const std::vector<std::string> known = collect_names(topology.sites, &deploy::Site::name);
  for (const std::string& name : names) {
    if (!deploy::is_host_listed(name, known))
      return usage_error(tr("the topology has no site \"{}\"", name) + format_suggestion(suggest_name(name, known)));
  }
  return {};
}

Result<> validate_host_names(const deploy::Topology& topology, const std::vector<std::string>& names) {
  const std::vector<std::string> known = collect_names(topology.hosts, &deploy::Host::name);
  for (const std::string& name : names) {
    if (topology.find_host(name) == nullptr)
      return usage_error(tr("the topology has no host \"{}\"", name) + format_suggestion(suggest_name(name, known)));
  }
  return {};
}

// An installation that used plain HTTP must set `plain_http` explicitly before it changes to TLS.
Result<> require_plain_http_policy(const Installation& installation) {
  const deploy::TlsSpec& tls = installation.topology.security.tls;
  const auto last = installation.history.last_successful();
  if (!tls.enabled || tls.plain_http != deploy::TlsSpec::PlainHttp::unspecified || !last || last->tls_enabled)
    return {};
  return fail(Code::conflict,
              tr("this installation used plain HTTP until now, and will use TLS. Specify in topology.yaml how "
                 "to treat clients that still use plain HTTP:\n"
                 "  security: {{tls: {{plain_http: serve}}}}    they continue to work; change it to refuse "
                 "when all clients use https\n"
                 "  security: {{tls: {{plain_http: refuse}}}}   they get an error that points to https\n"
                 "  security: {{tls: {{enabled: false}}}}       TLS stays disabled; passwords and configs are "
                 "sent in plain text\n"
                 "Clients that read Redis directly without TLS need components.cache.tls: false"));
}

// Another operation would start the old primary again, and replace the data of the new one by a copy.
Result<> require_completed_failover(const Installation& installation) {
  TRY(const std::vector<deploy::DeploymentRecord> records, installation.history.list());
  const std::string promoted = deploy::find_incomplete_failover_target(records);
  const auto& database = installation.topology.database;
  if (promoted.empty() || !database || database->primary == promoted) return {};
  return fail(Code::conflict,
              tr("{0} is already the PostgreSQL primary, but the failover was not completed. Complete it "
                 "first, with the same options: config-center deploy failover database --to {0}",
                 promoted));
}

// Another operation can have run since this one was prepared, for example while this one waited for a confirmation.
// This one would then revert its change of the topology, and replace its record.
Result<> require_no_concurrent_operation(const Installation& installation, const DeployOperation& operation,
                                         const deploy::DeploymentRun& run) {
  const deploy::DeploymentHistory& records = installation.history;
  if (records.next_run_number() == run.number &&
      (!operation.is_full_deployment || records.read_latest_record_text() == installation.latest_deployment_record))
    return {};
  return fail(Code::conflict, tr("another operation ran in the meantime: rerun the command"));
}

Result<> execute_deploy_operation(Session& session, const Installation& installation, const DeployOperation& operation,
                                  const deploy::DeploymentRun& run, const deploy::Stages& stages) {
  if (operation.is_full_deployment) {
    TRYV(require_plain_http_policy(installation));
    TRYV(require_completed_failover(installation));
  }
  DeferredSignals signals;  // deferred until the lock is released
  const auto connection = deploy::connect_to_host(installation.topology,
                                                  deploy::select_lock_host(installation.topology, operation.lost_host));
  TRY(const auto lock, deploy::DeploymentLock::acquire(*connection, operation.name, installation.clock));
  TRYV(require_no_concurrent_operation(installation, operation, run));
  deploy::DeploymentRecord record{
      .run_number = run.number,
      .operation = operation.name,
      .user = operator_name(),
      .release_name = operation.release_name,
      .fingerprint =
          operation.is_full_deployment ? sha256_hex(operation.release_name + "\n" + installation.topology_yaml) : "",
      .started_at = installation.clock.wall_time(),
      .finished_at = installation.clock.wall_time(),
      .outcome = "begun",
      .tls_enabled = operation.is_full_deployment && installation.topology.security.tls.enabled};
  TRYV(installation.history.save_topology(run.number, installation.topology_yaml));
  TRYV(installation.history.save(record));
  const auto result = deploy::execute_stages(
      installation.make_host_context(), deploy::remove_skipped_site_steps(installation.topology, stages),
      operation.roll_back_on_failure, [] { return DeferredSignals::pending_signal() != 0; },
      [&](const deploy::StepResult& outcome) {
        // If the output is closed, the running steps are still finished.
        if (!print_step_outcome(session, outcome)) return;
      });
  if (result && !result->succeeded) signals.clear();  // the error is printed below
  record.finished_at = installation.clock.wall_time();
  if (result) record.step_results = result->step_results;
  record.outcome = result && result->succeeded ? "good" : "failed";
  TRYV(installation.history.save(record));
  if (!result) return fail(result.error());
  if (!result->succeeded)
    return fail(Code::conflict, describe_execution_failure(*result, operation.roll_back_on_failure));
  if (operation.is_full_deployment) TRYV(installation.node_ids.save(installation.node_ids_file));
  if (session.output_format != OutputFormat::table) return {};
  const double seconds = std::chrono::duration<double>(record.finished_at - record.started_at).count();
  const std::size_t steps = result->step_results.size();
  return write_stdout(
      steps == 0 ? tr("nothing to do: everything is up to date ({:.1f} s)\n", seconds)
                 : tr_plural(steps, "\n{} step done in {:.1f} s\n", "\n{} steps done in {:.1f} s\n", steps, seconds));
}

deploy::Stages build_deployment_stages(const Installation& installation, const deploy::ProgramRelease& release,
                                       const deploy::DeploymentRun& run, const DeploymentRequest& request,
                                       const Path& work_dir) {
  const auto last = installation.history.last_successful();
  const auto records = installation.history.list();  // if they cannot be read, the operation fails before any step
  const bool other_release = last && last->release_name != release.name;
  // Nodes with and without certificates cannot connect, so the voters are out of step until all have restarted.
  const auto changes_certificates = [&] {
    const auto before = read_topology_file(installation.history.topology_path(last->run_number).string());
    return before && before->security.node_certificates != installation.topology.security.node_certificates;
  };
  return deploy::make_deployment_stages(
      {.topology = installation.topology,
       .secrets = installation.secrets,
       .release = release,
       .run = run,
       .overwrite_manual_changes = request.overwrite,
       .take_backup = request.create_backup && (other_release || request.backup_to_restore),
       .retained_backup_run_numbers =
           records ? deploy::retained_backup_run_numbers(*records) : std::vector<std::uint64_t>(),
       .restore_from = request.backup_to_restore,
       .work_dir = work_dir,
       .last_restore_run_number = records ? deploy::last_restore_run_number(*records) : 0,
       .wait_for_voters = !last || !changes_certificates()});
}

// With another primary, the nodes could use an empty database, and lack the history that only the archive has.
Result<> require_same_database_primary(const Installation& installation) {
  const auto& database = installation.topology.database;
  if (!database) return {};
  TRY(const std::vector<deploy::DeploymentRecord> records, installation.history.list());
  for (const deploy::DeploymentRecord& record : std::views::reverse(records)) {
    if (record.outcome != "good") continue;
    if (record.operation == "destroy") break;
    if (record.fingerprint.empty() && record.operation != kMoveDatabaseOperationName) continue;
    const Path file = installation.history.topology_path(record.run_number);
    const auto before = deploy::parse_topology(read_file(file).value_or(""), file.string());
    if (!before || !before->database || database->primary == before->database->primary) break;
    return fail(Code::conflict,
                tr("the database primary is {1}, and {0} may not have the archive. Leave {1} in the topology, "
                   "and run config-center deploy failover database with --to {0} for a replica, or else with "
                   "--move-to {0}. To deploy anyway, use --no-check",
                   database->primary, before->database->primary));
  }
  return {};
}

Result<> deploy_installation(Session& session, const Installation& installation, const DeploymentRequest& request) {
  TRY(const deploy::ProgramRelease release,
      resolve_program_release(installation, request.package_path, request.release_name));
  TRYV(cache_package(installation, release));
  if (!request.backup_to_restore) TRYV(deploy::check_no_backups_ignored(installation.make_host_context()));
  if (request.run_preflight && installation.history.last_successful()) {
    TRYV(require_same_database_primary(installation));
    TRYV(check_host_compatibility(session, installation.topology, release));
  } else if (request.run_preflight) {
    // Only before the first deployment, because the measurements would slow down a running installation.
    auto findings = run_preflight_checks(installation.topology, installation.secrets.local_files, release, false);
    std::erase_if(findings,
                  [&](const auto& finding) { return deploy::is_host_skipped(installation.topology, finding.host); });
    TRYV(print_check_results(session, findings, false));
  }
  const deploy::DeploymentRun run{.number = installation.history.next_run_number()};
  TRY(const TempDirectory work_dir, TempDirectory::create());
  const deploy::Stages stages = build_deployment_stages(installation, release, run, request, work_dir.path());
  TRYV(execute_deploy_operation(session, installation,
                                {.name = request.operation_name,
                                 .release_name = release.name,
                                 .roll_back_on_failure = request.roll_back_on_failure},
                                run, stages));
  if (!request.verify) return {};
  return verify_installation(session, installation);
}

Result<> print_check_results(Session& session, const std::vector<deploy::CheckResult>& results, bool show_passed) {
  std::map<deploy::Verdict, std::size_t> counts;
  boost::json::array items;
  for (const deploy::CheckResult& finding : results) {
    ++counts[finding.verdict];
    items.push_back({{"host", finding.host},
                     {"check", deploy::to_english(finding.check_name)},
                     {"result", deploy::to_string(finding.verdict)},
                     {"message", deploy::to_english(finding.message)}});
  }
  const std::size_t failed = counts[deploy::Verdict::fail];
  TRYV(session.print({{"passed", failed == 0}, {"checks", items}}, [&] {
    TextTable table(translate_table_headers({"HOST", "CHECK", "RESULT", "MESSAGE"}));
    for (const deploy::CheckResult& finding : results) {
      if (show_passed || finding.verdict != deploy::Verdict::pass)
        table.add_row({finding.host, localize_message(finding.check_name),
                       translate_term("check", std::string(deploy::to_string(finding.verdict))),
                       localize_message(finding.message)});
    }
    const std::string rendered = table.row_count() > 0 ? table.render() + "\n" : "";
    return rendered + tr_plural(counts[deploy::Verdict::warn], "{} passed, {} warning, {} failed, {} not tested\n",
                                "{} passed, {} warnings, {} failed, {} not tested\n", counts[deploy::Verdict::pass],
                                counts[deploy::Verdict::warn], failed, counts[deploy::Verdict::not_tested]);
  }));
  if (failed == 0) return {};
  return fail(Code::conflict, tr_plural(failed, "{} check failed", "{} checks failed", failed));
}

Result<std::vector<deploy::StepResult>> dry_run_stages(const Installation& installation, const deploy::Stages& stages) {
  const std::size_t count = installation.topology.hosts.size();
  const WaitIndicator waiting(tr_plural(count, "inspecting {} host", "inspecting {} hosts", count));
  return deploy::plan_stages(installation.make_host_context(),
                             deploy::remove_skipped_site_steps(installation.topology, stages));
}

std::vector<deploy::CheckResult> run_probes_with_progress(const Installation& installation,
                                                          const std::vector<deploy::HostProbe>& probes) {
  ProgressBar progress(tr("verifying"), probes.size());
  return deploy::run_probes(installation.make_host_context(), probes, [&] { progress.advance(); });
}

Result<> verify_installation(Session& session, const Installation& installation,
                             const std::vector<deploy::HostProbe>& extra_probes) {
  std::vector<deploy::HostProbe> probes = deploy::make_verification_probes(installation.topology, installation.secrets);
  for (deploy::HostProbe& probe :
       deploy::make_external_server_probes(installation.topology, installation.secrets.local_files))
    probes.push_back(std::move(probe));
  probes.insert(probes.end(), extra_probes.begin(), extra_probes.end());
  std::erase_if(probes, [&](const deploy::HostProbe& probe) {
    return deploy::is_host_skipped(installation.topology, probe.host);
  });
  return print_check_results(session, run_probes_with_progress(installation, probes), false);
}

}  // namespace cc::cli
