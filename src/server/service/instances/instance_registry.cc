#include "server/service/instances/instance_registry.h"

#include <algorithm>
#include <map>
#include <thread>
#include <utility>

#include <boost/intrusive/list.hpp>
#include <boost/intrusive/set.hpp>
#include <boost/unordered/unordered_flat_set.hpp>
#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/mutex.h"
#include "server/service/checks/client_language.h"

namespace cc::service {
namespace {

namespace intrusive = boost::intrusive;
using RecordDetail = InstanceRecord::DetailLevel;

// Returns "prod/shop" for "prod/shop/default/a.yaml".
std::string_view application_prefix(std::string_view address) {
  return address.substr(0, address.find('/', address.find('/') + 1));
}

std::string descriptor_record_key(std::string_view address, const InstanceDescriptor& descriptor) {
  if (descriptor.shared_application.empty() ||
      split_config_address(address).application != descriptor.shared_application)
    return make_instance_record_key(address, descriptor.instance_name, descriptor.credential_id);
  return make_instance_record_key(
      address, descriptor.instance_name,
      descriptor.credential_id + kRecordKeyApplicationSeparator + descriptor.traits.application);
}

bool is_partial(const InstanceIdentity& instance) {
  return instance.visibility == InstanceIdentity::Visibility::unlabelled ||
         instance.visibility == InstanceIdentity::Visibility::any;
}

bool reports_work(const InstanceDescriptor& descriptor) {
  return descriptor.process != nullptr && descriptor.process->has_work();
}

// Waits that follow each other closely are one period, so that the few periods of a record reach far back.
void record_activity(InstanceRecord& record, Timestamp now) {
  constexpr std::chrono::milliseconds kPeriodMergeGap{500};
  record.last_alive_at = now;
  if (record.open_wait_count != 0) return;
  auto& periods = record.active_periods;
  if (!periods.empty() && !periods.back().aborted && now - periods.back().end <= kPeriodMergeGap) {
    periods.back().end = now;
    return;
  }
  if (periods.size() == InstanceRecord::kMaxActivePeriods) {
    periods[1].start = periods[0].start;
    periods.erase(periods.begin());
  }
  periods.push_back({.start = now, .end = now});
}

bool has_read_since_last_wait(const InstanceRecord& record) {
  return !record.initial_read_times.empty() &&
         (record.active_periods.empty() || record.initial_read_times.back() >= record.active_periods.back().end);
}

void record_cold_read(InstanceRecord& record, Timestamp now) {
  auto& reads = record.initial_read_times;
  if (record.open_wait_count != 0 || (has_read_since_last_wait(record) && now - reads.back() < std::chrono::seconds(1)))
    return;
  if (reads.size() == InstanceRecord::kMaxInitialReads) reads.erase(reads.begin());
  reads.push_back(now);
}

}  // namespace

struct InstanceRegistry::Entry {
  struct Owner;
  struct Canary {
    std::string address;
    Timestamp since;
  };

  InstanceRecord record;
  intrusive::set_member_hook<intrusive::optimize_size<true>> by_key{};
  intrusive::list_member_hook<> by_age{}, by_owner{};
  Owner* owner = nullptr;  // null if it was evicted, and only handles keep it alive
  // Only set for kConsulDirectoryWildcard. See canary_config_address().
  std::unique_ptr<Canary> canary{};
  Timestamp marked_proxy_at{};  // when InstanceRecord::is_proxy was last set
  // See is_work_judged().
  Revision overlay_revision = 0;
  Timestamp overlay_seen_at{};
  std::uint32_t handle_count = 0;
  // Cold reads of the same content during the current wait. Such a program reads all the time, not only at startup.
  std::uint8_t redundant_reads = 0;
};

struct InstanceRegistry::Entry::Owner {
  std::string_view name;  // its key in Table::owners
  // Least recently seen first.
  intrusive::list<Entry, intrusive::member_hook<Entry, intrusive::list_member_hook<>, &Entry::by_owner>> entries;
  std::shared_ptr<const ClientTraits> traits;  // those of its last request, for sharing
};

struct InstanceRegistry::Table {
  struct GetRecordKey {
    using type = std::string;
    const std::string& operator()(const Entry& entry) const { return entry.record.record_key; }
  };

  static std::string_view key_of(std::string_view record_key) { return record_key; }
  static std::string_view key_of(const Entry* entry) { return entry->record.record_key; }
  struct KeyHash {
    using is_transparent = void;
    std::size_t operator()(const auto& item) const { return hash128(key_of(item)).low; }
  };
  struct KeyEqual {
    using is_transparent = void;
    bool operator()(const auto& a, const auto& b) const { return key_of(a) == key_of(b); }
  };

