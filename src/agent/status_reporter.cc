#include "agent/status_reporter.h"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <ranges>
#include <span>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "agent/copy_key.h"
#include "agent/logger.h"
#include "api_client/call.h"
#include "base/crypto/crypto.h"
#include "base/mutex.h"
#include "base/system/thread_name.h"
#include "base/text/replace_all.h"

namespace cc::agent {
namespace {

using std::chrono::milliseconds;

// Longer than a long poll, whose completion usually triggers the resend.
constexpr milliseconds kResultResendInterval{70'000};
constexpr milliseconds kApplyingResendInterval{2'000};
constexpr milliseconds kApplyingReportDelay{200};  // most work is done sooner, and needs only one report
constexpr milliseconds kResendDelay{500};
constexpr milliseconds kReportTimeout{2'000};
constexpr milliseconds kReportRetryDelay{1'000};
constexpr milliseconds kGoodbyeTimeout{1'000};

ProcessReport this_process() {
  static const std::string id = to_hex(random_bytes(8));
  return {.id = id};
}

ServerPoolOptions with_report_timeout(ServerPoolOptions options) {
  options.timeout = kReportTimeout;
  return options;
}

ReportedApplyState to_report_state(ApplyState state) {
  if (state == ApplyState::applying) return ReportedApplyState::applying;
  if (state == ApplyState::delivered) return ReportedApplyState::delivered;
  return state == ApplyState::applied ? ReportedApplyState::applied : ReportedApplyState::refused;
}

// Commands inherit the credential and the key of the copies, and so can print them.
std::string redact_credentials(std::string_view reason, const ServerPoolOptions& options) {
  if (reason.empty()) return "";
  const char* const copy_key = std::getenv(kCopyKeyVariable);
  return replace_all(replace_all(reason, options.token_source().value_or(""), "***"),
                     copy_key != nullptr ? copy_key : "", "***");
}

// Cuts out the middle. The node would truncate the end, where a command's output usually has the error.
std::string truncate_reason(std::string_view reason) {
  constexpr std::string_view kEllipsis = " ... ";
  constexpr std::size_t kMaxBytes = contract::InstanceReport::kMaxReasonBytes;
  if (reason.size() <= kMaxBytes) return std::string(reason);
  const auto is_inside_character = [&](std::size_t offset) {
    return (static_cast<unsigned char>(reason[offset]) >> 6) == 2;
  };
  std::size_t head = kMaxBytes / 3, tail = reason.size() - (kMaxBytes - head - kEllipsis.size());
  while (head > 0 && is_inside_character(head))
    --head;
  while (tail < reason.size() && is_inside_character(tail))
    ++tail;
  return fmt::format("{}{}{}", reason.substr(0, head), kEllipsis, reason.substr(tail));
}

}  // namespace

StatusReporter::StatusReporter(ServerPoolOptions options)
    : servers_(with_report_timeout(std::move(options)), [](bool) {}),
      process_(this_process()),
      thread_([this] { run(); }) {}

StatusReporter::~StatusReporter() {
  {
    MutexLock lock(mutex_);
    is_closing_ = true;
    state_changed_.notify_all();
    state_changed_.wait_for(lock, has_unsent_result() ? kReportTimeout : kGoodbyeTimeout, [this]() REQUIRES(mutex_) {
      return is_stopped_ || (!has_unsent_result() && !must_say_goodbye());
    });
  }
  servers_.interrupt();
  thread_.join();
}

void StatusReporter::report(const std::vector<ConfigApplyReport>& reports, std::vector<std::string> restart_keys,
                            std::vector<std::string> overridden_keys) {
  const SteadyTime now = steady_now();
  const MutexLock lock(mutex_);
  if (restart_keys != restart_keys_ || overridden_keys != overridden_keys_) reports_by_address_.clear();
  restart_keys_ = std::move(restart_keys);
  overridden_keys_ = std::move(overridden_keys);
  std::map<std::string, QueuedReport> next;
  for (const ConfigApplyReport& item : reports) {
    const auto known = reports_by_address_.find(item.address);
    const QueuedReport fresh{.report = item,
                             .due_at = item.state == ApplyState::applying ? now + kApplyingReportDelay : now};
    next.emplace(item.address,
                 known != reports_by_address_.end() && known->second.report == item ? known->second : fresh);
  }
  reports_by_address_ = std::move(next);
  state_changed_.notify_all();
}

void StatusReporter::resend_all() {
  const SteadyTime soon = steady_now() + kResendDelay;
  const MutexLock lock(mutex_);
  for (auto& [address, entry] : reports_by_address_)
    entry.due_at = std::min(entry.due_at, soon);
  state_changed_.notify_all();
}

void StatusReporter::report_work(std::optional<bool> is_healthy, std::optional<RequestCounts> requests,
                                 std::optional<MetricsProblem> metrics_problem) {
  const MutexLock lock(mutex_);
  if (process_.is_goodbye) return;
  process_.is_healthy = is_healthy;
  process_.requests = requests;
  process_.metrics_problem = metrics_problem;
  for (auto& [address, entry] : reports_by_address_)
    entry.due_at = {};
  state_changed_.notify_all();
}

void StatusReporter::say_goodbye_at_end(std::optional<bool> is_healthy) {
  const MutexLock lock(mutex_);
  process_.is_goodbye = true;
  process_.is_healthy = is_healthy;
}

bool StatusReporter::must_say_goodbye() const {
  return is_closing_ && process_.is_goodbye && !is_server_down_;
}

bool StatusReporter::has_unsent_result() const {
  return std::ranges::any_of(reports_by_address_, [](const auto& item) {
    return !item.second.is_sent && item.second.report.state != ApplyState::applying;
  });
}

std::vector<ConfigApplyReport> StatusReporter::take_due_reports() {
  const SteadyTime now = steady_now();
  std::vector<ConfigApplyReport> due;
  for (auto& [address, entry] : reports_by_address_) {
    const bool is_applying = entry.report.state == ApplyState::applying;
    const bool is_due =
        is_closing_ ? must_say_goodbye() || (!entry.is_sent && !is_applying) : std::max(entry.due_at, retry_at_) <= now;
    if (!is_due) continue;
    entry.due_at = now + (is_applying ? kApplyingResendInterval : kResultResendInterval);
    due.push_back(entry.report);
  }
  return due;
}

// `body` has what all requests share.
Result<> StatusReporter::send(const std::vector<ConfigApplyReport>& reports, contract::InstanceReport body) {
  std::map<std::pair<ApplyState, std::string_view>, std::vector<contract::ReportedConfig>> requests;
  for (const ConfigApplyReport& item : reports)
    requests[{item.state, item.reason}].push_back({.address = item.address, .revision = item.revision});
  // Refusals go first: they are the urgent ones. Nodes track a process for each config, so each request names it.
  for (const auto& [status, configs] : std::views::reverse(requests)) {
    constexpr std::size_t kBatchSize = contract::InstanceReport::kMaxConfigs;
    for (std::size_t first = 0; first < configs.size(); first += kBatchSize) {
      const auto batch = std::span(configs).subspan(first, std::min(kBatchSize, configs.size() - first));
      body.state = to_report_state(status.first);
      body.reason = truncate_reason(redact_credentials(status.second, servers_.options()));
      body.is_redacted = !body.reason.empty();
      body.configs.assign(batch.begin(), batch.end());
      TRYV(servers_.send(api_client::make_request(contract::kReportInstanceState, body)));
    }
  }
  return {};
}

void StatusReporter::run() {
  set_thread_name("cc-status");
  std::string logged;
  MutexLock lock(mutex_);
  while (!is_stopped_) {
    const bool is_last = is_closing_;
    const std::vector<ConfigApplyReport> due = take_due_reports();
    if (due.empty() && !is_last) {
      SteadyTime next = steady_now() + kResultResendInterval;
      for (const auto& [address, entry] : reports_by_address_)
        next = std::min(next, entry.due_at);
      state_changed_.wait_until(lock, std::max(next, retry_at_));
      continue;
    }
    contract::InstanceReport shared{
        .restart_keys = restart_keys_, .overridden_keys = overridden_keys_, .process = process_};
    shared.process->is_goodbye = must_say_goodbye();
    process_.requests.reset();  // Counts that are repeated later would look as if the traffic had ceased.
    lock.unlock();
    const Result<> sent = send(due, std::move(shared));
    // The watcher logs that no server responds.
    const bool should_retry = !sent && is_retryable(sent.error());
    if (!sent && !should_retry && std::exchange(logged, sent.error().message) != sent.error().message)
      log.warn("the server does not accept a report; the work goes on", {{"reason", sent.error()}});
    lock.lock();
    is_server_down_ = should_retry;
    if (should_retry) retry_at_ = steady_now() + kReportRetryDelay + servers_.retry_after();
    for (const ConfigApplyReport& item : due) {
      const auto entry = reports_by_address_.find(item.address);
      if (entry == reports_by_address_.end() || entry->second.report != item) continue;
      if (should_retry) entry->second.due_at = retry_at_;
      entry->second.is_sent |= !should_retry;
    }
    is_stopped_ = is_last;
    state_changed_.notify_all();
  }
}

}  // namespace cc::agent
