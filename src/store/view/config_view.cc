#include "store/view/config_view.h"

#include <algorithm>
#include <array>
#include <limits>
#include <map>
#include <optional>
#include <set>
#include <stdexcept>
#include <unordered_map>
#include <utility>

#include "base/check.h"
#include "base/lru_cache.h"
#include "base/system/resources.h"
#include "store/view/shard_loader.h"
#include "store/view/watch_key_search.h"

namespace cc::view {

// The waiters for one address or prefix.
struct Waiter::WaitList {
  const std::string* text = nullptr;  // its key in the map that holds it
  bool prefix = false;
  Registration* first = nullptr;
};

namespace {

struct TextHash {
  using is_transparent = void;
  std::size_t operator()(std::string_view text) const noexcept { return std::hash<std::string_view>{}(text); }
};

// Memory for replaced releases that were a rollback or had an overlay. The views of all threads share their contents.
constexpr std::size_t kReplacedCacheSize = 16u << 20;
// Enough for a stop and the steps of the next rollout.
constexpr std::size_t kMaxReplacedReleases = 8;

std::size_t size_with_overlay(const Release& release) {
  const auto size = [](const Release& entry) {
    return (sizeof(Release) + entry.content.size()) * (entry.revealed_copy ? 2 : 1);
  };
  std::size_t bytes = size(release);
  if (!release.overlay) return bytes;
  for (const ReleasePtr& content : release.overlay->contents())
    bytes += content ? size(*content) : 0;
  return 2 * bytes;  // instances get copies: Overlay::select_release
}

// Memory for unpacked copies of frequently read releases that are costly to unpack, for each I/O thread.
constexpr std::size_t kUnpackedCacheSize = 64u << 20;

// Only every Nth unpacked release is cached, so that a client that reads everything evicts little.
constexpr std::size_t kCacheAdmissionInterval = 4;

// These bound one find_changes() call that has a limit to about a millisecond.
constexpr std::size_t kMaxScanned = 4096;
constexpr std::size_t kMaxUnpackedBytes = 4u << 20;

// A view that is missing a shard must not report that its configs do not exist. The node is stopping anyway.
void throw_if_failed(const Result<>& result) {
  if (!result) throw std::runtime_error(result.error().message);
}

// Counts changes by environment and by application. Names with the same hash share a counter.
class ChangeCounters {
 public:
  void add(std::string_view address) {
    const ConfigAddressParts segments = split_config_address(address);
    ++total_;
    ++by_environment_[hash(address, segments.environment) % by_environment_.size()];
    ++by_application_[hash(address, segments.application) % by_application_.size()];
  }

  std::uint64_t get(std::string_view prefix) const {
    const ConfigAddressParts segments = split_config_address(prefix);
    if (!segments.application.empty())
      return by_application_[hash(prefix, segments.application) % by_application_.size()];
    if (!segments.environment.empty())
      return by_environment_[hash(prefix, segments.environment) % by_environment_.size()];
    return total_;
  }

 private:
  // Hashes `address` up to the end of `segment`, which is a view into it.
  static std::size_t hash(std::string_view address, std::string_view segment) {
    return TextHash{}(segment.empty() ? address : std::string_view(address.begin(), segment.end()));
  }

  std::uint64_t total_ = 0;
  std::array<std::uint64_t, 64> by_environment_{};
  std::array<std::uint64_t, 4096> by_application_{};
};

}  // namespace

struct ConfigView::Impl {
  using WaitList = Waiter::WaitList;
  using Registration = Waiter::Registration;
  using WaitLists = std::unordered_map<std::string, WaitList, TextHash, std::equal_to<>>;
  using Callbacks = std::vector<std::function<void()>>;

