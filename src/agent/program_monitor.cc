#include "agent/program_monitor.h"

#include <utility>

#include "agent/hook.h"
#include "agent/logger.h"
#include "agent/metrics_page.h"
#include "base/async/interruptible_sleep.h"
#include "base/system/thread_name.h"

namespace cc::agent {
namespace {

constexpr std::chrono::milliseconds kProbeInterval{2'000}, kProbeTimeout{1'000};

bool probe_health(const std::string& url) {
  if (url.empty()) return false;
  const auto response = send_local_request("GET", url, kProbeTimeout);
  return response && response->status >= 200 && response->status < 400;
}

}  // namespace

ProgramMonitor::ProgramMonitor(ProbeUrls urls, StatusReporter& reporter) : urls_(std::move(urls)), reporter_(reporter) {
  if (!urls_.health.empty() || !urls_.metrics.empty())
    thread_ = std::jthread([this](const std::stop_token& stop) { run(stop); });
}

void ProgramMonitor::program_stopping() {
  const MutexLock lock(mutex_);
  ++run_number_;
  is_stopping_ = true;
}

void ProgramMonitor::program_started() {
  const MutexLock lock(mutex_);
  ++run_number_;
  is_stopping_ = false;
  earlier_runs_ = total_;
  if (!urls_.health.empty()) starting_until_ = steady_now() + kStartupPeriod;
}

bool ProgramMonitor::is_starting() const {
  const MutexLock lock(mutex_);
  return starting_until_ != SteadyTime{} && (was_healthy_ || steady_now() < starting_until_);
}

void ProgramMonitor::say_goodbye() {
  const MutexLock lock(mutex_);
  // A program is stopped just before its agent, so one failed probe is a part of a planned end.
  reporter_.say_goodbye_at_end(was_healthy_ ? std::optional(failed_probes_ <= 1) : std::nullopt);
}

std::optional<RequestCounts> ProgramMonitor::read_counts() {
  if (urls_.metrics.empty()) return std::nullopt;
  const auto page = send_local_request("GET", urls_.metrics, kProbeTimeout);
  if (!page || page->status / 100 != 2) return std::nullopt;
  const auto counts = parse_request_counts(page->body);
  if (!counts && !std::exchange(has_warned_, true)) log.warn("the metrics URL has no known metric of HTTP requests");
  return counts;
}

void ProgramMonitor::run(const std::stop_token& stop) {
  set_thread_name("cc-monitor");
  while (!stop.stop_requested()) {
    const SteadyTime next = steady_now() + kProbeInterval;
    MutexLock lock(mutex_);
    const int run_number = run_number_;
    lock.unlock();
    const bool has_passed = probe_health(urls_.health);
    if (stop.stop_requested()) return;
    const std::optional<RequestCounts> counts = read_counts();
    lock.lock();
    const bool is_current = run_number == run_number_ && !is_stopping_;
    std::optional<bool> is_healthy;
    if (is_current && (has_passed || (was_healthy_ && steady_now() >= starting_until_))) {
      is_healthy = has_passed;
      was_healthy_ = true;
      if (has_passed) starting_until_ = {};
      failed_probes_ = has_passed ? 0 : failed_probes_ + 1;
    }
    if (is_current && counts) {
      total_ = {.completed = earlier_runs_.completed + counts->completed,
                .failed = earlier_runs_.failed + counts->failed,
                .slow = earlier_runs_.slow + counts->slow};
    }
    reporter_.report_work(is_healthy, is_current && counts ? std::optional(total_) : std::nullopt);
    lock.unlock();
    interruptible_sleep(std::chrono::ceil<std::chrono::milliseconds>(next - steady_now()), stop);
  }
}

}  // namespace cc::agent
