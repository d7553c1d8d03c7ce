// Starts and ends processes of a playground.
#pragma once

#include <sys/types.h>

#include <optional>
#include <string>
#include <vector>

#include "operations/playground/component.h"

namespace cc::playground {

// Starts a process in its own process group, and appends its output to `log`. The process gets its stop signal when the
// calling thread ends, so that thread must live as long as the playground. If the program cannot be run, the process
// exits with 127 and the log contains the reason.
Result<pid_t> start(const Component& component, const Path& log);

struct ProcessExit {
  ErrorValue how;         // "exit status 1", "signal 9 (Killed)"
  bool by_itself = true;  // false: ended by a signal of another process
};
// Returns how the process exited, or nullopt while it runs. Kills the remaining processes of its group.
std::optional<ProcessExit> ended(pid_t process);

// Kills the process and its group, and waits for it.
void kill_now(pid_t process);

// From now on this process becomes the parent of orphaned processes. PostgreSQL's processes have their own sessions;
// one that is left prevents the next server from opening its data.
void adopt_orphans();
// Kills the children of this process that are not `ours`, and waits for them.
void kill_orphans(const std::vector<pid_t>& ours);

}  // namespace cc::playground
