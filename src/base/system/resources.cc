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

// Nothing for "max" and "-1", and for a missing file.
Limit limit_in(const Path& file, std::size_t word = 0) {
  const std::string text = read_file(file).value_or("");
  const auto words = split(trim(text), ' ');
  if (word >= words.size()) return std::nullopt;
  const auto number = parse_uint(words[word], "limit");
  return number ? Limit(*number) : std::nullopt;
}

Limit processors_of_quota(Limit quota, Limit period) {
  if (!quota || period.value_or(0) == 0) return std::nullopt;
  return (*quota + *period - 1) / *period;
}

void lower_limit(Limit& limit, Limit to) {
  if (to && (!limit || *to < *limit)) limit = to;
}

// The folders of a group and its parents. In a container the group is often the visible root.
std::vector<Path> folders_of_group(const Path& mount, const Path& group) {
  std::vector<Path> all{mount};
  for (Path at = group.relative_path(); !at.empty(); at = at.parent_path())
    all.push_back(mount / at);
  return all;
}

std::uint64_t processors_by_affinity() {
  std::array<cpu_set_t, 8> allowed{};  // 8192 processors, the most that Linux supports
  if (::sched_getaffinity(0, sizeof allowed, allowed.data()) != 0) return 1;
  return static_cast<std::uint64_t>(CPU_COUNT_S(sizeof allowed, allowed.data()));
}

}  // namespace

ControlGroupLimits control_group_limits(const Path& root) {
  ControlGroupLimits limits;
  const Path mounts = root / "sys/fs/cgroup";
  const std::string groups = read_file(root / "proc/self/cgroup").value_or("");
  for (const std::string_view line : split(groups, '\n')) {
    const auto parts = split(line, ':');  // "0::/system.slice/x.service", "5:cpu,cpuacct:/x.slice:cri-containerd:…"
    if (parts.size() < 3) continue;
    const Path group(line.substr(parts[0].size() + parts[1].size() + 2));
    if (parts[1].empty()) {
      for (const Path& at : folders_of_group(mounts, group)) {
        lower_limit(limits.memory, limit_in(at / "memory.max"));
        lower_limit(limits.processors, processors_of_quota(limit_in(at / "cpu.max"), limit_in(at / "cpu.max", 1)));
      }
    }
    for (const std::string_view controller : split(parts[1], ',')) {
      if (controller != "memory" && controller != "cpu") continue;
      for (const Path& at : folders_of_group(mounts / controller, group)) {
        lower_limit(limits.memory, limit_in(at / "memory.limit_in_bytes"));
        lower_limit(limits.processors,
                    processors_of_quota(limit_in(at / "cpu.cfs_quota_us"), limit_in(at / "cpu.cfs_period_us")));
      }
    }
  }
  return limits;
}

std::uint64_t memory_size() {
  const std::uint64_t of_machine =
      static_cast<std::uint64_t>(::sysconf(_SC_PHYS_PAGES)) * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
  return std::min(of_machine, control_group_limits().memory.value_or(of_machine));
}

// A pod without a CPU limit sees all processors of a large machine, and each I/O thread has its own view and sockets.
unsigned parallel_threads(const Resources& available) {
  constexpr std::uint64_t kMax = 64, kMemoryOfAThread = 64u << 20, kFilesOfAThread = 64;
  const std::uint64_t threads =
      std::min({available.processors, available.memory / kMemoryOfAThread, available.open_files / kFilesOfAThread});
  return static_cast<unsigned>(std::clamp<std::uint64_t>(threads, 1, kMax));
}

unsigned parallel_threads() {
  static const unsigned threads = [] {
    Limit processors = processors_by_affinity();
    lower_limit(processors, control_group_limits().processors);
    rlimit files{.rlim_cur = 0, .rlim_max = RLIM_INFINITY};
    ::getrlimit(RLIMIT_NOFILE, &files);
    return parallel_threads({.processors = *processors, .memory = memory_size(), .open_files = files.rlim_max});
  }();
  return threads;
}

std::size_t cache_size(std::size_t wanted) {
  constexpr std::uint64_t kPart = 32;  // share of all memory for one type of cache
  static const std::uint64_t max = memory_size() / kPart / parallel_threads();
  return static_cast<std::size_t>(std::min<std::uint64_t>(wanted, max));
}

}  // namespace cc
