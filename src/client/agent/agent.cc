#include "client/agent/agent.h"

#include <system_error>

#include <algorithm>
#include <chrono>
#include <utility>

#include "client/agent/config_watcher.h"
#include "client/agent/kubernetes/api.h"
#include "client/agent/kubernetes/managed_objects.h"
#include "client/agent/logger.h"
#include "client/agent/managed_files.h"

namespace cc::agent {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds kFirstRetry{1'000};
constexpr milliseconds kLastRetry{60'000};
constexpr milliseconds kNoTimeout{-1};

// All that the agent writes. The settings must outlive this.
class Outputs {
 public:
  Outputs(const AgentSettings& settings, Path marks)
      : settings_(settings),
        files_(settings, std::move(marks)),
        objects_(settings),
        ready_(settings.ready_file.empty() || is_ready(settings.ready_file)) {}

  // `changed`: the configs differ from those of the last call. Returns false if something must be retried.
  Result<bool> update(const Configs& configs, bool changed) {
    if (changed || !files_good_) {
      files_good_ = files_.update(configs);
      // A program that waits for the ready file cannot be notified, and reads the files at its start.
      if (!ready_) files_.cancel_pending_commands();
      files_good_ &= files_.run_pending_commands();
    }
    const bool good = objects_.update(configs, changed) && files_good_;
    if (good && !ready_) {
      TRYV(write_file(settings_.ready_file, ""));
      ready_ = true;
      log.info("ready", {{"revision", configs.position.revision}});
    }
    return good;
  }

 private:
  const AgentSettings& settings_;
  ManagedFiles files_;
  ManagedObjects objects_;
  bool ready_;
  bool files_good_ = false;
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
  Outputs outputs(settings, copy.folder());
  Configs configs = first->configs;
  TRY(bool good, outputs.update(configs, true));
  if (once) return good;

  ConfigWatcher follower(servers, names, copy, *std::move(first));
  const bool resyncs = !settings.objects.empty();
  const milliseconds when_good = resyncs ? settings.resync_interval : kNoTimeout;
  const milliseconds last_retry = resyncs ? std::min(settings.resync_interval, kLastRetry) : kLastRetry;
  milliseconds retry = kFirstRetry;
  while (!is_readable(stop)) {
    wait_readable({stop, follower.readable_when_changed()}, good ? when_good : std::min(retry, last_retry));
    if (is_readable(stop)) break;
    auto newest = follower.take();
    const bool changed = newest.has_value();
    if (changed) configs = *std::move(newest);
    retry = changed || good ? kFirstRetry : std::min(retry * 2, kLastRetry);
    TRY(good, outputs.update(configs, changed));
  }
  return true;
}

}  // namespace cc::agent
