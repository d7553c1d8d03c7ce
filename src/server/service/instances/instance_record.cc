#include "server/service/instances/instance_record.h"

#include <algorithm>
#include <cstddef>
#include <tuple>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/system/ip_address.h"
#include "documents/merge/merge_order.h"

namespace cc::service {
namespace {

using RecordSpan = std::span<const InstanceRecord>;

// A node records a repeated read only once in this interval.
constexpr std::chrono::seconds kReadResolution{1};
// A reporter repeats its report each minute. After this time it is no longer expected to report on a new content.
constexpr std::chrono::minutes kReporterTimeout{3};

// docs/reference/instance-rules.md has this table.
std::chrono::milliseconds expected_poll_gap(std::string_view protocol, bool backs_off_after_abort) {
  if (backs_off_after_abort) return std::chrono::seconds(35);  // agollo sleeps for 32 s after a failed poll
  return std::chrono::seconds(protocol == "consul" ? 8 : 5);
}

// The record with the highest `rank` among those that are `eligible`; null if there is none.
template <class Eligible, class Rank>
const InstanceRecord* best_record(RecordSpan records, Eligible eligible, Rank rank) {
  const InstanceRecord* best = nullptr;
  for (const InstanceRecord& record : records) {
    if (eligible(record) && (best == nullptr || rank(record) > rank(*best))) best = &record;
  }
  return best;
}

// The one that describes the instance best.
const InstanceRecord& most_detailed_record(RecordSpan records) {
  return *std::ranges::max_element(
      records, {}, [](const InstanceRecord& record) { return std::pair(record.detail_level, record.last_seen_at); });
}

bool is_directory_reader(RecordSpan records) {
  return std::ranges::any_of(records,
                             [](const InstanceRecord& record) { return record.traits->reads_consul_directories; });
}

// --- the content ---

struct LastContent {
  DeliveredContentPtr content{};  // null: not known
  Timestamp received_at{};
};

LastContent last_content(RecordSpan records, const InstanceMergeContext& context) {
  const auto has_content = [](const InstanceRecord& record) { return record.current_content != nullptr; };
  const InstanceRecord* read =
      best_record(records, has_content, [](const InstanceRecord& record) { return record.confirmed_at; });
  if (read != nullptr) {
    const Timestamp recent = read->confirmed_at - kReadResolution;
    read = best_record(records, has_content, [&](const InstanceRecord& record) {
      return std::tuple(record.confirmed_at >= recent, record.current_content->revision, record.confirmed_at);
    });
  }
  const InstanceRecord* const notified = best_record(
      records, [](const InstanceRecord& record) { return record.notified_content != nullptr; },
      [](const InstanceRecord& record) { return record.notified_content->revision; });
  // A notification stands for the read only if the nodes may have forgotten that read, and know of no later one.
  if (notified != nullptr &&
      (read == nullptr || (notified->notified_content->revision > read->current_content->revision &&
                           read->confirmed_at < notified->notified_at &&
                           (context.is_coverage_incomplete || read->confirmed_at < context.last_node_started_at ||
                            notified->notified_at < context.now - kApolloRenotifyWindow)))) {
    LastContent assumed{.content = notified->notified_content, .received_at = notified->notified_at};
    for (const InstanceRecord& record : records) {
      if (record.notified_content && is_same_delivery(*record.notified_content, *assumed.content))
        assumed.received_at = std::min(assumed.received_at, record.notified_at);
    }
    return assumed;
  }
  if (read == nullptr) return {};
  LastContent delivery{.content = read->current_content, .received_at = read->received_at};
  for (const InstanceRecord& record : records) {
    if (record.current_content && is_same_delivery(*record.current_content, *delivery.content))
      delivery.received_at = std::min(delivery.received_at, record.received_at);
  }
  return delivery;
}

// --- reports ---

bool reports_on_delivery(const ApplyReportSummary& reports, const LastContent& delivery) {
  if (!delivery.content) return false;
  if (!reports.has_revision) return reports.reported_at >= delivery.received_at;
  return reports.reported_content->revision == delivery.content->revision ||
         (reports.reported_content->content_id != 0 &&
          reports.reported_content->content_id == delivery.content->content_id);
}

// The content that an instance has kept when it refused another one.
DeliveredContent find_retained_content(RecordSpan records, const DeliveredContent& refused) {
  DeliveredContentPtr applied, other;
  const auto consider = [&](DeliveredContentPtr& best, const DeliveredContentPtr& content) {
    if (content && content->revision < refused.revision && content->content_id != 0 &&
        content->content_id != refused.content_id && (!best || content->revision > best->revision))
      best = content;
  };
  for (const InstanceRecord& record : records) {
    if (record.reports) consider(applied, record.reports->applied_content);
    consider(other, record.current_content);
    consider(other, record.previous_content);
  }
  return applied ? *applied : other ? *other : DeliveredContent{};
}

// Only the process that has refused a content can take that back, on any node.
bool is_standing_refusal(RecordSpan records, const ApplyReportSummary& reports) {
  return reports.last_state == ReportedApplyState::refused &&
         std::ranges::none_of(records, [&](const InstanceRecord& other) {
           return other.reports && other.reports->process_id == reports.process_id &&
                  other.reports->reported_at > reports.reported_at;
         });
}

void merge_reports(RecordSpan records, const LastContent& delivery, MergedInstance& out) {
  const InstanceRecord* const reporter = best_record(
      records, [](const InstanceRecord& record) { return record.reports != nullptr; },
      [&](const InstanceRecord& record) {
        return std::tuple(reports_on_delivery(*record.reports, delivery), is_standing_refusal(records, *record.reports),
                          record.reports->reported_at);
      });
  if (reporter == nullptr) return;
  const ApplyReportSummary& last = *reporter->reports;
  // Some instances can only tell that a content is invalid. No step may wait for their report.
  const bool only_refuses = std::ranges::all_of(records, [](const InstanceRecord& record) {
    return !record.reports ||
           (record.reports->last_state == ReportedApplyState::refused && !record.reports->applied_content);
  });
  const bool has_stopped = last.reported_at < delivery.received_at - kReporterTimeout;
  out.reported_state = reports_on_delivery(last, delivery) ? last.last_state
                       : only_refuses || has_stopped       ? ReportedApplyState::none
                                                           : ReportedApplyState::pending;
  if (reports_on_delivery(last, delivery)) out.keys = last.keys;
  if (out.reported_state == ReportedApplyState::refused) {
    out.refusal = {.content = *delivery.content, .reason = last.refusal_reason, .refused_at = last.refused_at};
    out.running_content = find_retained_content(records, *delivery.content);
    return;
  }
  const InstanceRecord* const refuser = best_record(
      records, [](const InstanceRecord& record) { return record.reports && record.reports->refused_content; },
      [](const InstanceRecord& record) { return record.reports->refused_at; });
  if (refuser == nullptr) return;
  const ApplyReportSummary& past = *refuser->reports;
  const bool was_retracted = out.reported_state == ReportedApplyState::applied &&
                             past.refused_content->content_id == delivery.content->content_id;
  if (!was_retracted)
    out.refusal = {.content = *past.refused_content, .reason = past.refusal_reason, .refused_at = past.refused_at};
}

// --- waits ---

struct WaitHistory {
  std::vector<InstanceRecord::ActivePeriod> active_periods{};
  Timestamp watching_since{}, last_alive_at{};
  std::uint32_t open_waits = 0;
  bool backs_off_after_abort = false;

