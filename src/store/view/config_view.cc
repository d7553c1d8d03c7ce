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
#include "store/view/interest_search.h"
#include "store/view/release_parts.h"

namespace cc::view {

// A key or a prefix with waiters.
struct Waiter::WatchedKey {
  const std::string* text = nullptr;  // its key in the map that holds it
  bool prefix = false;
  Registration* first = nullptr;
};

namespace {

struct TextHash {
  using is_transparent = void;
  std::size_t operator()(std::string_view text) const noexcept { return std::hash<std::string_view>{}(text); }
};

// Memory for replaced releases with gray releases. The views of all threads share their contents.
constexpr std::size_t kReplacedCacheSize = 16u << 20;

std::size_t size_with_gray_releases(const Release& release) {
  const auto size = [](const Release& one) {
    return (sizeof(Release) + one.content.size()) * (one.with_values ? 2 : 1);
  };
  std::size_t bytes = size(release);
  for (const ReleasePtr& content : release.gray->contents())
    bytes += size(*content);
  return 2 * bytes;  // instances get copies: GrayReleases::release_for
}

// Memory for unpacked copies of frequently read releases, for each I/O thread.
constexpr std::size_t kUnpackedCacheSize = 64u << 20;

// Only one of so many unpacked releases is cached, so that a client that reads everything replaces little.
constexpr std::size_t kKeptOfUnpacked = 4;

// With a limit, at most so many releases are checked in one call: about a millisecond.
constexpr std::size_t kMaxLookedAt = 4096;
constexpr std::size_t kMaxUnpacked = 4u << 20;  // bytes, for the same reason

// A view that lacks a part must not say that its configs do not exist. The node stops anyway.
void throw_if_failed(const Result<>& taken) {
  if (!taken) throw std::runtime_error(taken.error().message);
}

// Counts changes by environment and by application. Names with the same hash share a counter.
class ChangeCounters {
 public:
  void add(std::string_view key) {
    const KeyParts place = parts_of(key);
    ++all_;
    ++of_environments_[hash(key, place.environment) % of_environments_.size()];
    ++of_applications_[hash(key, place.application) % of_applications_.size()];
  }

  std::uint64_t below(std::string_view prefix) const {
    const KeyParts place = parts_of(prefix);
    if (!place.application.empty()) return of_applications_[hash(prefix, place.application) % of_applications_.size()];
    if (!place.environment.empty()) return of_environments_[hash(prefix, place.environment) % of_environments_.size()];
    return all_;
  }

 private:
  // Of the key up to the end of one of its parts.
  static std::size_t hash(std::string_view key, std::string_view part) {
    return TextHash{}(part.empty() ? key : std::string_view(key.begin(), part.end()));
  }

  std::uint64_t all_ = 0;
  std::array<std::uint64_t, 64> of_environments_{};
  std::array<std::uint64_t, 4096> of_applications_{};
};

}  // namespace

struct View::Impl {
  using WatchedKey = Waiter::WatchedKey;
  using Registration = Waiter::Registration;
  using WatchedKeys = std::unordered_map<std::string, WatchedKey, TextHash, std::equal_to<>>;
  using Wakes = std::vector<std::function<void()>>;

  WatchedKeys& places(bool prefix) { return prefix ? prefixes : keys; }
  WatchedKey& place(std::string_view text, bool prefix);
  void link(Registration& registration, WatchedKey& at);
  void unlink(Registration& registration);
  void count(const PackedRelease& release, bool add);
  bool put(const PackedPtr& release);
  const PackedRelease* find(std::string_view key);
  ReleasePtr find_unpacked(std::string_view key);
  static void add_due(const WatchedKey& at, Revision revision, std::vector<Waiter*>& due);
  static void add_due(const WatchedKey& at, const PackedRelease& release, std::vector<Waiter*>& due);
  ByRevision& order_of(const PackedRelease& release) {
    return release.gray() == nullptr ? by_revision : gray_by_change;
  }
  void add_gray(const InterestMatcher& wanted, const InstanceIdentity& who, const Filter& filter, Revision until,
                Found& found) const;
  // For View::changes(), unsorted. Lowers `changes.revision` if it stops early, and counts `changes.looked_at`.
  // `only_oldest`: it may stop within a revision, when it has found a release.
  Found search(std::span<const Interest> interests, std::size_t limit, bool only_oldest, const Filter& filter,
               const InstanceIdentity& who, Changes& changes);

