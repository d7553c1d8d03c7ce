#include "client/agent/config_watcher.h"

#include <poll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <random>
#include <utility>

#include "base/async/backoff.h"
#include "base/async/interruptible_sleep.h"
#include "base/clock.h"
#include "client/agent/errors.h"
#include "client/agent/logger.h"
#include "client/errors.h"

namespace cc::agent {
namespace {

// All configs are read again after this time: permissions may have changed.
constexpr std::chrono::minutes kReadAgain{10};
constexpr std::chrono::milliseconds kFirstPause{100}, kLongestPause{2'000};

std::string first_line(const Error& error) {
  return error.message.substr(0, error.message.find('\n'));
}

}  // namespace

void wait_readable(std::vector<int> fds, std::chrono::milliseconds limit) {
  std::vector<pollfd> polled;
  polled.reserve(fds.size());
  for (const int fd : fds)
    polled.push_back({.fd = fd, .events = POLLIN, .revents = 0});
  ::poll(polled.data(), polled.size(), static_cast<int>(limit.count()));
}

bool is_readable(int fd) {
  pollfd polled{.fd = fd, .events = POLLIN, .revents = 0};
  return ::poll(&polled, 1, 0) > 0;
}

Result<FirstConfigs> first_configs(ServerPool& servers, const std::vector<std::string>& names, const LastCopy& copy,
                                   std::chrono::milliseconds start_timeout, int stop) {
  const Mono until = mono_now() + start_timeout;
  std::minstd_rand random{std::random_device()()};
  const Configs known = copy.load().value_or(Configs{});
  for (auto pause = kFirstPause;; pause = std::min(pause * 2, kLongestPause)) {
    auto configs = read_configs(servers, names, known);
    if (configs) return FirstConfigs{.configs = *std::move(configs)};
    if (!is_temporary(configs.error())) return fail(std::move(configs).error());
    if (mono_now() + servers.retry_after() < until) {
      // A random time between half and all of `pause`, so that many instances do not reconnect at the same time.
      wait_readable({stop}, servers.retry_after() + pause / 2 + pause / 2 * random() / decltype(random)::max());
      if (stop < 0 || !is_readable(stop)) continue;
      return fail(errors::AgentStoppedEarly{});
    }
    auto kept = copy.load();
    if (!kept) {
      // The answer of a proxy can be a whole page.
      const Error& error = configs.error();
      const ErrorValue cause = error.message.contains('\n') ? ErrorValue(first_line(error)) : ErrorValue(error);
      return fail(error.code, errors::AgentWithoutConfigs{.cause = cause, .copy = kept.error()});
    }
    log.warn(configs.error().is<errors::ServerOlderThanClient>()
                 ? "no server is current; using the last copy of the configs"
                 : "no server responds; using the last copy of the configs",
             {{"revision", kept->position.revision},
              {"copies", copy.folder().string()},
              {"reason", first_line(configs.error())}});
    return FirstConfigs{.configs = *std::move(kept), .from_disk = true};
  }
}

ConfigWatcher::ConfigWatcher(ServerPool& servers, Reporter& reporter, std::vector<std::string> names, LastCopy copy,
                             FirstConfigs first)
    : servers_(servers),
      reporter_(reporter),
      names_(std::move(names)),
      copy_(std::move(copy)),
      changed_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)),
      thread_([this, configs = std::move(first.configs), from_disk = first.from_disk](const std::stop_token& stop) {
        servers_.on_disconnect([this] { reporter_.repeat(); });
        run(stop, configs, from_disk);
        servers_.on_disconnect({});
      }) {}

ConfigWatcher::~ConfigWatcher() {
  thread_.request_stop();
  servers_.interrupt();
  thread_.join();
  ::close(changed_);
}

std::optional<Configs> ConfigWatcher::take() {
  std::uint64_t count = 0;
  const std::scoped_lock lock(mutex_);
  if (::read(changed_, &count, sizeof count) < 0) count = 0;  // it was not readable
  return std::exchange(newest_, std::nullopt);
}

void ConfigWatcher::tell(const Configs& configs) {
  save_or_warn(copy_, configs);
  const std::scoped_lock lock(mutex_);
  newest_ = configs;
  const std::uint64_t one = 1;
  if (::write(changed_, &one, sizeof one) < 0) return;  // it is already readable
}

void ConfigWatcher::run(const std::stop_token& stop, Configs configs, bool from_disk) {
  Backoff backoff;
  Mono read = mono_now();
  std::string refusal;  // the last permanent error that was logged
  for (bool failing = from_disk; !stop.stop_requested();) {
    if (failing) {
      interruptible_sleep(servers_.retry_after(), stop);
      backoff.wait(stop);
    }
    const bool reads_all = from_disk || mono_now() >= read + kReadAgain;
    auto next = reads_all ? read_configs(servers_, names_, configs) : await_change(servers_, names_, configs);
    if (stop.stop_requested()) return;
    if (!next) {
      const std::string reason = first_line(next.error());
      const bool is_new_refusal = !is_temporary(next.error()) && std::exchange(refusal, reason) != reason;
      if (!std::exchange(failing, true) || is_new_refusal)
        log.warn("cannot check for changes of the configs; keeping the current ones", {{"reason", reason}});
      continue;
    }
    if (std::exchange(failing, false)) log.info("connected to a server again", {{"revision", next->position.revision}});
    if (reads_all) read = mono_now();
    from_disk = false;
    refusal.clear();
    backoff.reset();
    const bool changed = next->by_key != configs.by_key || next->position.timeline != configs.position.timeline ||
                         next->is_timeline_confirmed != configs.is_timeline_confirmed;
    configs = *std::move(next);
    if (changed) {
      tell(configs);
    } else {
      reporter_.repeat();  // behind a load balancer, the end of a long poll is the only sign that a node has stopped
    }
  }
}

}  // namespace cc::agent
