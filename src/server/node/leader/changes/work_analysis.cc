#include "server/node/leader/changes/work_analysis.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <ranges>
#include <utility>

namespace cc::node {
namespace {

using std::chrono::milliseconds;

constexpr int kWindowsPerStep = 6;
constexpr milliseconds kMinWindow{1'000}, kMaxWindow{10'000};
constexpr milliseconds kMaxReportDelay{12'000};  // a poll, and the time to read the metrics
constexpr std::chrono::minutes kMaxPast{10};

double to_seconds(milliseconds duration) {
  return std::chrono::duration<double>(duration).count();
}

// Health is known only at the end of an interval, and stands for all of it.
Work work_between(const WorkSample& before, const WorkSample& after) {
  const double seconds = to_seconds(after.time - before.time);
  Work work{.checked_seconds = after.is_healthy ? seconds : 0,
            .unhealthy_seconds = after.is_healthy == false ? seconds : 0};
  if (!before.requests || !after.requests || after.requests->completed < before.requests->completed) return work;
  work.counted_seconds = seconds;
  work.completed = static_cast<double>(after.requests->completed - before.requests->completed);
  const auto increase = [&](std::uint64_t RequestCounts::* count) {
    const std::uint64_t from = *before.requests.*count, to = *after.requests.*count;
    return std::min(work.completed, static_cast<double>(to - std::min(from, to)));
  };
  work.failed = increase(&RequestCounts::failed);
  work.slow = increase(&RequestCounts::slow);
  return work;
}

RequestCounts to_request_counts(const Work& work) {
  const auto round = [](double count) { return static_cast<std::uint64_t>(std::llround(count)); };
  return {round(work.completed), round(work.failed), round(work.slow)};
}

}  // namespace

std::vector<std::uint64_t> find_kind_labels(std::span<const ClientInstance* const> instances) {
  std::map<std::uint64_t, std::size_t> counts;
  for (const ClientInstance* const instance : instances)
    for (const std::uint64_t label : instance->identity.labels)
      ++counts[label];
  std::vector<std::uint64_t> labels;
  for (const auto [label, count] : counts)
    if (count >= 2 && count < instances.size()) labels.push_back(label);
  std::ranges::stable_sort(labels, std::greater(), [&](std::uint64_t label) { return counts.at(label); });
  return labels;
}

void WorkAnalysis::observe(std::span<const Input> inputs, const Round& round) {
  round_ = round;
  const Timestamp now = round.now;
  for (Series& series : series_ | std::views::values)
    series.is_present = false;
  Timestamp first_exposure = Timestamp::max();
  for (const Input& input : inputs) {
    Series& series = series_[input.instance->program_key()];
    series.is_present = input.is_present;
    series.exposed_since = input.exposed_since;
    first_exposure = std::min(first_exposure, input.exposed_since.value_or(first_exposure));
    add_samples(series, *input.instance);
  }
  assign_groups(inputs);
  if (!past_until_ && first_exposure != Timestamp::max()) past_until_ = judged_until_ = first_exposure;
  if (past_until_) {
    const milliseconds window = choose_window(round.step);
    // After a pause, or under a new leader, only the recent samples are close enough to each other.
    judged_until_ = std::max(judged_until_, now - window - 2 * kMaxReportDelay);
    while (is_reported(judged_until_ + window, now))
      close_window(judged_until_ + window);
  }
  for (Series& series : series_ | std::views::values) {
    const Timestamp needed = series.baseline ? judged_until_ : past_until_.value_or(now) - kMaxPast;
    std::erase_if(series.intervals, [&](const Interval& interval) { return interval.end <= needed; });
  }
  std::erase_if(series_, [&](const auto& entry) { return entry.second.reported_until < now - kMaxPast; });
}

// Times come from several nodes and rounds, so the same sample can differ by a few milliseconds.
void WorkAnalysis::add_samples(Series& series, const ClientInstance& instance) {
  constexpr milliseconds kSameSample{200};
  std::map<std::uint64_t, WorkSample> last_samples;
  for (const ProcessRecord& process : instance.processes) {
    if (process.samples.empty()) continue;
    const auto known = series.last_samples.find(process.id);
    WorkSample last = known != series.last_samples.end() ? known->second : process.samples.front();
    for (const WorkSample& sample : process.samples) {
      if (sample.time - last.time < kSameSample) continue;
      series.intervals.push_back({last.time, sample.time, work_between(last, sample)});
      series.report_interval = sample.time - last.time;
      last = sample;
    }
    series.reported_until = std::max(series.reported_until, last.time);
    last_samples.emplace(process.id, last);
  }
  series.last_samples = std::move(last_samples);
}

void WorkAnalysis::assign_groups(std::span<const Input> inputs) {
  std::vector<const ClientInstance*> instances;
  for (const Input& input : inputs)
    instances.push_back(input.instance);
  for (const std::uint64_t label : find_kind_labels(instances))
    if (kind_labels_.size() + 1 < kMaxGroups && std::ranges::count(kind_labels_, label) == 0)
      kind_labels_.push_back(label);
  for (const ClientInstance* const instance : instances) {
    std::uint16_t& groups = series_.at(instance->program_key()).groups;
    for (std::size_t i = 0; i < kind_labels_.size(); ++i)
      if (std::ranges::count(instance->identity.labels, kind_labels_[i]) != 0)
        groups |= static_cast<std::uint16_t>(2u << i);
  }
}

// Nodes shorten the polls for only ten minutes. After that, each report would spread a moment's errors over several
// windows.
milliseconds WorkAnalysis::choose_window(milliseconds step) const {
  const auto all = series_ | std::views::values;
  const auto is_rare = [](const Series& series) {
    return series.is_present && series.report_interval > kMaxWindow * 3 / 4;
  };
  if (2 * std::ranges::count_if(all, is_rare) > std::ranges::count_if(all, &Series::is_present)) return 2 * kMaxWindow;
  return std::clamp(step / kWindowsPerStep, kMinWindow, kMaxWindow);
}

// The controls must have had their say, or else a failure that they share would be blamed on the content.
bool WorkAnalysis::is_reported(Timestamp end, Timestamp now) const {
  if (now < end || now >= end + kMaxReportDelay) return now >= end;
  std::size_t present = 0, late = 0;
  for (const Series& series : series_ | std::views::values) {
    present += series.is_present ? 1 : 0;
    late += series.is_present && series.reported_until < end ? 1 : 0;
  }
  return late <= present / 20;
}

Work WorkAnalysis::sum_work(const Series& series, Timestamp begin, Timestamp end) {
  Work sum;
  Timestamp first = end, last = begin;
  for (const Interval& interval : series.intervals) {
    const Timestamp from = std::max(begin, interval.begin), to = std::min(end, interval.end);
    if (from >= to) continue;
    const double part = to_seconds(to - from) / to_seconds(interval.end - interval.begin);
    const Work& work = interval.work;
    sum += {part * work.counted_seconds, part * work.completed,        part * work.failed, part * work.slow,
            part * work.checked_seconds, part * work.unhealthy_seconds};
    first = std::min(first, from);
    last = std::max(last, to);
  }
  // The processes of an instance work side by side.
  sum.counted_seconds = std::min(sum.counted_seconds, std::max(0.0, to_seconds(last - first)));
  return sum;
}

WorkObservation WorkAnalysis::measure_past(const Series& series, Timestamp until) {
  constexpr int kParts = 3;
  Timestamp begin = until;
  for (const Interval& interval : series.intervals)
    begin = std::min(begin, std::max(interval.begin, until - kMaxPast));
  WorkObservation baseline{.past = sum_work(series, begin, until), .min_past_rate = std::numeric_limits<double>::max()};
  const milliseconds part = (until - begin) / kParts;
  for (int i = 0; i < kParts; ++i) {
    const Work work = sum_work(series, begin + i * part, begin + (i + 1) * part);
    baseline.min_past_rate =
        std::min(baseline.min_past_rate, work.counted_seconds > 0 ? work.completed / work.counted_seconds : 0);
  }
  return baseline;
}

void WorkAnalysis::close_window(Timestamp end) {
  std::vector<WorkObservation> observations;
  Work canaries, controls, past;
  for (Series& series : series_ | std::views::values) {
    if (!series.baseline) series.baseline = measure_past(series, *past_until_);
    WorkObservation& observation = observations.emplace_back(*series.baseline);
    observation.has_change = series.exposed_since && *series.exposed_since < end;
    observation.groups = series.groups;
    observation.now =
        sum_work(series, observation.has_change ? std::max(judged_until_, *series.exposed_since) : judged_until_, end);
    (observation.has_change ? canaries : controls) += observation.now;
    past += observation.past;
  }
  if (const RequestCounts& stored = round_.stored_past; past.completed == 0 && stored.completed != 0) {
    observations.push_back(
        {.past = {.completed = static_cast<double>(stored.completed), .failed = static_cast<double>(stored.failed)}});
  }
  if (canaries.counted_seconds + controls.counted_seconds > 0) {
    if (requests_.size() == Evidence::kMaxWindows) requests_.erase(requests_.begin());
    requests_.push_back({end, to_request_counts(canaries), to_request_counts(controls)});
  }
  // An alarm stands until a person dismisses it.
  if (!find_verdict()) scores_ = weigh_window(scores_, observations);
  judged_until_ = end;
}

bool WorkAnalysis::is_affected(const ClientInstance& instance, const WorkVerdict& verdict) const {
  const auto series = series_.find(instance.program_key());
  return series != series_.end() && series->second.exposed_since && (series->second.groups >> verdict.group & 1) != 0;
}

}  // namespace cc::node
