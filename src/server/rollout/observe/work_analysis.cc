#include "server/rollout/observe/work_analysis.h"

#include <algorithm>
#include <cmath>
#include <ranges>
#include <utility>

namespace cc::rollout {
namespace {

using std::chrono::milliseconds;

constexpr int kWindowsPerStep = 6;
constexpr milliseconds kMinWindow{1'000}, kMaxWindow{10'000};
constexpr milliseconds kMaxReportDelay{12'000};  // a poll, and the time to read the metrics
constexpr std::chrono::minutes kMaxPast{10};
constexpr int kMaxFalls = 2;  // After so many, the counts of a process are ignored.

double to_seconds(milliseconds duration) {
  return std::chrono::duration<double>(duration).count();
}

// Health is known only at the end of an interval, and stands for all of it.
Work work_between(const WorkSample& before, const WorkSample& after, bool has_counts, bool is_warm) {
  const double seconds = to_seconds(after.time - before.time);
  Work work{.checked_seconds = after.is_healthy ? seconds : 0,
            .unhealthy_seconds = after.is_healthy == false ? seconds : 0};
  if (before.logged_errors && after.logged_errors && *after.logged_errors >= *before.logged_errors) {
    work.logged_seconds = seconds;
    work.logged_errors = static_cast<double>(*after.logged_errors - *before.logged_errors);
  }
  if (!has_counts || !before.requests || !after.requests || after.requests->completed < before.requests->completed)
    return work;
  const auto increase = [&](std::uint64_t RequestCounts::* count) {
    const std::uint64_t from = *before.requests.*count, to = *after.requests.*count;
    return static_cast<double>(to - std::min(from, to));
  };
  work.counted_seconds = seconds;
  work.completed = increase(&RequestCounts::completed);
  work.failed = std::min(work.completed, increase(&RequestCounts::failed));
  work.declined = std::min(work.completed, increase(&RequestCounts::declined));
  if (!is_warm) return work;
  work.timed = work.completed;
  work.slow = std::min(work.completed, increase(&RequestCounts::slow));
  work.duration_ms = increase(&RequestCounts::duration_ms);
  return work;
}

// A page that shows one worker at a time falls to the total of another worker, and a restart falls to nearly 0.
bool falls_partly(const WorkSample& before, const WorkSample& after) {
  return before.requests && after.requests && after.requests->completed < before.requests->completed &&
         after.requests->completed > before.requests->completed / 2;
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
  alarm_score_ = round.alarm_score;
  follow_experiment(round.experiment);
  const Timestamp now = round.now;
  for (Series& series : series_ | std::views::values)
    series.is_present = false;
  Timestamp first_exposure = Timestamp::max();
  for (const Input& input : inputs) {
    Series& series = series_[input.instance->program_key()];
    series.is_present = input.is_present;
    series.exposed_since = input.exposed_since;
    first_exposure = std::min(first_exposure, input.exposed_since.value_or(first_exposure));
    add_samples(series, *input.instance, 2 * to_pace(round.step));
  }
  assign_groups(inputs);
  if (!past_until_ && first_exposure != Timestamp::max()) past_until_ = judged_until_ = first_exposure;
  if (past_until_) {
    const milliseconds window = choose_window(round.step);
    // After a pause, or under a new leader, only the recent samples are close enough to each other.
    judged_until_ = std::max(judged_until_, now - window - 2 * kMaxReportDelay);
    while (is_reported(judged_until_ + window, now))
      close_window(judged_until_ + window, round);
  }
  for (Series& series : series_ | std::views::values) {
    const Timestamp needed = series.observation ? judged_until_ : past_until_.value_or(now) - kMaxPast;
    std::erase_if(series.intervals, [&](const Interval& interval) { return interval.end <= needed; });
  }
  std::erase_if(series_, [&](const auto& entry) { return entry.second.reported_until < now - kMaxPast; });
}

// What was seen before or during an experiment is settled by its result.
void WorkAnalysis::follow_experiment(const Experiment* experiment) {
  if (experiment == nullptr) return;
  const std::pair times(experiment->started_at, experiment->ended_at);
  if (std::exchange(experiment_times_, times) == times) return;
  trial_ = {};
  dismiss_evidence();
  if (experiment->result == Experiment::Result::not_cause && experiment->symptom != Symptom::crashing)
    scores_.excuses.at(std::to_underlying(experiment->symptom)) += experiment->troubled_share - experiment->usual_share;
}

void WorkAnalysis::dismiss_evidence() {
  scores_.groups = {};
  for (Series& series : series_ | std::views::values) {
    if (series.observation) series.observation->scores = {};
  }
}

// Times come from several nodes and rounds, so the same sample can differ by a few milliseconds.
void WorkAnalysis::add_samples(Series& series, const ClientInstance& instance, milliseconds warm_up) const {
  constexpr milliseconds kSameSample{200};
  if (series.name.empty()) series.name = instance.name_or_ip();
  series.received_at = instance.received_at;
  for (const ProcessRecord& record : instance.processes) {
    if (record.samples.empty()) continue;
    auto& [last, fall_count] = series.processes.try_emplace(record.id, record.samples.front()).first->second;
    const bool is_new = past_until_ && record.started_at > *past_until_;
    for (const WorkSample& sample : record.samples) {
      if (sample.time - last.time < kSameSample) continue;
      fall_count += falls_partly(last, sample) ? 1 : 0;
      const bool is_warm = !is_new || last.time - record.started_at >= warm_up;
      series.intervals.push_back({last.time, sample.time, work_between(last, sample, fall_count < kMaxFalls, is_warm)});
      series.report_interval = sample.time - last.time;
      last = sample;
    }
    series.reported_until = std::max(series.reported_until, last.time);
    series.last_start = std::max(series.last_start, record.started_at);
  }
  std::erase_if(series.processes, [&](const auto& entry) {
    return std::ranges::count(instance.processes, entry.first, &ProcessRecord::id) == 0;
  });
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
    sum.add(interval.work, to_seconds(to - from) / to_seconds(interval.end - interval.begin));
    first = std::min(first, from);
    last = std::max(last, to);
  }
  // The processes of an instance work side by side.
  const double seconds = std::max(0.0, to_seconds(last - first));
  sum.counted_seconds = std::min(sum.counted_seconds, seconds);
  sum.logged_seconds = std::min(sum.logged_seconds, seconds);
  return sum;
}

WorkObservation WorkAnalysis::measure_past(const Series& series, Timestamp until) {
  constexpr int kParts = 3;
  Timestamp begin = until;
  for (const Interval& interval : series.intervals)
    begin = std::min(begin, std::max(interval.begin, until - kMaxPast));
  const milliseconds part = (until - begin) / kParts;
  std::vector<double> rates;
  for (int i = 0; i < kParts; ++i) {
    // A part without counts, as when a process had not yet opened its metrics page, was not a quiet one.
    const Work work = sum_work(series, begin + i * part, begin + (i + 1) * part);
    if (work.counted_seconds > 0) rates.push_back(work.completed / work.counted_seconds);
  }
  return {.past = sum_work(series, begin, until), .min_past_rate = rates.empty() ? 0 : std::ranges::min(rates)};
}

void WorkAnalysis::close_window(Timestamp end, const Round& round) {
  std::vector<WorkObservation> observations;
  Work canaries, controls, past;
  for (Series& series : series_ | std::views::values) {
    if (!series.observation) series.observation = measure_past(series, *past_until_);
    WorkObservation& observation = *series.observation;
    observation.has_change = series.exposed_since && *series.exposed_since < end;
    observation.groups = series.groups;
    observation.now =
        sum_work(series, observation.has_change ? std::max(judged_until_, *series.exposed_since) : judged_until_, end);
    (observation.has_change ? canaries : controls).add(observation.now);
    past.add(observation.past);
    observations.push_back(observation);
  }
  if (const RequestCounts& stored = round.stored_past; past.completed == 0 && stored.completed != 0) {
    observations.push_back(
        {.past = {.completed = static_cast<double>(stored.completed), .failed = static_cast<double>(stored.failed)}});
  }
  if (canaries.counted_seconds + controls.counted_seconds > 0) {
    if (requests_.size() == Evidence::kMaxWindows) requests_.erase(requests_.begin());
    requests_.push_back({end, to_request_counts(canaries), to_request_counts(controls)});
  }
  if (round.experiment != nullptr && round.experiment->result == Experiment::Result::running) {
    add_trial_window(end, round);
  } else if (end > experiment_times_.second + (end - judged_until_) / 2) {
    weigh_window(scores_, observations);
    for (auto next = observations.begin(); Series& series : series_ | std::views::values)
      series.observation = *next++;
  }
  judged_until_ = end;
}

// Reports spread the work of a moment over a second or two, so the first moments without the change do not count.
void WorkAnalysis::add_trial_window(Timestamp end, const Round& round) {
  const Experiment& experiment = *round.experiment;
  const milliseconds window = end - judged_until_;
  const Timestamp begin = std::max(judged_until_, experiment.started_at + std::min(window, milliseconds(2'000)));
  if (experiment.symptom == Symptom::crashing || end - begin < window / 2) return;
  Trial::Window& sums = trial_.windows.emplace_back();
  for (const Series& series : series_ | std::views::values) {
    const bool is_withheld = std::ranges::count(experiment.withheld, series.name) != 0;
    if (!is_withheld && std::ranges::count(experiment.kept, series.name) == 0) continue;
    // A client that does not watch may still have the change.
    if (is_withheld && round.withholds_content && series.exposed_since) continue;
    WorkObservation observation = *series.observation;
    observation.has_change = true;  // Both groups need the same thresholds.
    observation.now =
        sum_work(series, is_withheld && round.withholds_content ? std::max(begin, series.received_at) : begin, end);
    (is_withheld ? sums.withheld : sums.kept) += tally(experiment.symptom, observation);
    if (is_withheld && series.last_start > experiment.started_at) trial_.has_new_process = true;
  }
}

std::optional<WorkAnalysis::Member> WorkAnalysis::find_member(const ClientInstance& instance,
                                                              const WorkVerdict& verdict) const {
  const auto found = series_.find(instance.program_key());
  if (found == series_.end() || (found->second.groups >> verdict.group & 1) == 0) return std::nullopt;
  const Series& series = found->second;
  const WorkObservation observation = series.observation.value_or(WorkObservation());
  return Member{.has_content = series.exposed_since.has_value(),
                .has_new_process = series.last_start > *past_until_,
                .score = observation.scores.at(std::to_underlying(verdict.symptom)),
                .past_rate = observation.past.completed / std::max(1.0, observation.past.counted_seconds)};
}

bool WorkAnalysis::has_jumping_counters(const ClientInstance& instance) const {
  const auto series = series_.find(instance.program_key());
  return series != series_.end() && std::ranges::any_of(series->second.processes, [](const auto& entry) {
           return entry.second.fall_count >= kMaxFalls;
         });
}

}  // namespace cc::rollout
