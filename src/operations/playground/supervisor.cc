#include "operations/playground/supervisor.h"

#include <signal.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/text/text.h"
#include "operations/playground/errors.h"
#include "operations/playground/process.h"
#include "operations/playground/readiness_probe.h"

namespace cc::playground {
namespace {

using namespace std::chrono_literals;

constexpr auto kQuickExitThreshold = 10s;     // an exit within this time counts as quick
constexpr auto kInitialRestartDelay = 500ms;  // before a restart; doubled after each quick exit
constexpr auto kMaxRestartDelay = 10s;
constexpr auto kStopGracePeriod = 20s;  // for a normal exit after the stop signal
constexpr std::size_t kLogTailBytes = 4096;
constexpr std::size_t kMaxLineBytes = 200;

std::chrono::milliseconds restart_delay(unsigned quick_exit_count) {
  return std::min<std::chrono::milliseconds>(kMaxRestartDelay,
                                             kInitialRestartDelay * (1U << std::min(quick_exit_count, 6U)));
}

}  // namespace

std::string_view to_string(ComponentState state) noexcept {
  switch (state) {
    case ComponentState::waiting:
      return "waiting";
    case ComponentState::starting:
      return "starting";
    case ComponentState::ready:
      return "ready";
    case ComponentState::exited:
      return "died";
    case ComponentState::stopping:
      return "stopping";
    case ComponentState::stopped:
      return "stopped";
  }
  return "";
}

std::string last_nonblank_line(std::string_view log) {
  if (log.size() > kLogTailBytes) log.remove_prefix(log.size() - kLogTailBytes);
  std::string_view last;
  for (const std::string_view line : split(log, '\n'))
    if (!trim(line).empty()) last = trim(line);
  return escape_unprintable(last, kMaxLineBytes);
}

Supervisor::Supervisor(const Clock& clock, Path log_dir, Components components)
    : clock_(clock),
      log_dir_(std::move(log_dir)),
      components_(std::move(components)),
      statuses_(components_.size(), ComponentStatus{.state_changed_at = clock.now()}),
      restart_states_(components_.size()) {
  become_subreaper();
}

Supervisor::~Supervisor() {
  for (ComponentStatus& status : statuses_)
    if (status.pid != 0) kill_process_group(std::exchange(status.pid, 0));
  kill_unmanaged_children();
}

void Supervisor::kill_unmanaged_children() const {
  std::vector<pid_t> managed_pids;
  for (const ComponentStatus& status : statuses_)
    if (status.pid != 0) managed_pids.push_back(status.pid);
  kill_orphans(managed_pids);
}

Path Supervisor::log_path(const Component& component) const {
  return log_dir_ / (component.name + ".log");
}

void Supervisor::request_stop() {
  stopping_ = true;
}

bool Supervisor::all_ready() const {
  return std::ranges::all_of(statuses_,
                             [](const ComponentStatus& status) { return status.state == ComponentState::ready; });
}

bool Supervisor::all_stopped() const {
  return std::ranges::all_of(statuses_,
                             [](const ComponentStatus& status) { return status.state == ComponentState::stopped; });
}

void Supervisor::tick() {
  for (std::size_t index = 0; index < components_.size(); ++index)
    stopping_ ? advance_shutdown(index) : advance_startup(index);
}

void Supervisor::set_state(std::size_t index, ComponentState state) {
  statuses_[index].state = state;
  statuses_[index].state_changed_at = clock_.now();
}

bool Supervisor::dependencies_ready(std::size_t index) const {
  return std::ranges::all_of(components_[index].depends_on, [&](const std::string& name) {
    const auto found = std::ranges::find(components_, name, &Component::name);
    return found != components_.end() &&
           statuses_[static_cast<std::size_t>(found - components_.begin())].state == ComponentState::ready;
  });
}

bool Supervisor::has_running_dependents(std::size_t index) const {
  for (std::size_t other = 0; other < components_.size(); ++other) {
    const auto& needs = components_[other].depends_on;
    if (statuses_[other].pid != 0 && std::ranges::find(needs, components_[index].name) != needs.end()) return true;
  }
  return false;
}

bool Supervisor::reap_if_exited(std::size_t index) {
  ComponentStatus& status = statuses_[index];
  const auto exit_info = try_reap_process(status.pid);
  if (!exit_info) return false;
  status.pid = 0;
  kill_unmanaged_children();
  if (!stopping_) record_exit(index, *exit_info);
  return true;
}

void Supervisor::record_exit(std::size_t index, const ProcessExit& exit_info) {
  RestartState& restart = restart_states_[index];
  restart.quick_exit_count = clock_.now() - restart.started_at < kQuickExitThreshold ? restart.quick_exit_count + 1 : 0;
  restart.restart_at = clock_.now() + restart_delay(restart.quick_exit_count);
  // Only the log since the last start. A killed process has not logged a reason.
  const std::string log = read_file(log_path(components_[index])).value_or("");
  const std::string last_log_line =
      exit_info.self_terminated
          ? last_nonblank_line(std::string_view(log).substr(std::min(log.size(), restart.log_offset)))
          : "";
  statuses_[index].exit_reason =
      last_log_line.empty()
          ? exit_info.description
          : MessageArg(errors::ProcessExitWithLog{.how = exit_info.description, .line = last_log_line});
  set_state(index, ComponentState::exited);
}

void Supervisor::start_component(std::size_t index) {
  ComponentStatus& status = statuses_[index];
  const bool is_restart = status.state == ComponentState::exited;
  restart_states_[index].started_at = clock_.now();
  restart_states_[index].log_offset = read_file(log_path(components_[index])).value_or("").size();
  const Component& component = components_[index];
  const auto pid = spawn_process(component, log_path(component));
  if (!pid) {
    record_exit(index, {.description = pid.error()});
    return;
  }
  status.pid = *pid;
  if (is_restart) ++status.restart_count;
  set_state(index, ComponentState::starting);
}

void Supervisor::advance_startup(std::size_t index) {
  ComponentStatus& status = statuses_[index];
  if (status.pid != 0 && reap_if_exited(index)) return;
  switch (status.state) {
    case ComponentState::waiting:
      if (dependencies_ready(index)) start_component(index);
      return;
    case ComponentState::starting:
      if (!is_ready(components_[index].readiness_probe, status.pid)) return;
      status.exit_reason.reset();
      return set_state(index, ComponentState::ready);
    case ComponentState::exited:
      if (clock_.now() >= restart_states_[index].restart_at) start_component(index);
      return;
    case ComponentState::ready:
    case ComponentState::stopping:
    case ComponentState::stopped:
      return;
  }
}

void Supervisor::advance_shutdown(std::size_t index) {
  ComponentStatus& status = statuses_[index];
  if (status.state == ComponentState::stopped) return;
  if (status.pid == 0 || reap_if_exited(index)) return set_state(index, ComponentState::stopped);
  if (status.state != ComponentState::stopping) {
    if (has_running_dependents(index)) return;
    // Only to the main process: PostgreSQL stops its own child processes.
    ::kill(status.pid, components_[index].stop_signal);
    return set_state(index, ComponentState::stopping);
  }
  if (clock_.now() - status.state_changed_at > kStopGracePeriod) {
    kill_process_group(std::exchange(status.pid, 0));
    kill_unmanaged_children();
    set_state(index, ComponentState::stopped);
  }
}

}  // namespace cc::playground
