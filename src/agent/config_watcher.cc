#include "agent/config_watcher.h"

#include <poll.h>
#include <sys/eventfd.h>

#include <algorithm>
#include <random>
#include <utility>

#include "agent/copy_key.h"
#include "agent/errors.h"
#include "agent/logger.h"
#include "api_client/errors.h"
#include "base/async/backoff.h"
#include "base/async/interruptible_sleep.h"
#include "base/mutex.h"
#include "base/system/thread_name.h"

namespace cc::agent {
namespace {

// All configs are read again after this time: permissions may have changed.
constexpr std::chrono::minutes kFullResyncInterval{10};
constexpr std::chrono::milliseconds kInitialConnectDelay{100}, kMaxConnectDelay{2'000};

std::string first_line(const Error& error) {
  return error.message.substr(0, error.message.find('\n'));
}

}  // namespace

void wait_readable(std::vector<int> fds, std::chrono::milliseconds timeout) {
  std::vector<pollfd> polled;
  polled.reserve(fds.size());
  for (const int fd : fds)
    polled.push_back({.fd = fd, .events = POLLIN, .revents = 0});
  ::poll(polled.data(), polled.size(), static_cast<int>(timeout.count()));
}

bool is_readable(int fd) {
  pollfd polled{.fd = fd, .events = POLLIN, .revents = 0};
  return ::poll(&polled, 1, 0) > 0;
}

std::chrono::milliseconds time_until_first(std::initializer_list<std::optional<SteadyTime>> times) {
  SteadyTime first = SteadyTime::max();
  for (const std::optional<SteadyTime>& time : times)
    first = std::min(first, time.value_or(first));
  if (first == SteadyTime::max()) return std::chrono::milliseconds(-1);
  return std::max(std::chrono::milliseconds(0), std::chrono::ceil<std::chrono::milliseconds>(first - steady_now()));
}

Result<InitialConfigs> load_initial_configs(ServerPool& servers, const std::vector<std::string>& selectors,
                                            const DiskCache& cache, std::chrono::milliseconds start_timeout,
                                            int stop_fd) {
  const SteadyTime deadline = steady_now() + start_timeout;
  std::minstd_rand random{std::random_device()()};
  auto cached = cache.load();
  const ConfigSet known = cached.value_or(ConfigSet{});
  for (auto delay = kInitialConnectDelay;; delay = std::min(delay * 2, kMaxConnectDelay)) {
    auto configs = fetch_configs(servers, selectors, known);
    if (configs) return InitialConfigs{.configs = *std::move(configs)};
    if (!is_retryable(configs.error())) return fail(std::move(configs).error());
    if (steady_now() + servers.retry_after() < deadline) {
      // A random time between half and all of `delay`, so that many instances do not reconnect at the same time.
      wait_readable({stop_fd}, servers.retry_after() + delay / 2 + delay / 2 * random() / decltype(random)::max());
      if (stop_fd < 0 || !is_readable(stop_fd)) continue;
      return fail(errors::AgentStoppedEarly{});
    }
    if (!cached) {
      // A proxy's error response can be an entire page.
      const Error& error = configs.error();
      const MessageArg cause = error.message.contains('\n') ? MessageArg(first_line(error)) : MessageArg(error);
      return fail(error.code, errors::AgentWithoutConfigs{.cause = cause, .copy = cached.error()});
    }
    log.warn(configs.error().is<errors::ServerOlderThanClient>()
                 ? "no server is current; using the last copy of the configs"
                 : "no server responds; using the last copy of the configs",
             {{"revision", cached->position.revision},
              {"copies", cache.directory().string()},
              {"reason", first_line(configs.error())}});
    return InitialConfigs{.configs = *std::move(cached), .is_from_disk_cache = true};
  }
}

ConfigWatcher::ConfigWatcher(ServerPool& servers, StatusReporter& reporter, std::vector<std::string> selectors,
                             InitialConfigs initial)
    : servers_(servers),
      reporter_(reporter),
      selectors_(std::move(selectors)),
      update_event_fd_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)),
      thread_([this, configs = std::move(initial.configs),
               from_disk = initial.is_from_disk_cache](const std::stop_token& stop) {
        servers_.set_disconnect_callback([this] { reporter_.resend_all(); });
        run(stop, configs, from_disk);
        servers_.set_disconnect_callback({});
      }) {}

ConfigWatcher::~ConfigWatcher() {
  thread_.request_stop();
  servers_.interrupt();
}

std::optional<ConfigSet> ConfigWatcher::take_update() {
  eventfd_t count = 0;
  const MutexLock lock(mutex_);
  ::eventfd_read(update_event_fd(), &count);
  return std::exchange(latest_, std::nullopt);
}

void ConfigWatcher::publish_update(const ConfigSet& configs) {
  const MutexLock lock(mutex_);
  latest_ = configs;
  ::eventfd_write(update_event_fd(), 1);
}

void ConfigWatcher::run(const std::stop_token& stop, ConfigSet configs, bool from_disk) {
  set_thread_name("cc-watch");
  Backoff backoff;
  SteadyTime resynced_at = steady_now();
  std::string credential = servers_.options().token_source().value_or("");
  std::string last_rejection;  // the last permanent error that was logged
  for (bool failing = from_disk; !stop.stop_requested();) {
    if (failing) {
      interruptible_sleep(servers_.retry_after(), stop);
      backoff.sleep(stop);
    }
    const bool full_resync = from_disk || steady_now() >= resynced_at + kFullResyncInterval;
    auto next =
        full_resync ? fetch_configs(servers_, selectors_, configs) : wait_for_change(servers_, selectors_, configs);
    if (stop.stop_requested()) return;
    if (!next) {
      const std::string reason = first_line(next.error());
      const bool is_new_rejection = !is_retryable(next.error()) && std::exchange(last_rejection, reason) != reason;
      if (!std::exchange(failing, true) || is_new_rejection)
        log.warn("cannot check for changes of the configs; keeping the current ones", {{"reason", reason}});
      continue;
    }
    if (std::exchange(failing, false)) log.info("connected to a server again", {{"revision", next->position.revision}});
    if (full_resync) resynced_at = steady_now();
    from_disk = false;
    last_rejection.clear();
    backoff.reset();
    // The copy on disk must be encrypted again with a new access key.
    const std::string earlier = std::exchange(credential, servers_.options().token_source().value_or(""));
    const bool changed = (is_access_key(credential) && credential != earlier) ||
                         next->by_address != configs.by_address ||
                         next->position.timeline != configs.position.timeline ||
                         next->is_timeline_confirmed != configs.is_timeline_confirmed;
    configs = *std::move(next);
    if (changed) {
      publish_update(configs);
    } else {
      // Behind a load balancer, the end of a long poll is the only sign that a node has stopped.
      reporter_.resend_all();
    }
  }
}

}  // namespace cc::agent
