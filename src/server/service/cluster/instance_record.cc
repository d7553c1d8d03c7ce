#include "server/service/cluster/instance_record.h"

#include <algorithm>
#include <cstddef>
#include <tuple>
#include <utility>
#include <vector>

#include "base/system/ip_address.h"

namespace cc::service {
namespace {

using RecordSpan = std::span<const InstanceRecord>;

// A node notes a repeated read only once in this time.
constexpr std::chrono::seconds kReadResolution{1};
// A reporter repeats its report each minute. After this time it is no longer expected to report on a new content.
constexpr std::chrono::minutes kReporterSilence{3};

// docs/reference/instance-rules.md has this table.
std::chrono::milliseconds usual_pause(std::string_view protocol, bool pauses_after_break) {
  if (pauses_after_break) return std::chrono::seconds(35);  // agollo sleeps for 32 s after a failed poll
  return std::chrono::seconds(protocol == "consul" ? 8 : 5);
}

// The record with the highest `rank` among those that are `eligible`; null if there is none.
template <class Eligible, class Rank>
const InstanceRecord* best_record(RecordSpan records, Eligible eligible, Rank rank) {
  const InstanceRecord* best = nullptr;
  for (const InstanceRecord& each : records) {
    if (eligible(each) && (best == nullptr || rank(each) > rank(*best))) best = &each;
  }
  return best;
}

// The one that describes the instance best.
const InstanceRecord& most_detailed(RecordSpan records) {
  return *std::ranges::max_element(records, {},
                                   [](const InstanceRecord& each) { return std::pair(each.detail, each.seen); });
}

bool is_folder_reader(RecordSpan records) {
  return std::ranges::any_of(records, [](const InstanceRecord& each) { return each.traits->reads_folders; });
}

// --- the content ---

struct LastContent {
  HeldContentPtr content{};  // null: not known
  Wall got{};
};

LastContent last_content(RecordSpan records, const MergeScope& scope) {
  const auto holds = [](const InstanceRecord& each) { return each.held != nullptr; };
  const InstanceRecord* read = best_record(records, holds, [](const InstanceRecord& each) { return each.confirmed; });
  if (read != nullptr) {
    const Wall recent = read->confirmed - kReadResolution;
    read = best_record(records, holds, [&](const InstanceRecord& each) {
      return std::tuple(each.confirmed >= recent, each.held->revision, each.confirmed);
    });
  }
  const InstanceRecord* const told = best_record(
      records, [](const InstanceRecord& each) { return each.notified != nullptr; },
      [](const InstanceRecord& each) { return each.notified->revision; });
  // A notification stands for the read only if the nodes may have forgotten that read, and know of no later one.
  if (told != nullptr &&
      (read == nullptr || (told->notified->revision > read->held->revision && read->confirmed < told->notified_at &&
                           (scope.is_incomplete || read->confirmed < scope.last_start ||
                            told->notified_at < scope.now - kToldAgainFor)))) {
    LastContent supposed{.content = told->notified, .got = told->notified_at};
    for (const InstanceRecord& each : records) {
      if (each.notified && is_same_delivery(*each.notified, *supposed.content))
        supposed.got = std::min(supposed.got, each.notified_at);
    }
    return supposed;
  }
  if (read == nullptr) return {};
  LastContent delivery{.content = read->held, .got = read->got};
  for (const InstanceRecord& each : records) {
    if (each.held && is_same_delivery(*each.held, *delivery.content)) delivery.got = std::min(delivery.got, each.got);
  }
  return delivery;
}

// --- reports ---

bool is_about(const InstanceReports& reports, const LastContent& delivery) {
  if (!delivery.content) return false;
  if (!reports.names_revision) return reports.time >= delivery.got;
  return reports.content->revision == delivery.content->revision ||
         (reports.content->id != 0 && reports.content->id == delivery.content->id);
}

// The content that an instance has kept when it refused another one.
HeldContent kept_content(RecordSpan records, const HeldContent& refused) {
  HeldContentPtr applied, other;
  const auto consider = [&](HeldContentPtr& best, const HeldContentPtr& content) {
    if (content && content->revision < refused.revision && content->id != 0 && content->id != refused.id &&
        (!best || content->revision > best->revision))
      best = content;
  };
  for (const InstanceRecord& each : records) {
    if (each.reports) consider(applied, each.reports->applied);
    consider(other, each.held);
    consider(other, each.earlier);
  }
  return applied ? *applied : other ? *other : HeldContent{};
}

void merge_reports(RecordSpan records, const LastContent& delivery, MergedInstance& into) {
  const InstanceRecord* const reporter = best_record(
      records, [](const InstanceRecord& each) { return each.reports != nullptr; },
      [&](const InstanceRecord& each) { return std::pair(is_about(*each.reports, delivery), each.reports->time); });
  if (reporter == nullptr) return;
  const InstanceReports& last = *reporter->reports;
  // Some instances can only tell that a content is invalid. No step may wait for their report.
  const bool only_refuses = std::ranges::all_of(records, [](const InstanceRecord& each) {
    return !each.reports || (each.reports->last == Report::refused && !each.reports->applied);
  });
  const bool has_stopped = last.time < delivery.got - kReporterSilence;
  into.report = is_about(last, delivery) ? last.last : only_refuses || has_stopped ? Report::none : Report::expected;
  if (into.report == Report::refused) {
    into.refusal = {.content = *delivery.content, .reason = last.reason, .time = last.refused_at};
    // It may have refused a content from a node that is missing, and its reason may quote that.
    if (!last.names_revision && !is_same_delivery(*last.content, *delivery.content)) into.refusal->content.id = 0;
    into.runs = kept_content(records, *delivery.content);
    return;
  }
  const InstanceRecord* const refuser = best_record(
      records, [](const InstanceRecord& each) { return each.reports && each.reports->refused; },
      [](const InstanceRecord& each) { return each.reports->refused_at; });
  if (refuser == nullptr) return;
  const InstanceReports& past = *refuser->reports;
  const bool was_withdrawn = into.report == Report::applied && past.refused->id == delivery.content->id;
  if (!was_withdrawn) into.refusal = {.content = *past.refused, .reason = past.reason, .time = past.refused_at};
}

// --- waits ---

struct WaitHistory {
  std::vector<InstanceRecord::Period> periods{};
  Wall waiter_since{}, alive{};
  std::uint32_t open_waits = 0;
  bool pauses_after_break = false;

