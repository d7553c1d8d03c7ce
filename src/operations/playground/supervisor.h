// Starts components in the order of their dependencies, restarts them when they exit, and stops them in reverse order.
#pragma once

#include <sys/types.h>

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "operations/playground/component.h"

namespace cc::playground {

struct ProcessExit;  // operations/playground/process.h

enum class ComponentState { waiting, starting, ready, exited, stopping, stopped };
std::string_view to_string(ComponentState state) noexcept;

struct ComponentStatus {
  ComponentState state = ComponentState::waiting;
  pid_t pid = 0;                          // Zero if not running.
  unsigned restart_count = 0;             // since the start of the playground
  SteadyTime state_changed_at{};          // when it entered this state
  std::optional<MessageArg> exit_reason;  // after an exit: the exit status, and the last line of its log
};

// Not thread-safe: all calls, including the destructor, must come from the thread that created it. If that thread
// exits, so do the processes. Makes this process a subreaper and kills child processes that it does not manage.
class Supervisor {
 public:
  // Writes the log of each process to NAME.log in `log_dir`. `clock` must outlive this.
  Supervisor(const Clock& clock, Path log_dir, Components components);
  ~Supervisor();  // kills the remaining processes
  Supervisor(const Supervisor&) = delete;
  Supervisor& operator=(const Supervisor&) = delete;

  // Starts components whose dependencies are ready, and checks which have exited or become ready. Call it about ten
  // times a second; blocks while readiness is checked.
  void tick();
  // Makes later calls to tick() stop each component once no running component depends on it. A component that does not
  // exit within 20 seconds is killed.
  void request_stop();

  bool all_ready() const;
  bool all_stopped() const;
  const Components& components() const { return components_; }
  const std::vector<ComponentStatus>& statuses() const { return statuses_; }  // Parallel to components().
  Path log_path(const Component& component) const;

 private:
  struct RestartState {
    SteadyTime started_at{}, restart_at{};
    unsigned quick_exit_count = 0;  // Consecutive quick exits, which determine the backoff.
    std::size_t log_offset = 0;     // position in its log where the current run begins
  };

  void set_state(std::size_t index, ComponentState state);
  void start_component(std::size_t index);
  void record_exit(std::size_t index, const ProcessExit& exit_info);
  void advance_startup(std::size_t index);
  void advance_shutdown(std::size_t index);
  bool dependencies_ready(std::size_t index) const;
  bool has_running_dependents(std::size_t index) const;
  bool reap_if_exited(std::size_t index);
  void kill_unmanaged_children() const;

  const Clock& clock_;
  const Path log_dir_;
  const Components components_;
  std::vector<ComponentStatus> statuses_;
  std::vector<RestartState> restart_states_;
  bool stopping_ = false;
};

// Returns the line trimmed, escaped and truncated for display, or "" if there is none.
std::string last_nonblank_line(std::string_view log);

}  // namespace cc::playground
