// Detects the CPU, memory and file limits of this process, and derives defaults from them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "base/system/file.h"

namespace cc {

// The tightest limits among this process's cgroups (container, systemd service) and their ancestors, if any.
struct CgroupLimits {
  std::optional<std::uint64_t> memory_bytes;
  std::optional<std::uint64_t> cpu_count;  // The CPU quota, rounded up to whole CPUs.
};
// Supports cgroup v1 and v2. `root` is the directory that contains proc/ and sys/.
CgroupLimits read_cgroup_limits(const Path& root = "/");

// Returns the physical memory or the cgroup's memory limit, whichever is lower.
std::uint64_t memory_limit_bytes();

struct ResourceLimits {
  std::uint64_t cpu_count = 1, memory_bytes = 0, max_open_files = 0;
};
// Returns one thread per CPU, reduced so that each has 64 MiB and 64 file descriptors, and clamped to [1, 64].
unsigned default_thread_count(const ResourceLimits& limits);
// Uses this process's CPU affinity, cgroup limits and hard limit on open files, as of the first call.
unsigned default_thread_count();

// Returns the capacity for a cache that exists once per I/O thread: `desired_bytes`, capped so that
// default_thread_count() such caches use at most 1/32 of the memory limit.
std::size_t clamp_per_thread_cache_bytes(std::size_t desired_bytes);

}  // namespace cc
