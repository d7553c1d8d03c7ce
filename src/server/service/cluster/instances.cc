#include "server/service/cluster/instances.h"

#include <algorithm>
#include <map>
#include <mutex>
#include <thread>
#include <utility>

#include <boost/intrusive/list.hpp>
#include <boost/intrusive/set.hpp>
#include <fmt/format.h>

#include "server/service/checks/client_language.h"

namespace cc::service {
namespace {

namespace intrusive = boost::intrusive;
using RecordDetail = InstanceRecord::Detail;

// The scope of a key: "prod/shop" for "prod/shop/default/a.yaml".
std::string_view place_of(std::string_view key) {
  return key.substr(0, key.find('/', key.find('/') + 1));
}

std::string position_for(std::string_view key, const InstanceSender& sender) {
  if (sender.shared_application.empty() || parts_of(key).application != sender.shared_application)
    return position_of(key, sender.member, sender.owner);
  return position_of(key, sender.member, sender.owner + kBeforeApplication + sender.traits.application);
}

bool is_partial(const InstanceIdentity& who) {
  return who.sees == InstanceIdentity::Sees::unlabelled || who.sees == InstanceIdentity::Sees::any;
}

// Waits that follow each other closely are one period, so that the few periods of a record reach far back.
void note_sign_of_life(InstanceRecord& record, Wall now) {
  constexpr std::chrono::milliseconds kSamePeriod{500};
  record.alive = now;
  if (record.open_waits != 0) return;
  auto& periods = record.periods;
  if (!periods.empty() && !periods.back().broke && now - periods.back().end <= kSamePeriod) {
    periods.back().end = now;
    return;
  }
  if (periods.size() == InstanceRecord::kMaxPeriods) {
    periods[1].begin = periods[0].begin;
    periods.erase(periods.begin());
  }
  periods.push_back({.begin = now, .end = now});
}

bool has_read_since_last_wait(const InstanceRecord& record) {
  return !record.fresh_reads.empty() &&
         (record.periods.empty() || record.fresh_reads.back() >= record.periods.back().end);
}

void note_fresh_read(InstanceRecord& record, Wall now) {
  auto& reads = record.fresh_reads;
  if (record.open_waits != 0 || (has_read_since_last_wait(record) && now - reads.back() < std::chrono::seconds(1)))
    return;
  if (reads.size() == InstanceRecord::kMaxFreshReads) reads.erase(reads.begin());
  reads.push_back(now);
}

}  // namespace

struct Instances::Entry {
  struct Owner;
  struct Trial {
    std::string key;
    Wall since;
  };

  InstanceRecord record;
  intrusive::set_member_hook<intrusive::optimize_size<true>> by_position{};
  intrusive::list_member_hook<> by_age{}, of_owner{};
  Owner* owner = nullptr;  // null: it was evicted, and lives only for its holds
  // Of kAnyFolder: see tried_config().
  std::unique_ptr<Trial> trial{};
  Wall named_as_proxy{};  // when InstanceRecord::is_proxy was last set
  std::uint32_t holds = 0;
  // Fresh reads of the same content during its present wait. Such a program reads all the time, not only at its start.
  std::uint8_t needless_reads = 0;
};

struct Instances::Entry::Owner {
  std::string_view name;  // its key in Table::owners
  // Least recently seen first.
  intrusive::list<Entry, intrusive::member_hook<Entry, intrusive::list_member_hook<>, &Entry::of_owner>> entries;
  std::shared_ptr<const ClientTraits> traits;  // those of its last request, for sharing
};

// All functions require that `mutex` is held.
struct Instances::Table {
  struct PositionOf {
    using type = std::string;
    const std::string& operator()(const Entry& entry) const { return entry.record.position; }
  };

  explicit Table(std::size_t limit) : max(limit) {}

  Entry& touch(std::string position, const InstanceSender& sender, RecordDetail detail, RequestMoment now);
  Entry& add(std::string position, const std::string& owner_name, RequestMoment now);
  bool has_room_to_hold(std::string_view owner_name) const;
  void mark_seen(Entry& entry, Wall now);
  void forget(Entry& entry);
  HeldContentPtr shared(const HeldContent& content);
  void hold_content(InstanceRecord& record, const HeldContent& content, Wall now);
  void note_notified(InstanceRecord& record, const HeldContent& content, Wall now);
  void note_named_content(InstanceRecord& record, const view::PackedRelease& release, const ChangeQuestion& question,
                          bool is_certain, Wall now);
  void mark_changed(std::string_view key, Wall now);

