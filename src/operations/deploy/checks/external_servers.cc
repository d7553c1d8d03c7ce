#include "operations/deploy/checks/external_servers.h"

#include <algorithm>
#include <chrono>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/system/host_port.h"
#include "base/text/text.h"
#include "operations/deploy/files/node_service.h"
#include "operations/deploy/hosts/errors.h"
#include "operations/deploy/steps/errors.h"
#include "operations/deploy/steps/shell_script.h"
#include "operations/deploy/topology/sites.h"

namespace cc::deploy {
namespace {

constexpr int kExitNotTestable = 4;  // a status of scripts/external.sh
constexpr std::chrono::seconds kExternalTimeout{90};

struct ExternalServer {
  std::string_view name;  // "PostgreSQL"
  NodeSettings settings;  // only its section
  std::vector<HostAndPort> addresses;
};

// An address without a port has `port`. Invalid ones are left out: the login reports them.
std::vector<HostAndPort> parse_endpoint_list(std::string_view list, std::string_view port) {
  std::vector<HostAndPort> addresses;
  for (const std::string_view entry : split(list, ',')) {
    const std::string_view text = trim(entry);
    auto address = parse_host_and_port(text);
    if (!address) address = parse_host_and_port(fmt::format("{}:{}", text, port));
    if (!address) address = parse_host_and_port(fmt::format("[{}]:{}", text, port));
    if (address) addresses.push_back(*std::move(address));
  }
  return addresses;
}

std::vector<ExternalServer> list_external_servers(const Topology& topology, const std::string& host) {
  const NodeSettings configured = configured_node_settings(topology.app, host);
  const auto value = [&](const char* name, std::string_view fallback = "") {
    const auto found = configured.find(name);
    return found == configured.end() || found->second.empty() ? fallback : std::string_view(found->second);
  };
  std::vector<ExternalServer> servers;
  const auto add = [&](std::string_view name, std::string_view section, std::string_view list, std::string_view port) {
    if (list.empty()) return;
    NodeSettings settings = configured;
    std::erase_if(settings, [&](const auto& entry) { return !entry.first.starts_with(section); });
    servers.push_back({.name = name, .settings = std::move(settings), .addresses = parse_endpoint_list(list, port)});
  };
  if (!topology.database) add("PostgreSQL", "database.", value("database.host"), value("database.port", "5432"));
  if (!topology.cache)
    add("Redis", "cache.", value("cache.sentinels", value("cache.host")), value("cache.port", "6379"));
  return servers;
}

std::string connection_script(const ExternalServer& server) {
  std::string lines;
  for (const HostAndPort& address : server.addresses)
    lines += fmt::format("{}{} {}", lines.empty() ? "" : "\n", address.host, address.port);
  return make_host_script("external", "check_reachable", {{"addresses", lines}});
}

// The variable `files` of log_in.
std::string login_files(const ExternalServer& server, const LocalFileContents& local_files) {
  NodeSettings settings = server.settings;
  std::string lines;
  for (const NodeSettingFile& file : extract_setting_files(settings, local_files, "./"))
    lines += fmt::format("{} {}\n", file.name, to_base64(file.content));
  boost::json::object yaml;
  for (const auto& [name, value] : settings)
    yaml[name] = value;
  return lines + "config.yaml " + to_base64(boost::json::serialize(yaml));
}

std::string login_script(const ExternalServer& server, const LocalFileContents& local_files, std::string_view program) {
  return make_host_script("external", "log_in",
                          {{"program", std::string(program)}, {"files", login_files(server, local_files)}});
}

LocalizedMessage login_step_name(const ExternalServer& server) {
  return errors::StepLogin{.server = server.name};
}

CheckResult to_check_result(const Host& host, const LocalizedMessage& check, const Result<ProcessResult>& run) {
  CheckResult result{.host = host.name, .check_name = check, .verdict = Verdict::not_tested};
  if (!run) {
    result.message = run.error();
    return result;
  }
  result.message = script_output_to_message(trim(run->stdout_text).empty() ? run->stderr_text : run->stdout_text);
  if (run->exit_code != kExitNotTestable)
    result.verdict = run->succeeded()                      ? Verdict::pass
                     : run->exit_code == kExitProbeWarning ? Verdict::warn
                                                           : Verdict::fail;
  return result;
}

// Whether the settings mean the same on this machine as on the host of the node.
bool can_test_locally(const ExternalServer& server) {
  const auto is_loopback = [](const HostAndPort& entry) {
    return entry.host == "localhost" || entry.host == "::1" || entry.host.starts_with("127.");
  };
  const auto is_readable = [](const auto& entry) { return entry.second == kSystemCaFile && read_file(entry.second); };
  return std::ranges::none_of(server.addresses, is_loopback) &&
         std::ranges::all_of(filter_absolute_path_settings(server.settings), is_readable);
}

CheckResult test_login_locally(const HostContext& hosts, const Host& host, const ExternalServer& server,
                               const LocalFileContents& local_files, const Path& program) {
  CheckResult untested{.host = host.name,
                       .check_name = login_step_name(server),
                       .verdict = Verdict::not_tested,
                       .message = errors::FoundNotTestableFromHere{}};
  if (!can_test_locally(server)) return untested;
  const auto connection = hosts.connect({.name = "this machine", .local = true});
  const auto run = [&](const std::string& script) {
    return connection->run("bash -eu" + make_heredoc(script), hosts.deadline_after(kExternalTimeout));
  };
  if (const auto reached = run(connection_script(server)); !reached || !reached->succeeded()) return untested;
  CheckResult result =
      to_check_result(host, login_step_name(server), run(login_script(server, local_files, program.string())));
  // These rules depend on the address of the client.
  const std::string output = to_english(result.message);
  if (output.contains("no pg_hba.conf entry") || output.contains("pg_hba.conf rejects")) return untested;
  if (result.verdict == Verdict::pass) result.message = errors::FoundTestedFromHere{};
  return result;
}

}  // namespace

std::vector<CheckResult> check_external_servers(const HostContext& hosts, const Host& host,
                                                const LocalFileContents& local_files, const Path& local_binary) {
  const Topology host_view = effective_topology(hosts.topology, host.name);
  if (!is_host_listed(host.name, host_view.app.hosts)) return {};
  const auto check = [&](const LocalizedMessage& name, const std::string& script) {
    return to_check_result(host, name, hosts.run_as_root(host.name, script, kExternalTimeout));
  };
  std::vector<CheckResult> results;
  for (const auto& [setting, file] : filter_absolute_path_settings(configured_node_settings(host_view.app, host.name)))
    results.push_back(
        check(errors::StepFile{.path = file}, make_host_script("external", "check_node_file", {{"file", file}})));
  for (const ExternalServer& server : list_external_servers(host_view, host.name)) {
    results.push_back(check(errors::CheckServerConnection{.server = server.name}, connection_script(server)));
    if (results.back().verdict == Verdict::fail) continue;
    CheckResult login = check(login_step_name(server), login_script(server, local_files, kBinaryPath));
    if (login.verdict == Verdict::not_tested)
      login = test_login_locally(hosts, host, server, local_files, local_binary);
    results.push_back(std::move(login));
  }
  return results;
}

Stage make_external_server_check_stage(const Topology& topology, const LocalFileContents& local_files,
                                       const std::string& binary_path) {
  Stage stage{.name = "external"};
  for (const std::string& host : all_node_hosts(topology)) {
    const Topology host_view = effective_topology(topology, host);
    const auto add = [&](LocalizedMessage name, std::string_view check, std::string_view action,
                         const ShellVariables& variables) {
      stage.steps.push_back({.host = host,
                             .name = std::move(name),
                             .check_script = make_host_script("external", check, variables),
                             .apply_script = make_host_script("external", action, variables)});
    };
    for (const auto& [setting, file] : filter_absolute_path_settings(configured_node_settings(host_view.app, host))) {
      add(errors::StepFile{.path = file}, "check_node_file_current", "adopt_node_file",
          {{"file", file},
           {"checksum_file", fmt::format("{}/external/{}", kDeployStateDir, setting)},
           {"start_record", fmt::format("{}/started/{}", kDeployStateDir, kNodeUnitName)}});
    }
    for (const ExternalServer& server : list_external_servers(host_view, host)) {
      const std::string files = login_files(server, local_files);
      add(login_step_name(server), "check_login_tested", "test_login",
          {{"program", binary_path},
           {"files", files},
           {"checksum_file", fmt::format("{}/external/{}", kDeployStateDir, server.name)},
           {"checksum", sha256_hex(files)}});
    }
  }
  return stage;
}

std::vector<HostProbe> make_external_server_probes(const Topology& topology, const LocalFileContents& local_files) {
  std::vector<HostProbe> probes;
  for (const std::string& host : all_node_hosts(topology)) {
    for (const ExternalServer& server : list_external_servers(effective_topology(topology, host), host))
      probes.push_back(
          {.host = host, .name = login_step_name(server), .script = login_script(server, local_files, kBinaryPath)});
  }
  return probes;
}

}  // namespace cc::deploy
