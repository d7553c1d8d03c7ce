// An I/O thread's in-memory index of all published configs and tombstones, and of the requests waiting for a change.
//
// Not thread-safe: each I/O thread owns a view, so reads need no lock or I/O. Commits arrive on that thread through
// update(), which changes the index and then wakes the waiters. A watcher checks for changes and registers on the same
// thread without suspending in between, so it cannot miss one.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "model/types.h"
#include "store/view/packed_release.h"

namespace cc::view {

// Selects the changes after `after_revision` to one config, or to all configs under an address prefix.
struct WatchKey {
  std::string address;
  bool is_prefix = false;
  Revision after_revision = 0;
};

class ShardLoader;
class ConfigView;

// Controls whether a listing includes tombstones.
enum class TombstonePolicy : unsigned char {
  omit,
  with_overlay,  // Only those that have an overlay, since the config may exist for some instances.
  include,
};

// An identity that always gets the published release, never that of a change in progress.
inline const InstanceIdentity kBaselineInstance{};

// A caller-owned handle for one add_change_waiter() or add_revision_waiter(). Destroying it cancels the wait.
//
// The view calls `on_wake` at most once, from inside update() or load(). The callback must not destroy a Waiter or
// modify the view, and should post a task instead.
class Waiter {
 public:
  Waiter() = default;
  ~Waiter();
  Waiter(const Waiter&) = delete;
  Waiter& operator=(const Waiter&) = delete;
  bool is_waiting() const { return view_ != nullptr; }
  // After update() woke this waiter for a change, returns a revision up to which none of its watch keys had changed.
  // Otherwise returns 0.
  Revision synced_revision() const { return synced_revision_; }

 private:
  friend class ConfigView;
  struct WaitList;
  // A node in the intrusive list of waiters for one address or prefix. A waiter has one per watch key.
  struct Registration {
    Waiter* waiter = nullptr;
    WaitList* wait_list = nullptr;
    Registration* previous = nullptr;
    Registration* next = nullptr;
    Revision after_revision = 0;
  };
  ConfigView* view_ = nullptr;
  std::function<void()> on_wake_;
  std::unique_ptr<Registration[]> registrations_;
  std::size_t registration_count_ = 0;
  const InstanceIdentity* instance_ = nullptr;
  Revision awaited_revision_ = 0;  // Nonzero only during add_revision_waiter().
  Revision synced_revision_ = 0;
};

// Returns true if both are null, or are copies of the same variant (such as revealed or not) of the same release.
bool is_same_release(const ReleasePtr& a, const ReleasePtr& b);

struct ReplacedRelease {
  ReleasePtr served;                // Never null.
  Revision published_revision = 0;  // Of the release that was published at that time.
};

class ConfigView {
 public:
  ConfigView();
  ~ConfigView();

  // Makes access from any other thread fail a CHECK. A default-constructed ID disables the check.
  void set_owner_thread(std::thread::id thread_id) { owner_thread_ = thread_id; }

  // Replaces the view's contents with `releases`, the full state at `revision`, and wakes the affected waiters.
  // Addresses must be unique. Input sorted by address loads fastest.
  void load(std::span<const PackedReleasePtr> releases, Revision revision);
  // Like load(), but lazy. Until is_loading() is false, the methods below first merge the shards that they need, and
  // block while those load. Lookups throw std::runtime_error if a shard fails to load.
  // REQUIRES: There are no waiters.
  void load_on_demand(std::shared_ptr<ShardLoader> shard_loader, Revision revision);
  bool is_loading() const;
  // Merges the next shard if it has loaded, and returns whether it did. Call it repeatedly until is_loading() is false.
  bool try_merge_next_shard();
  // Applies a commit's releases and tombstones in order, and then wakes the affected waiters. Ignores any release that
  // is not newer than the one in the view.
  void update(std::span<const PackedReleasePtr> releases, Revision revision);
  // Replaces a release by a copy whose values are encrypted with another key. Does nothing unless the view has it at
  // the same revision. Wakes no waiters.
  void rewrite(const PackedReleasePtr& release);
  // Purges the config's tombstone if it still has this `revision`. Wakes no waiters.
  void remove_tombstone(std::string_view address, Revision revision);