  struct Forgotten {
    Timestamp until{};       // when the last dropped record would have expired
    bool is_pinned = false;  // a wait, which can last for days, may still hold one of them
  };
  bool is_current(const Forgotten& mark, Timestamp now) const REQUIRES(mutex) {
    return mark.until >= now || (mark.is_pinned && evicted != 0);
  }

  explicit Table(std::size_t limit) : max_records(limit) {}

  Entry& touch(std::string record_key, const InstanceDescriptor& descriptor, RecordDetail detail, TimeAndRevision now,
               bool exists = true) REQUIRES(mutex);
  Entry& add(std::string record_key, const std::string& owner_name, TimeAndRevision now) REQUIRES(mutex);
  bool has_capacity(std::string_view owner_name) const REQUIRES(mutex);
  void mark_seen(Entry& entry, Timestamp now) REQUIRES(mutex);
  void evict(Entry& entry) REQUIRES(mutex);
  void mark_forgotten(std::string_view address, bool is_pinned, Timestamp now) REQUIRES(mutex);
  DeliveredContentPtr intern(const DeliveredContent& content) REQUIRES(mutex);
  void set_current_content(InstanceRecord& record, const DeliveredContent& content, Timestamp now) REQUIRES(mutex);
  void record_notified(InstanceRecord& record, const DeliveredContent& content, Timestamp now) REQUIRES(mutex);
  void record_claimed_content(InstanceRecord& record, const view::PackedRelease& release, const PollRequest& poll,
                              bool is_certain, Timestamp now) REQUIRES(mutex);
  void record_report(InstanceRecord& record, ApplyReportSummary report) REQUIRES(mutex);
  bool is_work_judged(Entry& entry, const view::PackedRelease& release, Timestamp now) REQUIRES(mutex);
  void mark_changed(std::string_view address, Timestamp now) REQUIRES(mutex);

