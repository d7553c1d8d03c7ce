// What the changes in progress lay over one published config, in the form in which the views serve it.
//
// An instance goes through the changes by precedence. It takes each whose audience includes it, unless that overlaps
// one that it has already taken. Overlaps are transitive, so the overlay of a config also lists the changes that only
// overlap its own. All configs thus agree on which changes an instance gets, without referring to each other.
//
// The config itself may be a tombstone, when a change creates it, and so may the content of a change that deletes it.
#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "model/changes/audience.h"
#include "model/types.h"

namespace cc {

// The limit of changes in progress that overlap each other, directly or through others.
inline constexpr std::size_t kMaxOverlappingChanges = 20;

// Records which instances have had which content since which revision, so that an instance is notified only when its
// own content changes. Instances whose content is older than the oldest generation are notified once more.
//
// A *content ID* is the revision of the commit that first had that content, or that deletion.
class OverlayHistory {
 public:
  static constexpr std::size_t kMaxGenerations = 32;

  // One audience of one change. A change has at most two.
  struct Layer {
    ChangeNumber change = 0;     // 0 for the instances from which an experiment withholds a change.
    Revision content_id = 0;     // 0 if it leaves this config as it is published.
    std::uint64_t overlaps = 0;  // Bit i is set if it overlaps layer i, which precedes it.
    std::uint32_t audience = 0;  // An index into audiences().
    bool operator==(const Layer&) const = default;
  };
  struct Generation {
    Revision revision = 0;
    Revision published_content_id = 0;  // 0 if the config has never existed.
    std::vector<Layer> layers{};        // By precedence.
  };

  // Starts with all instances on the release or tombstone of this revision, which is 0 if there is none.
  explicit OverlayHistory(Revision published)
      : generations_{{.revision = published, .published_content_id = published}} {}
  static Result<OverlayHistory> parse(std::string_view text);
  std::string serialize() const;

  // Adds `next`, whose layers index `audiences`. Returns false, and adds nothing, if it equals the latest generation
  // apart from its revision.
  bool add(Generation next, const std::vector<Audience>& audiences);
  // Makes all instances get their current content again, at `revision`.
  void restart(Revision revision);

  const std::vector<Audience>& audiences() const { return audiences_; }
  const std::vector<Generation>& generations() const { return generations_; }
  const Generation& latest() const { return generations_.back(); }

 private:
  OverlayHistory() = default;
  void remove_unused_audiences();

  std::vector<Audience> audiences_;
  std::vector<Generation> generations_;  // Oldest first, and never empty.
};

// Outlives the changes for as long as instances differ in the revision at which they got their content. Immutable,
// and shared by all threads.
class Overlay {
 public:
  // `contents` has one entry for each layer of the latest generation: null if its content ID is 0, and otherwise a
  // release or tombstone with Release::is_candidate.
  Overlay(OverlayHistory history, std::vector<ReleasePtr> contents);
  ~Overlay();
  Overlay(const Overlay&) = delete;
  Overlay& operator=(const Overlay&) = delete;

  // May contain null and repeated entries. See the constructor.
  const std::vector<ReleasePtr>& contents() const { return contents_; }
  std::shared_ptr<const Overlay> with_contents(std::vector<ReleasePtr> contents) const;
  // Returns the content of a change in progress, or null if it does not edit this config.
  ReleasePtr find(ChangeNumber change) const;
  // Returns the changes in progress that edit this config, by precedence.
  std::vector<ChangeNumber> changes() const;

  Revision published_content_id() const { return history_.latest().published_content_id; }
  // Returns the revision of the latest change for any instance.
  Revision last_change_revision() const { return history_.latest().revision; }
  // Returns the release or tombstone for the instance, with the revision at which the instance got it.
  ReleasePtr select_release(const ReleasePtr& published, const InstanceIdentity& identity) const;
  // Returns only that revision, given the revision of the published release.
  Revision select_revision(Revision published, const InstanceIdentity& identity) const;
  // Returns true if the instance gets a tombstone. For a watcher whose reads are not known, that must hold for all.
  bool is_deleted_for(bool is_tombstone, const InstanceIdentity& identity) const;
  // Returns true if the instance gets a change that only its members get, as in a first step.
  bool is_initial_canary(const InstanceIdentity& identity) const;
  // Returns true if an experiment withholds a change of this config from the instance.
  bool withholds_from(const InstanceIdentity& identity) const;

 private:
  struct Choice {
    std::size_t layer = 0;       // contents_.size() stands for the published release.
    std::size_t generation = 0;  // The generation since which the instance gets that content.
  };
  struct CachedRelease {
    std::once_flag once;
    ReleasePtr release;
  };
  Choice choose(const InstanceIdentity& identity) const;
  // Returns true for a watcher whose identity does not say what it will read.
  bool is_ambiguous(const InstanceIdentity& identity) const;

  const OverlayHistory history_;
  const std::vector<ReleasePtr> contents_;
  std::vector<AudienceMatcher> matchers_;   // One for each of history_.audiences().
  bool has_labels_ = false;                 // True if an audience has labels that instances must send.
  std::unique_ptr<CachedRelease[]> cache_;  // Indexed by generation and layer, and filled on first use.
};

// Marks the entity tag of a release that Overlay::select_release() has given another revision.
inline constexpr std::string_view kOverlayEtagSuffix = "-g";
inline bool has_overlay_etag(const Release& release) {
  return release.etag.contains(kOverlayEtagSuffix);
}
// Returns the content ID of a release as served. It stays the same when its change is published, and when an instance
// returns to the published release.
Revision content_id(const Release& release);

}  // namespace cc
