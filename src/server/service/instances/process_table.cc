#include "server/service/instances/process_table.h"

#include <algorithm>
#include <utility>

#include "base/crypto/crypto.h"

namespace cc::service {
namespace {

using std::chrono::milliseconds;

// Longer than the pause between two polls of a process whose connection works.
constexpr milliseconds kMaxPause{1'500};
// A crash is forgotten before any node forgets the goodbye that would excuse it.
constexpr std::chrono::minutes kCrashTtl{6}, kEndedProcessTtl{7};
constexpr std::chrono::seconds kMinEndedProcessTtl{30};  // in a table that is full
constexpr std::chrono::minutes kSampleTtl{5};

Timestamp alive_at(const ProcessRecord& process, Timestamp now) {
  return process.open_wait_count != 0 ? now : process.last_alive_at;
}

// Keeps the samples at roughly geometric distances, so that a few of them cover both the last seconds and minutes.
void add_sample(std::vector<WorkSample>& samples, const WorkSample& sample) {
  if (!samples.empty() && sample.time - samples.back().time < milliseconds(100)) samples.pop_back();
  samples.push_back(sample);
  if (samples.size() <= ProcessTable::kMaxSamples) return;
  const auto gap_without = [&](std::size_t i) {
    const milliseconds age = sample.time - samples[i - 1].time;
    return static_cast<double>((samples[i + 1].time - samples[i - 1].time).count()) / static_cast<double>(age.count());
  };
  std::size_t dropped = 0;
  if (sample.time - samples[1].time < kSampleTtl) {
    dropped = 1;
    for (std::size_t i = 2; i + 2 < samples.size(); ++i)
      if (gap_without(i) < gap_without(dropped)) dropped = i;
  }
  samples.erase(samples.begin() + static_cast<std::ptrdiff_t>(dropped));
}

// Whether `other` shows that `silent` could have reached the nodes for a whole `gap`, so that it was not just cut off.
bool has_outlived(const ProcessRecord& other, const ProcessRecord& silent, milliseconds gap, Timestamp now) {
  if (other.started_at > silent.last_alive_at) return now - other.started_at > gap;
  return alive_at(other, now) - std::max(other.in_contact_since, silent.last_alive_at) > gap;
}

}  // namespace

std::uint64_t hash_process_id(std::string_view id) {
  return std::max<std::uint64_t>(hash64(id), 1);
}

void ProcessTable::record(const ProcessReport& report, bool is_watcher, bool may_grow, Timestamp now) {
  const std::uint64_t id = hash_process_id(report.id);
  std::erase_if(records, [&](const ProcessRecord& other) { return now - alive_at(other, now) > kEndedProcessTtl; });
  auto process = std::ranges::find(records, id, &ProcessRecord::id);
  if (process == records.end()) {
    if (!records.empty() && (records.size() == kMaxProcesses || !may_grow)) {
      const auto oldest =
          std::ranges::min_element(records, {}, [&](const ProcessRecord& other) { return alive_at(other, now); });
      const bool makes_way = now - alive_at(*oldest, now) > kMinEndedProcessTtl;
      if (makes_way ? oldest->has_said_goodbye : report.is_goodbye)
        incomplete_until = std::max(incomplete_until, makes_way ? oldest->last_alive_at : now);
      if (!makes_way) return;
      records.erase(oldest);
    }
    process = records.insert(records.end(), {.id = id, .started_at = now});
  }
  if (now - alive_at(*process, now) > kMaxPause) process->in_contact_since = now;
  process->last_alive_at = now;
  process->is_watcher = process->is_watcher || is_watcher;
  process->says_goodbye = report.says_goodbye;
  process->has_said_goodbye = process->has_said_goodbye || (report.is_goodbye && report.is_healthy != false);
  process->has_unusable_metrics = report.metrics_problem.has_value();
  if (report.has_work()) add_sample(process->samples, {now, report.is_healthy, report.requests, report.logged_errors});
}

void ProcessTable::begin_wait(std::uint64_t id) {
  if (const auto process = std::ranges::find(records, id, &ProcessRecord::id); process != records.end())
    ++process->open_wait_count;
}

void ProcessTable::end_wait(std::uint64_t id, Timestamp now) {
  const auto process = std::ranges::find(records, id, &ProcessRecord::id);
  if (process == records.end() || process->open_wait_count == 0) return;
  --process->open_wait_count;
  if (!process->has_said_goodbye) process->last_alive_at = now;
}

void ProcessTable::merge(const ProcessTable& other) {
  incomplete_until = std::max(incomplete_until, other.incomplete_until);
  for (const ProcessRecord& added : other.records) {
    const auto process = std::ranges::find(records, added.id, &ProcessRecord::id);
    if (process == records.end()) {
      records.push_back(added);
      continue;
    }
    if (alive_at(added, Timestamp::max()) > alive_at(*process, Timestamp::max())) {
      process->in_contact_since = added.in_contact_since;
      process->says_goodbye = added.says_goodbye;
      process->has_unusable_metrics = added.has_unusable_metrics;
    }
    process->started_at = std::min(process->started_at, added.started_at);
    process->last_alive_at = std::max(process->last_alive_at, added.last_alive_at);
    process->open_wait_count += added.open_wait_count;
    process->is_watcher = process->is_watcher || added.is_watcher;
    process->has_said_goodbye = process->has_said_goodbye || added.has_said_goodbye;
    process->samples.insert(process->samples.end(), added.samples.begin(), added.samples.end());
    std::ranges::sort(process->samples, {}, &WorkSample::time);
  }
}

void describe_processes(ProcessTable table, Timestamp known_since, Timestamp now, ClientInstance& instance) {
  // The analysis must see that a process which dies of a content at once has had it.
  constexpr milliseconds kMinLifetime{100};
  constexpr std::size_t kMaxRestarts = 4;
  instance.processes = std::move(table.records);
  std::vector<ProcessRecord>& processes = instance.processes;
  if (processes.empty()) return;
  // A proxy can keep the wait of a process open after its goodbye.
  for (ProcessRecord& process : processes)
    if (process.has_said_goodbye) process.open_wait_count = 0;
  const Timestamp last_alive = alive_at(
      std::ranges::max(processes, {}, [&](const ProcessRecord& process) { return alive_at(process, now); }), now);
  known_since = std::max({known_since, table.incomplete_until, now - kCrashTtl});
  instance.has_left = instance.says_goodbye = true;
  std::vector<Timestamp> crashes;
  for (const ProcessRecord& process : processes) {
    const milliseconds silence = now - alive_at(process, now);
    const bool is_outlived = silence > instance.max_poll_gap && std::ranges::any_of(processes, [&](const auto& other) {
                               return has_outlived(other, process, instance.max_poll_gap, now);
                             });
    if (process.has_said_goodbye) continue;
    if (!is_outlived) {
      instance.has_left = false;
      instance.says_goodbye = instance.says_goodbye && process.says_goodbye;
    }
    if (!process.is_watcher || process.last_alive_at <= known_since) continue;
    if (is_outlived) crashes.push_back(process.last_alive_at + kMinLifetime);
    if (!is_outlived && silence > kMaxPause && silence < 2 * instance.max_poll_gap) instance.has_silent_process = true;
  }
  // Another client with the same name and credential may go on.
  instance.has_left = instance.has_left && instance.last_seen_at - last_alive < 2 * instance.max_poll_gap;
  if (std::ranges::none_of(processes, &ProcessRecord::is_watcher)) return;
  instance.last_alive_at =
      std::max(instance.last_alive_at, std::ranges::max(processes, {}, &ProcessRecord::last_alive_at).last_alive_at);
  std::ranges::sort(crashes);
  if (crashes.size() > kMaxRestarts) crashes.erase(crashes.begin(), crashes.end() - kMaxRestarts);
  instance.restart_times = std::move(crashes);
}

}  // namespace cc::service