  void add(RecordSpan records) {
    for (const InstanceRecord& each : records) {
      periods.insert(periods.end(), each.periods.begin(), each.periods.end());
      if (each.open_waits != 0 && !each.periods.empty()) periods.back() = {each.periods.back().begin, Wall::max()};
      if (each.waiter_since != Wall{} && (waiter_since == Wall{} || each.waiter_since < waiter_since))
        waiter_since = each.waiter_since;
      alive = std::max(alive, each.alive);
      open_waits += each.open_waits;
      pauses_after_break = pauses_after_break || each.pauses_after_break;
    }
  }
  // Among the periods that began before `time`, the one that ends last; null if there is none.
  const InstanceRecord::Period* last_before(Wall time) const {
    const InstanceRecord::Period* last = nullptr;
    for (const InstanceRecord::Period& each : periods) {
      if (each.begin < time && (last == nullptr || std::pair(each.end, each.broke) > std::pair(last->end, last->broke)))
        last = &each;
    }
    return last;
  }
};

// A starting program can read several times, so the reads after one break are one restart. Only a program that reads
// again and again, and has not come back for longer than its pause, ends each time before it can wait.
std::vector<Wall> restarts_of(RecordSpan records, const WaitHistory& waits, bool is_silent) {
  constexpr std::size_t kReadsOfCrashLoop = 3, kMaxRestarts = 4;
  std::vector<Wall> reads, restarts, since_last_wait;
  for (const InstanceRecord& each : records)
    reads.insert(reads.end(), each.fresh_reads.begin(), each.fresh_reads.end());
  std::ranges::sort(reads);
  const InstanceRecord::Period* const last_wait = waits.last_before(Wall::max());
  const InstanceRecord::Period* counted = nullptr;
  for (const Wall read : reads) {
    const InstanceRecord::Period* const before = waits.last_before(read);
    if (before == nullptr || !before->broke || before->end > read) continue;
    if (std::exchange(counted, before) != before) restarts.push_back(read);
    if (before == last_wait && (since_last_wait.empty() || read - since_last_wait.back() >= kReadResolution))
      since_last_wait.push_back(read);
  }
  if (is_silent && since_last_wait.size() >= kReadsOfCrashLoop)
    restarts.insert(restarts.end(), since_last_wait.begin() + 1, since_last_wait.end());
  if (restarts.size() > kMaxRestarts) restarts.erase(restarts.begin(), restarts.end() - kMaxRestarts);
  return restarts;
}

bool is_crash_looping(const Instance& instance, Wall now) {
  constexpr std::chrono::minutes kRecent{1};
  const auto since_got = std::ranges::count_if(instance.restarts, [&](Wall each) { return each > instance.got; });
  return since_got >= 2 && instance.restarts.back() >= now - kRecent;
}

InstanceState state_of(const Instance& instance, bool is_lost, bool is_silent) {
  if (is_lost) return InstanceState::lost;
  if (instance.report == Report::refused) return InstanceState::refused;
  if (instance.report == Report::applied) return InstanceState::applied;
  if (is_silent) return InstanceState::unknown;
  return instance.is_waiter || instance.report == Report::applying ? InstanceState::running : InstanceState::unknown;
}

void describe_instance(RecordSpan records, MergedInstance& into) {
  const InstanceRecord& detailed = most_detailed(records);
  const bool has_name = std::ranges::any_of(records, &InstanceRecord::has_name);
  into.position = detailed.position;
  into.key = detailed.key();
  if (has_name) into.name = detailed.member();
  into.address = detailed.who.address != IpAddress{} ? cc::to_string(detailed.who.address)
                 : has_name                          ? std::string()
                                                     : std::string(detailed.member());
  into.client = detailed.traits->client;
  into.protocol = detailed.traits->protocol;
  into.names = detailed.traits->names;
  into.who = detailed.who;
  into.owner = detailed.owner().substr(0, detailed.owner().find(kBeforeApplication));
  into.is_anonymous = detailed.traits->is_anonymous;
  into.key_application = detailed.traits->key_application;
  into.source = std::ranges::max_element(records, {}, [](const InstanceRecord& each) {
                  return std::pair(each.open_waits != 0, each.seen);
                })->source;
  into.known_since = detailed.known_since;
  into.first_seen = detailed.first_seen;
  for (const InstanceRecord& each : records) {
    if (!each.fresh_reads.empty()) into.fresh_read = std::max(into.fresh_read, each.fresh_reads.back());
  }
}

void add_times_seen(RecordSpan records, MergedInstance& into) {
  for (const InstanceRecord& each : records) {
    into.known_since = std::min(into.known_since, each.known_since);
    into.first_seen = std::min(into.first_seen, each.first_seen);
    into.seen = std::max(into.seen, each.seen);
  }
}

}  // namespace

std::string position_of(std::string_view key, std::string_view member, std::string_view owner) {
  std::string position;
  position.reserve(key.size() + member.size() + owner.size() + 3);
  for (const std::string_view part : {key, member, owner})
    position.append(part).push_back('\n');
  return position;
}

std::string_view InstanceRecord::key() const {
  return std::string_view(position).substr(0, position.find('\n'));
}

std::string_view InstanceRecord::member() const {
  const std::string_view rest = std::string_view(position).substr(key().size() + 1);
  return rest.substr(0, rest.find('\n'));
}

std::string_view InstanceRecord::owner() const {
  const std::string_view rest = std::string_view(position).substr(key().size() + member().size() + 2);
  return rest.substr(0, rest.find('\n'));
}

std::string linked_position(std::span<const InstanceRecord> records) {
  const InstanceRecord& record = most_detailed(records);
  if (is_folder_reader(records)) return position_of(kAnyFolder, record.member(), record.owner());
  const std::string& proxy = record.traits->waits_from;
  return proxy.empty() ? std::string() : position_of(record.key(), proxy, record.owner());
}

std::optional<MergedInstance> merge_records(std::span<const InstanceRecord> records,
                                            std::span<const InstanceRecord> linked, const MergeScope& scope) {
  if (std::ranges::any_of(records, &InstanceRecord::is_proxy) &&
      std::ranges::none_of(records, &InstanceRecord::has_read))
    return std::nullopt;
  MergedInstance instance;
  describe_instance(records, instance);
  add_times_seen(records, instance);

  const LastContent delivery = last_content(records, scope);
  if (delivery.content) {
    instance.runs = *delivery.content;
    instance.version = delivery.content->version;
    instance.revision = delivery.content->revision;
    instance.gray = delivery.content->gray;
    instance.content = delivery.content->id;
    instance.got = delivery.got;
  }
  merge_reports(records, delivery, instance);

  WaitHistory waits, of_link;
  waits.add(records);
  of_link.add(linked);
  instance.may_be_several = waits.open_waits > 1;
  if (is_folder_reader(records)) {
    waits.add(linked);
    add_times_seen(linked, instance);
  } else if (waits.waiter_since == Wall{} && of_link.open_waits <= 1) {  // several waits cannot be told apart
    waits.add(linked);
    // Not since when they are known: the waits from that address may have been those of another instance.
    for (const InstanceRecord& each : linked)
      instance.seen = std::max(instance.seen, each.seen);
  }
  const InstanceRecord::Period* const last_wait = waits.last_before(Wall::max());
  instance.is_waiter = waits.waiter_since != Wall{};
  instance.is_waiting = waits.open_waits != 0;
  instance.alive = waits.alive;
  for (const InstanceRecord::Period& each : waits.periods) {
    if (each.broke) instance.last_break = std::max(instance.last_break, each.end);
  }
  instance.pause = usual_pause(instance.protocol, waits.pauses_after_break && last_wait != nullptr && last_wait->broke);
  const Wall silent_since = std::max(waits.alive, waits.waiter_since);
  bool is_silent = instance.is_waiter && !instance.is_waiting && scope.now - silent_since > instance.pause;
  instance.restarts = restarts_of(records, waits, is_silent);

  if (is_silent && !scope.is_incomplete && scope.now - silent_since > kLostFor) {
    if (scope.now - instance.seen > kLostFor) return std::nullopt;
    if (instance.restarts.empty()) instance.is_waiter = is_silent = false;  // now it only reads
  }
  const bool is_lost = !scope.is_incomplete && (is_silent || is_crash_looping(instance, scope.now));
  instance.state = state_of(instance, is_lost, is_silent || is_crash_looping(instance, scope.now));
  instance.was_replaced = is_lost && instance.restarts.empty() && instance.report != Report::refused &&
                          delivery.content && silent_since - instance.got > kReplacedAfter;
  return instance;
}

}  // namespace cc::service