  void add(RecordSpan records) {
    for (const InstanceRecord& record : records) {
      active_periods.insert(active_periods.end(), record.active_periods.begin(), record.active_periods.end());
      if (record.open_wait_count != 0 && !record.active_periods.empty())
        active_periods.back() = {record.active_periods.back().start, Timestamp::max()};
      if (record.watching_since != Timestamp{} &&
          (watching_since == Timestamp{} || record.watching_since < watching_since))
        watching_since = record.watching_since;
      last_alive_at = std::max(last_alive_at, record.last_alive_at);
      open_waits += record.open_wait_count;
      backs_off_after_abort = backs_off_after_abort || record.backs_off_after_abort;
    }
  }
  // Among the periods that began before `time`, the one that ends last; null if there is none.
  const InstanceRecord::ActivePeriod* last_before(Timestamp time) const {
    const InstanceRecord::ActivePeriod* last = nullptr;
    for (const InstanceRecord::ActivePeriod& period : active_periods) {
      if (period.start < time &&
          (last == nullptr || std::pair(period.end, period.aborted) > std::pair(last->end, last->aborted)))
        last = &period;
    }
    return last;
  }
};

// A starting program can read several times, so all reads after one disconnect are one restart. But if it keeps reading
// and has been silent for longer than its poll gap, it is crashing each time before it can wait.
std::vector<Timestamp> detect_restarts(RecordSpan records, const WaitHistory& waits, bool is_silent) {
  constexpr std::size_t kCrashLoopReads = 3, kMaxRestarts = 4;
  std::vector<Timestamp> reads, restarts, since_last_wait;
  for (const InstanceRecord& record : records)
    reads.insert(reads.end(), record.initial_read_times.begin(), record.initial_read_times.end());
  std::ranges::sort(reads);
  const InstanceRecord::ActivePeriod* const last_wait = waits.last_before(Timestamp::max());
  const InstanceRecord::ActivePeriod* counted = nullptr;
  for (const Timestamp read : reads) {
    const InstanceRecord::ActivePeriod* const before = waits.last_before(read);
    if (before == nullptr || !before->aborted || before->end > read) continue;
    if (std::exchange(counted, before) != before) restarts.push_back(read);
    if (before == last_wait && (since_last_wait.empty() || read - since_last_wait.back() >= kReadResolution))
      since_last_wait.push_back(read);
  }
  if (is_silent && since_last_wait.size() >= kCrashLoopReads)
    restarts.insert(restarts.end(), since_last_wait.begin() + 1, since_last_wait.end());
  if (restarts.size() > kMaxRestarts) restarts.erase(restarts.begin(), restarts.end() - kMaxRestarts);
  return restarts;
}

// A process that only reports leaves the detection of restarts to the waits of its client. Its goodbye excuses the
// first one after it.
void drop_planned_restarts(ClientInstance& instance) {
  for (const ProcessRecord& process : instance.processes) {
    if (!process.has_said_goodbye) continue;
    const auto restart = std::ranges::lower_bound(instance.restart_times, process.last_alive_at);
    const auto has_ended_later = [&](const ProcessRecord& other) {
      return other.started_at > process.last_alive_at && other.last_alive_at < *restart;
    };
    if (restart != instance.restart_times.end() && std::ranges::none_of(instance.processes, has_ended_later))
      instance.restart_times.erase(restart);
  }
}

bool is_crash_looping(const ClientInstance& instance, Timestamp now) {
  constexpr std::chrono::minutes kRecent{1};
  const auto restart_count =
      std::ranges::count_if(instance.restart_times, [&](Timestamp restart) { return restart > instance.received_at; });
  return restart_count >= 2 && instance.restart_times.back() >= now - kRecent;
}

InstanceState compute_instance_state(const ClientInstance& instance, bool is_lost, bool is_silent) {
  if (is_lost) return InstanceState::lost;
  if (instance.reported_state == ReportedApplyState::refused) return InstanceState::refused;
  if (instance.reported_state == ReportedApplyState::applied) return InstanceState::applied;
  if (instance.reported_state == ReportedApplyState::delivered) return InstanceState::delivered;
  if (is_silent) return InstanceState::unknown;
  return instance.is_watcher || instance.reported_state == ReportedApplyState::applying ? InstanceState::running
                                                                                        : InstanceState::unknown;
}

void describe_instance(RecordSpan records, MergedInstance& out) {
  const InstanceRecord& detailed = most_detailed_record(records);
  const bool has_name = std::ranges::any_of(records, &InstanceRecord::has_explicit_name);
  out.record_key = detailed.record_key;
  out.config_address = detailed.config_address();
  if (has_name) out.name = detailed.instance_name();
  out.ip = detailed.identity.ip != IpAddress{} ? cc::to_string(detailed.identity.ip)
           : has_name                          ? std::string()
                                               : std::string(detailed.instance_name());
  out.user_agent = detailed.traits->user_agent;
  out.protocol = detailed.traits->protocol;
  out.requested_names = detailed.traits->requested_names;
  out.selection = detailed.selection;
  out.identity = detailed.identity;
  out.principal_name =
      detailed.credential_id().substr(0, detailed.credential_id().find(kRecordKeyApplicationSeparator));
  out.is_anonymous = detailed.traits->is_anonymous;
  out.access_key_application = detailed.traits->access_key_application;
  out.node_index = std::ranges::max_element(records, {}, [](const InstanceRecord& record) {
                     return std::pair(record.open_wait_count != 0, record.last_seen_at);
                   })->node_index;
  out.first_seen_revision = detailed.first_seen_revision;
  out.first_seen_at = detailed.first_seen_at;
  for (const InstanceRecord& record : records) {
    if (!record.initial_read_times.empty())
      out.last_unconditional_read_at = std::max(out.last_unconditional_read_at, record.initial_read_times.back());
  }
}

void merge_seen_times(RecordSpan records, MergedInstance& out) {
  for (const InstanceRecord& record : records) {
    out.first_seen_revision = std::min(out.first_seen_revision, record.first_seen_revision);
    out.first_seen_at = std::min(out.first_seen_at, record.first_seen_at);
    out.last_seen_at = std::max(out.last_seen_at, record.last_seen_at);
  }
}

}  // namespace

std::string make_instance_record_key(std::string_view address, std::string_view instance_name,
                                     std::string_view credential_id) {
  std::string record_key;
  record_key.reserve(address.size() + instance_name.size() + credential_id.size() + 3);
  for (const std::string_view part : {address, instance_name, credential_id})
    record_key.append(part).push_back('\n');
  return record_key;
}

std::string_view InstanceRecord::config_address() const {
  return std::string_view(record_key).substr(0, record_key.find('\n'));
}

std::string_view InstanceRecord::instance_name() const {
  const std::string_view rest = std::string_view(record_key).substr(config_address().size() + 1);
  return rest.substr(0, rest.find('\n'));
}

std::string_view InstanceRecord::credential_id() const {
  const std::string_view rest =
      std::string_view(record_key).substr(config_address().size() + instance_name().size() + 2);
  return rest.substr(0, rest.find('\n'));
}

// No name contains '\r'.
std::string prefix_record_range(std::string_view address) {
  const ConfigAddressParts parts = split_config_address(address);
  return fmt::format("{}/{}/\r", parts.environment, parts.application);
}

std::string make_prefix_record_address(std::string_view prefix, const MergeSelectionPtr& selection) {
  const std::string range = prefix_record_range(prefix);
  return fmt::format("{}{}\r{:x}", range, prefix.substr(range.size() - 1), selection ? selection->request_hash : 0);
}

std::string_view record_prefix_stem(std::string_view prefix) {
  if (prefix.ends_with(kAnyExtension)) prefix.remove_suffix(kAnyExtension.size());
  return prefix;
}

bool matches_record_prefix(std::string_view prefix, std::string_view address) {
  const std::string_view stem = record_prefix_stem(prefix);
  return stem == prefix ? address.starts_with(prefix) : config_name_stem(address) == stem;
}

std::optional<std::string> parse_prefix_record_address(std::string_view address) {
  const std::size_t first = address.find('\r');
  if (first == std::string_view::npos) return std::nullopt;
  return std::string(address.substr(0, address.rfind('\r'))).erase(first, 1);
}

std::string_view leading_scope(std::string_view prefix) {
  const std::size_t first = prefix.find('/');
  if (first == std::string_view::npos) return {};
  const std::size_t second = prefix.find('/', first + 1);
  return prefix.substr(0, (second == std::string_view::npos ? first : second) + 1);
}

// No name contains '\t' either, so the ranges of different scopes do not overlap.
std::string make_bulk_record_address(std::string_view prefix) {
  const std::string_view scope = leading_scope(prefix);
  return fmt::format("\r{}\t{}\r", scope, prefix.substr(scope.size()));
}

std::optional<std::string> parse_bulk_record_address(std::string_view address) {
  if (!address.starts_with('\r') || !address.ends_with('\r') || !address.contains('\t')) return std::nullopt;
  std::string prefix(address.substr(1, address.size() - 2));
  return prefix.erase(prefix.find('\t'), 1);
}

std::vector<std::string> bulk_record_ranges(std::string_view address) {
  return {"\r\t", fmt::format("\r{}/\t", split_config_address(address).environment),
          fmt::format("\r{}\t", leading_scope(address))};
}

std::string linked_record_key(std::span<const InstanceRecord> records) {
  const InstanceRecord& record = most_detailed_record(records);
  if (is_directory_reader(records))
    return make_instance_record_key(kConsulDirectoryWildcard, record.instance_name(), record.credential_id());
  const std::string& proxy = record.traits->poll_ip;
  return proxy.empty() ? std::string()
                       : make_instance_record_key(record.config_address(), proxy, record.credential_id());
}

std::optional<MergedInstance> merge_instance_records(std::span<const InstanceRecord> records,
                                                     std::span<const InstanceRecord> linked_records,
                                                     const InstanceMergeContext& context) {
  if (std::ranges::any_of(records, &InstanceRecord::is_proxy) &&
      std::ranges::none_of(records, &InstanceRecord::has_read))
    return std::nullopt;
  MergedInstance instance;
  describe_instance(records, instance);
  merge_seen_times(records, instance);

  const LastContent delivery = last_content(records, context);
  if (delivery.content) {
    instance.running_content = *delivery.content;
    instance.release_number = delivery.content->release_number;
    instance.revision = delivery.content->revision;
    instance.change = delivery.content->change;
    instance.content_id = delivery.content->content_id;
    instance.received_at = delivery.received_at;
  }
  merge_reports(records, delivery, instance);

  WaitHistory waits, linked_waits;
  waits.add(records);
  linked_waits.add(linked_records);
  ProcessTable processes;
  for (const InstanceRecord& record : records)
    processes.merge(record.processes);
  const bool names_processes = std::ranges::any_of(processes.records, &ProcessRecord::is_watcher);
  instance.has_concurrent_watches = waits.open_waits > 1 && !names_processes;
  if (is_directory_reader(records)) {
    waits.add(linked_records);
    merge_seen_times(linked_records, instance);
  } else if (waits.watching_since == Timestamp{} &&
             linked_waits.open_waits <= 1) {  // several waits cannot be told apart
    waits.add(linked_records);
    // Leave the first-seen times alone: earlier waits from that IP address may have been another instance's.
    for (const InstanceRecord& record : linked_records)
      instance.last_seen_at = std::max(instance.last_seen_at, record.last_seen_at);
  }
  const InstanceRecord::ActivePeriod* const last_wait = waits.last_before(Timestamp::max());
  instance.is_watcher = waits.watching_since != Timestamp{};
  instance.is_waiting = waits.open_waits != 0;
  instance.last_alive_at = waits.last_alive_at;
  for (const InstanceRecord::ActivePeriod& period : waits.active_periods) {
    if (period.aborted) instance.last_disconnect_at = std::max(instance.last_disconnect_at, period.end);
  }
  instance.max_poll_gap =
      expected_poll_gap(instance.protocol, waits.backs_off_after_abort && last_wait != nullptr && last_wait->aborted);
  describe_processes(std::move(processes), context.is_coverage_incomplete ? context.now : context.last_node_started_at,
                     context.now, instance);
  if (instance.has_left) instance.is_waiting = false;
  const Timestamp silent_since = std::max(instance.last_alive_at, waits.watching_since);
  bool is_silent = instance.is_watcher && !instance.is_waiting && context.now - silent_since > instance.max_poll_gap;
  if (!names_processes) {
    instance.restart_times = detect_restarts(records, waits, is_silent);
    drop_planned_restarts(instance);
  }

  if (is_silent && !context.is_coverage_incomplete && context.now - silent_since > kLostInstanceTtl) {
    if (context.now - instance.last_seen_at > kLostInstanceTtl) return std::nullopt;
    if (instance.restart_times.empty()) instance.is_watcher = is_silent = false;  // now it only reads
  }
  const bool is_lost =
      !context.is_coverage_incomplete && !instance.has_left && (is_silent || is_crash_looping(instance, context.now));
  instance.state = compute_instance_state(instance, is_lost, is_silent || is_crash_looping(instance, context.now));
  instance.was_replaced = instance.reported_state != ReportedApplyState::refused &&
                          (instance.has_left || (is_lost && instance.restart_times.empty() && delivery.content &&
                                                 silent_since - instance.received_at > kInstanceReplacementThreshold));
  return instance;
}

}  // namespace cc::service
