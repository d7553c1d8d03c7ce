#include "client/agent/reporter.h"

#include <algorithm>
#include <chrono>
#include <ranges>
#include <span>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "client/agent/logger.h"
#include "client/call.h"
#include "contract/cluster/instances.h"

namespace cc::agent {
namespace {

using std::chrono::milliseconds;

// Longer than a long poll, whose end usually causes the repetition.
constexpr milliseconds kRepeatResult{70'000};
constexpr milliseconds kRepeatApplying{2'000};
constexpr milliseconds kHoldApplying{200};  // most work is done sooner, and needs only one report
constexpr milliseconds kHoldRepetition{500};
constexpr milliseconds kReportTimeout{2'000};
constexpr milliseconds kAfterFailedReport{1'000};

ServerOptions with_report_timeout(ServerOptions options) {
  options.timeout = kReportTimeout;
  return options;
}

Report report_of_progress(Progress progress) {
  if (progress == Progress::applying) return Report::applying;
  return progress == Progress::applied ? Report::applied : Report::refused;
}

// The node would cut the end, where the output of a command usually has the error.
std::string shortened_reason(std::string_view reason) {
  constexpr std::string_view kGap = " ... ";
  constexpr std::size_t kLongest = contract::InstanceReport::kLongestReason;
  if (reason.size() <= kLongest) return std::string(reason);
  const auto is_inside_character = [&](std::size_t at) { return (static_cast<unsigned char>(reason[at]) >> 6) == 2; };
  std::size_t head = kLongest / 3, tail = reason.size() - (kLongest - head - kGap.size());
  while (head > 0 && is_inside_character(head))
    --head;
  while (tail < reason.size() && is_inside_character(tail))
    ++tail;
  return fmt::format("{}{}{}", reason.substr(0, head), kGap, reason.substr(tail));
}

}  // namespace

Reporter::Reporter(ServerOptions servers)
    : servers_(with_report_timeout(std::move(servers)), [](bool) {}), thread_([this] { run(); }) {}

Reporter::~Reporter() {
  {
    std::unique_lock lock(mutex_);
    is_closing_ = true;
    changed_.notify_all();
    changed_.wait_for(lock, kReportTimeout, [this] { return has_ended_ || !has_unsent_result(); });
  }
  servers_.interrupt();
  thread_.join();
}

void Reporter::report(const std::vector<ConfigReport>& all) {
  const Mono now = mono_now();
  const std::scoped_lock lock(mutex_);
  std::map<std::string, Entry> next;
  for (const ConfigReport& each : all) {
    const auto known = entries_.find(each.key);
    const Entry fresh{.report = each, .due = each.state == Progress::applying ? now + kHoldApplying : now};
    next.emplace(each.key, known != entries_.end() && known->second.report == each ? known->second : fresh);
  }
  entries_ = std::move(next);
  changed_.notify_all();
}

void Reporter::repeat() {
  const Mono soon = mono_now() + kHoldRepetition;
  const std::scoped_lock lock(mutex_);
  for (auto& [key, entry] : entries_)
    entry.due = std::min(entry.due, soon);
  changed_.notify_all();
}

// requires: the mutex is locked
bool Reporter::has_unsent_result() const {
  return std::ranges::any_of(entries_, [](const auto& each) {
    return !each.second.is_sent && each.second.report.state != Progress::applying;
  });
}

// requires: the mutex is locked
std::vector<ConfigReport> Reporter::take_due() {
  const Mono now = mono_now();
  std::vector<ConfigReport> due;
  for (auto& [key, entry] : entries_) {
    const bool is_applying = entry.report.state == Progress::applying;
    if (is_closing_ ? entry.is_sent || is_applying : std::max(entry.due, retry_at_) > now) continue;
    entry.due = now + (is_applying ? kRepeatApplying : kRepeatResult);
    due.push_back(entry.report);
  }
  return due;
}

Result<> Reporter::send(const std::vector<ConfigReport>& reports) {
  std::map<std::pair<Progress, std::string_view>, std::vector<contract::ReportedConfig>> requests;
  for (const ConfigReport& each : reports)
    requests[{each.state, each.reason}].push_back({.key = each.key, .revision = each.revision});
  // Refusals go first: they are the urgent ones.
  for (const auto& [what, configs] : std::views::reverse(requests)) {
    constexpr std::size_t kMost = contract::InstanceReport::kMaxConfigs;
    for (std::size_t first = 0; first < configs.size(); first += kMost) {
      const auto some = std::span(configs).subspan(first, std::min(kMost, configs.size() - first));
      const contract::InstanceReport body{.state = report_of_progress(what.first),
                                          .reason = shortened_reason(what.second),
                                          .configs = {some.begin(), some.end()}};
      TRYV(servers_.ask(client::request_of(contract::kReportInstance, body)));
    }
  }
  return {};
}

void Reporter::run() {
  std::string logged;
  std::unique_lock lock(mutex_);
  while (!has_ended_) {
    const bool is_last = is_closing_;
    const std::vector<ConfigReport> due = take_due();
    if (due.empty() && !is_last) {
      Mono next = mono_now() + kRepeatResult;
      for (const auto& [key, entry] : entries_)
        next = std::min(next, entry.due);
      changed_.wait_until(lock, std::max(next, retry_at_));
      continue;
    }
    lock.unlock();
    const Result<> sent = send(due);
    // The watcher logs that no server responds.
    const bool retries = !sent && is_temporary(sent.error());
    if (!sent && !retries && std::exchange(logged, sent.error().message) != sent.error().message)
      log.warn("the server does not accept a report; the work goes on", {{"reason", sent.error()}});
    lock.lock();
    if (retries) retry_at_ = mono_now() + kAfterFailedReport + servers_.retry_after();
    for (const ConfigReport& each : due) {
      const auto entry = entries_.find(each.key);
      if (entry == entries_.end() || entry->second.report != each) continue;
      if (retries) entry->second.due = retry_at_;
      entry->second.is_sent |= !retries;
    }
    has_ended_ = is_last;
    changed_.notify_all();
  }
}

}  // namespace cc::agent
