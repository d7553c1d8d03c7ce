#include "agent/agent.h"

#include <system_error>

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

#include "agent/apply_status_tracker.h"
#include "agent/config_watcher.h"
#include "agent/file_reconciler.h"
#include "agent/kubernetes/kubernetes_client.h"
#include "agent/kubernetes/object_reconciler.h"
#include "agent/logger.h"
#include "agent/program_monitor.h"
#include "agent/status_reporter.h"
#include "base/clock.h"

namespace cc::agent {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds kInitialRetryDelay{1'000};
constexpr milliseconds kMaxRetryDelay{60'000};
constexpr milliseconds kSignalTargetPollInterval{500};

// Exponential backoff between retries.
class RetryBackoff {
 public:
  milliseconds next() { return std::exchange(delay_, std::min(delay_ * 2, kMaxRetryDelay)); }
  void reset() { delay_ = kInitialRetryDelay; }

 private:
  milliseconds delay_ = kInitialRetryDelay;
};

// Manages all of the agent's outputs. `settings` and `reporter` must outlive it. With `run_once`, nothing is
// retried, or monitored after it has been applied.
class OutputManager {
 public:
  OutputManager(const AgentSettings& settings, const DiskCache& cache, StatusReporter& reporter, bool run_once)
      : settings_(settings),
        reporter_(reporter),
        once_(run_once),
        files_(settings, cache),
        objects_(settings, run_once ? milliseconds(0) : ObjectReconciler::kProbationPeriod),
        ready_(settings.ready_file.empty() || ready_file_exists(settings.ready_file)) {
    tracker_.remember_secrets(files_.last_good_configs());
  }

  // Schedules an immediate update of all outputs.
  void set_configs(ConfigSet configs) {
    configs_ = std::move(configs);
    files_backoff_.reset();
    objects_backoff_.reset();
    files_due_ = objects_due_ = steady_now();
    has_new_configs_ = true;
    for (const FileSettings& file : settings_.files)
      tracker_.mark_applying(file.path.string(), file.selectors, configs_);
    for (const KubeObjectSettings& object : settings_.objects)
      tracker_.mark_applying(object.resource.to_string(), object.all_config_selectors(), configs_);
    reporter_.report(tracker_.reports());
  }

  Result<> run_due_tasks() {
    if (files_due_ && steady_now() >= *files_due_) {
      update_files();
      files_due_.reset();
      if (!files_ok_ && !once_) files_due_ = steady_now() + files_backoff_.next();
      if (!once_) signal_targets_due_ = steady_now() + kSignalTargetPollInterval;
    }
    if (signal_targets_due_ && steady_now() >= *signal_targets_due_) {
      signal_targets_due_.reset();
      if (files_.poll_signaled_processes()) signal_targets_due_ = steady_now() + kSignalTargetPollInterval;
      settle_files();
    }
    if (objects_due_ && steady_now() >= *objects_due_) update_objects();
    if (has_usable_files_ && objects_state_.all_written && !ready_) {
      TRYV(write_file(settings_.ready_file, ""));
      ready_ = true;
      log.info("ready", {{"revision", configs_.position.revision}});
    }
    return {};
  }

  milliseconds time_until_due() const { return time_until_first({files_due_, signal_targets_due_, objects_due_}); }
  bool is_rolling_out() const { return objects_state_.requeue_at.has_value(); }
  bool is_applied() const {
    return files_ok_ && objects_state_.all_written &&
           std::ranges::all_of(settings_.objects, [&](const KubeObjectSettings& object) {
             return is_success(objects_.object_status(object.resource).state);
           });
  }

 private:
  void update_files() {
    files_ok_ = files_.sync_files(configs_);
    has_usable_files_ = has_usable_files_ || files_ok_ || files_.create_from_last_good(configs_);
    // A program that waits for the ready file cannot be notified, and reads the files at its start.
    if (!ready_) files_.cancel_pending_hooks();
    report_files();  // a refusal does not wait for the commands of other files
    files_ok_ &= files_.run_pending_hooks();
    settle_files();
  }

  void settle_files() {
    report_files();  // a refusal does not wait for the program to go back either
    files_.end_trials(configs_, /*waits_for_signaled_processes=*/!once_);
    report_files();
  }

  void report_files() {
    for (const FileSettings& file : settings_.files)
      tracker_.set_status(file.path.string(), file.selectors, configs_, files_.file_status(file));
    reporter_.report(tracker_.reports());
  }

  void update_objects() {
    objects_due_.reset();
    if (settings_.objects.empty()) return;
    objects_state_ = objects_.reconcile(configs_, std::exchange(has_new_configs_, false));
    for (const KubeObjectSettings& object : settings_.objects)
      tracker_.set_status(object.resource.to_string(), object.all_config_selectors(), configs_,
                          objects_.object_status(object.resource));
    reporter_.report(tracker_.reports());
    if (objects_state_.all_written) objects_backoff_.reset();
    const milliseconds resync = settings_.resync_interval;
    const milliseconds delay = objects_state_.all_written ? resync : std::min(resync, objects_backoff_.next());
    objects_due_ = std::min(steady_now() + delay, objects_state_.requeue_at.value_or(SteadyTime::max()));
  }

  const AgentSettings& settings_;
  StatusReporter& reporter_;
  const bool once_;
  FileReconciler files_;
  ObjectReconciler objects_;
  bool ready_;
  ConfigSet configs_;
  ApplyStatusTracker tracker_;
  bool files_ok_ = false, has_new_configs_ = false;
  bool has_usable_files_ = false;  // All files have had the published or the last good content.
  ObjectReconciler::ReconcileResult objects_state_;
  RetryBackoff files_backoff_, objects_backoff_;
  std::optional<SteadyTime> files_due_, signal_targets_due_, objects_due_;
};

}  // namespace

bool ready_file_exists(const Path& ready_file) {
  std::error_code error;
  return std::filesystem::exists(ready_file, error);
}

Result<bool> run_agent(const AgentSettings& settings, ServerPool& servers, const DiskCache& cache, bool run_once,
                       int stop_fd, const std::function<bool()>& is_exiting) {
  if (!settings.objects.empty()) TRYV(KubernetesClient::in_cluster());
  const std::vector<std::string> selectors = settings.all_config_selectors();
  const auto load = [&](milliseconds timeout) -> Result<InitialConfigs> {
    TRY(InitialConfigs loaded, load_initial_configs(servers, selectors, cache, timeout, stop_fd));
    TRYV(check_secrets_are_present(loaded.configs));
    return loaded;
  };
  auto initial = load(settings.start_timeout);
  while (!initial && !run_once && is_retryable(initial.error()) && !is_readable(stop_fd)) {
    log.error("no server responds; files are not updated", {{"reason", initial.error()}});
    wait_readable({stop_fd}, servers.retry_after());
    initial = load(kMaxRetryDelay);
  }
  if (!initial) {
    if (is_readable(stop_fd)) return true;
    return fail(std::move(initial).error());
  }
  StatusReporter reporter(servers.options());
  ProgramMonitor monitor(run_once ? ProbeUrls{} : settings.probe_urls, reporter);
  OutputManager outputs(settings, cache, reporter, run_once);
  outputs.set_configs(initial->configs);
  if (run_once) {
    TRYV(outputs.run_due_tasks());
    while (outputs.is_rolling_out()) {
      wait_readable({stop_fd}, outputs.time_until_due());
      if (is_readable(stop_fd)) break;
      TRYV(outputs.run_due_tasks());
    }
    if (initial->is_from_disk_cache) reporter.report({});  // do not wait for a server again
    if (outputs.is_applied()) monitor.say_goodbye();
    return outputs.is_applied();
  }
  // The watcher keeps long-polling while a check or command runs, so that this instance is not considered lost.
  ConfigWatcher watcher(servers, reporter, selectors, *std::move(initial));
  do {
    if (auto latest = watcher.take_update()) {
      if (const auto complete = check_secrets_are_present(*latest)) {
        outputs.set_configs(*std::move(latest));
      } else {
        log.warn("cannot read the new configs; keeping the current ones", {{"reason", complete.error()}});
      }
    }
    TRYV(outputs.run_due_tasks());
    wait_readable({stop_fd, watcher.update_event_fd()}, outputs.time_until_due());
  } while (!is_readable(stop_fd));
  if (is_exiting()) monitor.say_goodbye();
  return true;
}

}  // namespace cc::agent