  Revision revision() const { return revision_; }
  // The revision of the last load. The view has seen none of the releases that were replaced until then.
  Revision loaded_revision() const { return loaded_revision_; }
  // Returns the published release, a tombstone if the config was deleted, or null if it never existed or was purged.
  // A config that only a change in progress has created is a tombstone with revision 0, which must not reach clients.
  // Each call may return a different copy, so compare results with is_same_release().
  ReleasePtr find(std::string_view address) const;
  // Returns the release or tombstone served to `instance`, or null if the config never existed for it.
  ReleasePtr find(std::string_view address, const InstanceIdentity& instance) const;
  // Returns what `instance` was served before the config's overlay was last replaced. That content may not be in the
  // release history. Returns null if there was no overlay, or it has been evicted from the cache.
  ReleasePtr find_previous(std::string_view address, const InstanceIdentity& instance) const;
  // Returns what `instance` was served from the last few replaced releases that were a rollback or had an overlay,
  // oldest first. The view knows only those that it has replaced itself, and evicts them when memory is short.
  std::vector<ReplacedRelease> find_replaced(std::string_view address, const InstanceIdentity& instance) const;
  // Like find(), but avoids unpacking, for callers that need neither content nor checksums. The pointer is valid until
  // the view is next modified.
  const PackedRelease* find_packed(std::string_view address) const;
  std::size_t config_count() const;  // Excludes tombstones.
  std::size_t waiter_count() const;
  std::uint64_t content_bytes() const;   // While loading, counts only the shards merged so far.
  std::size_t unloadable_count() const;  // Configs with a Release::load_error, in the shards merged so far.
  // Returns, in constant time, a counter that increases whenever a config under `prefix` is created, changed or
  // deleted, or its overlay changes. It also increases for other configs of the same application, and on hash
  // collisions.
  std::uint64_t prefix_generation(std::string_view prefix) const;
  // Increases with each load() and rewrite(). An address and a revision identify a release only while this stays the
  // same.
  std::uint64_t load_generation() const { return load_count_ + rewrite_count_; }

  struct ChangeBatch {
    std::vector<ReleasePtr> releases;  // Oldest first, without duplicates. A revision is never split across batches.
    Revision revision = 0;             // The batch is complete up to here. Equals revision() if no changes remain.
    std::size_t scanned_count = 0;     // The number of releases examined.
  };
  using ReleaseFilter = std::function<bool(const PackedRelease&)>;
  // Returns the releases and tombstones, as served to `instance`, that match `watch_keys` and the optional `filter`.
  //
  // A nonzero `limit` ends the batch after the revision that reaches it, or earlier if the call has scanned or unpacked
  // too much for an I/O thread. Continue from ChangeBatch::revision. The cost is proportional to the number of newer
  // releases scanned or to the number of watched configs, whichever is smaller.
  ChangeBatch find_changes(std::span<const WatchKey> watch_keys, std::size_t limit = 0,
                           const ReleaseFilter& filter = {},
                           const InstanceIdentity& instance = kBaselineInstance) const;
  struct OldestChangeResult {
    bool found = false;
    Revision revision = 0;  // The change's revision or, if none was found, how far the search got.
  };
  // Like find_changes() with a limit of 1. The cost does not depend on the number of releases that a revision has
  // changed.
  OldestChangeResult find_oldest_change(std::span<const WatchKey> watch_keys, const ReleaseFilter& filter,
                                        const InstanceIdentity& instance) const;
  // Returns true if find_changes() would examine few releases, because few are watched or few are new enough.
  bool is_cheap_to_scan(std::span<const WatchKey> watch_keys) const;

  // Registers `waiter` to be woken when a watched release, as served to `instance`, changes. Does not block. `instance`
  // must outlive the wait, but `watch_keys` need not.
  // REQUIRES: find_changes(watch_keys) currently finds nothing, and `waiter` is not already waiting.
  void add_change_waiter(Waiter& waiter, std::span<const WatchKey> watch_keys, std::function<void()> on_wake,
                         const InstanceIdentity& instance = kBaselineInstance);
  // Registers `waiter` to be woken once revision() reaches `revision`. Does not block.
  // REQUIRES: revision() < `revision`, and `waiter` is not already waiting.
  void add_revision_waiter(Waiter& waiter, Revision revision, std::function<void()> on_wake);
  // Cancels a wait without calling `on_wake`. Does nothing if `waiter` is not waiting on this view.
  void remove_waiter(Waiter& waiter);

  // Returns up to `limit` configs under `prefix` in address order, starting after `after_address`.
  std::vector<PackedReleasePtr> list_by_prefix(std::string_view prefix, std::string_view after_address,
                                               std::size_t limit,
                                               TombstonePolicy tombstones = TombstonePolicy::omit) const;
  // Returns the first address of a config or tombstone that is not less than `start`, or "" if there is none. The
  // result is valid until the view is next modified.
  std::string_view lower_bound_address(std::string_view start) const;

 private:
  void assert_owner_thread() const;
  void take_waiters(const std::vector<Waiter*>& due_waiters, std::vector<std::function<void()>>& callbacks);
  void take_revision_waiters(std::vector<std::function<void()>>& callbacks);

  struct Impl;
  std::unique_ptr<Impl> impl_;
  Revision revision_ = 0, loaded_revision_ = 0;
  std::uint64_t load_count_ = 0, rewrite_count_ = 0;
  std::thread::id owner_thread_;
};

}  // namespace cc::view