  WaitLists& wait_lists(bool prefix) { return prefix ? prefixes : addresses; }
  WaitList& get_wait_list(std::string_view text, bool prefix);
  void link(Registration& registration, WaitList& list);
  void unlink(Registration& registration);
  void update_stats(const PackedRelease& release, bool add);
  bool put(const PackedReleasePtr& release);
  void keep_replaced(const PackedRelease& release);
  void replace(const PackedRelease* existing, const PackedReleasePtr& release);  // `existing` may be null
  const PackedRelease* find(std::string_view address);
  ReleasePtr find_unpacked(std::string_view address);
  static void add_due(const WaitList& list, Revision revision, std::vector<Waiter*>& due_waiters);
  static void add_due(const WaitList& list, const PackedRelease& release, std::vector<Waiter*>& due_waiters);
  RevisionIndex& revision_index(const PackedRelease& release) {
    return release.overlay() == nullptr ? by_revision : overlays_by_revision;
  }
  void add_overlay_matches(const WatchKeyMatcher& matcher, const InstanceIdentity& instance,
                           const ReleaseFilter& filter, Revision max_revision, ReleaseMatches& found) const;
  // Returns the unsorted matches for find_changes(). Updates `changes.scanned_count`, and lowers `changes.revision` if
  // it stops early. With `only_oldest`, it may stop in the middle of a revision once it has a match.
  ReleaseMatches search(std::span<const WatchKey> watch_keys, std::size_t limit, bool only_oldest,
                        const ReleaseFilter& filter, const InstanceIdentity& instance, ChangeBatch& changes);

  // Exists from load_on_demand() until all shards are merged. A shard is always merged before any of its configs is
  // updated, so merging cannot bring back older data.
  struct LoadState {
    std::shared_ptr<ShardLoader> shards;
    Revision revision = 0;
    std::vector<bool> is_merged;
    std::size_t next_shard = 0;  // All earlier shards are merged.
  };
  Result<> merge_shard(std::size_t shard);
  Result<> merge_containing_shard(std::string_view address) {
    return loading ? merge_shard(loading->shards->find_shard_index(address)) : Result<>();
  }
  std::vector<std::size_t> missing_shards(std::span<const WatchKey> watch_keys) const;
  // Returns the first release whose address is >= `text`, or > `text` if `is_after` is set.
  AddressIndex::Iterator seek(std::string_view text, bool is_after);

