#include "operations/deploy/checks/host_check.h"

#include <fmt/format.h>

#include "operations/deploy/hosts/errors.h"
#include "operations/deploy/steps/shell_script.h"
#include "operations/deploy/steps/step.h"
#include "operations/deploy/topology/ports.h"
#include "operations/deploy/topology/sites.h"

namespace cc::deploy {
namespace {

using std::chrono::milliseconds;

// The nodes do not need synchronous clocks. But users compare times of different hosts, and tokens expire.
constexpr milliseconds kClockSkewWarnThreshold{500}, kClockSkewFailThreshold{30'000};

// The load balancer needs two files for each connection.
constexpr std::uint64_t kMinOpenFiles = 104'000;

struct KernelSetting {
  std::string_view name;
  std::uint64_t minimum;
  LocalizedMessage reason;
};

std::vector<KernelSetting> required_kernel_settings(const Topology& topology, const Host& host) {
  std::vector<KernelSetting> settings{{"net.core.somaxconn", 4096, errors::KernelBacklogReason{}},
                                      {"fs.file-max", 500'000, errors::KernelFilesReason{}}};
  if (topology.runs_cache(host.name)) settings.push_back({"vm.overcommit_memory", 1, errors::KernelOvercommitReason{}});
  return settings;
}

class HostChecker {
 public:
  HostChecker(const Topology& topology, const Host& host, const HostFacts& facts)
      : topology_(topology), host_(host), facts_(facts) {}

  std::vector<CheckResult> run() {
    check_hardware();
    check_software();
    for (const auto& dependency : topology_.requirements.software.dependencies)
      check_package(dependency.name, dependency.version);
    check_privileges();
    check_limits();
    check_ports();
    check_clock();
    check_latency();
    return std::move(results_);
  }

 private:
  void report(MessageArg check, Verdict verdict, MessageArg message) {
    results_.push_back(
        {.host = host_.name, .check_name = std::move(check), .verdict = verdict, .message = std::move(message)});
  }

  // Minimum values; 0: not required and not reported.
  template <class Number>
  void check_minimum(const LocalizedMessage& check, const std::optional<Number>& found, double required,
                     std::string_view unit) {
    if (required == 0) return;
    if (!found) return report(check, Verdict::not_tested, errors::FoundUnknown{});
    const double actual = static_cast<double>(*found);
    report(check, actual >= required ? Verdict::pass : Verdict::fail,
           errors::FoundAndRequired{.found = fmt::format("{:.4g}{}{}", actual, unit.empty() ? "" : " ", unit),
                                    .required = fmt::format("{:.4g}", required)});
  }

  void check_hardware() {
    const auto& [cpu, memory, disk, unused] = topology_.requirements.hardware;
    check_minimum(errors::CheckCpuCores{}, facts_.core_count, static_cast<double>(cpu.cores), "");
    check_minimum(errors::CheckCpuThreads{}, facts_.thread_count, static_cast<double>(cpu.threads), "");
    check_minimum(errors::CheckCpuFrequency{}, facts_.cpu_ghz, cpu.frequency_ghz, "GHz");
    check_minimum(errors::CheckMemory{}, facts_.memory_gb, memory.total_gb, "GB");
    check_minimum(errors::CheckSwap{}, facts_.swap_gb, memory.swap_gb, "GB");
    check_minimum(errors::CheckDiskFree{}, facts_.free_disk_gb, disk.total_gb, "GB");
    check_minimum(errors::CheckDiskIops{}, facts_.iops, static_cast<double>(disk.iops), "");
    check_minimum(errors::CheckDiskBandwidth{}, facts_.disk_mb_per_second, disk.mb_per_second, "MB/s");
  }

  void check_version(MessageArg check, const VersionRange& required, const std::string& found) {
    if (required.is_unconstrained()) return;
    if (found.empty()) return report(std::move(check), Verdict::not_tested, errors::FoundUnknown{});
    report(std::move(check), required.contains(found) ? Verdict::pass : Verdict::fail,
           errors::FoundAndRequired{.found = found, .required = required.to_string()});
  }

  void check_software() {
    const auto& [os, runtime, unused] = topology_.requirements.software;
    if (!os.name.empty()) {
      report(errors::CheckOs{}, os.name == facts_.os ? Verdict::pass : Verdict::fail,
             errors::FoundAndRequired{
                 .found = facts_.os.empty() ? MessageArg(errors::FoundUnknown{}) : MessageArg(facts_.os),
                 .required = os.name});
    }
    check_version(errors::CheckOsVersion{}, os.version, facts_.os_version);
    if (!os.architecture.empty()) {
      report(errors::CheckArchitecture{}, os.architecture == facts_.architecture ? Verdict::pass : Verdict::fail,
             errors::FoundAndRequired{.found = facts_.architecture, .required = os.architecture});
    }
    check_version(errors::CheckKernel{}, runtime.kernel, facts_.kernel_version);
    check_version("libc", runtime.libc, facts_.libc_version);
    check_version("libstdc++", runtime.libstdcxx, facts_.libstdcxx_version);
    if (!facts_.has_systemd) return report("systemd", Verdict::fail, errors::FoundNoSystemd{});
    report("systemd", Verdict::pass, errors::FoundRunning{});
  }

  void check_package(const std::string& name, const VersionRange& version) {
    const auto installed = facts_.installed_packages.find(name);
    const auto offered = facts_.available_packages.find(name);
    const auto with_required = [&](const MessageArg& found) {
      return version.is_unconstrained()
                 ? found
                 : MessageArg(errors::FoundAndRequired{.found = found, .required = version.to_string()});
    };
    if (installed != facts_.installed_packages.end()) {
      report(name, version.contains(installed->second) ? Verdict::pass : Verdict::fail,
             with_required(errors::FoundInstalled{.version = installed->second}));
    } else if (offered != facts_.available_packages.end()) {
      report(name, version.contains(offered->second) ? Verdict::pass : Verdict::fail,
             with_required(errors::FoundInstallable{.version = offered->second}));
    } else {
      report(name, Verdict::fail, with_required(errors::FoundNotInstallable{}));
    }
  }

  void check_privileges() {
    if (!facts_.has_root_access) return report("root", Verdict::fail, errors::FoundNoRoot{});
    report("root", Verdict::pass, errors::FoundRoot{});
  }

  void check_limits() {
    if (!facts_.read_only_dirs.empty()) {
      report(errors::CheckDirectories{}, Verdict::fail, errors::FoundReadOnly{.directories = facts_.read_only_dirs});
    }
    if (!facts_.max_open_files) {
      report(errors::CheckOpenFiles{}, Verdict::not_tested, errors::FoundUnknown{});
    } else if (*facts_.max_open_files >= kMinOpenFiles) {
      report(errors::CheckOpenFiles{}, Verdict::pass, errors::FoundOpenFiles{.limit = *facts_.max_open_files});
    } else {
      report(errors::CheckOpenFiles{}, Verdict::warn,
             errors::FoundFewOpenFiles{.limit = *facts_.max_open_files, .needed = kMinOpenFiles});
    }
    for (const KernelSetting& setting : required_kernel_settings(topology_, host_)) {
      const auto found = facts_.kernel_settings.find(std::string(setting.name));
      if (found == facts_.kernel_settings.end()) {
        report(setting.name, Verdict::not_tested, errors::FoundUnknown{});
      } else if (found->second >= setting.minimum) {
        report(setting.name, Verdict::pass, found->second);
      } else {
        report(setting.name, Verdict::warn,
               errors::FoundLowKernelSetting{.found = found->second, .least = setting.minimum, .why = setting.reason});
      }
    }
  }

  void check_ports() {
    for (const auto& [port, owner, yaml_path, for_clients] : host_ports(topology_, host_.name)) {
      if (!facts_.used_ports.contains(port)) {
        report(errors::CheckPort{.port = port}, Verdict::pass, errors::FoundPortFree{.owner = owner});
      } else if (facts_.is_config_center_installed) {
        report(errors::CheckPort{.port = port}, Verdict::warn, errors::FoundPortProbablyOurs{.owner = owner});
      } else {
        report(errors::CheckPort{.port = port}, Verdict::fail, errors::FoundPortInUse{.owner = owner});
      }
    }
  }

  void check_clock() {
    if (!facts_.clock_offset) return report(errors::CheckClock{}, Verdict::not_tested, errors::FoundUnknown{});
    const milliseconds skew = std::chrono::abs(*facts_.clock_offset);
    const LocalizedMessage offset = facts_.clock_offset->count() < 0
                                        ? LocalizedMessage(errors::FoundClockBehind{.milliseconds = skew.count()})
                                        : LocalizedMessage(errors::FoundClockAhead{.milliseconds = skew.count()});
    if (skew < kClockSkewWarnThreshold) return report(errors::CheckClock{}, Verdict::pass, offset);
    report(errors::CheckClock{}, skew >= kClockSkewFailThreshold ? Verdict::fail : Verdict::warn,
           errors::FoundClockOff{.offset = offset});
  }

  void check_latency() {
    for (const Host& other : topology_.hosts) {
      if (other.name == host_.name) continue;
      if (facts_.unresolved_hosts.contains(other.address)) {
        report(errors::CheckHostName{.host = other.name}, Verdict::fail,
               errors::FoundNameUnresolved{.name = other.address});
        continue;
      }
      const bool is_same_site = find_site_by_host(topology_, other.name) == find_site_by_host(topology_, host_.name);
      const double max = is_same_site ? topology_.requirements.hardware.network.latency_ms : 0;
      const LocalizedMessage check = errors::CheckNetwork{.host = other.name};
      const auto found = facts_.latency_ms_by_address.find(other.address);
      if (found == facts_.latency_ms_by_address.end()) {
        report(check, Verdict::not_tested, errors::FoundNoPing{});
      } else {
        const std::string latency = fmt::format("{:.3g}", found->second);
        report(check, max == 0 || found->second <= max ? Verdict::pass : Verdict::fail,
               max == 0 ? LocalizedMessage(errors::FoundLatency{.milliseconds = latency})
                        : LocalizedMessage(errors::FoundLatencyAndMaximum{.milliseconds = latency,
                                                                          .max = fmt::format("{:.4g}", max)}));
      }
    }
  }

  const Topology& topology_;
  const Host& host_;
  const HostFacts& facts_;
  std::vector<CheckResult> results_;
};

}  // namespace

std::string_view to_string(Verdict verdict) noexcept {
  switch (verdict) {
    case Verdict::pass:
      return "pass";
    case Verdict::warn:
      return "warn";
    case Verdict::fail:
      return "fail";
    case Verdict::not_tested:
      return "not tested";
  }
  return "";
}

std::string make_repair_script(const Topology& topology, const Host& host, const HostFacts& facts) {
  std::string settings, script;
  for (const KernelSetting& setting : required_kernel_settings(topology, host)) {
    const auto found = facts.kernel_settings.find(std::string(setting.name));
    if (found != facts.kernel_settings.end() && found->second < setting.minimum)
      settings += fmt::format("# {}\n{} = {}\n", to_english(setting.reason), setting.name, setting.minimum);
  }
  if (!settings.empty()) script += make_host_script("repair", "set_kernel_settings", {{"settings", settings}});
  if (facts.clock_offset && std::chrono::abs(*facts.clock_offset) >= kClockSkewWarnThreshold)
    script += make_host_script("repair", "enable_time_sync");
  return script;
}

std::vector<CheckResult> check_host_requirements(const Topology& topology, const Host& host, const HostFacts& facts) {
  return HostChecker(topology, host, facts).run();
}

}  // namespace cc::deploy
