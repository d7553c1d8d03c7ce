#include "agent/program_monitor.h"

#include <array>
#include <utility>

#include "agent/hook.h"
#include "agent/logger.h"
#include "agent/metrics_page.h"
#include "base/async/interruptible_sleep.h"
#include "base/system/thread_name.h"

namespace cc::agent {
namespace {

constexpr std::chrono::milliseconds kProbeInterval{2'000}, kProbeTimeout{1'000};

std::string url_path(const std::string& url) {
  const std::size_t host = url.find("://"), path = host == std::string::npos ? host : url.find('/', host + 3);
  return path == std::string::npos ? "" : url.substr(path, url.find_first_of("?#", path) - path);
}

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

std::optional<RequestCounts> ProgramMonitor::read_counts(int run_number) {
  constexpr int kReadsBetweenRestarts = 20;
  if (urls_.metrics.empty() || problem_ == MetricsProblem::counters_jump) return std::nullopt;
  const auto page = send_local_request("GET", urls_.metrics, kProbeTimeout);
  if (!page || page->status / 100 != 2) return std::nullopt;
  const auto counts = parse_request_counts(page->body, std::array{url_path(urls_.health), url_path(urls_.metrics)});
  if (!counts && !std::exchange(has_warned_, true)) log.warn("the metrics URL has no known metric of requests");
  if (!counts) return std::nullopt;
  ++read_count_;
  const bool is_same_run = std::exchange(counted_run_, run_number) == run_number;
  const bool has_fallen =
      std::exchange(last_completed_, counts->requests.completed) > counts->requests.completed && is_same_run;
  const bool jumps = has_fallen && last_fall_ && read_count_ - *last_fall_ < kReadsBetweenRestarts;
  if (has_fallen) last_fall_ = read_count_;
  note_problem(jumps                ? MetricsProblem::counters_jump
               : counts->has_status ? std::optional<MetricsProblem>()
                                    : MetricsProblem::no_status);
  return problem_ ? std::nullopt : std::optional(counts->requests);
}

void ProgramMonitor::note_problem(std::optional<MetricsProblem> problem) {
  if (std::exchange(problem_, problem) == problem || !problem) return;
  log.warn(problem == MetricsProblem::no_status
               ? "the metrics are unusable, because their requests have no status; add a label with the status code"
               : "the metrics are unusable, because their counters jump; let one page show all workers, as in the "
                 "multiprocess mode of prometheus_client");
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
    const std::optional<RequestCounts> counts = read_counts(run_number);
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
                .slow = earlier_runs_.slow + counts->slow,
                .declined = earlier_runs_.declined + counts->declined,
                .duration_ms = earlier_runs_.duration_ms + counts->duration_ms};
    }
    reporter_.report_work(is_healthy, is_current && counts ? std::optional(total_) : std::nullopt, problem_);
    lock.unlock();
    interruptible_sleep(std::chrono::ceil<std::chrono::milliseconds>(next - steady_now()), stop);
  }
}

}  // namespace cc::agent
