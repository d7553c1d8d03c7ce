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

std::optional<double> number_of(std::string_view text) {
  double number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end == text.data()) return std::nullopt;
  return number;
}

constexpr double kGigabyte = 1e9, kKibibyte = 1024;

std::optional<double> gigabytes(std::string_view kibibytes) {
  const auto number = number_of(kibibytes);
  if (!number) return std::nullopt;
  return *number * kKibibyte / kGigabyte;
}

void put(std::map<std::string, std::string>& into, std::string_view name_and_version) {
  const auto blank = name_and_version.find(' ');
  into.emplace(name_and_version.substr(0, blank),
               trim(name_and_version.substr(std::min(blank, name_and_version.size()))));
}

void read_line(Facts& facts, std::string_view name, std::string_view value) {
  const auto whole = [&]() -> std::optional<std::uint64_t> {
    const auto number = parse_uint(value, name);
    return number ? std::optional(*number) : std::nullopt;
  };
  if (name == "cores") facts.cores = whole();
  if (name == "threads") facts.threads = whole();
  if (name == "mhz") {
    if (const auto mhz = number_of(value)) facts.frequency = *mhz / 1000;
  }
  if (name == "memory_kb") facts.memory = gigabytes(value);
  if (name == "swap_kb") facts.swap = gigabytes(value);
  if (name == "disk_kb") facts.disk = gigabytes(value);
  if (name == "iops") facts.iops = number_of(value);
  if (name == "bandwidth") facts.bandwidth = number_of(value);
  if (name == "os") facts.os = value;
  if (name == "version") facts.version = value;
  if (name == "architecture") facts.architecture = value;
  if (name == "package_architecture") facts.package_architecture = value;
  if (name == "postgresql_cluster") facts.postgresql_clusters.insert(major_version(value));
  if (name == "redis_runs") facts.redis_runs = true;
  if (name == "package_lists") facts.has_package_lists = true;
  if (name == "kernel") facts.kernel = value;
  if (name == "libc") facts.libc = value;
  if (name == "libstdcxx") facts.libstdcxx = value;
  if (name == "open_files") facts.open_files = whole();
  if (name == "unresolved") facts.unresolved.emplace(value);
  if (name == "read_only") facts.read_only.emplace(value);
  if (name == "setting") {
    const auto blank = value.find(' ');
    const auto number = parse_uint(value.substr(std::min(blank + 1, value.size())), name);
    if (blank != std::string_view::npos && number) facts.kernel_settings.emplace(value.substr(0, blank), *number);
  }
  if (name == "systemd") facts.systemd = true;
  if (name == "root") facts.root = true;
  if (name == "installed") facts.installed = true;
  if (name == "port") {
    if (const auto port = whole(); port && *port <= 65535) facts.taken.insert(static_cast<Port>(*port));
  }
  if (name == "package") put(facts.packages, value);
  if (name == "installable") put(facts.installable, value);
  if (name == "latency") {
    const auto blank = value.find(' ');
    if (const auto ms = number_of(value.substr(std::min(blank + 1, value.size())));
        blank != std::string_view::npos && ms)
      facts.latency.emplace(value.substr(0, blank), *ms);
  }
}

// Not as root: one of the facts is whether that is possible.
Result<Facts> describe(Connection& connection, std::string_view function, const std::vector<std::string>& packages,
                       const ShellVariables& more, const Deadline& until) {
  const std::string script =
      host_script("facts", function, more + ShellVariables{{"packages", fmt::format("{}", fmt::join(packages, " "))}});
  TRY(const ProcessResult finished, connection.run("bash" + here_document(script), until));
  return read_facts(finished.output);
}

}  // namespace

Result<Facts> read_facts(std::string_view lines) {
  Facts facts;
  bool done = false;
  for (const std::string_view line : split(lines, '\n')) {
    const auto sign = line.find('=');
    if (sign == std::string_view::npos) continue;
    const std::string_view name = line.substr(0, sign), value = trim(line.substr(sign + 1));
    done = done || name == "done";
    read_line(facts, name, value);
  }
  if (!done) return fail(errors::HostFactsIncomplete{});
  return facts;
}

Result<Facts> ask_system(Connection& connection, const Topology& topology, const Host& host, const Deadline& until) {
  return describe(connection, "describe_system", packages_of(topology, host), {}, until);
}

Result<Facts> ask_facts(Connection& connection, const Topology& topology, const Host& host, const Clock& clock,
                        const Deadline& until) {
  std::vector<std::string> packages = packages_of(topology, host);
  for (const auto& dependency : topology.requirements.software.dependencies)
    packages.push_back(dependency.name);
  std::string others;
  for (const Host& other : topology.hosts)
    if (other.name != host.name) others += " " + other.address;
  const ShellVariables variables{{"kept", std::string(kKept)}, {"data", topology.app.data_dir}, {"others", others}};
  TRY(Facts facts, describe(connection, "describe_host", packages, variables, until));
  const Wall before = clock.wall();
  TRY(const ProcessResult result, connection.run("date +%s%3N\n", until));
  const Wall after = clock.wall();
  if (const auto there = parse_uint(trim(result.output), "time")) {
    // The clock was read at an unknown time between request and answer. An offset within that time counts as none.
    const Wall at{milliseconds(static_cast<std::int64_t>(*there))};
    facts.clock_offset = std::chrono::duration_cast<milliseconds>(at - std::clamp(at, before, after));
  }
  return facts;
}

}  // namespace cc::deploy
