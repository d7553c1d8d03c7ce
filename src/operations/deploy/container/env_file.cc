#include <algorithm>
#include <cctype>
#include <ranges>

#include <fmt/format.h>

#include "base/text/text.h"
#include "operations/deploy/container/container.h"
#include "operations/deploy/container/container_services.h"
#include "operations/deploy/topology/debian_releases.h"

namespace cc::deploy {
namespace {

// Redis forks to save its data. Pages that are written meanwhile need memory twice.
std::uint64_t cache_memory_limit_mb(std::string_view max_memory) {
  constexpr std::uint64_t kDefaultMb = 1024, kMinMb = 256;
  const auto digits = std::min(max_memory.find_first_not_of("0123456789"), max_memory.size());
  const auto number = parse_uint(max_memory.substr(0, digits), "max_memory");
  if (!number) return kDefaultMb;
  const char unit = digits == max_memory.size()
                        ? 'b'
                        : static_cast<char>(std::tolower(static_cast<unsigned char>(max_memory[digits])));
  const std::uint64_t kilobytes = unit == 'g'   ? *number << 20
                                  : unit == 'm' ? *number << 10
                                  : unit == 'k' ? *number
                                                : *number >> 10;
  return std::max(kMinMb, kilobytes * 2 / 1024);
}

// Follows the latest Debian release that the requirements allow. Unlike hosts, images do not dictate a version.
std::string_view select_postgresql_version(const Topology& topology) {
  const auto& dependencies = topology.requirements.software.dependencies;
  const auto required = std::ranges::find(dependencies, "postgresql", &HostRequirements::Dependency::name);
  for (const DebianRelease& release : std::views::reverse(kDebianReleases)) {
    if (required == dependencies.end() || required->version.allows_version_prefix(release.postgresql_version))
      return release.postgresql_version;
  }
  return kDebianReleases.back().postgresql_version;
}

std::string to_explicit_path(std::string directory) {
  const bool is_explicit = directory.starts_with('/') || directory.starts_with("./") || directory.starts_with("../");
  return is_explicit ? directory : "./" + directory;
}

}  // namespace

std::string render_env_file(const Topology& topology, std::string_view version) {
  std::string out =
      "# Made by: config-center deploy container write\n"
      "# Variables for compose.yaml. Each one needs a value.\n";
  out += fmt::format("CONFIG_CENTER_IMAGE=config-center:{}\n", version);
  std::string versions;
  if (topology.load_balancer) versions += "HAPROXY_VERSION=2.6\n";
  if (topology.database) versions += fmt::format("POSTGRESQL_VERSION={}\n", select_postgresql_version(topology));
  if (topology.cache) versions += "REDIS_VERSION=7.2\n";
  if (topology.prometheus) versions += "PROMETHEUS_VERSION=v2.53.4\n";
  if (topology.alertmanager) versions += "ALERTMANAGER_VERSION=v0.28.1\n";
  if (topology.grafana) versions += "GRAFANA_VERSION=11.6.0\n";
  if (!versions.empty()) out += "\n# Versions of third-party images; use versions that you have tested.\n" + versions;
  out += "\n# Limits of each container. The number of CPUs cannot exceed that of the machine.\n";
  out += "NODE_CPUS=1\nNODE_MEMORY=1g\n";
  if (topology.database) out += "DATABASE_CPUS=1\nDATABASE_MEMORY=1g\n";
  if (topology.cache) out += fmt::format("CACHE_MEMORY={}m\n", cache_memory_limit_mb(topology.cache->max_memory));
  if (topology.prometheus) out += "PROMETHEUS_MEMORY=1g\n";
  const std::string directory = to_explicit_path(topology.security.secrets_dir);
  std::vector<std::string> random = container_secret_names(topology);
  std::erase_if(random, [](const std::string& name) { return name.starts_with("tls."); });
  const std::string certificate =
      !topology.security.tls.enabled
          ? ""
          : fmt::format(
                "#   test -s {0}/tls.pem || openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days "
                "825 \\\n"
                "#     -subj /CN=config-center -addext subjectAltName={1} \\\n"
                "#     -keyout {0}/tls.pem.key -out {0}/tls.pem\n",
                directory, container_subject_alt_names(topology));
  out += fmt::format(
      "\n"
      "# Secrets are files, not variables. Only you can open their folder. The containers, which run\n"
      "# as other users, can read the files. Create them once:\n"
      "#   mkdir -p -m 700 {0}\n"
      "#   for secret in {1}; do\n"
      "#     test -s {0}/$secret || openssl rand -hex 32 > {0}/$secret\n"
      "#   done\n"
      "{2}#   chmod 444 {0}/*\n"
      "SECRETS_DIR={0}\n",
      directory, fmt::join(random, " "), certificate);
  return out;
}

}  // namespace cc::deploy
