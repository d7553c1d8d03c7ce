#include "operations/deploy/hosts/external_servers.h"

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

constexpr int kNotPossibleHere = 4;  // a status of scripts/external.sh
constexpr std::chrono::seconds kExternalTimeout{90};

struct ExternalServer {
  std::string_view name;  // "PostgreSQL"
  NodeSettings settings;  // only its section
  std::vector<HostAndPort> addresses;
};

// An address without a port has `port`. Invalid ones are left out: the login reports them.
std::vector<HostAndPort> addresses_in(std::string_view list, std::string_view port) {
  std::vector<HostAndPort> addresses;
  for (const std::string_view each : split(list, ',')) {
    const std::string_view text = trim(each);
    auto address = parse_host_and_port(text);
    if (!address) address = parse_host_and_port(fmt::format("{}:{}", text, port));
    if (!address) address = parse_host_and_port(fmt::format("[{}]:{}", text, port));
    if (address) addresses.push_back(*std::move(address));
  }
  return addresses;
}

std::vector<ExternalServer> external_servers_of(const Topology& topology, const std::string& host) {
  const NodeSettings given = given_settings(topology.app, host);
  const auto value = [&](const char* name, std::string_view otherwise = "") {
    const auto found = given.find(name);
    return found == given.end() || found->second.empty() ? otherwise : std::string_view(found->second);
  };
  std::vector<ExternalServer> servers;
  const auto add = [&](std::string_view name, std::string_view section, std::string_view list, std::string_view port) {
    if (list.empty()) return;
    NodeSettings settings = given;
    std::erase_if(settings, [&](const auto& each) { return !each.first.starts_with(section); });
    servers.push_back({.name = name, .settings = std::move(settings), .addresses = addresses_in(list, port)});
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
  return host_script("external", "reach", {{"addresses", lines}});
}

// The variable `files` of log_in.
std::string login_files(const ExternalServer& server, const LocalFiles& local) {
  NodeSettings settings = server.settings;
  std::string lines;
  for (const NodeFile& file : extract_files(settings, local, "./"))
    lines += fmt::format("{} {}\n", file.name, to_base64(file.content));
  boost::json::object yaml;
  for (const auto& [name, value] : settings)
    yaml[name] = value;
  return lines + "config.yaml " + to_base64(boost::json::serialize(yaml));
}

std::string login_script(const ExternalServer& server, const LocalFiles& local, std::string_view program) {
  return host_script("external", "log_in", {{"program", std::string(program)}, {"files", login_files(server, local)}});
}

Phrase login_name(const ExternalServer& server) {
  return errors::StepLogin{.server = server.name};
}

CheckResult result_of_script(const Host& host, const Phrase& check, const Result<ProcessResult>& run) {
  CheckResult result{.host = host.name, .check = check, .verdict = Verdict::not_tested};
  if (!run) {
    result.message = run.error();
    return result;
  }
  result.message = message_of_script(trim(run->output).empty() ? run->errors : run->output);
  if (run->status != kNotPossibleHere)
    result.verdict = run->good() ? Verdict::pass : run->status == kWarns ? Verdict::warn : Verdict::fail;
  return result;
}

// Whether the settings mean the same on this machine as on the host of the node.
bool is_same_from_here(const ExternalServer& server) {
  const auto is_loopback = [](const HostAndPort& each) {
    return each.host == "localhost" || each.host == "::1" || each.host.starts_with("127.");
  };
  const auto is_readable = [](const auto& each) { return each.second == kSystemCaFile && read_file(each.second); };
  return std::ranges::none_of(server.addresses, is_loopback) &&
         std::ranges::all_of(files_on_host(server.settings), is_readable);
}

CheckResult login_from_here(const Hosts& hosts, const Host& host, const ExternalServer& server, const LocalFiles& local,
                            const Path& program) {
  CheckResult later{.host = host.name,
                    .check = login_name(server),
                    .verdict = Verdict::not_tested,
                    .message = errors::FoundNotTestableFromHere{}};
  if (!is_same_from_here(server)) return later;
  const auto here = hosts.connect({.name = "this machine", .local = true});
  const auto run = [&](const std::string& script) {
    return here->run("bash -eu" + here_document(script), {hosts.clock, hosts.clock.now() + kExternalTimeout});
  };
  if (const auto reached = run(connection_script(server)); !reached || !reached->good()) return later;
  CheckResult result = result_of_script(host, login_name(server), run(login_script(server, local, program.string())));
  // These rules depend on the address of the client.
  const std::string said = in_english(result.message);
  if (said.contains("no pg_hba.conf entry") || said.contains("pg_hba.conf rejects")) return later;
  if (result.verdict == Verdict::pass) result.message = errors::FoundTestedFromHere{};
  return result;
}

}  // namespace

std::vector<CheckResult> check_external(const Hosts& hosts, const Host& host, const LocalFiles& local,
                                        const Path& own_program) {
  const Topology own = topology_for(hosts.topology, host.name);
  if (!is_among(host.name, own.app.hosts)) return {};
  const auto connection = hosts.connect(host);
  const auto check = [&](const Phrase& name, const std::string& script) {
    return result_of_script(host, name,
                            connection->run(as_root(script), {hosts.clock, hosts.clock.now() + kExternalTimeout}));
  };
  std::vector<CheckResult> results;
  for (const auto& [setting, file] : files_on_host(given_settings(own.app, host.name)))
    results.push_back(
        check(errors::StepFile{.path = file}, host_script("external", "check_node_file", {{"file", file}})));
  for (const ExternalServer& server : external_servers_of(own, host.name)) {
    results.push_back(check(errors::CheckServerConnection{.server = server.name}, connection_script(server)));
    if (results.back().verdict == Verdict::fail) continue;
    CheckResult login = check(login_name(server), login_script(server, local, kBinary));
    if (login.verdict == Verdict::not_tested) login = login_from_here(hosts, host, server, local, own_program);
    results.push_back(std::move(login));
  }
  return results;
}

Stage external_stage(const Topology& topology, const LocalFiles& local, const std::string& program) {
  Stage stage{.name = "external"};
  for (const std::string& host : all_nodes(topology)) {
    const Topology own = topology_for(topology, host);
    const auto add = [&](Phrase name, std::string_view check, std::string_view action,
                         const ShellVariables& variables) {
      stage.steps.push_back({.host = host,
                             .name = std::move(name),
                             .check = host_script("external", check, variables),
                             .action = host_script("external", action, variables),
                             .undo = ""});
    };
    for (const auto& [setting, file] : files_on_host(given_settings(own.app, host))) {
      add(errors::StepFile{.path = file}, "node_file_is_current", "use_node_file",
          {{"file", file},
           {"note", fmt::format("{}/external/{}", kKept, setting)},
           {"started", fmt::format("{}/started/{}", kKept, kServiceUnit)}});
    }
    for (const ExternalServer& server : external_servers_of(own, host)) {
      const std::string files = login_files(server, local);
      add(login_name(server), "login_is_tested", "test_login",
          {{"program", program},
           {"files", files},
           {"note", fmt::format("{}/external/{}", kKept, server.name)},
           {"checksum", sha256_hex(files)}});
    }
  }
  return stage;
}

std::vector<Probe> external_probes(const Topology& topology, const LocalFiles& local) {
  std::vector<Probe> probes;
  for (const std::string& host : all_nodes(topology)) {
    for (const ExternalServer& server : external_servers_of(topology_for(topology, host), host))
      probes.push_back({.host = host, .name = login_name(server), .script = login_script(server, local, kBinary)});
  }
  return probes;
}

}  // namespace cc::deploy
