// Starts and ends processes of a playground.
#pragma once

#include <sys/types.h>

#include <optional>
#include <string>
#include <vector>

#include "operations/playground/component.h"

namespace cc::playground {

// Starts a process in its own process group, and appends its output to `log_path`. The process gets its stop signal
// when the calling thread ends, so that thread must live as long as the playground. If the program cannot be run, the
// process exits with 127 and the log contains the reason.
Result<pid_t> spawn_process(const Component& component, const Path& log_path);

struct ProcessExit {
  MessageArg description;       // "exit status 1", "signal 9 (Killed)"
  bool self_terminated = true;  // false: ended by a signal of another process
};
// Returns how the process exited, or nullopt while it runs. Kills the remaining processes of its group.
std::optional<ProcessExit> try_reap_process(pid_t pid);

// Kills the process and its group, and waits for it.
void kill_process_group(pid_t pid);

// From now on this process becomes the parent of orphaned processes. PostgreSQL's processes have their own sessions;
// one that is left prevents the next server from opening its data.
void become_subreaper();
// Kills the children of this process that are not `managed_pids`, and waits for them.
void kill_orphans(const std::vector<pid_t>& managed_pids);

}  // namespace cc::playground
