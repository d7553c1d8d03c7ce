#include "base/system/resources.h"

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <string>
#include <vector>

#include <sched.h>

#include "base/text/text.h"

namespace cc {
namespace {

using Limit = std::optional<std::uint64_t>;

// Returns nullopt for "max", "-1" or a missing file.
Limit read_limit(const Path& file, std::size_t field_index = 0) {
  const std::string text = read_file(file).value_or("");
  const auto fields = split(trim(text), ' ');
  if (field_index >= fields.size()) return std::nullopt;
  const auto number = parse_uint(fields[field_index], "limit");
  return number ? Limit(*number) : std::nullopt;
}

Limit quota_to_cpu_count(Limit quota, Limit period) {
  if (!quota || period.value_or(0) == 0) return std::nullopt;
  return (*quota + *period - 1) / *period;
}

void lower_limit(Limit& limit, Limit candidate) {
  if (candidate && (!limit || *candidate < *limit)) limit = candidate;
}

// The directories of a group and its parents. In a container the group is often the visible root.
std::vector<Path> cgroup_directories(const Path& mount, const Path& group) {
  std::vector<Path> directories{mount};
  for (Path dir = group.relative_path(); !dir.empty(); dir = dir.parent_path())
    directories.push_back(mount / dir);
  return directories;
}

std::uint64_t affinity_cpu_count() {
  std::array<cpu_set_t, 8> allowed{};  // 8192 processors, the most that Linux supports
  if (::sched_getaffinity(0, sizeof allowed, allowed.data()) != 0) return 1;
  return static_cast<std::uint64_t>(CPU_COUNT_S(sizeof allowed, allowed.data()));
}

}  // namespace

CgroupLimits read_cgroup_limits(const Path& root) {
  CgroupLimits limits;
  const Path mounts = root / "sys/fs/cgroup";
  const std::string groups = read_file(root / "proc/self/cgroup").value_or("");
  for (const std::string_view line : split(groups, '\n')) {
    const auto parts = split(line, ':');  // "0::/system.slice/x.service", "5:cpu,cpuacct:/x.slice:cri-containerd:…"
    if (parts.size() < 3) continue;
    const Path group(line.substr(parts[0].size() + parts[1].size() + 2));
    if (parts[1].empty()) {
      for (const Path& dir : cgroup_directories(mounts, group)) {
        lower_limit(limits.memory_bytes, read_limit(dir / "memory.max"));
        lower_limit(limits.cpu_count, quota_to_cpu_count(read_limit(dir / "cpu.max"), read_limit(dir / "cpu.max", 1)));
      }
    }
    for (const std::string_view controller : split(parts[1], ',')) {
      if (controller != "memory" && controller != "cpu") continue;
      for (const Path& dir : cgroup_directories(mounts / controller, group)) {
        lower_limit(limits.memory_bytes, read_limit(dir / "memory.limit_in_bytes"));
        lower_limit(limits.cpu_count,
                    quota_to_cpu_count(read_limit(dir / "cpu.cfs_quota_us"), read_limit(dir / "cpu.cfs_period_us")));
      }
    }
  }
  return limits;
}

std::uint64_t memory_limit_bytes() {
  const std::uint64_t physical_bytes =
      static_cast<std::uint64_t>(::sysconf(_SC_PHYS_PAGES)) * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
  return std::min(physical_bytes, read_cgroup_limits().memory_bytes.value_or(physical_bytes));
}

// A pod without a CPU limit sees all processors of a large machine, and each I/O thread has its own view and sockets.
unsigned default_thread_count(const ResourceLimits& limits) {
  constexpr std::uint64_t kMaxThreads = 64, kBytesPerThread = 64u << 20, kFilesPerThread = 64;
  const std::uint64_t threads =
      std::min({limits.cpu_count, limits.memory_bytes / kBytesPerThread, limits.max_open_files / kFilesPerThread});
  return static_cast<unsigned>(std::clamp<std::uint64_t>(threads, 1, kMaxThreads));
}

unsigned default_thread_count() {
  static const unsigned threads = [] {
    Limit cpu_count = affinity_cpu_count();
    lower_limit(cpu_count, read_cgroup_limits().cpu_count);
    rlimit files{.rlim_cur = 0, .rlim_max = RLIM_INFINITY};
    ::getrlimit(RLIMIT_NOFILE, &files);
    return default_thread_count(
        {.cpu_count = *cpu_count, .memory_bytes = memory_limit_bytes(), .max_open_files = files.rlim_max});
  }();
  return threads;
}

std::size_t clamp_per_thread_cache_bytes(std::size_t desired_bytes) {
  constexpr std::uint64_t kMemoryDivisor = 32;  // share of all memory for one type of cache
  static const std::uint64_t max = memory_limit_bytes() / kMemoryDivisor / default_thread_count();
  return static_cast<std::size_t>(std::min<std::uint64_t>(desired_bytes, max));
}

}  // namespace cc