  const std::size_t max_records;
  Mutex mutex;
  Timestamp started_at GUARDED_BY(mutex){};
  Timestamp warm_up_ends_at GUARDED_BY(mutex){};
  std::size_t evicted GUARDED_BY(mutex) = 0;        // entries that only handles keep alive
  std::size_t process_count GUARDED_BY(mutex) = 0;  // in all `entries`
  // It owns the entries.
  intrusive::set<Entry, intrusive::member_hook<Entry, decltype(Entry::by_key), &Entry::by_key>,
                 intrusive::key_of_value<GetRecordKey>>
      entries GUARDED_BY(mutex);
  // The same entries. Each read finds its own here, without touching the others.
  boost::unordered_flat_set<Entry*, KeyHash, KeyEqual> hashed_entries GUARDED_BY(mutex);
  // Entries without a handle, least recently seen first.
  intrusive::list<Entry, intrusive::member_hook<Entry, intrusive::list_member_hook<>, &Entry::by_age>> idle
      GUARDED_BY(mutex);
  std::map<std::string, Entry::Owner, std::less<>> owners GUARDED_BY(mutex);
  std::set<std::pair<std::size_t, std::string_view>> shares GUARDED_BY(mutex);  // number of entries, and their owner
  std::array<DeliveredContentPtr, 256> contents GUARDED_BY(mutex);              // recent ones, for sharing
  std::map<std::string, Timestamp, std::less<>> changed GUARDED_BY(mutex);      // by address
  std::map<std::string, Forgotten, std::less<>> forgotten GUARDED_BY(mutex);    // by leading_scope()
  // Last seen, by application_prefix().
  std::map<std::string, std::map<ClientLanguage, Timestamp>, std::less<>> runtimes GUARDED_BY(mutex);
};

InstanceRegistry::Entry& InstanceRegistry::Table::add(std::string record_key, const std::string& owner_name,
                                                      TimeAndRevision now) {
  if (entries.size() >= max_records) {
    Entry& oldest = owners.find(shares.rbegin()->second)->second.entries.front();
    mark_forgotten(oldest.record.config_address(), oldest.handle_count != 0, now.time);
    evict(oldest);
  }
  const auto owner = owners.try_emplace(owner_name).first;
  owner->second.name = owner->first;
  auto created = std::make_unique<Entry>();
  created->record.record_key = std::move(record_key);
  created->record.first_seen_revision = now.revision;
  created->record.first_seen_at = now.time;
  created->owner = &owner->second;
  auto& owned = owner->second.entries;
  shares.emplace(owned.size() + 1, owner->second.name);
  shares.erase({owned.size(), owner->second.name});
  Entry& entry = *created.release();
  entries.insert(entry);
  owned.push_back(entry);
  idle.push_back(entry);
  try {
    hashed_entries.insert(&entry);
  } catch (const std::bad_alloc&) {
    evict(entry);
    throw;
  }
  return entry;
}

void InstanceRegistry::Table::evict(Entry& entry) {
  Entry::Owner& owner = *std::exchange(entry.owner, nullptr);
  auto share = shares.extract({owner.entries.size(), owner.name});
  owner.entries.erase(owner.entries.iterator_to(entry));
  if (owner.entries.empty()) {
    owners.erase(owners.find(owner.name));
  } else {
    share.value().first = owner.entries.size();
    shares.insert(std::move(share));
  }
  entries.erase(entries.iterator_to(entry));
  hashed_entries.erase(&entry);
  process_count -= entry.record.processes.records.size();
  if (entry.handle_count != 0) {
    ++evicted;
    return;
  }
  idle.erase(idle.iterator_to(entry));
  const std::unique_ptr<Entry> last(&entry);
}

void InstanceRegistry::Table::mark_forgotten(std::string_view address, bool is_pinned, Timestamp now) {
  constexpr std::size_t kMaxScopes = 10'000;
  if (address == kConsulDirectoryWildcard) return;
  const std::optional<std::string> bulk = parse_bulk_record_address(address);
  std::string_view scope = leading_scope(bulk ? *bulk : address);
  if (forgotten.size() >= kMaxScopes && !forgotten.contains(scope)) {
    // One mark for everything replaces all others.
    forgotten.clear();
    scope = {};
    is_pinned = true;
  }
  auto mark = forgotten.find(scope);
  if (mark == forgotten.end()) mark = forgotten.emplace(scope, Forgotten()).first;
  mark->second = {.until = now + kIdleInstanceTtl, .is_pinned = is_pinned || (mark->second.is_pinned && evicted != 0)};
}

// Rejecting only the largest owner would not be enough, because two owners could alternate.
bool InstanceRegistry::Table::has_capacity(std::string_view owner_name) const {
  if (evicted < max_records) return true;
  const auto owner = owners.find(owner_name);
  return owner == owners.end() || 2 * owner->second.entries.size() < shares.rbegin()->first;
}

void InstanceRegistry::Table::mark_seen(Entry& entry, Timestamp now) {
  entry.record.last_seen_at = now;
  if (entry.owner == nullptr) return;
  auto& owned = entry.owner->entries;
  owned.splice(owned.end(), owned, owned.iterator_to(entry));
  if (entry.handle_count == 0) idle.splice(idle.end(), idle, idle.iterator_to(entry));
}

InstanceRegistry::Entry& InstanceRegistry::Table::touch(std::string record_key, const InstanceDescriptor& descriptor,
                                                        RecordDetail detail, TimeAndRevision now, bool exists) {
  constexpr int kEvictionBatch = 8;  // more than one, so that the table shrinks
  const auto is_expired = [&](const Entry& item) {
    return item.handle_count == 0 && item.record.last_seen_at < now.time - kIdleInstanceTtl;
  };
  for (int i = 0; i < kEvictionBatch && !idle.empty() && is_expired(idle.front()); ++i)
    evict(idle.front());
  const auto it = hashed_entries.find(record_key);
  Entry* existing = it == hashed_entries.end() ? nullptr : *it;
  if (existing != nullptr && is_expired(*existing)) evict(*std::exchange(existing, nullptr));
  Entry& entry = existing != nullptr ? *existing : add(std::move(record_key), descriptor.quota_owner.id(), now);
  InstanceRecord& record = entry.record;
  if (record.selection != descriptor.selection) record.selection = descriptor.selection;

  using std::chrono::floor, std::chrono::minutes;
  bool is_runtime_due = floor<minutes>(record.last_seen_at) != floor<minutes>(now.time);
  if (detail >= record.detail_level) {
    record.detail_level = detail;
    record.has_explicit_name = descriptor.has_explicit_name;
    record.identity = descriptor.instance;
    if (is_partial(record.identity)) record.identity.visibility = InstanceIdentity::Visibility::matching;
    // With `format: files`, Spring Cloud Consul waits for directories, but reads single keys.
    std::optional<ClientTraits> directory_traits;
    if (record.traits && record.traits->reads_consul_directories && !descriptor.traits.reads_consul_directories)
      directory_traits.emplace(descriptor.traits).reads_consul_directories = true;
    const ClientTraits& traits = directory_traits ? *directory_traits : descriptor.traits;
    if (!record.traits || *record.traits != traits) {
      std::shared_ptr<const ClientTraits>& cached = entry.owner->traits;
      if (!cached || *cached != traits) cached = std::make_shared<const ClientTraits>(traits);
      record.traits = cached;
      is_runtime_due = true;
    }
  }
  // Nothing evicts these entries, so made-up addresses must not add any.
  if (is_runtime_due && exists && record.detail_level != RecordDetail::report_only) {
    const ClientLanguage runtime = detect_client_language(record.traits->protocol, record.traits->user_agent);
    runtimes[std::string(application_prefix(record.config_address()))][runtime] = now.time;
  }
  if (descriptor.process != nullptr) {
    process_count -= record.processes.records.size();
    record.processes.record(*descriptor.process, descriptor.is_process_watcher, process_count < 2 * max_records,
                            now.time);
    process_count += record.processes.records.size();
  }
  mark_seen(entry, now.time);
  return entry;
}

DeliveredContentPtr InstanceRegistry::Table::intern(const DeliveredContent& content) {
  DeliveredContentPtr& recent =
      contents[(content.revision * 31 + content.content_id * 7 + content.release_number) % contents.size()];
  if (!recent || *recent != content) recent = std::make_shared<const DeliveredContent>(content);
  return recent;
}

void InstanceRegistry::Table::set_current_content(InstanceRecord& record, const DeliveredContent& content,
                                                  Timestamp now) {
  if (record.notified_content && record.notified_content->revision <= content.revision) record.notified_content.reset();
  record.confirmed_at = now;
  if (record.current_content && *record.current_content == content) return;
  if (!record.current_content || !is_same_delivery(*record.current_content, content)) record.received_at = now;
  if (record.current_content && record.current_content->content_id != content.content_id) {
    record.previous_content = record.current_content;
    if (record.watching_since != Timestamp{} || record.reports) mark_changed(record.config_address(), now);
  }
  record.current_content = intern(content);
}

void InstanceRegistry::Table::record_notified(InstanceRecord& record, const DeliveredContent& content, Timestamp now) {
  if (!record.notified_content || !is_same_delivery(*record.notified_content, content)) {
    if (record.notified_content && !record.current_content) record.previous_content = record.notified_content;
    record.notified_at = now;
  }
  record.notified_content = intern(content);
}

// `is_certain`: the record has the labels and the address with which the instance reads.
void InstanceRegistry::Table::record_claimed_content(InstanceRecord& record, const view::PackedRelease& release,
                                                     const PollRequest& poll, bool is_certain, Timestamp now) {
  const DeliveredContent content = resolve_delivered_content(release, record.identity);
  if (content.revision > poll.known_revision) {
    if (poll.kind != PollRequest::Kind::immediate) mark_changed(record.config_address(), now);
    return;
  }
  const bool is_known = record.current_content && is_same_delivery(*record.current_content, content);
  // No read follows the notification of a deletion.
  const bool needs_read = poll.is_revision_from_notification && !view::is_deleted_for(release, record.identity);
  if (is_known || (!needs_read && is_certain)) {
    record.notified_content.reset();
    return set_current_content(record, content, now);
  }
  record_notified(record, content, now);
}

// `report` lacks the members that follow from the earlier ones: the applied and the refused content.
void InstanceRegistry::Table::record_report(InstanceRecord& record, ApplyReportSummary report) {
  using enum ReportedApplyState;
  const ApplyReportSummary last = record.reports ? *record.reports : ApplyReportSummary{};
  const DeliveredContentPtr& content = report.reported_content;
  const bool is_refusal = report.last_state == refused;
  // No process can take back the refusal of another one.
  if (last.last_state == refused && last.process_id != report.process_id && !is_refusal &&
      content->revision <= last.refused_content->revision)
    return;
  const bool is_new_refusal =
      is_refusal && (last.last_state != refused || last.refused_content->revision != content->revision);
  if (is_new_refusal) mark_changed(record.config_address(), report.reported_at);
  report.applied_content =
      report.last_state == applied || report.last_state == delivered ? content : last.applied_content;
  report.refused_content = is_refusal ? content : last.refused_content;
  report.refused_at = is_new_refusal ? report.reported_at : last.refused_at;
  if (!is_refusal) report.refusal_reason = last.refusal_reason;
  record.reports = std::make_shared<const ApplyReportSummary>(std::move(report));
}

bool InstanceRegistry::Table::is_work_judged(Entry& entry, const view::PackedRelease& release, Timestamp now) {
  // A gray release can last for months. This is also the default bake time.
  constexpr std::chrono::minutes kMaxDuration{10};
  if (release.overlay() == nullptr) return false;
  const Revision revision = release.overlay()->last_change_revision();
  if (std::exchange(entry.overlay_revision, revision) != revision)
    entry.overlay_seen_at = release.overlay()->contents().empty() ? release.unpack()->published_at : now;
  return now - entry.overlay_seen_at < kMaxDuration;
}

void InstanceRegistry::Table::mark_changed(std::string_view address, Timestamp now) {
  const auto it = changed.find(address);
  (it != changed.end() ? it->second : changed[std::string(address)]) = now;
}

DeliveredContent resolve_delivered_content(const view::PackedRelease& release, const InstanceIdentity& instance) {
  if (release.overlay() == nullptr) {
    return {.release_number = release.number(), .revision = release.revision(), .content_id = release.revision()};
  }
  const ReleasePtr resolved = view::select_release(release.unpack(), instance);
  if (!resolved) return {};
  return {.release_number = resolved->number,
          .revision = resolved->revision,
          .content_id = content_id(*resolved),
          .change = resolved->is_candidate ? resolved->change_number : 0};
}

InstanceRegistry::InstanceRegistry(std::size_t max_records) : table_(std::make_unique<Table>(max_records)) {}

InstanceRegistry::~InstanceRegistry() {
  table_->idle.clear();
  table_->owners.clear();
  table_->entries.clear_and_dispose(std::default_delete<Entry>());
}

void InstanceRegistry::start(Timestamp now, bool has_served_before) {
  const MutexLock lock(table_->mutex);
  table_->started_at = now;
  if (has_served_before) table_->warm_up_ends_at = now + kWarmUpPeriod;
}

Timestamp InstanceRegistry::started_at() const {
  const MutexLock lock(table_->mutex);
  return table_->started_at;
}

bool InstanceRegistry::is_warming_up(Timestamp now) const {
  const MutexLock lock(table_->mutex);
  // The first comparison is for a clock that was set back.
  return now >= table_->started_at - kWarmUpPeriod && now < table_->warm_up_ends_at;
}

void InstanceRegistry::record_read(const InstanceDescriptor& descriptor, std::string_view address,
                                   const DeliveredContent& content, bool is_initial_read, TimeAndRevision observed_at) {
  std::string record_key = descriptor_record_key(address, descriptor);
  const MutexLock lock(table_->mutex);
  Entry& entry = table_->touch(std::move(record_key), descriptor, RecordDetail::full, observed_at);
  InstanceRecord& record = entry.record;
  if (!is_initial_read) {
    record_activity(record, observed_at.time);
  } else if (record.open_wait_count == 0) {
    record_cold_read(record, observed_at.time);
  } else if (record.current_content && is_same_delivery(*record.current_content, content) &&
             observed_at.time - record.received_at >= std::chrono::seconds(1) && entry.redundant_reads != UINT8_MAX) {
    ++entry.redundant_reads;
  }
  record.has_read = true;
  table_->set_current_content(record, content, observed_at.time);
  if (descriptor.traits.poll_ip.empty() || record.watching_since != Timestamp{}) return;
  InstanceDescriptor proxy{.instance_name = descriptor.traits.poll_ip,
                           .credential_id = descriptor.credential_id,
                           .quota_owner = descriptor.quota_owner,
                           .traits = descriptor.traits,
                           .shared_application = descriptor.shared_application};
  proxy.traits.poll_ip.clear();
  Entry& proxy_entry =
      table_->touch(descriptor_record_key(address, proxy), proxy, RecordDetail::report_only, observed_at);
  proxy_entry.record.is_proxy = true;
  proxy_entry.marked_proxy_at = observed_at.time;
}

InstanceRegistry::RecordHandle InstanceRegistry::record_poll(const InstanceDescriptor& descriptor,
                                                             std::string_view address,
                                                             const view::PackedRelease* release, PollRequest poll,
                                                             TimeAndRevision observed_at) {
  using Kind = PollRequest::Kind;
  const bool exists = release != nullptr && !view::is_deleted_for(*release, descriptor.instance);
  // An instance that has nothing agrees with any deletion.
  if (!exists && poll.known_revision == 0) poll.known_revision = observed_at.revision;
  const bool is_start = exists && poll.known_revision == 0;
  const bool is_wait = poll.kind == Kind::subscription || (poll.kind == Kind::long_poll && !is_start);
  std::string record_key = descriptor_record_key(address, descriptor);

  const MutexLock lock(table_->mutex);
  if (!table_->has_capacity(descriptor.quota_owner.id())) {
    table_->mark_forgotten(address, true, observed_at.time);
    return {};
  }
  Entry& entry = table_->touch(std::move(record_key), descriptor,
                               is_partial(descriptor.instance) ? RecordDetail::without_labels : RecordDetail::full,
                               observed_at, release != nullptr);
  InstanceRecord& record = entry.record;
  if (poll.kind != Kind::immediate && record.watching_since == Timestamp{}) record.watching_since = observed_at.time;
  record.backs_off_after_abort = descriptor.instance.visibility == InstanceIdentity::Visibility::any;
  if (is_start && !has_read_since_last_wait(record)) record_cold_read(record, observed_at.time);
  if (!is_start || is_wait) record_activity(record, observed_at.time);
  // A newer revision than that of this node is from a node that is ahead: it does not name the content here.
  if (release != nullptr && !is_start && poll.known_revision <= observed_at.revision) {
    const bool is_certain = record.detail_level == RecordDetail::full || release->overlay() == nullptr;
    table_->record_claimed_content(record, *release, poll, is_certain, observed_at.time);
  }
  if (is_wait) {
    ++record.open_wait_count;
    record.processes.begin_wait(descriptor.process_id);
  }
  if (entry.handle_count++ == 0) table_->idle.erase(table_->idle.iterator_to(entry));
  return {.entry = &entry,
          .is_waiting = is_wait,
          .reports_work = reports_work(descriptor),
          .process_id = descriptor.process_id};
}

void InstanceRegistry::record_apply_report(const InstanceDescriptor& descriptor, const view::PackedRelease& release,
                                           ReportedApplyState apply_state, Revision revision,
                                           const ReportedTextPtr& reason, const ReportedKeys& keys,
                                           TimeAndRevision observed_at) {
  std::string record_key = descriptor_record_key(release.address(), descriptor);
  const MutexLock lock(table_->mutex);
  InstanceRecord& record =
      table_->touch(std::move(record_key), descriptor, RecordDetail::report_only, observed_at).record;
  record.last_alive_at = observed_at.time;
  const ApplyReportSummary reports = record.reports ? *record.reports : ApplyReportSummary{};
  // A report on an earlier content, which was overtaken.
  if (revision != 0 && reports.has_revision && record.current_content &&
      reports.reported_content->revision == record.current_content->revision &&
      revision < record.current_content->revision)
    return;

  // After a restart of the nodes, a repeated report may be all that they learn of an instance.
  const DeliveredContent current = resolve_delivered_content(release, record.identity);
  if (revision == current.revision) table_->set_current_content(record, current, observed_at.time);
  DeliveredContentPtr content;
  for (const DeliveredContentPtr& existing :
       {record.previous_content, reports.refused_content, record.notified_content, record.current_content}) {
    if (existing && existing->revision == (revision != 0 ? revision : current.revision)) content = existing;
  }
  // Without a revision it is about the content that was read here, or about one that was read at another node.
  const bool is_unsure =
      revision == 0 &&
      (record.detail_level != RecordDetail::full ? release.overlay() != nullptr : record.current_content && !content);
  if (!content || is_unsure)
    content = table_->intern(revision != 0 || is_unsure ? DeliveredContent{.revision = revision} : current);

  table_->record_report(record, {.last_state = apply_state,
                                 .reported_at = observed_at.time,
                                 .has_revision = revision != 0,
                                 .reported_content = std::move(content),
                                 .refusal_reason = reason,
                                 .process_id = descriptor.process_id,
                                 .keys = keys});
}

void InstanceRegistry::record_future_reader(const InstanceDescriptor& descriptor, std::string_view address,
                                            TimeAndRevision observed_at) {
  std::string record_key = descriptor_record_key(address, descriptor);
  // A report shows nothing but its process.
  const RecordDetail detail = descriptor.process != nullptr ? RecordDetail::report_only : RecordDetail::full;
  const MutexLock lock(table_->mutex);
  table_->touch(std::move(record_key), descriptor, detail, observed_at, false);
}

bool InstanceRegistry::record_process(const InstanceDescriptor& descriptor, const view::PackedRelease& release,
                                      TimeAndRevision observed_at) {
  std::string record_key = descriptor_record_key(release.address(), descriptor);
  const MutexLock lock(table_->mutex);
  Entry& entry = table_->touch(std::move(record_key), descriptor, RecordDetail::report_only, observed_at);
  return reports_work(descriptor) && table_->is_work_judged(entry, release, observed_at.time);
}

void InstanceRegistry::record_observed_state(const MergedInstance& instance, ReportedApplyState apply_state,
                                             const ReportedTextPtr& reason, Timestamp now) {
  const InstanceDescriptor descriptor{.instance_name = instance.name_or_ip(),
                                      .has_explicit_name = !instance.name.empty(),
                                      .traits = {.protocol = instance.protocol},
                                      .instance = instance.identity};
  const MutexLock lock(table_->mutex);
  const TimeAndRevision observed_at{.time = now, .revision = instance.first_seen_revision};
  InstanceRecord& record =
      table_->touch(instance.record_key, descriptor, RecordDetail::report_only, observed_at).record;
  const DeliveredContent content{instance.release_number, instance.revision, instance.content_id, instance.change};
  table_->record_report(record, {.last_state = apply_state,
                                 .reported_at = now,
                                 .has_revision = true,
                                 .reported_content = table_->intern(content),
                                 .refusal_reason = reason});
}

std::string_view InstanceRegistry::config_address(RecordHandle handle) {
  return handle.entry->record.config_address();  // needs no lock, because the key never changes
}

void InstanceRegistry::record_delivery(RecordHandle handle, const view::PackedRelease& release, Timestamp now) {
  const MutexLock lock(table_->mutex);
  InstanceRecord& record = handle.entry->record;
  record.has_read = true;
  table_->set_current_content(record, resolve_delivered_content(release, record.identity), now);
}

void InstanceRegistry::record_notification(RecordHandle handle, const view::PackedRelease& release, Timestamp now) {
  const MutexLock lock(table_->mutex);
  InstanceRecord& record = handle.entry->record;
  const DeliveredContent content = resolve_delivered_content(release, record.identity);
  if (view::is_deleted_for(release, record.identity)) return table_->set_current_content(record, content, now);
  if (!record.current_content || !is_same_delivery(*record.current_content, content))
    table_->record_notified(record, content, now);
}

std::optional<Timestamp> InstanceRegistry::notification_unread_since(RecordHandle handle,
                                                                     bool include_initial_content) const {
  const MutexLock lock(table_->mutex);
  const InstanceRecord& record = handle.entry->record;
  if (!record.notified_content || !(include_initial_content || record.current_content || record.previous_content))
    return std::nullopt;
  return record.notified_at;
}

std::optional<Timestamp> InstanceRegistry::canary_started_at(RecordHandle handle, const view::PackedRelease& release,
                                                             Timestamp now) {
  if (release.overlay() == nullptr) return std::nullopt;
  const MutexLock lock(table_->mutex);
  const InstanceRecord& record = handle.entry->record;
  if (!release.overlay()->is_initial_canary(record.identity)) return std::nullopt;
  if (handle.entry->canary) return handle.entry->canary->since;
  const DeliveredContent content = resolve_delivered_content(release, record.identity);
  const auto matches = [&](const DeliveredContentPtr& existing) {
    return existing && is_same_delivery(*existing, content);
  };
  const Timestamp since = matches(record.current_content)    ? record.received_at
                          : matches(record.notified_content) ? record.notified_at
                                                             : now;
  const auto directory_entry = table_->entries.find(
      make_instance_record_key(kConsulDirectoryWildcard, record.instance_name(), record.credential_id()));
  if (directory_entry != table_->entries.end())
    directory_entry->canary = std::make_unique<Entry::Canary>(std::string(record.config_address()), since);
  return since;
}

bool InstanceRegistry::is_work_judged(RecordHandle handle, const view::PackedRelease& release, Timestamp now) {
  if (!handle.reports_work || release.overlay() == nullptr) return false;
  const MutexLock lock(table_->mutex);
  return table_->is_work_judged(*handle.entry, release, now);
}

std::string InstanceRegistry::canary_config_address(RecordHandle handle) const {
  const MutexLock lock(table_->mutex);
  return handle.entry->canary ? handle.entry->canary->address : std::string();
}

void InstanceRegistry::finish_poll(RecordHandle handle, bool client_aborted, bool config_changed, Timestamp now) {
  constexpr std::uint8_t kRedundantReadThreshold = 2;
  Entry& entry = *handle.entry;
  InstanceRecord& record = entry.record;
  const MutexLock lock(table_->mutex);
  if (handle.is_waiting) {
    record.last_alive_at = now;
    record.processes.end_wait(handle.process_id, now);
    if (config_changed) table_->mark_changed(record.config_address(), now);
    if (--record.open_wait_count == 0) {
      record.active_periods.back().end = now;
      record.active_periods.back().aborted = client_aborted && entry.redundant_reads < kRedundantReadThreshold;
      entry.redundant_reads = 0;
      if (client_aborted) abort_count_.fetch_add(1, std::memory_order_relaxed);
    }
  }
  table_->mark_seen(entry, now);
  if (--entry.handle_count != 0) return;
  if (entry.owner != nullptr) return table_->idle.push_back(entry);
  --table_->evicted;
  const std::unique_ptr<Entry> evicted(&entry);
  // The instance may take a moment to wait again.
  if (const auto mark = table_->forgotten.find(leading_scope(record.config_address())); mark != table_->forgotten.end())
    mark->second.until = now + kIdleInstanceTtl;
}

std::string InstanceRegistry::visit_records(std::string_view prefix, std::string_view after_key, const ScopeSet& scopes,
                                            Timestamp now, const Visitor& visitor) const {
  constexpr int kStepsUnderLock = 256;
  const bool wants_directories = prefix.starts_with(kConsulDirectoryWildcard);
  std::string from = std::max(std::string(prefix), std::string(after_key) + '\0');
  for (;; std::this_thread::yield()) {  // a waiting I/O thread gets the lock
    const MutexLock lock(table_->mutex);
    auto it = table_->entries.lower_bound(from);
    for (int step = 0;; ++step) {
      if (it == table_->entries.end() || !it->record.record_key.starts_with(prefix)) return "";
      if (step == kStepsUnderLock) break;
      const InstanceRecord& record = it->record;
      if (record.config_address() == kConsulDirectoryWildcard && !wants_directories) return "";
      if (const ConfigAddressParts scope = split_config_address(record.config_address());
          !is_in_scopes(scopes, scope.environment, scope.application)) {
        if (wants_directories) return "";
        // Skips the application.
        it = table_->entries.upper_bound(std::string(application_prefix(record.config_address())) + "/\xff");
        continue;
      }
      // The readers that its waits belong to have expired, so it must stand for them.
      if (record.is_proxy && it->marked_proxy_at < now - kIdleInstanceTtl) it->record.is_proxy = false;
      if ((it->handle_count != 0 || record.last_seen_at >= now - kIdleInstanceTtl) && !visitor(record))
        return record.record_key;
      ++it;
    }
    // Resume by key, because the iterator may become invalid once the lock is released.
    from = it->record.record_key;
  }
}

std::vector<std::string> InstanceRegistry::forgotten_scopes(std::string_view prefix, std::size_t limit,
                                                            Timestamp now) const {
  std::vector<std::string> scopes;
  const MutexLock lock(table_->mutex);
  const std::string_view environment = prefix.substr(0, prefix.find('/') + 1);
  for (const std::string_view scope : {std::string_view(), environment, leading_scope(prefix)}) {
    const auto mark = table_->forgotten.find(scope);
    if (mark != table_->forgotten.end() && table_->is_current(mark->second, now) &&
        std::ranges::count(scopes, scope) == 0)
      scopes.emplace_back(scope);
  }
  for (auto mark = table_->forgotten.upper_bound(prefix);
       mark != table_->forgotten.end() && mark->first.starts_with(prefix) && scopes.size() < limit; ++mark) {
    if (table_->is_current(mark->second, now)) scopes.push_back(mark->first);
  }
  if (scopes.size() > limit) scopes.resize(limit);
  return scopes;
}

std::vector<std::string> InstanceRegistry::recently_changed_configs(Timestamp now) const {
  std::vector<std::string> addresses;
  const MutexLock lock(table_->mutex);
  std::erase_if(table_->changed, [&](const auto& item) { return item.second < now - kRecentChangeWindow; });
  for (const auto& [address, time] : table_->changed)
    addresses.push_back(address);
  return addresses;
}

std::vector<std::string_view> InstanceRegistry::detect_client_parsers(std::string_view environment,
                                                                      std::string_view application,
                                                                      Timestamp now) const {
  std::vector<std::string_view> result;
  const MutexLock lock(table_->mutex);
  const auto scope = table_->runtimes.find(fmt::format("{}/{}", environment, application));
  if (scope == table_->runtimes.end()) return result;
  for (const auto& [runtime, seen] : scope->second) {
    if (seen < now - kIdleInstanceTtl) continue;
    const auto parsers = default_parsers(runtime);
    if (parsers.empty()) return {};
    result.insert(result.end(), parsers.begin(), parsers.end());
  }
  return result;
}

}  // namespace cc::service
