#include "operations/deploy/hosts/host_check.h"

#include <algorithm>

#include <fmt/format.h>

#include "operations/deploy/files/cache.h"
#include "operations/deploy/hosts/errors.h"
#include "operations/deploy/steps/shell_script.h"
#include "operations/deploy/steps/step.h"
#include "operations/deploy/topology/ports.h"
#include "operations/deploy/topology/sites.h"

namespace cc::deploy {
namespace {

using std::chrono::milliseconds;

// The nodes do not need synchronous clocks. But users compare times of different hosts, and tokens expire.
constexpr milliseconds kClockWarns{500}, kClockFails{30'000};

// The load balancer needs two files for each connection.
constexpr std::uint64_t kOpenFiles = 104'000;

struct KernelSetting {
  std::string_view name;
  std::uint64_t least;
  Phrase why;
};

std::vector<KernelSetting> kernel_settings_of(const Topology& topology, const Host& host) {
  std::vector<KernelSetting> settings{{"net.core.somaxconn", 4096, errors::KernelBacklogReason{}},
                                      {"fs.file-max", 500'000, errors::KernelFilesReason{}}};
  if (topology.cache && is_among(host.name, hosts_of(*topology.cache)))
    settings.push_back({"vm.overcommit_memory", 1, errors::KernelOvercommitReason{}});
  return settings;
}

class HostCheck {
 public:
  HostCheck(const Topology& topology, const Host& host, const Facts& facts)
      : topology_(topology), host_(host), facts_(facts) {}

  std::vector<CheckResult> run() {
    hardware();
    software();
    dependencies();
    rights();
    limits();
    ports();
    clock();
    network();
    return std::move(findings_);
  }

 private:
  void tell(ErrorValue check, Verdict verdict, ErrorValue message) {
    findings_.push_back(
        {.host = host_.name, .check = std::move(check), .verdict = verdict, .message = std::move(message)});
  }

  // Minimum values; 0: not required and not reported.
  template <class Number>
  void at_least(const Phrase& check, const std::optional<Number>& found, double required, std::string_view unit) {
    if (required == 0) return;
    if (!found) return tell(check, Verdict::not_tested, errors::FoundUnknown{});
    const double there = static_cast<double>(*found);
    tell(check, there >= required ? Verdict::pass : Verdict::fail,
         errors::FoundAndRequired{.found = fmt::format("{:.4g}{}{}", there, unit.empty() ? "" : " ", unit),
                                  .required = fmt::format("{:.4g}", required)});
  }

  void hardware() {
    const auto& [cpu, memory, disk, unused] = topology_.requirements.hardware;
    at_least(errors::CheckCpuCores{}, facts_.cores, static_cast<double>(cpu.cores), "");
    at_least(errors::CheckCpuThreads{}, facts_.threads, static_cast<double>(cpu.threads), "");
    at_least(errors::CheckCpuFrequency{}, facts_.frequency, cpu.frequency, "GHz");
    at_least(errors::CheckMemory{}, facts_.memory, memory.total, "GB");
    at_least(errors::CheckSwap{}, facts_.swap, memory.swap, "GB");
    at_least(errors::CheckDiskFree{}, facts_.disk, disk.total, "GB");
    at_least(errors::CheckDiskIops{}, facts_.iops, static_cast<double>(disk.iops), "");
    at_least(errors::CheckDiskBandwidth{}, facts_.bandwidth, disk.bandwidth, "MB/s");
  }

  void version(ErrorValue check, const VersionRange& required, const std::string& found) {
    if (required.any()) return;
    if (found.empty()) return tell(std::move(check), Verdict::not_tested, errors::FoundUnknown{});
    tell(std::move(check), required.contains(found) ? Verdict::pass : Verdict::fail,
         errors::FoundAndRequired{.found = found, .required = required.to_string()});
  }

  void software() {
    const auto& [os, runtime, unused] = topology_.requirements.software;
    if (!os.name.empty()) {
      tell(errors::CheckOs{}, os.name == facts_.os ? Verdict::pass : Verdict::fail,
           errors::FoundAndRequired{
               .found = facts_.os.empty() ? ErrorValue(errors::FoundUnknown{}) : ErrorValue(facts_.os),
               .required = os.name});
    }
    version(errors::CheckOsVersion{}, os.version, facts_.version);
    if (!os.architecture.empty()) {
      tell(errors::CheckArchitecture{}, os.architecture == facts_.architecture ? Verdict::pass : Verdict::fail,
           errors::FoundAndRequired{.found = facts_.architecture, .required = os.architecture});
    }
    version(errors::CheckKernel{}, runtime.kernel, facts_.kernel);
    version("libc", runtime.libc, facts_.libc);
    version("libstdc++", runtime.libstdcxx, facts_.libstdcxx);
    if (!facts_.systemd) return tell("systemd", Verdict::fail, errors::FoundNoSystemd{});
    tell("systemd", Verdict::pass, errors::FoundRunning{});
  }

  void package(const std::string& name, const VersionRange& version) {
    const auto installed = facts_.packages.find(name);
    const auto offered = facts_.installable.find(name);
    const auto with_required = [&](const ErrorValue& found) {
      return version.any() ? found
                           : ErrorValue(errors::FoundAndRequired{.found = found, .required = version.to_string()});
    };
    if (installed != facts_.packages.end()) {
      tell(name, version.contains(installed->second) ? Verdict::pass : Verdict::fail,
           with_required(errors::FoundInstalled{.version = installed->second}));
    } else if (offered != facts_.installable.end()) {
      tell(name, version.contains(offered->second) ? Verdict::pass : Verdict::fail,
           with_required(errors::FoundInstallable{.version = offered->second}));
    } else {
      tell(name, Verdict::fail, with_required(errors::FoundNotInstallable{}));
    }
  }

  void dependencies() {
    for (const auto& dependency : topology_.requirements.software.dependencies)
      package(dependency.name, dependency.version);
  }

  void rights() {
    if (!facts_.root) return tell("root", Verdict::fail, errors::FoundNoRoot{});
    tell("root", Verdict::pass, errors::FoundRoot{});
  }

  void limits() {
    if (!facts_.read_only.empty()) {
      tell(errors::CheckFolders{}, Verdict::fail, errors::FoundReadOnly{.folders = facts_.read_only});
    }
    if (!facts_.open_files) {
      tell(errors::CheckOpenFiles{}, Verdict::not_tested, errors::FoundUnknown{});
    } else if (*facts_.open_files >= kOpenFiles) {
      tell(errors::CheckOpenFiles{}, Verdict::pass, errors::FoundOpenFiles{.limit = *facts_.open_files});
    } else {
      tell(errors::CheckOpenFiles{}, Verdict::warn,
           errors::FoundFewOpenFiles{.limit = *facts_.open_files, .needed = kOpenFiles});
    }
    for (const KernelSetting& each : kernel_settings_of(topology_, host_)) {
      const auto found = facts_.kernel_settings.find(std::string(each.name));
      if (found == facts_.kernel_settings.end()) {
        tell(each.name, Verdict::not_tested, errors::FoundUnknown{});
      } else if (found->second >= each.least) {
        tell(each.name, Verdict::pass, found->second);
      } else {
        tell(each.name, Verdict::warn,
             errors::FoundLowKernelSetting{.found = found->second, .least = each.least, .why = each.why});
      }
    }
  }

  void ports() {
    for (const auto& [port, owner, place, for_clients] : ports_of(topology_, host_.name)) {
      if (!facts_.taken.contains(port)) {
        tell(errors::CheckPort{.port = port}, Verdict::pass, errors::FoundPortFree{.owner = owner});
      } else if (facts_.installed) {
        tell(errors::CheckPort{.port = port}, Verdict::warn, errors::FoundPortProbablyOurs{.owner = owner});
      } else {
        tell(errors::CheckPort{.port = port}, Verdict::fail, errors::FoundPortInUse{.owner = owner});
      }
    }
  }

  void clock() {
    if (!facts_.clock_offset) return tell(errors::CheckClock{}, Verdict::not_tested, errors::FoundUnknown{});
    const milliseconds off = std::chrono::abs(*facts_.clock_offset);
    const Phrase offset = facts_.clock_offset->count() < 0
                              ? Phrase(errors::FoundClockBehind{.milliseconds = off.count()})
                              : Phrase(errors::FoundClockAhead{.milliseconds = off.count()});
    if (off < kClockWarns) return tell(errors::CheckClock{}, Verdict::pass, offset);
    tell(errors::CheckClock{}, off >= kClockFails ? Verdict::fail : Verdict::warn,
         errors::FoundClockOff{.offset = offset});
  }

  void network() {
    for (const Host& other : topology_.hosts) {
      if (other.name == host_.name) continue;
      if (facts_.unresolved.contains(other.address)) {
        tell(errors::CheckHostName{.host = other.name}, Verdict::fail,
             errors::FoundNameUnresolved{.name = other.address});
        continue;
      }
      const bool is_near = site_of(topology_, other.name) == site_of(topology_, host_.name);
      const double max = is_near ? topology_.requirements.hardware.network.latency : 0;
      const Phrase check = errors::CheckNetwork{.host = other.name};
      const auto found = facts_.latency.find(other.address);
      if (found == facts_.latency.end()) {
        tell(check, Verdict::not_tested, errors::FoundNoPing{});
      } else {
        const std::string latency = fmt::format("{:.3g}", found->second);
        tell(check, max == 0 || found->second <= max ? Verdict::pass : Verdict::fail,
             max == 0
                 ? Phrase(errors::FoundLatency{.milliseconds = latency})
                 : Phrase(errors::FoundLatencyAndMaximum{.milliseconds = latency, .max = fmt::format("{:.4g}", max)}));
      }
    }
  }

  const Topology& topology_;
  const Host& host_;
  const Facts& facts_;
  std::vector<CheckResult> findings_;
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

std::string repair_script(const Topology& topology, const Host& host, const Facts& facts) {
  std::string settings, script;
  for (const KernelSetting& each : kernel_settings_of(topology, host)) {
    const auto found = facts.kernel_settings.find(std::string(each.name));
    if (found != facts.kernel_settings.end() && found->second < each.least)
      settings += fmt::format("# {}\n{} = {}\n", in_english(each.why), each.name, each.least);
  }
  if (!settings.empty()) script += host_script("repair", "set_kernel_settings", {{"settings", settings}});
  if (facts.clock_offset && std::chrono::abs(*facts.clock_offset) >= kClockWarns)
    script += host_script("repair", "synchronise_clock");
  return script;
}

std::vector<CheckResult> check_host(const Topology& topology, const Host& host, const Facts& facts) {
  return HostCheck(topology, host, facts).run();
}

}  // namespace cc::deploy
