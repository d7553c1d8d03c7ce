#include "operations/deploy/hosts/host_facts.h"

#include <algorithm>
#include <charconv>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/text.h"
#include "operations/deploy/hosts/errors.h"
#include "operations/deploy/steps/install.h"
#include "operations/deploy/steps/shell_script.h"

namespace cc::deploy {
namespace {

using std::chrono::milliseconds;

std::optional<double> parse_fact_number(std::string_view text) {
  double number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end == text.data()) return std::nullopt;
  return number;
}

constexpr double kGigabyte = 1e9, kKibibyte = 1024;

std::optional<double> kib_to_gb(std::string_view kibibytes) {
  const auto number = parse_fact_number(kibibytes);
  if (!number) return std::nullopt;
  return *number * kKibibyte / kGigabyte;
}

void apply_fact(HostFacts& facts, std::string_view name, std::string_view value) {
  const auto as_uint = [&]() -> std::optional<std::uint64_t> {
    const auto number = parse_uint(value, name);
    return number ? std::optional(*number) : std::nullopt;
  };
  // Some values are a key, a space and the value for that key.
  const std::string_view key = value.substr(0, value.find(' '));
  const std::string_view rest = value.substr(std::min(key.size() + 1, value.size()));
  if (name == "cores") facts.core_count = as_uint();
  if (name == "threads") facts.thread_count = as_uint();
  if (name == "mhz") {
    if (const auto mhz = parse_fact_number(value)) facts.cpu_ghz = *mhz / 1000;
  }
  if (name == "memory_kb") facts.memory_gb = kib_to_gb(value);
  if (name == "swap_kb") facts.swap_gb = kib_to_gb(value);
  if (name == "disk_kb") facts.free_disk_gb = kib_to_gb(value);
  if (name == "iops") facts.iops = parse_fact_number(value);
  if (name == "bandwidth") facts.disk_mb_per_second = parse_fact_number(value);
  if (name == "os") facts.os = value;
  if (name == "version") facts.os_version = value;
  if (name == "architecture") facts.architecture = value;
  if (name == "package_architecture") facts.package_architecture = value;
  if (name == "postgresql_cluster") facts.postgresql_cluster_versions.insert(major_version(value));
  if (name == "redis_runs") facts.is_redis_running = true;
  if (name == "package_lists") facts.has_package_lists = true;
  if (name == "kernel") facts.kernel_version = value;
  if (name == "libc") facts.libc_version = value;
  if (name == "libstdcxx") facts.libstdcxx_version = value;
  if (name == "open_files") facts.max_open_files = as_uint();
  if (name == "unresolved") facts.unresolved_hosts.emplace(value);
  if (name == "read_only") facts.read_only_dirs.emplace(value);
  if (name == "setting") {
    if (const auto number = parse_uint(rest, name)) facts.kernel_settings.emplace(key, *number);
  }
  if (name == "systemd") facts.has_systemd = true;
  if (name == "root") facts.has_root_access = true;
  if (name == "installed") facts.is_config_center_installed = true;
  if (name == "port") {
    if (const auto port = as_uint(); port && *port <= 65535) facts.used_ports.insert(static_cast<Port>(*port));
  }
  if (name == "package") facts.installed_packages.emplace(key, trim(rest));
  if (name == "installable") facts.available_packages.emplace(key, trim(rest));
  if (name == "latency") {
    if (const auto ms = parse_fact_number(rest)) facts.latency_ms_by_address.emplace(key, *ms);
  }
}

// Not as root: one of the facts is whether that is possible.
Result<HostFacts> run_facts_script(HostConnection& connection, std::string_view function,
                                   const std::vector<std::string>& packages, const ShellVariables& variables,
                                   const Deadline& deadline) {
  const std::string script = make_host_script(
      "facts", function, variables + ShellVariables{{"packages", fmt::format("{}", fmt::join(packages, " "))}});
  TRY(const ProcessResult result, connection.run("bash" + make_heredoc(script), deadline));
  return parse_host_facts(result.stdout_text);
}

}  // namespace

Result<HostFacts> parse_host_facts(std::string_view script_output) {
  HostFacts facts;
  bool done = false;
  for (const std::string_view line : split(script_output, '\n')) {
    const auto separator = line.find('=');
    if (separator == std::string_view::npos) continue;
    const std::string_view name = line.substr(0, separator), value = trim(line.substr(separator + 1));
    done = done || name == "done";
    apply_fact(facts, name, value);
  }
  if (!done) return fail(errors::HostFactsIncomplete{});
  return facts;
}

Result<HostFacts> gather_system_facts(HostConnection& connection, const Topology& topology, const Host& host,
                                      const Deadline& deadline) {
  return run_facts_script(connection, "describe_system", required_packages(topology, host), {}, deadline);
}

Result<HostFacts> gather_host_facts(HostConnection& connection, const Topology& topology, const Host& host,
                                    const Clock& clock, const Deadline& deadline) {
  std::vector<std::string> packages = required_packages(topology, host);
  for (const auto& dependency : topology.requirements.software.dependencies)
    packages.push_back(dependency.name);
  std::string others;
  for (const Host& other : topology.hosts)
    if (other.name != host.name) others += " " + other.address;
  const ShellVariables variables{
      {"state_dir", std::string(kDeployStateDir)}, {"data_dir", topology.app.data_dir}, {"peer_addresses", others}};
  TRY(HostFacts facts, run_facts_script(connection, "describe_host", packages, variables, deadline));
  const Timestamp before = clock.wall_time();
  TRY(const ProcessResult result, connection.run("date +%s%3N\n", deadline));
  const Timestamp after = clock.wall_time();
  if (const auto remote_ms = parse_uint(trim(result.stdout_text), "time")) {
    // The clock was read at an unknown point in the round trip, so an offset within that interval counts as zero.
    const Timestamp remote_time{milliseconds(static_cast<std::int64_t>(*remote_ms))};
    facts.clock_offset = std::chrono::duration_cast<milliseconds>(remote_time - std::clamp(remote_time, before, after));
  }
  return facts;
}

}  // namespace cc::deploy
