#include "client/agent/agent.h"

#include <system_error>

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

#include "base/clock.h"
#include "client/agent/config_watcher.h"
#include "client/agent/kubernetes/api.h"
#include "client/agent/kubernetes/managed_objects.h"
#include "client/agent/logger.h"
#include "client/agent/managed_files.h"
#include "client/agent/outcomes.h"
#include "client/agent/reporter.h"

namespace cc::agent {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds kFirstRetry{1'000};
constexpr milliseconds kLastRetry{60'000};
constexpr milliseconds kNoTimeout{-1};
constexpr milliseconds kReceiverPoll{500};

// The pauses between the attempts at work that fails.
class RetryPause {
 public:
  milliseconds next() { return std::exchange(pause_, std::min(pause_ * 2, kLastRetry)); }
  void reset() { pause_ = kFirstRetry; }

 private:
  milliseconds pause_ = kFirstRetry;
};

// All that the agent writes. The settings and the reporter must outlive this. `once`: nothing is retried, and nothing
// is watched after it was applied.
class Outputs {
 public:
  Outputs(const AgentSettings& settings, Path marks, Reporter& reporter, bool once)
      : settings_(settings),
        reporter_(reporter),
        once_(once),
        files_(settings, std::move(marks)),
        objects_(settings, once ? milliseconds(0) : ManagedObjects::kSuspectFor),
        ready_(settings.ready_file.empty() || is_ready(settings.ready_file)) {}

  // Makes all work due.
  void take(Configs configs) {
    configs_ = std::move(configs);
    files_retry_.reset();
    objects_retry_.reset();
    files_due_ = objects_due_ = mono_now();
    has_new_configs_ = true;
    for (const FileSettings& file : settings_.files)
      outcomes_.note_change(file.path.string(), file.configs, configs_);
    for (const ObjectSettings& object : settings_.objects)
      outcomes_.note_change(object.resource.text(), object.all_configs(), configs_);
    reporter_.report(outcomes_.reports());
  }

  // Does the work that is due.
  Result<> work() {
    if (files_due_ && mono_now() >= *files_due_) {
      update_files();
      files_due_.reset();
      if (!files_good_ && !once_) files_due_ = mono_now() + files_retry_.next();
      if (!once_) receivers_due_ = mono_now() + kReceiverPoll;
    }
    if (receivers_due_ && mono_now() >= *receivers_due_) {
      receivers_due_.reset();
      if (files_.watch_receivers()) receivers_due_ = mono_now() + kReceiverPoll;
      report_files();
    }
    if (objects_due_ && mono_now() >= *objects_due_) update_objects();
    if (files_good_ && objects_state_.is_written && !ready_) {
      TRYV(write_file(settings_.ready_file, ""));
      ready_ = true;
      log.info("ready", {{"revision", configs_.position.revision}});
    }
    return {};
  }

  milliseconds until_due() const {
    Mono due = Mono::max();
    for (const std::optional<Mono>& each : {files_due_, receivers_due_, objects_due_})
      due = std::min(due, each.value_or(Mono::max()));
    if (due == Mono::max()) return kNoTimeout;
    return std::max(milliseconds(0), std::chrono::ceil<milliseconds>(due - mono_now()));
  }
  bool is_rolling_out() const { return objects_state_.look_again.has_value(); }
  bool is_applied() const {
    return files_good_ && objects_state_.is_written &&
           std::ranges::all_of(settings_.objects, [&](const ObjectSettings& object) {
             return objects_.outcome_of(object.resource).state == Progress::applied;
           });
  }

 private:
  void update_files() {
    files_good_ = files_.update(configs_);
    // A program that waits for the ready file cannot be notified, and reads the files at its start.
    if (!ready_) files_.cancel_pending_commands();
    report_files();  // a refusal does not wait for the commands of other files
    files_good_ &= files_.run_pending_commands();
    report_files();
  }

  void report_files() {
    for (const FileSettings& file : settings_.files)
      outcomes_.set(file.path.string(), file.configs, configs_, files_.outcome_of(file));
    reporter_.report(outcomes_.reports());
  }

  void update_objects() {
    objects_due_.reset();
    if (settings_.objects.empty()) return;
    objects_state_ = objects_.update(configs_, std::exchange(has_new_configs_, false));
    for (const ObjectSettings& object : settings_.objects)
      outcomes_.set(object.resource.text(), object.all_configs(), configs_, objects_.outcome_of(object.resource));
    reporter_.report(outcomes_.reports());
    if (objects_state_.is_written) objects_retry_.reset();
    const milliseconds resync = settings_.resync_interval;
    const milliseconds pause = objects_state_.is_written ? resync : std::min(resync, objects_retry_.next());
    objects_due_ = std::min(mono_now() + pause, objects_state_.look_again.value_or(Mono::max()));
  }

  const AgentSettings& settings_;
  Reporter& reporter_;
  const bool once_;
  ManagedFiles files_;
  ManagedObjects objects_;
  bool ready_;
  Configs configs_;
  Outcomes outcomes_;
  bool files_good_ = false, has_new_configs_ = false;
  ManagedObjects::State objects_state_;
  RetryPause files_retry_, objects_retry_;
  std::optional<Mono> files_due_, receivers_due_, objects_due_;
};

}  // namespace

bool is_ready(const Path& ready_file) {
  std::error_code error;
  return std::filesystem::exists(ready_file, error);
}

Result<bool> run_agent(const AgentSettings& settings, ServerPool& servers, const LastCopy& copy, bool once, int stop) {
  if (!settings.objects.empty()) TRYV(KubernetesApi::of_pod());
  const std::vector<std::string> names = settings.all_configs();
  auto first = first_configs(servers, names, copy, settings.start_timeout, stop);
  while (!first && !once && is_temporary(first.error()) && !is_readable(stop)) {
    log.error("no server responds; files are not updated", {{"reason", first.error()}});
    wait_readable({stop}, servers.retry_after());
    first = first_configs(servers, names, copy, kLastRetry, stop);
  }
  if (!first) {
    if (is_readable(stop)) return true;
    return fail(std::move(first).error());
  }
  if (!first->from_disk) save_or_warn(copy, first->configs);
  Reporter reporter(servers.options());
  Outputs outputs(settings, copy.folder(), reporter, once);
  outputs.take(first->configs);
  if (once) {
    TRYV(outputs.work());
    while (outputs.is_rolling_out()) {
      wait_readable({stop}, outputs.until_due());
      if (is_readable(stop)) break;
      TRYV(outputs.work());
    }
    if (first->from_disk) reporter.report({});  // do not wait for a server again
    return outputs.is_applied();
  }
  // It waits at the server also while a check or a command runs, so that this instance does not count as lost.
  ConfigWatcher follower(servers, reporter, names, copy, *std::move(first));
  do {
    if (auto newest = follower.take()) outputs.take(*std::move(newest));
    TRYV(outputs.work());
    wait_readable({stop, follower.readable_when_changed()}, outputs.until_due());
  } while (!is_readable(stop));
  return true;
}

}  // namespace cc::agent
