// How much of the machine this process may use.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "base/system/file.h"

namespace cc {

// The lowest limits of the control groups of this process (container, systemd service) and of their parents.
struct ControlGroupLimits {
  std::optional<std::uint64_t> memory;      // bytes
  std::optional<std::uint64_t> processors;  // the CPU quota, rounded up
};
// Reads cgroup v1 and v2. `root`: the folder that contains proc and sys.
ControlGroupLimits control_group_limits(const Path& root = "/");

// Bytes that this process may use: the machine's memory, or the lower limit of its control group.
std::uint64_t memory_size();

struct Resources {
  std::uint64_t processors = 1, memory = 0, open_files = 0;
};
// How many threads should work in parallel: one for each processor, but only as many as memory and files allow. 1
// to 64.
unsigned parallel_threads(const Resources& available);
// The same for this process, by its CPU affinity, its control groups and its hard limit of open files.
unsigned parallel_threads();

// The size of a cache that each I/O thread has: `wanted` bytes, or less on machines with little memory per processor.
std::size_t cache_size(std::size_t wanted);

}  // namespace cc