  const std::size_t max;
  std::mutex mutex;
  Wall started{}, filling_until{};
  std::size_t evicted = 0;  // entries that live only for their holds
  // It owns the entries.
  intrusive::set<Entry, intrusive::member_hook<Entry, decltype(Entry::by_position), &Entry::by_position>,
                 intrusive::key_of_value<PositionOf>>
      entries;
  // Those without a hold, least recently seen first.
  intrusive::list<Entry, intrusive::member_hook<Entry, intrusive::list_member_hook<>, &Entry::by_age>> idle;
  std::map<std::string, Entry::Owner, std::less<>> owners;
  std::set<std::pair<std::size_t, std::string_view>> shares;                    // number of entries, and their owner
  std::array<HeldContentPtr, 256> contents;                                     // recent ones, for sharing
  std::map<std::string, Wall, std::less<>> changed;                             // by key
  std::map<std::string, std::map<ClientLanguage, Wall>, std::less<>> runtimes;  // last seen, by place_of()
};

Instances::Entry& Instances::Table::add(std::string position, const std::string& owner_name, RequestMoment now) {
  if (entries.size() >= max) forget(owners.find(shares.rbegin()->second)->second.entries.front());
  const auto owner = owners.try_emplace(owner_name).first;
  owner->second.name = owner->first;
  auto made = std::make_unique<Entry>();
  made->record.position = std::move(position);
  made->record.known_since = now.revision;
  made->record.first_seen = now.time;
  made->owner = &owner->second;
  auto& owned = owner->second.entries;
  shares.emplace(owned.size() + 1, owner->second.name);
  shares.erase({owned.size(), owner->second.name});
  Entry& entry = *made.release();
  entries.insert(entry);
  owned.push_back(entry);
  idle.push_back(entry);
  return entry;
}

void Instances::Table::forget(Entry& entry) {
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
  if (entry.holds != 0) {
    ++evicted;
    return;
  }
  idle.erase(idle.iterator_to(entry));
  const std::unique_ptr<Entry> last(&entry);
}

// Not only the largest owner is refused: two of them could take turns.
bool Instances::Table::has_room_to_hold(std::string_view owner_name) const {
  if (evicted < max) return true;
  const auto owner = owners.find(owner_name);
  return owner == owners.end() || 2 * owner->second.entries.size() < shares.rbegin()->first;
}

void Instances::Table::mark_seen(Entry& entry, Wall now) {
  entry.record.seen = now;
  if (entry.owner == nullptr) return;
  auto& owned = entry.owner->entries;
  owned.splice(owned.end(), owned, owned.iterator_to(entry));
  if (entry.holds == 0) idle.splice(idle.end(), idle, idle.iterator_to(entry));
}

Instances::Entry& Instances::Table::touch(std::string position, const InstanceSender& sender, RecordDetail detail,
                                          RequestMoment now) {
  constexpr int kForgottenAtOnce = 8;  // more than one, so that the table shrinks
  const auto is_expired = [&](const Entry& each) {
    return each.holds == 0 && each.record.seen < now.time - kForgottenAfter;
  };
  for (int i = 0; i < kForgottenAtOnce && !idle.empty() && is_expired(idle.front()); ++i)
    forget(idle.front());
  const auto at = entries.find(position);
  Entry* known = at == entries.end() ? nullptr : &*at;
  if (known != nullptr && is_expired(*known)) forget(*std::exchange(known, nullptr));
  Entry& entry = known != nullptr ? *known : add(std::move(position), sender.quota_owner.text(), now);
  InstanceRecord& record = entry.record;

  using std::chrono::floor, std::chrono::minutes;
  bool is_runtime_due = floor<minutes>(record.seen) != floor<minutes>(now.time);
  if (detail >= record.detail) {
    record.detail = detail;
    record.has_name = sender.has_name;
    record.who = sender.who;
    if (is_partial(record.who)) record.who.sees = InstanceIdentity::Sees::own;
    // With `format: files`, Spring Cloud Consul waits for folders, but reads single keys.
    std::optional<ClientTraits> of_folders;
    if (record.traits && record.traits->reads_folders && !sender.traits.reads_folders)
      of_folders.emplace(sender.traits).reads_folders = true;
    const ClientTraits& traits = of_folders ? *of_folders : sender.traits;
    if (!record.traits || *record.traits != traits) {
      std::shared_ptr<const ClientTraits>& usual = entry.owner->traits;
      if (!usual || *usual != traits) usual = std::make_shared<const ClientTraits>(traits);
      record.traits = usual;
      is_runtime_due = true;
    }
  }
  if (is_runtime_due && record.detail != RecordDetail::report && record.key() != kAnyFolder) {
    const ClientLanguage runtime = client_language(record.traits->protocol, record.traits->client);
    runtimes[std::string(place_of(record.key()))][runtime] = now.time;
  }
  mark_seen(entry, now.time);
  return entry;
}

HeldContentPtr Instances::Table::shared(const HeldContent& content) {
  HeldContentPtr& recent = contents[(content.revision * 31 + content.id * 7 + content.version) % contents.size()];
  if (!recent || *recent != content) recent = std::make_shared<const HeldContent>(content);
  return recent;
}

void Instances::Table::hold_content(InstanceRecord& record, const HeldContent& content, Wall now) {
  if (record.notified && record.notified->revision <= content.revision) record.notified.reset();
  record.confirmed = now;
  if (record.held && *record.held == content) return;
  if (!record.held || !is_same_delivery(*record.held, content)) record.got = now;
  if (record.held && record.held->id != content.id) {
    record.earlier = record.held;
    if (record.waiter_since != Wall{} || record.reports) mark_changed(record.key(), now);
  }
  record.held = shared(content);
}

void Instances::Table::note_notified(InstanceRecord& record, const HeldContent& content, Wall now) {
  if (!record.notified || !is_same_delivery(*record.notified, content)) {
    if (record.notified && !record.held) record.earlier = record.notified;
    record.notified_at = now;
  }
  record.notified = shared(content);
}

// `is_certain`: the record has the labels and the address with which the instance reads.
void Instances::Table::note_named_content(InstanceRecord& record, const view::PackedRelease& release,
                                          const ChangeQuestion& question, bool is_certain, Wall now) {
  const HeldContent content = content_for(release, record.who);
  if (content.revision > question.after) {
    if (question.kind != ChangeQuestion::Kind::once) mark_changed(record.key(), now);
    return;
  }
  const bool is_known = record.held && is_same_delivery(*record.held, content);
  if (is_known || (!question.is_notification && is_certain)) {
    record.notified.reset();
    return hold_content(record, content, now);
  }
  note_notified(record, content, now);
}

void Instances::Table::mark_changed(std::string_view key, Wall now) {
  const auto at = changed.find(key);
  (at != changed.end() ? at->second : changed[std::string(key)]) = now;
}

HeldContent content_for(const view::PackedRelease& release, const InstanceIdentity& who) {
  if (release.gray() == nullptr) {
    return {.version = release.version(),
            .revision = release.revision(),
            .id = release.revision(),
            .is_secret = release.secret() || release.has_values()};
  }
  const ReleasePtr given = release.gray()->release_for(release.unpack(), who);
  return {.version = given->version,
          .revision = given->revision,
          .id = content_id(*given),
          .gray = given->gray_name,
          .is_secret = given->secret || given->with_values != nullptr};
}

Instances::Instances(std::size_t max) : table_(std::make_unique<Table>(max)) {}

Instances::~Instances() {
  table_->idle.clear();
  table_->owners.clear();
  table_->entries.clear_and_dispose(std::default_delete<Entry>());
}

void Instances::start(Wall now, bool has_served_before) {
  const std::lock_guard lock(table_->mutex);
  table_->started = now;
  if (has_served_before) table_->filling_until = now + kFillingFor;
}

Wall Instances::started() const {
  const std::lock_guard lock(table_->mutex);
  return table_->started;
}

bool Instances::is_filling(Wall now) const {
  const std::lock_guard lock(table_->mutex);
  // The first comparison is for a clock that was set back.
  return now >= table_->started - kFillingFor && now < table_->filling_until;
}

void Instances::note_read(const InstanceSender& sender, std::string_view key, const HeldContent& content, bool is_fresh,
                          RequestMoment now) {
  std::string position = position_for(key, sender);
  const std::lock_guard lock(table_->mutex);
  Entry& entry = table_->touch(std::move(position), sender, RecordDetail::whole, now);
  InstanceRecord& record = entry.record;
  if (!is_fresh) {
    note_sign_of_life(record, now.time);
  } else if (record.open_waits == 0) {
    note_fresh_read(record, now.time);
  } else if (record.held && is_same_delivery(*record.held, content) &&
             now.time - record.got >= std::chrono::seconds(1) && entry.needless_reads != UINT8_MAX) {
    ++entry.needless_reads;
  }
  record.has_read = true;
  table_->hold_content(record, content, now.time);
  if (sender.traits.waits_from.empty() || record.waiter_since != Wall{}) return;
  InstanceSender proxy{.member = sender.traits.waits_from,
                       .owner = sender.owner,
                       .quota_owner = sender.quota_owner,
                       .traits = sender.traits,
                       .shared_application = sender.shared_application};
  proxy.traits.waits_from.clear();
  Entry& of_proxy = table_->touch(position_for(key, proxy), proxy, RecordDetail::report, now);
  of_proxy.record.is_proxy = true;
  of_proxy.named_as_proxy = now.time;
}

Instances::Hold Instances::note_question(const InstanceSender& sender, const view::PackedRelease* release,
                                         ChangeQuestion question, RequestMoment now) {
  using Kind = ChangeQuestion::Kind;
  const bool exists = release != nullptr && !release->deleted();
  const bool is_start = exists && question.after == 0;
  const bool is_wait = question.kind == Kind::subscription || (question.kind == Kind::long_poll && !is_start);
  std::string position = position_for(release != nullptr ? release->key() : kAnyFolder, sender);

  const std::lock_guard lock(table_->mutex);
  if (!table_->has_room_to_hold(sender.quota_owner.text())) return {};
  Entry& entry = table_->touch(std::move(position), sender,
                               is_partial(sender.who) ? RecordDetail::without_labels : RecordDetail::whole, now);
  InstanceRecord& record = entry.record;
  if (question.kind != Kind::once && record.waiter_since == Wall{}) record.waiter_since = now.time;
  record.pauses_after_break = sender.who.sees == InstanceIdentity::Sees::any;
  if (is_start && !has_read_since_last_wait(record)) note_fresh_read(record, now.time);
  if (!is_start || is_wait) note_sign_of_life(record, now.time);
  // A newer revision than that of this node is from a node that is ahead: it does not name the content here.
  if (exists && !is_start && question.after <= now.revision) {
    const bool is_certain = record.detail == RecordDetail::whole || release->gray() == nullptr;
    table_->note_named_content(record, *release, question, is_certain, now.time);
  }
  if (is_wait) ++record.open_waits;
  if (entry.holds++ == 0) table_->idle.erase(table_->idle.iterator_to(entry));
  return {.entry = &entry, .is_wait = is_wait};
}

void Instances::note_report(const InstanceSender& sender, const view::PackedRelease& release, Report report,
                            Revision revision, const std::string& reason, RequestMoment now) {
  std::string position = position_for(release.key(), sender);
  const std::lock_guard lock(table_->mutex);
  InstanceRecord& record = table_->touch(std::move(position), sender, RecordDetail::report, now).record;
  record.alive = now.time;
  InstanceReports reports = record.reports ? *record.reports : InstanceReports{};
  // A report on an earlier content, which was overtaken.
  if (revision != 0 && reports.names_revision && record.held && reports.content->revision == record.held->revision &&
      revision < record.held->revision)
    return;

  // After a restart of the nodes, a repeated report may be all that they learn of an instance.
  const HeldContent present = content_for(release, record.who);
  if (revision == present.revision) table_->hold_content(record, present, now.time);
  HeldContentPtr content;
  for (const HeldContentPtr& known : {record.earlier, reports.refused, record.notified, record.held}) {
    if (known && known->revision == (revision != 0 ? revision : present.revision)) content = known;
  }
  // Without a revision it is about the content that was read here, or about one that was read at another node.
  const bool is_unsure =
      revision == 0 && (record.detail != RecordDetail::whole ? release.gray() != nullptr : record.held && !content);
  if (!content || is_unsure)
    content = table_->shared(revision != 0 || is_unsure ? HeldContent{.revision = revision} : present);

  if (report == Report::applied) reports.applied = content;
  if (report == Report::refused) {
    if (reports.last != Report::refused || reports.refused->revision != content->revision) {
      reports.refused_at = now.time;
      table_->mark_changed(record.key(), now.time);
    }
    reports.refused = content;
    reports.reason = reason;
  }
  reports.last = report;
  reports.time = now.time;
  reports.names_revision = revision != 0;
  reports.content = std::move(content);
  record.reports = std::make_shared<const InstanceReports>(std::move(reports));
}

std::string_view Instances::key_of(Hold hold) {
  return hold.entry->record.key();  // the position never changes
}

void Instances::note_delivery(Hold hold, const view::PackedRelease& release, Wall now) {
  const std::lock_guard lock(table_->mutex);
  InstanceRecord& record = hold.entry->record;
  record.has_read = true;
  table_->hold_content(record, content_for(release, record.who), now);
}

void Instances::note_notification(Hold hold, const view::PackedRelease& release, Wall now) {
  const std::lock_guard lock(table_->mutex);
  InstanceRecord& record = hold.entry->record;
  const HeldContent content = content_for(release, record.who);
  if (!record.held || !is_same_delivery(*record.held, content)) table_->note_notified(record, content, now);
}

std::optional<Wall> Instances::unread_since(Hold hold, bool also_first) const {
  const std::lock_guard lock(table_->mutex);
  const InstanceRecord& record = hold.entry->record;
  if (!record.notified || !(also_first || record.held || record.earlier)) return std::nullopt;
  return record.notified_at;
}

std::optional<Wall> Instances::trying_since(Hold hold, const view::PackedRelease& release, Wall now) {
  if (release.gray() == nullptr) return std::nullopt;
  const std::lock_guard lock(table_->mutex);
  const InstanceRecord& record = hold.entry->record;
  if (!release.gray()->is_first_to_try(record.who)) return std::nullopt;
  if (hold.entry->trial) return hold.entry->trial->since;
  const HeldContent content = content_for(release, record.who);
  const auto is_it = [&](const HeldContentPtr& known) { return known && is_same_delivery(*known, content); };
  const Wall since = is_it(record.held) ? record.got : is_it(record.notified) ? record.notified_at : now;
  const auto folders = table_->entries.find(position_of(kAnyFolder, record.member(), record.owner()));
  if (folders != table_->entries.end())
    folders->trial = std::make_unique<Entry::Trial>(std::string(record.key()), since);
  return since;
}

std::string Instances::tried_config(Hold hold) const {
  const std::lock_guard lock(table_->mutex);
  return hold.entry->trial ? hold.entry->trial->key : std::string();
}

void Instances::release(Hold hold, bool broke, bool has_changed, Wall now) {
  constexpr std::uint8_t kHabit = 2;
  Entry& entry = *hold.entry;
  InstanceRecord& record = entry.record;
  const std::lock_guard lock(table_->mutex);
  if (hold.is_wait) {
    record.alive = now;
    if (has_changed) table_->mark_changed(record.key(), now);
    if (--record.open_waits == 0) {
      record.periods.back().end = now;
      record.periods.back().broke = broke && entry.needless_reads < kHabit;
      entry.needless_reads = 0;
      if (broke) breaks_.fetch_add(1, std::memory_order_relaxed);
    }
  }
  table_->mark_seen(entry, now);
  if (--entry.holds != 0) return;
  if (entry.owner != nullptr) return table_->idle.push_back(entry);
  --table_->evicted;
  const std::unique_ptr<Entry> evicted(&entry);
}

std::string Instances::visit(std::string_view start, std::string_view after, const Scopes& scopes, Wall now,
                             const Visitor& visitor) const {
  constexpr int kStepsUnderLock = 256;
  const bool wants_folders = start.starts_with(kAnyFolder);
  std::string from = std::max(std::string(start), std::string(after) + '\0');
  for (;; std::this_thread::yield()) {  // a waiting I/O thread gets the lock
    const std::lock_guard lock(table_->mutex);
    auto at = table_->entries.lower_bound(from);
    for (int step = 0;; ++step) {
      if (at == table_->entries.end() || !at->record.position.starts_with(start)) return "";
      if (step == kStepsUnderLock) break;
      const InstanceRecord& each = at->record;
      if (each.key() == kAnyFolder && !wants_folders) return "";
      if (const KeyParts place = parts_of(each.key()); !is_in_scopes(scopes, place.environment, place.application)) {
        if (wants_folders) return "";
        at = table_->entries.upper_bound(std::string(place_of(each.key())) + "/\xff");  // skips the application
        continue;
      }
      // The readers that its waits belong to are forgotten, so it must stand for them.
      if (each.is_proxy && at->named_as_proxy < now - kForgottenAfter) at->record.is_proxy = false;
      if ((at->holds != 0 || each.seen >= now - kForgottenAfter) && !visitor(each)) return each.position;
      ++at;
    }
    from = at->record.position;
  }
}

std::vector<std::string> Instances::changed_configs(Wall now) const {
  std::vector<std::string> keys;
  const std::lock_guard lock(table_->mutex);
  std::erase_if(table_->changed, [&](const auto& each) { return each.second < now - kChangedFor; });
  for (const auto& [key, time] : table_->changed)
    keys.push_back(key);
  return keys;
}

std::vector<std::string_view> Instances::readers(std::string_view environment, std::string_view application,
                                                 Wall now) const {
  std::vector<std::string_view> all;
  const std::lock_guard lock(table_->mutex);
  const auto place = table_->runtimes.find(fmt::format("{}/{}", environment, application));
  if (place == table_->runtimes.end()) return all;
  for (const auto& [runtime, seen] : place->second) {
    if (seen < now - kForgottenAfter) continue;
    const auto parsers = readers_of(runtime);
    if (parsers.empty()) return {};
    all.insert(all.end(), parsers.begin(), parsers.end());
  }
  return all;
}

}  // namespace cc::service
