// Hardware, software and settings of a host: collected by one script, and parsed from its output.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "operations/deploy/hosts/connection.h"
#include "operations/deploy/topology/topology.h"

namespace cc::deploy {

// Unknown values are absent.
struct HostFacts {
  std::optional<std::uint64_t> core_count, thread_count;
  std::optional<double> cpu_ghz;
  std::optional<double> memory_gb, swap_gb, free_disk_gb;  // Disk space is measured at the data directory.
  std::optional<double> iops;                              // synchronous writes of 4 KiB
  std::optional<double> disk_mb_per_second;                // Bypassing the page cache.
  std::string os, os_version, architecture, kernel_version, libc_version, libstdcxx_version;
  std::string package_architecture;                     // "amd64"
  std::set<unsigned long> postgresql_cluster_versions;  // the versions that have a cluster "main"
  bool is_redis_running = false;
  bool has_package_lists = false;                        // If false, no package is known to be installable.
  std::optional<std::uint64_t> max_open_files;           // limit for a process
  std::map<std::string, std::uint64_t> kernel_settings;  // "net.core.somaxconn"
  std::set<std::string> read_only_dirs;                  // directories that must be writable but are not
  std::set<std::string> unresolved_hosts;                // host names of the topology that this host cannot resolve
  bool has_systemd = false;
  bool has_root_access = false;  // root, or sudo without a password
  bool is_config_center_installed = false;
  std::set<Port> used_ports;
  std::map<std::string, std::string> installed_packages;  // installed versions by package name
  std::map<std::string, std::string> available_packages;  // Installable versions of missing packages.
  std::map<std::string, double> latency_ms_by_address;    // Latency to each other host.
  std::optional<std::chrono::milliseconds> clock_offset;  // relative to this machine's clock
};

// Parses the output of scripts/facts.sh. Fails with invalid_argument if it is malformed.
Result<HostFacts> parse_host_facts(std::string_view script_output);

// Collects only the facts that check_os_compatibility() needs, which is fast.
Result<HostFacts> gather_system_facts(HostConnection& connection, const Topology& topology, const Host& host,
                                      const Deadline& deadline);

// Collects all facts. Blocks for some seconds. Changes nothing, except for a temporary file on the disk of the data
// directory.
Result<HostFacts> gather_host_facts(HostConnection& connection, const Topology& topology, const Host& host,
                                    const Clock& clock, const Deadline& deadline);

}  // namespace cc::deploy
