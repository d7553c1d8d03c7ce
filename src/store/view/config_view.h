// The data of one I/O thread: every published config, every tombstone, and the waiting clients.
//
// Not thread-safe, without I/O and locks: each I/O thread has its own view. A change arrives as a message (update),
// which first updates the map and then wakes the watchers. Checking and registering happen on that thread without
// interruption, so no change is missed.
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

// A key, or all keys that start with a prefix, and the revision that the watcher has.
struct WatchKey {
  std::string address;
  bool is_prefix = false;
  Revision after_revision = 0;
};

class ShardLoader;
class ConfigView;

// Whether a list has deleted configs.
enum class TombstonePolicy : unsigned char { omit, include };

// Sees the published releases, and ignores gray releases.
inline const InstanceIdentity kNonGrayInstance{};

// A watcher, or a request that waits for a revision. The destructor removes it from the view. ConfigView::update calls
// `on_wake` once, if one of its interests has a newer revision, or if the awaited revision is reached. `on_wake` must
// not destroy a Waiter or change the view: it must post a task.
class Waiter {
 public:
  Waiter() = default;
  ~Waiter();
  Waiter(const Waiter&) = delete;
  Waiter& operator=(const Waiter&) = delete;
  bool is_waiting() const { return view_ != nullptr; }
  // After it was woken by a change: none of its interests had a change up to this revision. Otherwise 0.
  Revision last_unchanged_revision() const { return last_unchanged_revision_; }

 private:
  friend class ConfigView;
  struct WaitList;
  // One interest of a waiter, linked with those of other waiters for the same key or prefix.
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
  Revision awaited_revision_ = 0;  // 0: it is a watcher
  Revision last_unchanged_revision_ = 0;
};

// Whether both are the same release, shown in the same way. Both may be null.
bool is_same_release(const ReleasePtr& a, const ReleasePtr& b);

class ConfigView {
 public:
  ConfigView();
  ~ConfigView();

  // From now on the program stops if another thread reads, changes or watches the configs. {}: any thread may.
  void set_owner_thread(std::thread::id thread_id) { owner_thread_ = thread_id; }

  // Replaces all data: all releases, each key once, and their revision. Then wakes. Fastest in order of key.
  void load(std::span<const PackedReleasePtr> releases, Revision revision);
  // The same without waiting for the releases. Each call below first takes the parts that it needs, and blocks if one
  // is not loaded yet; it throws std::runtime_error if one cannot be loaded. requires: there are no waiters
  void load_on_demand(std::shared_ptr<ShardLoader> shard_loader, Revision revision);
  bool is_loading() const;
  // Takes one more part, if that does not block. Call it until is_loading() is false.
  bool try_merge_next_shard();
  // The releases and tombstones of a commit, in order; releases that are not newer than the current one are ignored.
  // Then wakes.
  void update(std::span<const PackedReleasePtr> releases, Revision revision);
  // Removes the tombstone with this revision, if the config still has it. Wakes nobody.
  void remove_tombstone(std::string_view address, Revision revision);

  Revision revision() const { return revision_; }
  // Null when the config never existed or is forgotten; a tombstone when it was deleted. Later calls may return another
  // copy: see is_same_release().
  ReleasePtr find(std::string_view address) const;
  // The release that `instance` gets, which may be a gray release.
  ReleasePtr find(std::string_view address, const InstanceIdentity& instance) const;
  // What `instance` got before the last change of a config that had gray releases: no history has their contents. Null
  // if there was no such change, or if the limited memory for this was needed for later ones.
  ReleasePtr find_previous_gray_release(std::string_view address, const InstanceIdentity& instance) const;
  // The packed release, valid until the next load() or update(): for callers that need neither content nor checksums.
  const PackedRelease* find_packed(std::string_view address) const;
  std::size_t config_count() const;     // number of published configs
  std::size_t waiter_count() const;     // number of waiters
  std::uint64_t content_bytes() const;  // of the parts that it has taken
  // A number that increases whenever a config with this prefix appears, changes, is deleted, or its gray releases
  // change. It also increases for other configs of the application, and rarely for others. Takes constant time.
  std::uint64_t prefix_generation(std::string_view prefix) const;
  // The number of calls of load(). In between, a key and a revision identify a release.
  std::uint64_t load_count() const { return load_count_; }

  struct ChangeBatch {
    std::vector<ReleasePtr> releases;  // oldest first, without duplicates; releases of one revision are never separated
    Revision revision = 0;             // complete up to this revision; equal to revision() if there are no more changes
    std::size_t scanned_count = 0;     // the number of checked releases
  };
  using ReleaseFilter = std::function<bool(const PackedRelease&)>;
  // Releases and tombstones that match `watch_keys`, as `instance` gets them, are newer than the revision of the
  // interest, and pass the filter, if any. With a `limit` the result ends with the revision that reaches it, or when
  // too many releases were checked or unpacked for one call on this thread: call again for changes newer than
  // `revision`. The cost is proportional to the result, or to the releases that match the interests, whichever is
  // smaller. 0: no limit.
  ChangeBatch find_changes(std::span<const WatchKey> watch_keys, std::size_t limit = 0,
                           const ReleaseFilter& filter = {}, const InstanceIdentity& instance = kNonGrayInstance) const;
  struct OldestChangeResult {
    bool found = false;
    Revision revision = 0;  // of that change; if none was found, as ChangeBatch::revision
  };
  // Like find_changes() with a limit of 1. The cost does not depend on the number of releases that a revision has
  // changed.
  OldestChangeResult find_oldest_change(std::span<const WatchKey> watch_keys, const ReleaseFilter& filter,
                                        const InstanceIdentity& instance) const;
  // Whether find_changes() has to check only a few releases: few match the interests, or few are newer than them.
  bool is_cheap_to_scan(std::span<const WatchKey> watch_keys) const;

  // Wakes the waiter after changes of the releases that `instance` gets. `instance` must exist until the end of the
  // wait. requires: changes(interests) returns nothing now, and the waiter is not waiting.
  void wait_for_change(Waiter& waiter, std::span<const WatchKey> watch_keys, std::function<void()> on_wake,
                       const InstanceIdentity& instance = kNonGrayInstance);
  // Waits for the first update that makes revision() at least `revision`.
  // requires: revision() < `revision`, and the waiter is not waiting.
  void wait_for_revision(Waiter& waiter, Revision revision, std::function<void()> on_wake);
  void remove_waiter(Waiter& waiter);

  // Published configs with the prefix, in order of key, from `after_address` (exclusive), at most `limit`.
  std::vector<PackedReleasePtr> list_by_prefix(std::string_view prefix, std::string_view after_address,
                                               std::size_t limit,
                                               TombstonePolicy tombstones = TombstonePolicy::omit) const;
  // The first key of a config or tombstone that is not less than `start`; "" if there is none. Valid as find_packed()
  // is.
  std::string_view lower_bound_address(std::string_view start) const;

 private:
  void assert_owner_thread() const;
  void take_waiters(const std::vector<Waiter*>& due_waiters, std::vector<std::function<void()>>& callbacks);
  void take_revision_waiters(std::vector<std::function<void()>>& callbacks);

  struct Impl;
  std::unique_ptr<Impl> impl_;
  Revision revision_ = 0;
  std::uint64_t load_count_ = 0;
  std::thread::id owner_thread_;
};

}  // namespace cc::view