  // After load_on_demand(), until all parts are taken. No key of a part is changed before the part is taken.
  struct Loading {
    std::shared_ptr<ReleaseParts> parts;
    Revision revision = 0;
    std::vector<bool> is_taken;
    std::size_t taken_until = 0;  // all parts before this one are taken
  };
  Result<> take_part(std::size_t part);
  Result<> take_part_of(std::string_view key) { return loading ? take_part(loading->parts->part_of(key)) : Result<>(); }
  std::vector<std::size_t> missing_parts(std::span<const Interest> interests) const;
  // The first release whose key is not less than `text`, or with `is_after` greater.
  ByKey::const_iterator seek(std::string_view text, bool is_after);

  std::optional<Loading> loading;
  ByKey by_key;            // every release and tombstone
  ByRevision by_revision;  // those without gray releases
  // Releases with gray releases, by PackedRelease::changed(): an instance gets them with this revision, or an earlier
  // one.
  ByRevision gray_by_change;
  LruCache<ReleasePtr> unpacked_cache{cache_size(kUnpackedCacheSize)};  // by key; null: there is a newer release
  std::size_t unpackings = 0;
  ChangeCounters change_counters;
  LruCache<ReleasePtr> replaced_cache{cache_size(kReplacedCacheSize)};  // by key; each has gray releases
  WatchedKeys keys, prefixes;
  std::map<std::size_t, std::size_t> prefix_lengths;  // length → places in `prefixes`
  std::set<std::pair<Revision, Waiter*>> awaiting;    // waiters for a revision
  std::size_t configs = 0, waiters = 0;
  std::uint64_t content_bytes = 0;
};

View::Impl::WatchedKey& View::Impl::place(std::string_view text, bool prefix) {
  WatchedKeys& all = places(prefix);
  auto at = all.find(text);
  if (at == all.end()) {
    at = all.try_emplace(std::string(text)).first;
    at->second.text = &at->first;
    at->second.prefix = prefix;
    if (prefix) ++prefix_lengths[text.size()];
  }
  return at->second;
}

void View::Impl::link(Registration& registration, WatchedKey& at) {
  registration.place = &at;
  registration.next = at.first;
  if (at.first != nullptr) at.first->previous = &registration;
  at.first = &registration;
}

void View::Impl::unlink(Registration& registration) {
  WatchedKey& at = *registration.place;
  if (registration.previous != nullptr) registration.previous->next = registration.next;
  if (registration.next != nullptr) registration.next->previous = registration.previous;
  if (at.first == &registration) at.first = registration.next;
  if (at.first != nullptr) return;
  if (at.prefix) {
    const auto length = prefix_lengths.find(at.text->size());
    if (--length->second == 0) prefix_lengths.erase(length);
  }
  WatchedKeys& all = places(at.prefix);
  all.erase(all.find(*at.text));
}

void View::Impl::count(const PackedRelease& release, bool add) {
  if (release.deleted()) return;
  CHECK(add || (configs > 0 && content_bytes >= release.content_size()), release.key(), configs, content_bytes);
  configs += add ? 1 : std::size_t(-1);
  content_bytes += add ? release.content_size() : -release.content_size();
}

Result<> View::Impl::take_part(std::size_t part) {
  if (loading->is_taken[part]) return {};
  const Result<ReleaseParts::Releases>& releases = loading->parts->get(part);
  if (!releases) return fail(releases.error());
  auto next = by_key.lower_bound(std::string_view(loading->parts->first_key(part)));
  for (const PackedPtr& release : *releases) {
    next = std::next(by_key.insert(next, release));
    ByRevision& order = order_of(*release);
    order.emplace_hint(order.end(), release->changed(), release.get());
    if (!release->deleted()) content_bytes += release->content_size();
  }
  loading->is_taken[part] = true;
  return {};
}

// Those that can have changes for the interests. A part can be listed twice.
std::vector<std::size_t> View::Impl::missing_parts(std::span<const Interest> interests) const {
  std::vector<std::size_t> missing;
  if (!loading) return missing;
  const ReleaseParts& parts = *loading->parts;
  for (const Interest& interest : interests) {
    if (interest.after >= loading->revision) continue;
    const std::size_t first = parts.part_of(interest.text);
    for (std::size_t part = first; part < parts.size(); ++part) {
      if (part != first && !(interest.prefix && parts.first_key(part).starts_with(interest.text))) break;
      if (!loading->is_taken[part]) missing.push_back(part);
    }
  }
  return missing;
}

ByKey::const_iterator View::Impl::seek(std::string_view text, bool is_after) {
  const auto search = [&] { return is_after ? by_key.upper_bound(text) : by_key.lower_bound(text); };
  if (!loading) return search();
  const ReleaseParts& parts = *loading->parts;
  for (std::size_t part = parts.part_of(text);; ++part) {
    throw_if_failed(take_part(part));
    const auto at = search();
    if (part + 1 == parts.size() || (at != by_key.end() && (*at)->key() < parts.first_key(part + 1))) return at;
  }
}

bool View::Impl::put(const PackedPtr& release) {
  if (!take_part_of(release->key())) return false;  // each read of the key fails
  if (const auto there = by_key.find(release->key()); there != by_key.end()) {
    if ((*there)->changed() >= release->changed()) return false;
    count(**there, false);
    if ((*there)->gray() != nullptr) {
      const ReleasePtr replaced = (*there)->unpack();
      replaced_cache.put(replaced->key_text, replaced, size_with_gray_releases(*replaced));
    }
    order_of(**there).erase({(*there)->changed(), there->get()});
    const_cast<PackedPtr&>(*there) = release;  // the key, which determines the order, is the same
    if (ReleasePtr* const before = unpacked_cache.find(release->key())) *before = nullptr;
  } else {
    by_key.insert(release);
  }
  ByRevision& order = order_of(*release);
  order.emplace_hint(order.end(), release->changed(), release.get());
  count(*release, true);
  change_counters.add(release->key());
  return true;
}

const PackedRelease* View::Impl::find(std::string_view key) {
  if (loading) throw_if_failed(take_part_of(key));
  const auto at = by_key.find(key);
  return at == by_key.end() ? nullptr : at->get();
}

ReleasePtr View::Impl::find_unpacked(std::string_view key) {
  const ReleasePtr* const known = unpacked_cache.find(key);
  if (known != nullptr && *known) return *known;
  const PackedRelease* const release = find(key);
  if (release == nullptr) return nullptr;
  ReleasePtr unpacked = release->unpack();
  if (known != nullptr || ++unpackings % kKeptOfUnpacked == 0)
    unpacked_cache.put(key, unpacked, release->unpacked_size());
  return unpacked;
}

// Adds the waiters of this key or prefix that have not seen `revision`.
void View::Impl::add_due(const WatchedKey& at, Revision revision, std::vector<Waiter*>& due) {
  for (const Registration* one = at.first; one != nullptr; one = one->next) {
    if (revision > one->after) due.push_back(one->waiter);
  }
}

void View::Impl::add_due(const WatchedKey& at, const PackedRelease& release, std::vector<Waiter*>& due) {
  if (release.gray() == nullptr) return add_due(at, release.revision(), due);
  for (const Registration* one = at.first; one != nullptr; one = one->next) {
    if (revision_for(release, *one->waiter->who_) > one->after) due.push_back(one->waiter);
  }
}

// Adds the matching releases with gray releases, up to this revision.
void View::Impl::add_gray(const InterestMatcher& wanted, const InstanceIdentity& who, const Filter& filter,
                          Revision until, Found& found) const {
  if (gray_by_change.empty() || wanted.oldest() == std::numeric_limits<Revision>::max()) return;
  for (auto at = gray_by_change.lower_bound({wanted.oldest() + 1, nullptr}); at != gray_by_change.end(); ++at) {
    const PackedRelease& release = *at->second;
    const Revision revision = revision_for(release, who);
    if (revision <= until && wanted.has(release, revision) && (!filter || filter(release)))
      found.push_back({.revision = revision, .release = &release});
  }
}

Waiter::~Waiter() {
  if (view_ != nullptr) view_->forget(*this);
}

bool same(const ReleasePtr& a, const ReleasePtr& b) {
  return a == b ||
         (a && b && a->etag == b->etag && a->md5 == b->md5 && a->key_text == b->key_text && a->gray == b->gray);
}

View::View() : impl_(std::make_unique<Impl>()) {}

View::~View() {
  for (auto* places : {&impl_->keys, &impl_->prefixes}) {
    for (auto& [text, place] : *places) {
      for (auto* one = place.first; one != nullptr; one = one->next)
        one->waiter->view_ = nullptr;
    }
  }
  for (const auto& [revision, waiter] : impl_->awaiting)
    waiter->view_ = nullptr;
}

void View::check_thread() const {
  CHECK(thread_ == std::this_thread::get_id() || thread_ == std::thread::id());
}

void View::load(std::span<const PackedPtr> releases, Revision revision) {
  check_thread();
  ++loads_;
  impl_->loading.reset();
  impl_->by_key.clear();
  impl_->by_revision.clear();
  impl_->gray_by_change.clear();
  impl_->unpacked_cache = LruCache<ReleasePtr>(cache_size(kUnpackedCacheSize));
  impl_->replaced_cache = LruCache<ReleasePtr>(cache_size(kReplacedCacheSize));
  impl_->configs = 0;
  impl_->content_bytes = 0;
  std::vector<ByRevision::value_type> by_revision;
  by_revision.reserve(releases.size());
  for (const PackedPtr& release : releases) {
    impl_->by_key.insert(impl_->by_key.end(), release);  // no search is needed when they are in order
    if (release->gray() == nullptr) {
      by_revision.emplace_back(release->revision(), release.get());
    } else {
      impl_->gray_by_change.emplace(release->changed(), release.get());
    }
    impl_->count(*release, true);
  }
  std::ranges::sort(by_revision);
  impl_->by_revision.insert(by_revision.begin(), by_revision.end());
  revision_ = revision;

  std::vector<Waiter*> due;
  for (const auto& [text, place] : impl_->keys) {
    if (const PackedRelease* const release = impl_->find(text)) Impl::add_due(place, *release, due);
  }
  for (const auto& [text, place] : impl_->prefixes) {
    Revision newest = 0;
    for (auto at = impl_->by_key.lower_bound(std::string_view(text));
         at != impl_->by_key.end() && (*at)->key().starts_with(text); ++at) {
      newest = std::max(newest, (*at)->revision());
      if ((*at)->gray() != nullptr) Impl::add_due(place, **at, due);
    }
    Impl::add_due(place, newest, due);
  }
  Impl::Wakes wakes;
  take_waiters(due, wakes);
  take_waiters_for_revision(wakes);
  for (const auto& wake : wakes)
    wake();
}

void View::load_on_demand(std::shared_ptr<ReleaseParts> parts, Revision revision) {
  CHECK(waiters() == 0, waiters());
  load({}, revision);
  impl_->configs = parts->configs();
  std::vector<bool> is_taken(parts->size());
  impl_->loading = {.parts = std::move(parts), .revision = revision, .is_taken = std::move(is_taken)};
}

bool View::is_loading() const {
  return impl_->loading.has_value();
}

bool View::take_loaded_part() {
  check_thread();
  auto& loading = impl_->loading;
  if (!loading || !loading->parts->is_loaded(loading->taken_until) || !impl_->take_part(loading->taken_until))
    return false;
  if (++loading->taken_until == loading->parts->size()) loading.reset();
  return true;
}

void View::update(std::span<const PackedPtr> releases, Revision revision) {
  check_thread();
  std::vector<const PackedRelease*> changed;
  for (const PackedPtr& release : releases) {
    if (impl_->put(release)) changed.push_back(release.get());
  }
  const Revision before = std::exchange(revision_, std::max(revision_, revision));

  // Waiters are removed after each release, so that a commit with many releases visits each of them once.
  Impl::Wakes wakes;
  std::vector<Waiter*> due;
  for (const PackedRelease* release : changed) {
    const std::string_view key = release->key();
    if (const auto at = impl_->keys.find(key); at != impl_->keys.end()) Impl::add_due(at->second, *release, due);
    for (const auto& [length, count] : impl_->prefix_lengths) {
      if (length > key.size()) break;
      if (const auto at = impl_->prefixes.find(key.substr(0, length)); at != impl_->prefixes.end())
        Impl::add_due(at->second, *release, due);
    }
    for (Waiter* waiter : due)
      waiter->unchanged_until_ = std::min(before, revision_for(*release, *waiter->who_) - 1);
    take_waiters(due, wakes);
    due.clear();
  }
  take_waiters_for_revision(wakes);
  for (const auto& wake : wakes)
    wake();
}

void View::remove_tombstone(std::string_view key_text, Revision revision) {
  check_thread();
  if (!impl_->take_part_of(key_text)) return;
  const auto there = impl_->by_key.find(key_text);
  if (there == impl_->by_key.end() || !(*there)->deleted() || (*there)->revision() != revision) return;
  impl_->order_of(**there).erase({(*there)->changed(), there->get()});
  impl_->by_key.erase(there);
  if (ReleasePtr* const unpacked = impl_->unpacked_cache.find(key_text)) *unpacked = nullptr;
  impl_->change_counters.add(key_text);
}

void View::take_waiters(const std::vector<Waiter*>& due, std::vector<std::function<void()>>& wakes) {
  for (Waiter* waiter : due) {
    if (!waiter->waiting()) continue;  // it is listed twice
    wakes.push_back(std::move(waiter->wake_));
    forget(*waiter);
  }
}

void View::take_waiters_for_revision(std::vector<std::function<void()>>& wakes) {
  while (!impl_->awaiting.empty() && impl_->awaiting.begin()->first <= revision_)
    take_waiters({impl_->awaiting.begin()->second}, wakes);
}

ReleasePtr View::find(std::string_view key_text) const {
  check_thread();
  return impl_->find_unpacked(key_text);
}

ReleasePtr View::find(std::string_view key_text, const InstanceIdentity& who) const {
  check_thread();
  ReleasePtr release = impl_->find_unpacked(key_text);
  return release && release->gray ? release->gray->release_for(release, who) : release;
}

ReleasePtr View::find_replaced(std::string_view key_text, const InstanceIdentity& who) const {
  check_thread();
  const ReleasePtr* const replaced = impl_->replaced_cache.find(key_text);
  return replaced == nullptr ? nullptr : (*replaced)->gray->release_for(*replaced, who);
}

const PackedRelease* View::look_up(std::string_view key_text) const {
  check_thread();
  return impl_->find(key_text);
}

std::size_t View::configs() const {
  return impl_->configs;
}
std::size_t View::waiters() const {
  return impl_->waiters;
}
std::uint64_t View::content_bytes() const {
  return impl_->content_bytes;
}

std::uint64_t View::changes_below(std::string_view prefix) const {
  check_thread();
  return loads_ + impl_->change_counters.below(prefix);
}

// Searches both the releases that match the interests and the revisions after theirs, in alternating steps, and uses
// the search that ends first. So the cost is the number of recent changes for a watcher that is nearly up to date, the
// size of the result for one that is far behind, and the number of configs for one with few configs.
Found View::Impl::search(std::span<const Interest> interests, std::size_t limit, bool only_oldest, const Filter& filter,
                         const InstanceIdentity& who, Changes& changes) {
  for (const std::size_t part : missing_parts(interests))
    throw_if_failed(take_part(part));
  Found found;
  InterestScan standing(by_key, interests, who);
  if (std::ranges::none_of(interests, &Interest::prefix)) {
    while (standing.step(filter, found))
      ++changes.looked_at;
    return found;
  }
  const InterestMatcher wanted(interests);
  Found recent;
  constexpr Revision kLast = std::numeric_limits<Revision>::max();
  auto next = wanted.oldest() == kLast ? by_revision.end() : by_revision.lower_bound({wanted.oldest() + 1, nullptr});
  Revision looked_at = wanted.oldest();
  while (standing.step(filter, found)) {
    ++changes.looked_at;
    const bool enough = limit != 0 && (recent.size() >= limit || changes.looked_at >= kMaxLookedAt);
    const bool at_end = next == by_revision.end();
    if (at_end || (enough && next->first != looked_at) || (only_oldest && !recent.empty())) {
      if (!at_end) changes.revision = looked_at;
      add_gray(wanted, who, filter, changes.revision, recent);
      return recent;
    }
    looked_at = next->first;
    if (wanted.has(*next->second, next->first) && (!filter || filter(*next->second)))
      recent.push_back({.revision = next->first, .release = next->second});
    ++next;
  }
  return found;
}

View::OldestChange View::oldest_change(std::span<const Interest> interests, const Filter& filter,
                                       const InstanceIdentity& who) const {
  check_thread();
  Changes searched{.releases = {}, .revision = revision_};
  const Found found = impl_->search(interests, 1, true, filter, who, searched);
  if (found.empty()) return {.found = false, .revision = searched.revision};
  return {.found = true, .revision = std::ranges::min(found, {}, &FoundRelease::revision).revision};
}

View::Changes View::changes(std::span<const Interest> interests, std::size_t limit, const Filter& filter,
                            const InstanceIdentity& who) const {
  check_thread();
  Changes changes{.releases = {}, .revision = revision_};
  Found found = impl_->search(interests, limit, false, filter, who, changes);
  std::ranges::sort(found, {}, [](const FoundRelease& one) { return std::pair(one.revision, one.release->key()); });
  const auto repeats = std::ranges::unique(found);
  found.erase(repeats.begin(), repeats.end());
  Revision last = 0;
  std::size_t unpacked = 0;
  for (const auto& [revision, release] : found) {
    if (limit != 0 && (changes.releases.size() >= limit || unpacked >= kMaxUnpacked) && last != revision) {
      changes.revision = last;
      break;
    }
    last = revision;
    unpacked += release->unpacked_size();
    changes.releases.push_back(find(release->key(), who));
  }
  return changes;
}

bool View::finds_changes_quickly(std::span<const Interest> interests) const {
  check_thread();
  constexpr std::size_t kFew = 128, kFewParts = 4;
  if (impl_->missing_parts(interests).size() > kFewParts) return false;
  if (std::ranges::none_of(interests, &Interest::prefix)) return interests.size() < kFew;
  const Revision oldest = std::ranges::min_element(interests, {}, &Interest::after)->after;
  if (oldest >= revision_) return true;
  auto newer = impl_->by_revision.lower_bound({oldest + 1, nullptr});
  InterestScan matching(impl_->by_key, interests, kSeesMain);
  Found ignored;
  for (std::size_t steps = 0; steps < kFew; ++steps, ++newer) {
    if (newer == impl_->by_revision.end() || !matching.step({}, ignored)) return true;
  }
  return false;
}

void View::wait(Waiter& waiter, std::span<const Interest> interests, std::function<void()> wake,
                const InstanceIdentity& who) {
  check_thread();
  CHECK(!waiter.waiting());
  waiter.view_ = this;
  waiter.who_ = &who;
  waiter.unchanged_until_ = 0;
  waiter.wake_ = std::move(wake);
  waiter.count_ = interests.size();
  waiter.registrations_ = std::make_unique<Waiter::Registration[]>(interests.size());
  for (std::size_t i = 0; i < interests.size(); ++i) {
    Waiter::Registration& one = waiter.registrations_[i];
    one.waiter = &waiter;
    one.after = interests[i].after;
    impl_->link(one, impl_->place(interests[i].text, interests[i].prefix));
  }
  ++impl_->waiters;
}

void View::wait_for(Waiter& waiter, Revision revision, std::function<void()> wake) {
  check_thread();
  CHECK(!waiter.waiting());
  CHECK(revision_ < revision, revision_, revision);  // otherwise nothing may ever wake it
  waiter.view_ = this;
  waiter.wake_ = std::move(wake);
  waiter.awaited_ = revision;
  impl_->awaiting.emplace(revision, &waiter);
  ++impl_->waiters;
}

void View::forget(Waiter& waiter) {
  if (waiter.view_ != this) return;
  if (waiter.awaited_ != 0) impl_->awaiting.erase({std::exchange(waiter.awaited_, 0), &waiter});
  for (std::size_t i = 0; i < waiter.count_; ++i)
    impl_->unlink(waiter.registrations_[i]);
  waiter.registrations_.reset();
  waiter.count_ = 0;
  waiter.wake_ = nullptr;
  waiter.view_ = nullptr;
  --impl_->waiters;
}

std::string_view View::first_key_from(std::string_view text) const {
  check_thread();
  const auto at = impl_->seek(text, false);
  return at == impl_->by_key.end() ? std::string_view() : (*at)->key();
}

std::vector<PackedPtr> View::list(std::string_view prefix, std::string_view after, std::size_t limit,
                                  Tombstones tombstones) const {
  check_thread();
  const ByKey& all = impl_->by_key;
  std::vector<PackedPtr> out;
  auto at = after.empty() || after < prefix ? impl_->seek(prefix, false) : impl_->seek(after, true);
  while (at != all.end() && (*at)->key().starts_with(prefix) && out.size() < limit) {
    if (tombstones == Tombstones::include || !(*at)->deleted()) out.push_back(*at);
    at = impl_->loading ? impl_->seek((*at)->key(), true) : std::next(at);
  }
  return out;
}

}  // namespace cc::view