  std::optional<LoadState> loading;
  AddressIndex by_address;    // every release and tombstone
  RevisionIndex by_revision;  // those without an overlay
  // Releases that have an overlay, by last_change_revision(), which is an upper bound of effective_revision().
  RevisionIndex overlays_by_revision;
  // By address. A null entry has been invalidated.
  LruCache<ReleasePtr> unpacked_cache{clamp_per_thread_cache_bytes(kUnpackedCacheSize)};
  std::size_t unpack_count = 0;
  ChangeCounters change_counters;
  // By address, oldest first, and never empty. See find_replaced().
  LruCache<std::vector<ReleasePtr>> replaced_cache{clamp_per_thread_cache_bytes(kReplacedCacheSize)};
  WaitLists addresses, prefixes;
  std::map<std::size_t, std::size_t> prefix_lengths;  // The number of entries in `prefixes` with each length.
  std::set<std::pair<Revision, Waiter*>> awaiting;    // waiters for a revision
  std::size_t config_count = 0, unloadable_count = 0, waiter_count = 0;
  std::uint64_t content_bytes = 0;
};

ConfigView::Impl::WaitList& ConfigView::Impl::get_wait_list(std::string_view text, bool prefix) {
  WaitLists& entries = wait_lists(prefix);
  auto it = entries.find(text);
  if (it == entries.end()) {
    it = entries.try_emplace(std::string(text)).first;
    it->second.text = &it->first;
    it->second.prefix = prefix;
    if (prefix) ++prefix_lengths[text.size()];
  }
  return it->second;
}

void ConfigView::Impl::link(Registration& registration, WaitList& list) {
  registration.wait_list = &list;
  registration.next = list.first;
  if (list.first != nullptr) list.first->previous = &registration;
  list.first = &registration;
}

void ConfigView::Impl::unlink(Registration& registration) {
  WaitList& list = *registration.wait_list;
  if (registration.previous != nullptr) registration.previous->next = registration.next;
  if (registration.next != nullptr) registration.next->previous = registration.previous;
  if (list.first == &registration) list.first = registration.next;
  if (list.first != nullptr) return;
  if (list.prefix) {
    const auto length = prefix_lengths.find(list.text->size());
    if (--length->second == 0) prefix_lengths.erase(length);
  }
  WaitLists& entries = wait_lists(list.prefix);
  entries.erase(entries.find(*list.text));
}

void ConfigView::Impl::update_stats(const PackedRelease& release, bool add) {
  if (release.is_deleted()) return;
  CHECK(add || (config_count > 0 && content_bytes >= release.content_size()), release.address(), config_count,
        content_bytes);
  config_count += add ? 1 : std::size_t(-1);
  if (release.is_unloadable()) unloadable_count += add ? 1 : std::size_t(-1);
  content_bytes += add ? release.content_size() : -release.content_size();
}

Result<> ConfigView::Impl::merge_shard(std::size_t shard) {
  if (loading->is_merged[shard]) return {};
  const Result<ShardLoader::Releases>& releases = loading->shards->get_or_load(shard);
  if (!releases) return fail(releases.error());
  auto next = by_address.lower_bound(std::string_view(loading->shards->shard_start_address(shard)));
  for (const PackedReleasePtr& release : *releases) {
    next = std::next(by_address.insert(next, release));
    RevisionIndex& order = revision_index(*release);
    order.emplace_hint(order.end(), release->last_change_revision(), release.get());
    if (release->is_deleted()) continue;
    content_bytes += release->content_size();
    if (release->is_unloadable()) ++unloadable_count;
  }
  loading->is_merged[shard] = true;
  return {};
}

// Returns the unmerged shards that may hold changes for `watch_keys`, possibly with duplicates.
std::vector<std::size_t> ConfigView::Impl::missing_shards(std::span<const WatchKey> watch_keys) const {
  std::vector<std::size_t> missing;
  if (!loading) return missing;
  const ShardLoader& shards = *loading->shards;
  for (const WatchKey& watch_key : watch_keys) {
    if (watch_key.after_revision >= loading->revision) continue;
    const std::size_t first = shards.find_shard_index(watch_key.address);
    for (std::size_t shard = first; shard < shards.shard_count(); ++shard) {
      if (shard != first && !(watch_key.is_prefix && shards.shard_start_address(shard).starts_with(watch_key.address)))
        break;
      if (!loading->is_merged[shard]) missing.push_back(shard);
    }
  }
  return missing;
}

AddressIndex::Iterator ConfigView::Impl::seek(std::string_view text, bool is_after) {
  const auto search = [&] { return is_after ? by_address.upper_bound(text) : by_address.lower_bound(text); };
  if (!loading) return search();
  const ShardLoader& shards = *loading->shards;
  for (std::size_t shard = shards.find_shard_index(text);; ++shard) {
    throw_if_failed(merge_shard(shard));
    const auto it = search();
    if (shard + 1 == shards.shard_count() ||
        (it != by_address.end() && (*it)->address() < shards.shard_start_address(shard + 1)))
      return it;
  }
}

bool ConfigView::Impl::put(const PackedReleasePtr& release) {
  if (!merge_containing_shard(release->address())) return false;  // Every read of this address fails too.
  const PackedRelease* const existing = by_address.find(release->address());
  if (existing != nullptr && existing->last_change_revision() >= release->last_change_revision()) return false;
  if (existing != nullptr && (existing->overlay() != nullptr || existing->is_rollback())) keep_replaced(*existing);
  replace(existing, release);
  return true;
}

void ConfigView::Impl::keep_replaced(const PackedRelease& release) {
  std::vector<ReleasePtr> kept{release.unpack()};
  std::size_t bytes = size_with_overlay(*kept.front());
  if (const std::vector<ReleasePtr>* const earlier = replaced_cache.find(release.address())) {
    for (auto it = earlier->rbegin(); it != earlier->rend() && kept.size() < kMaxReplacedReleases; ++it) {
      // One large config must not take the whole cache, which would then keep nothing of it.
      if (bytes + size_with_overlay(**it) > kReplacedCacheSize / 8) break;
      bytes += size_with_overlay(**it);
      kept.insert(kept.begin(), *it);
    }
  }
  replaced_cache.put(release.address(), std::move(kept), bytes);
}

void ConfigView::Impl::replace(const PackedRelease* existing, const PackedReleasePtr& release) {
  if (existing != nullptr) {
    update_stats(*existing, false);
    revision_index(*existing).erase({existing->last_change_revision(), existing});
    if (ReleasePtr* const before = unpacked_cache.find(release->address())) *before = nullptr;
    by_address.replace(release);
  } else {
    by_address.insert(by_address.end(), release);
  }
  RevisionIndex& order = revision_index(*release);
  order.emplace_hint(order.end(), release->last_change_revision(), release.get());
  update_stats(*release, true);
  change_counters.add(release->address());
}

const PackedRelease* ConfigView::Impl::find(std::string_view address) {
  if (loading) throw_if_failed(merge_containing_shard(address));
  return by_address.find(address);
}

ReleasePtr ConfigView::Impl::find_unpacked(std::string_view address) {
  const PackedRelease* const release = find(address);
  if (release == nullptr) return nullptr;
  if (!release->is_costly_to_unpack()) return release->unpack();
  const ReleasePtr* const known = unpacked_cache.find(address);
  if (known != nullptr && *known) return *known;
  ReleasePtr unpacked = release->unpack();
  if (known != nullptr || ++unpack_count % kCacheAdmissionInterval == 0)
    unpacked_cache.put(address, unpacked, release->unpacked_size());
  return unpacked;
}

// Adds the waiters in `list` that have not seen `revision`.
void ConfigView::Impl::add_due(const WaitList& list, Revision revision, std::vector<Waiter*>& due_waiters) {
  for (const Registration* entry = list.first; entry != nullptr; entry = entry->next) {
    if (revision > entry->after_revision) due_waiters.push_back(entry->waiter);
  }
}

void ConfigView::Impl::add_due(const WaitList& list, const PackedRelease& release, std::vector<Waiter*>& due_waiters) {
  if (release.overlay() == nullptr) return add_due(list, release.revision(), due_waiters);
  for (const Registration* entry = list.first; entry != nullptr; entry = entry->next) {
    if (effective_revision(release, *entry->waiter->instance_) > entry->after_revision)
      due_waiters.push_back(entry->waiter);
  }
}

// Adds the matching releases that have an overlay, up to this revision.
void ConfigView::Impl::add_overlay_matches(const WatchKeyMatcher& matcher, const InstanceIdentity& instance,
                                           const ReleaseFilter& filter, Revision max_revision,
                                           ReleaseMatches& found) const {
  if (overlays_by_revision.empty() || matcher.min_revision() == std::numeric_limits<Revision>::max()) return;
  for (auto it = overlays_by_revision.lower_bound({matcher.min_revision() + 1, nullptr});
       it != overlays_by_revision.end(); ++it) {
    const PackedRelease& release = *it->second;
    const Revision revision = effective_revision(release, instance);
    if (revision <= max_revision && matcher.matches(release, revision) && (!filter || filter(release)))
      found.push_back({.revision = revision, .release = &release});
  }
}

Waiter::~Waiter() {
  if (view_ != nullptr) view_->remove_waiter(*this);
}

bool is_same_release(const ReleasePtr& a, const ReleasePtr& b) {
  return a == b ||
         (a && b && a->etag == b->etag && a->md5 == b->md5 && a->address_text == b->address_text &&
          a->overlay == b->overlay && a->is_candidate == b->is_candidate && a->change_number == b->change_number);
}

ConfigView::ConfigView() : impl_(std::make_unique<Impl>()) {}

ConfigView::~ConfigView() {
  for (auto* wait_lists : {&impl_->addresses, &impl_->prefixes}) {
    for (auto& [text, wait_list] : *wait_lists) {
      for (auto* entry = wait_list.first; entry != nullptr; entry = entry->next)
        entry->waiter->view_ = nullptr;
    }
  }
  for (const auto& [revision, waiter] : impl_->awaiting)
    waiter->view_ = nullptr;
}

void ConfigView::assert_owner_thread() const {
  CHECK(owner_thread_ == std::this_thread::get_id() || owner_thread_ == std::thread::id());
}

void ConfigView::load(std::span<const PackedReleasePtr> releases, Revision revision) {
  assert_owner_thread();
  ++load_count_;
  impl_->loading.reset();
  impl_->by_address = {};
  impl_->by_address.reserve(releases.size());
  impl_->by_revision.clear();
  impl_->overlays_by_revision.clear();
  impl_->unpacked_cache = LruCache<ReleasePtr>(clamp_per_thread_cache_bytes(kUnpackedCacheSize));
  impl_->replaced_cache = LruCache<std::vector<ReleasePtr>>(clamp_per_thread_cache_bytes(kReplacedCacheSize));
  impl_->config_count = impl_->unloadable_count = 0;
  impl_->content_bytes = 0;
  std::vector<RevisionIndex::value_type> by_revision;
  by_revision.reserve(releases.size());
  for (const PackedReleasePtr& release : releases) {
    impl_->by_address.insert(impl_->by_address.end(), release);  // no search is needed when they are in order
    if (release->overlay() == nullptr) {
      by_revision.emplace_back(release->revision(), release.get());
    } else {
      impl_->overlays_by_revision.emplace(release->last_change_revision(), release.get());
    }
    impl_->update_stats(*release, true);
  }
  std::ranges::sort(by_revision);
  impl_->by_revision.insert(by_revision.begin(), by_revision.end());
  revision_ = loaded_revision_ = revision;

  std::vector<Waiter*> due_waiters;
  for (const auto& [text, wait_list] : impl_->addresses) {
    if (const PackedRelease* const release = impl_->find(text)) Impl::add_due(wait_list, *release, due_waiters);
  }
  for (const auto& [text, wait_list] : impl_->prefixes) {
    Revision latest = 0;
    for (auto it = impl_->by_address.lower_bound(std::string_view(text));
         it != impl_->by_address.end() && (*it)->address().starts_with(text); ++it) {
      latest = std::max(latest, (*it)->revision());
      if ((*it)->overlay() != nullptr) Impl::add_due(wait_list, **it, due_waiters);
    }
    Impl::add_due(wait_list, latest, due_waiters);
  }
  Impl::Callbacks callbacks;
  take_waiters(due_waiters, callbacks);
  take_revision_waiters(callbacks);
  for (const auto& on_wake : callbacks)
    on_wake();
}

void ConfigView::load_on_demand(std::shared_ptr<ShardLoader> shard_loader, Revision revision) {
  CHECK(waiter_count() == 0, waiter_count());
  load({}, revision);
  impl_->config_count = shard_loader->config_count();
  impl_->by_address.reserve(impl_->config_count);
  std::vector<bool> is_merged(shard_loader->shard_count());
  impl_->loading = {.shards = std::move(shard_loader), .revision = revision, .is_merged = std::move(is_merged)};
}

bool ConfigView::is_loading() const {
  return impl_->loading.has_value();
}

bool ConfigView::try_merge_next_shard() {
  assert_owner_thread();
  auto& loading = impl_->loading;
  if (!loading || !loading->shards->is_loaded(loading->next_shard) || !impl_->merge_shard(loading->next_shard))
    return false;
  if (++loading->next_shard == loading->shards->shard_count()) loading.reset();
  return true;
}

void ConfigView::update(std::span<const PackedReleasePtr> releases, Revision revision) {
  assert_owner_thread();
  std::vector<const PackedRelease*> changed;
  for (const PackedReleasePtr& release : releases) {
    if (impl_->put(release)) changed.push_back(release.get());
  }
  const Revision before = std::exchange(revision_, std::max(revision_, revision));

  // Waiters are removed after each release, so that a commit with many releases visits each of them once.
  Impl::Callbacks callbacks;
  std::vector<Waiter*> due_waiters;
  for (const PackedRelease* release : changed) {
    const std::string_view address = release->address();
    if (const auto it = impl_->addresses.find(address); it != impl_->addresses.end())
      Impl::add_due(it->second, *release, due_waiters);
    for (const auto& [length, count] : impl_->prefix_lengths) {
      if (length > address.size()) break;
      if (const auto it = impl_->prefixes.find(address.substr(0, length)); it != impl_->prefixes.end())
        Impl::add_due(it->second, *release, due_waiters);
    }
    for (Waiter* waiter : due_waiters)
      waiter->synced_revision_ = std::min(before, effective_revision(*release, *waiter->instance_) - 1);
    take_waiters(due_waiters, callbacks);
    due_waiters.clear();
  }
  take_revision_waiters(callbacks);
  for (const auto& on_wake : callbacks)
    on_wake();
}

void ConfigView::rewrite(const PackedReleasePtr& release) {
  assert_owner_thread();
  if (!impl_->merge_containing_shard(release->address())) return;
  const PackedRelease* const existing = impl_->by_address.find(release->address());
  if (existing == nullptr || existing->last_change_revision() != release->last_change_revision()) return;
  impl_->replace(existing, release);
  ++rewrite_count_;
}

void ConfigView::remove_tombstone(std::string_view address, Revision revision) {
  assert_owner_thread();
  if (!impl_->merge_containing_shard(address)) return;
  const PackedRelease* const existing = impl_->by_address.find(address);
  if (existing == nullptr || !existing->is_deleted() || existing->revision() != revision) return;
  impl_->revision_index(*existing).erase({existing->last_change_revision(), existing});
  impl_->by_address.erase(address);
  impl_->change_counters.add(address);
}

void ConfigView::take_waiters(const std::vector<Waiter*>& due_waiters, std::vector<std::function<void()>>& callbacks) {
  for (Waiter* waiter : due_waiters) {
    if (!waiter->is_waiting()) continue;  // it is listed twice
    callbacks.push_back(std::move(waiter->on_wake_));
    remove_waiter(*waiter);
  }
}

void ConfigView::take_revision_waiters(std::vector<std::function<void()>>& callbacks) {
  while (!impl_->awaiting.empty() && impl_->awaiting.begin()->first <= revision_)
    take_waiters({impl_->awaiting.begin()->second}, callbacks);
}

ReleasePtr ConfigView::find(std::string_view address) const {
  assert_owner_thread();
  return impl_->find_unpacked(address);
}

ReleasePtr ConfigView::find(std::string_view address, const InstanceIdentity& instance) const {
  assert_owner_thread();
  return select_release(impl_->find_unpacked(address), instance);
}

ReleasePtr ConfigView::find_previous(std::string_view address, const InstanceIdentity& instance) const {
  assert_owner_thread();
  const std::vector<ReleasePtr>* const replaced = impl_->replaced_cache.find(address);
  return replaced == nullptr || !replaced->back()->overlay ? nullptr : select_release(replaced->back(), instance);
}

std::vector<ReplacedRelease> ConfigView::find_replaced(std::string_view address,
                                                       const InstanceIdentity& instance) const {
  assert_owner_thread();
  std::vector<ReplacedRelease> found;
  if (const std::vector<ReleasePtr>* const replaced = impl_->replaced_cache.find(address)) {
    for (const ReleasePtr& published : *replaced) {
      if (ReleasePtr served = select_release(published, instance))
        found.push_back({.served = std::move(served), .published_revision = published->revision});
    }
  }
  return found;
}

const PackedRelease* ConfigView::find_packed(std::string_view address) const {
  assert_owner_thread();
  return impl_->find(address);
}

std::size_t ConfigView::config_count() const {
  return impl_->config_count;
}
std::size_t ConfigView::unloadable_count() const {
  return impl_->unloadable_count;
}
std::size_t ConfigView::waiter_count() const {
  return impl_->waiter_count;
}
std::uint64_t ConfigView::content_bytes() const {
  return impl_->content_bytes;
}

std::uint64_t ConfigView::prefix_generation(std::string_view prefix) const {
  assert_owner_thread();
  return load_count_ + impl_->change_counters.get(prefix);
}

// Scans the address index and the revision index in lockstep, and uses whichever scan finishes first. The cost is thus
// the number of recent changes for a watcher that is nearly up to date, the size of the result for one that is far
// behind, and the number of configs for one that watches few.
ReleaseMatches ConfigView::Impl::search(std::span<const WatchKey> watch_keys, std::size_t limit, bool only_oldest,
                                        const ReleaseFilter& filter, const InstanceIdentity& instance,
                                        ChangeBatch& changes) {
  for (const std::size_t shard : missing_shards(watch_keys))
    throw_if_failed(merge_shard(shard));
  ReleaseMatches found;
  WatchKeyScanner scan(by_address, watch_keys, instance);
  if (std::ranges::none_of(watch_keys, &WatchKey::is_prefix)) {
    while (scan.scan_next(filter, found))
      ++changes.scanned_count;
    return found;
  }
  const WatchKeyMatcher matcher(watch_keys);
  ReleaseMatches recent;
  constexpr Revision kLast = std::numeric_limits<Revision>::max();
  auto next = matcher.min_revision() == kLast ? by_revision.end()
                                              : by_revision.lower_bound({matcher.min_revision() + 1, nullptr});
  Revision scanned_revision = matcher.min_revision();
  while (scan.scan_next(filter, found)) {
    ++changes.scanned_count;
    const bool enough = limit != 0 && (recent.size() >= limit || changes.scanned_count >= kMaxScanned);
    const bool at_end = next == by_revision.end();
    if (at_end || (enough && next->first != scanned_revision) || (only_oldest && !recent.empty())) {
      if (!at_end) changes.revision = scanned_revision;
      add_overlay_matches(matcher, instance, filter, changes.revision, recent);
      return recent;
    }
    scanned_revision = next->first;
    if (matcher.matches(*next->second, next->first) && (!filter || filter(*next->second)))
      recent.push_back({.revision = next->first, .release = next->second});
    ++next;
  }
  return found;
}

ConfigView::OldestChangeResult ConfigView::find_oldest_change(std::span<const WatchKey> watch_keys,
                                                              const ReleaseFilter& filter,
                                                              const InstanceIdentity& instance) const {
  assert_owner_thread();
  ChangeBatch searched{.releases = {}, .revision = revision_};
  const ReleaseMatches found = impl_->search(watch_keys, 1, true, filter, instance, searched);
  if (found.empty()) return {.found = false, .revision = searched.revision};
  return {.found = true, .revision = std::ranges::min(found, {}, &ReleaseMatch::revision).revision};
}

ConfigView::ChangeBatch ConfigView::find_changes(std::span<const WatchKey> watch_keys, std::size_t limit,
                                                 const ReleaseFilter& filter, const InstanceIdentity& instance) const {
  assert_owner_thread();
  ChangeBatch changes{.releases = {}, .revision = revision_};
  ReleaseMatches found = impl_->search(watch_keys, limit, false, filter, instance, changes);
  std::ranges::sort(found, {},
                    [](const ReleaseMatch& entry) { return std::pair(entry.revision, entry.release->address()); });
  const auto repeats = std::ranges::unique(found);
  found.erase(repeats.begin(), repeats.end());
  Revision last = 0;
  std::size_t unpacked = 0;
  for (const auto& [revision, release] : found) {
    if (limit != 0 && (changes.releases.size() >= limit || unpacked >= kMaxUnpackedBytes) && last != revision) {
      changes.revision = last;
      break;
    }
    last = revision;
    unpacked += release->unpacked_size();
    // A watcher whose reads are not known is also told of a config that it may not get.
    const ReleasePtr published = find(release->address());
    changes.releases.push_back(published->overlay ? published->overlay->select_release(published, instance)
                                                  : published);
  }
  return changes;
}

bool ConfigView::is_cheap_to_scan(std::span<const WatchKey> watch_keys) const {
  assert_owner_thread();
  constexpr std::size_t kMaxCheapSteps = 128, kMaxCheapShards = 4;
  if (impl_->missing_shards(watch_keys).size() > kMaxCheapShards) return false;
  if (std::ranges::none_of(watch_keys, &WatchKey::is_prefix)) return watch_keys.size() < kMaxCheapSteps;
  const Revision oldest = std::ranges::min_element(watch_keys, {}, &WatchKey::after_revision)->after_revision;
  if (oldest >= revision_) return true;
  auto newer = impl_->by_revision.lower_bound({oldest + 1, nullptr});
  WatchKeyScanner matching(impl_->by_address, watch_keys, kBaselineInstance);
  ReleaseMatches ignored;
  for (std::size_t steps = 0; steps < kMaxCheapSteps; ++steps, ++newer) {
    if (newer == impl_->by_revision.end() || !matching.scan_next({}, ignored)) return true;
  }
  return false;
}

void ConfigView::add_change_waiter(Waiter& waiter, std::span<const WatchKey> watch_keys, std::function<void()> on_wake,
                                   const InstanceIdentity& instance) {
  assert_owner_thread();
  CHECK(!waiter.is_waiting());
  waiter.view_ = this;
  waiter.instance_ = &instance;
  waiter.synced_revision_ = 0;
  waiter.on_wake_ = std::move(on_wake);
  waiter.registration_count_ = watch_keys.size();
  waiter.registrations_ = std::make_unique<Waiter::Registration[]>(watch_keys.size());
  for (std::size_t i = 0; i < watch_keys.size(); ++i) {
    Waiter::Registration& entry = waiter.registrations_[i];
    entry.waiter = &waiter;
    entry.after_revision = watch_keys[i].after_revision;
    impl_->link(entry, impl_->get_wait_list(watch_keys[i].address, watch_keys[i].is_prefix));
  }
  ++impl_->waiter_count;
}

void ConfigView::add_revision_waiter(Waiter& waiter, Revision revision, std::function<void()> on_wake) {
  assert_owner_thread();
  CHECK(!waiter.is_waiting());
  CHECK(revision_ < revision, revision_, revision);  // otherwise nothing may ever wake it
  waiter.view_ = this;
  waiter.on_wake_ = std::move(on_wake);
  waiter.awaited_revision_ = revision;
  impl_->awaiting.emplace(revision, &waiter);
  ++impl_->waiter_count;
}

void ConfigView::remove_waiter(Waiter& waiter) {
  if (waiter.view_ != this) return;
  if (waiter.awaited_revision_ != 0) impl_->awaiting.erase({std::exchange(waiter.awaited_revision_, 0), &waiter});
  for (std::size_t i = 0; i < waiter.registration_count_; ++i)
    impl_->unlink(waiter.registrations_[i]);
  waiter.registrations_.reset();
  waiter.registration_count_ = 0;
  waiter.on_wake_ = nullptr;
  waiter.view_ = nullptr;
  --impl_->waiter_count;
}

std::string_view ConfigView::lower_bound_address(std::string_view start) const {
  assert_owner_thread();
  const auto it = impl_->seek(start, false);
  return it == impl_->by_address.end() ? std::string_view() : (*it)->address();
}

std::vector<PackedReleasePtr> ConfigView::list_by_prefix(std::string_view prefix, std::string_view after_address,
                                                         std::size_t limit, TombstonePolicy tombstones) const {
  assert_owner_thread();
  const AddressIndex& entries = impl_->by_address;
  std::vector<PackedReleasePtr> out;
  auto it =
      after_address.empty() || after_address < prefix ? impl_->seek(prefix, false) : impl_->seek(after_address, true);
  while (it != entries.end() && (*it)->address().starts_with(prefix) && out.size() < limit) {
    if (!(*it)->is_deleted() || tombstones == TombstonePolicy::include ||
        (tombstones == TombstonePolicy::with_overlay && (*it)->overlay() != nullptr))
      out.push_back(*it);
    it = impl_->loading ? impl_->seek((*it)->address(), true) : std::next(it);
  }
  return out;
}

}  // namespace cc::view
