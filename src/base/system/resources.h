// How much of the machine this process may use.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "base/system/file.h"

namespace cc {

// The lowest limits of the control groups of this process (container, systemd service) and of their parents.
struct CgroupLimits {
  std::optional<std::uint64_t> memory_bytes;  // bytes
  std::optional<std::uint64_t> cpu_count;     // the CPU quota, rounded up
};
// Reads cgroup v1 and v2. `root`: the directory that contains proc and sys.
CgroupLimits read_cgroup_limits(const Path& root = "/");

// Bytes that this process may use: the machine's memory, or the lower limit of its control group.
std::uint64_t memory_limit_bytes();

struct ResourceLimits {
  std::uint64_t cpu_count = 1, memory_bytes = 0, max_open_files = 0;
};
// How many threads should work in parallel: one for each processor, but only as many as memory and files allow. 1
// to 64.
unsigned default_thread_count(const ResourceLimits& available);
// The same for this process, by its CPU affinity, its control groups and its hard limit of open files.
unsigned default_thread_count();

// The size of a cache that each I/O thread has: `desired_bytes` bytes, or less on machines with little memory per
// processor.
std::size_t per_thread_cache_bytes(std::size_t desired_bytes);

}  // namespace cc
