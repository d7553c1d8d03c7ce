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
  pid_t pid = 0;                          // 0: not running
  unsigned restart_count = 0;             // since the start of the playground
  SteadyTime state_changed_at{};          // when it entered this state
  std::optional<ErrorValue> exit_reason;  // after an exit: the exit status, and the last line of its log
};

// Not thread-safe: all calls, including the destructor, must come from the thread that created it. If that thread ends,
// the processes end as well.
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
  // After this call, tick() stops the components: each when no running component needs it. A component that does not
  // exit in time is killed.
  void request_stop();

  bool all_ready() const;
  bool all_stopped() const;
  const Components& components() const { return components_; }
  const std::vector<ComponentStatus>& statuses() const { return statuses_; }  // for each component, in the same order
  Path log_path(const Component& component) const;

 private:
  // The restarts of a component.
  struct RestartState {
    SteadyTime started_at{}, restart_at{};
    unsigned quick_exit_count = 0;  // without a longer run between them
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

// The last line of a log that is not blank; empty: there is none.
std::string last_nonblank_line(std::string_view log);

}  // namespace cc::playground
