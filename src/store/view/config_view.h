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
struct Interest {
  std::string text;
  bool prefix = false;
  Revision after = 0;
};

class ReleaseParts;
class View;

// Whether a list has deleted configs.
enum class Tombstones : unsigned char { omit, include };

// Sees the published releases, and ignores gray releases.
inline const InstanceIdentity kSeesMain{};

// A watcher, or a request that waits for a revision. The destructor removes it from the view. View::update calls `wake`
// once, if one of its interests has a newer revision, or if the awaited revision is reached. `wake` must not destroy a
// Waiter or change the view: it must post a task.
class Waiter {
 public:
  Waiter() = default;
  ~Waiter();
  Waiter(const Waiter&) = delete;
  Waiter& operator=(const Waiter&) = delete;
  bool waiting() const { return view_ != nullptr; }
  // After it was woken by a change: none of its interests had a change up to this revision. Otherwise 0.
  Revision unchanged_until() const { return unchanged_until_; }

 private:
  friend class View;
  struct WatchedKey;
  // One interest of a waiter, linked with those of other waiters for the same key or prefix.
  struct Registration {
    Waiter* waiter = nullptr;
    WatchedKey* place = nullptr;
    Registration* previous = nullptr;
    Registration* next = nullptr;
    Revision after = 0;
  };
  View* view_ = nullptr;
  std::function<void()> wake_;
  std::unique_ptr<Registration[]> registrations_;
  std::size_t count_ = 0;
  const InstanceIdentity* who_ = nullptr;
  Revision awaited_ = 0;  // 0: it is a watcher
  Revision unchanged_until_ = 0;
};

// Whether both are the same release, shown in the same way. Both may be null.
bool same(const ReleasePtr& a, const ReleasePtr& b);

class View {
 public:
  View();
  ~View();

  // From now on the program stops if another thread reads, changes or watches the configs. {}: any thread may.
  void set_thread(std::thread::id thread) { thread_ = thread; }

  // Replaces all data: all releases, each key once, and their revision. Then wakes. Fastest in order of key.
  void load(std::span<const PackedPtr> releases, Revision revision);
  // The same without waiting for the releases. Each call below first takes the parts that it needs, and blocks if one
  // is not loaded yet; it throws std::runtime_error if one cannot be loaded. requires: there are no waiters
  void load_on_demand(std::shared_ptr<ReleaseParts> parts, Revision revision);
  bool is_loading() const;
  // Takes one more part, if that does not block. Call it until is_loading() is false.
  bool take_loaded_part();
  // The releases and tombstones of a commit, in order; releases that are not newer than the current one are ignored.
  // Then wakes.
  void update(std::span<const PackedPtr> releases, Revision revision);
  // Removes the tombstone with this revision, if the config still has it. Wakes nobody.
  void remove_tombstone(std::string_view key_text, Revision revision);

  Revision revision() const { return revision_; }
  // Null when the config never existed or is forgotten; a tombstone when it was deleted. Later calls may return another
  // copy: see same().
  ReleasePtr find(std::string_view key_text) const;
  // The release that `who` gets, which may be a gray release.
  ReleasePtr find(std::string_view key_text, const InstanceIdentity& who) const;
  // What `who` got before the last change of a config that had gray releases: no history has their contents. Null if
  // there was no such change, or if the limited memory for this was needed for later ones.
  ReleasePtr find_replaced(std::string_view key_text, const InstanceIdentity& who) const;
  // The packed release, valid until the next load() or update(): for callers that need neither content nor checksums.
  const PackedRelease* look_up(std::string_view key_text) const;
  std::size_t configs() const;          // number of published configs
  std::size_t waiters() const;          // number of waiters
  std::uint64_t content_bytes() const;  // of the parts that it has taken
  // A number that increases whenever a config with this prefix appears, changes, is deleted, or its gray releases
  // change. It also increases for other configs of the application, and rarely for others. Takes constant time.
  std::uint64_t changes_below(std::string_view prefix) const;
  // The number of calls of load(). In between, a key and a revision identify a release.
  std::uint64_t loads() const { return loads_; }

  struct Changes {
    std::vector<ReleasePtr> releases;  // oldest first, without duplicates; releases of one revision are never separated
    Revision revision = 0;             // complete up to this revision; equal to revision() if there are no more changes
    std::size_t looked_at = 0;         // the number of checked releases
  };
  using Filter = std::function<bool(const PackedRelease&)>;
  // Releases and tombstones that match `interests`, as `who` gets them, are newer than the revision of the interest,
  // and pass the filter, if any. With a `limit` the result ends with the revision that reaches it, or when too many
  // releases were checked or unpacked for one call on this thread: call again for changes newer than `revision`. The
  // cost is proportional to the result, or to the releases that match the interests, whichever is smaller. 0: no limit.
  Changes changes(std::span<const Interest> interests, std::size_t limit = 0, const Filter& filter = {},
                  const InstanceIdentity& who = kSeesMain) const;
  struct OldestChange {
    bool found = false;
    Revision revision = 0;  // of that change; if none was found, as Changes::revision
  };
  // Like changes() with a limit of 1. The cost does not depend on the number of releases that a revision has changed.
  OldestChange oldest_change(std::span<const Interest> interests, const Filter& filter,
                             const InstanceIdentity& who) const;
  // Whether changes() has to check only a few releases: few match the interests, or few are newer than them.
  bool finds_changes_quickly(std::span<const Interest> interests) const;

  // Wakes the waiter after changes of the releases that `who` gets. `who` must exist until the end of the wait.
  // requires: changes(interests) returns nothing now, and the waiter is not waiting.
  void wait(Waiter& waiter, std::span<const Interest> interests, std::function<void()> wake,
            const InstanceIdentity& who = kSeesMain);
  // Waits for the first update that makes revision() at least `revision`.
  // requires: revision() < `revision`, and the waiter is not waiting.
  void wait_for(Waiter& waiter, Revision revision, std::function<void()> wake);
  void forget(Waiter& waiter);

  // Published configs with the prefix, in order of key, from `after` (exclusive), at most `limit`.
  std::vector<PackedPtr> list(std::string_view prefix, std::string_view after, std::size_t limit,
                              Tombstones tombstones = Tombstones::omit) const;
  // The first key of a config or tombstone that is not less than `text`; "" if there is none. Valid as look_up() is.
  std::string_view first_key_from(std::string_view text) const;

 private:
  void check_thread() const;
  void take_waiters(const std::vector<Waiter*>& due, std::vector<std::function<void()>>& wakes);
  void take_waiters_for_revision(std::vector<std::function<void()>>& wakes);

  struct Impl;
  std::unique_ptr<Impl> impl_;
  Revision revision_ = 0;
  std::uint64_t loads_ = 0;
  std::thread::id thread_;
};

}  // namespace cc::view
