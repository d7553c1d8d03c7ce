#include "operations/deploy/checks/monitoring_check.h"

#include <algorithm>

#include <CLI/CLI.hpp>

#include "base/clock.h"
#include "cli/commands.h"
#include "cli/i18n.h"
#include "cli/servers/deploy/installation.h"
#include "cli/servers/deploy/topology_file.h"
#include "cli/session.h"

namespace cc::cli {
namespace {

using namespace std::chrono_literals;

constexpr auto kProgramsTimeout = 2min;  // for all programs

Result<> check_monitoring(Session& session, const std::string& file) {
  TRY(const deploy::Topology topology, read_topology_file(file));
  TRY(const TempDirectory work_dir, TempDirectory::create());
  const SystemClock clock;
  TRY(const std::vector<deploy::CheckResult> findings,
      deploy::check_monitoring(topology, work_dir.path(), {clock, clock.now() + kProgramsTimeout}));
  if (findings.empty()) return usage_error(tr("{} has no Prometheus, Alertmanager or Grafana", file));
  TRYV(print_check_results(session, findings, true));
  const auto untested = std::ranges::find(findings, deploy::Verdict::not_tested, &deploy::CheckResult::verdict);
  if (untested != findings.end()) return fail(Code::not_found, localize_message(untested->message));
  return {};
}

}  // namespace

void add_monitoring_check_command(CLI::App& parent, Session& session) {
  auto file = std::make_shared<std::string>("topology.yaml");
  CLI::App* command = add_command(parent, "check", "Validate the monitoring files with promtool and amtool");
  add_topology_option(*command, *file);
  command->footer(format_examples(
      {"config-center deploy monitoring check", "config-center deploy monitoring check -t prod.yaml -o json"}));
  set_handler(*command, session, [&session, file] { return check_monitoring(session, *file); });
}

}  // namespace cc::cli
