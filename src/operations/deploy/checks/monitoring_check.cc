#include "operations/deploy/checks/monitoring_check.h"

#include <algorithm>
#include <iterator>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/system/process.h"
#include "base/text/replace_all.h"
#include "base/text/text.h"
#include "operations/deploy/files/monitoring.h"
#include "operations/deploy/hosts/errors.h"

namespace cc::deploy {
namespace {

constexpr std::string_view kPrometheusConfigDir = "/etc/prometheus/";

Error missing_tool_error(std::string_view program) {
  return errors::MonitoringProgramMissing{.program = program, .package = debian_package_name(program)};
}

// The output of a program, whose last lines describe the error.
Result<std::string> run_tool(const std::vector<std::string>& command, const Deadline& deadline) {
  auto result = run_process(command, "", deadline);
  if (!result && result.error().code == Code::not_found) return fail(missing_tool_error(command.front()));
  if (!result) return fail(std::move(result).error());
  if (!result->succeeded())
    return fail(Code::invalid_argument, std::string(trim(result->stdout_text + result->stderr_text)));
  return std::move(result->stdout_text);
}

CheckResult tool_check_result(const Host& host, const std::string& check, const Result<std::string>& output) {
  if (output) return {.host = host.name, .check_name = check};
  const Verdict verdict = output.error().code == Code::not_found ? Verdict::not_tested : Verdict::fail;
  return {.host = host.name, .check_name = check, .verdict = verdict, .message = output.error()};
}

// Converts the queries of a dashboard to recording rules, since promtool only checks queries in rules.
std::string dashboard_to_rules(const std::string& dashboard) {
  boost::json::array rules;
  const boost::json::value parsed = boost::json::parse(dashboard);
  for (const auto& panel : parsed.at("panels").as_array()) {
    for (const auto& target : panel.at("targets").as_array()) {
      std::string query(target.at("expr").as_string());
      // These variables depend on the time range and the width of the panel, which are unknown here.
      for (const std::string_view range : {"$__rate_interval", "$__interval", "$__range"})
        query = replace_all(query, range, "1m");
      rules.push_back({{"record", fmt::format("query:number:{}", rules.size())}, {"expr", query}});
    }
  }
  return boost::json::serialize(
      boost::json::object{{"groups", boost::json::array{{{"name", "queries"}, {"rules", std::move(rules)}}}}});
}

Result<std::vector<CheckResult>> check_monitoring_files(const RenderedFiles& files, const Host& host,
                                                        const Path& work_dir, const Deadline& deadline) {
  const std::string config_dir = (work_dir / kPrometheusConfigDir.substr(1)).string() + "/";
  std::vector<CheckResult> results;
  for (const RenderedFile& file : files) {
    const Path path = work_dir / file.path.substr(1);
    TRYV(make_directories(path.parent_path(), 0700));
    // Paths in the files must refer to the temporary directory.
    TRYV(write_file(path, replace_all(file.content, kPrometheusConfigDir, config_dir)));
    if (!file.validate_command.empty()) {
      std::vector<std::string> command;
      for (const std::string_view word : split(file.validate_command, ' '))
        command.push_back(word == "{}" ? path.string() : std::string(word));
      results.push_back(tool_check_result(host, file.path, run_tool(command, deadline)));
    } else if (file.path.starts_with(kGrafanaDashboardsDir)) {
      const Path queries = path.string() + ".rules.yml";
      TRYV(write_file(queries, dashboard_to_rules(file.content)));
      results.push_back(
          tool_check_result(host, file.path, run_tool({"promtool", "check", "rules", queries.string()}, deadline)));
    }
  }
  return results;
}

}  // namespace

std::string_view debian_package_name(std::string_view program) {
  return program == "amtool" ? "prometheus-alertmanager" : "prometheus";
}

Result<std::vector<CheckResult>> check_monitoring(const Topology& topology, const Path& work_dir,
                                                  const Deadline& deadline) {
  std::vector<CheckResult> results;
  for (const Host& host : topology.hosts) {
    // The checks do not need the secrets.
    TRY(std::vector<CheckResult> host_results,
        check_monitoring_files(render_monitoring_files(topology, Secrets{}, host), host, work_dir / host.name,
                               deadline));
    std::ranges::move(host_results, std::back_inserter(results));
  }
  return results;
}

Result<std::vector<std::string>> resolve_alert_receivers(const Path& alertmanager_config,
                                                         const std::vector<std::string>& labels,
                                                         const Deadline& deadline) {
  std::vector<std::string> command{"amtool", "config", "routes", "test",
                                   "--config.file=" + alertmanager_config.string()};
  std::ranges::copy(labels, std::back_inserter(command));
  TRY(const std::string output, run_tool(command, deadline));
  const auto names = split(trim(output), ',');
  return std::vector<std::string>(names.begin(), names.end());
}

}  // namespace cc::deploy
