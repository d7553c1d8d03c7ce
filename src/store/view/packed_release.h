// The compact form of a release that all of a node's views share. A small release is a single allocation with about 80
// bytes of overhead beyond its address and content, compared with 800 for a Release.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <variant>
#include <vector>

#include <boost/smart_ptr/intrusive_ptr.hpp>

#include "base/mutex.h"
#include "model/changes/overlay.h"
#include "model/config_event.h"
#include "model/types.h"
#include "store/view/shared_content.h"

namespace cc::view {

// The leader's rollback restores no earlier release if it keeps later changes. The leader publishes nothing else.
inline bool is_rollback(const ReleaseInfo& release) {
  return release.rolled_back_from || release.author == "system";
}

class PackedRelease;
using PackedReleasePtr = boost::intrusive_ptr<const PackedRelease>;

// Immutable, reference-counted and thread-safe. Content of up to 2 KiB is stored inline, compressed from 1,000 bytes
// on, and larger content is deduplicated (shared_content.h). Some releases just wrap the original Release: large
// secrets, those with encrypted values or an overlay, and the first to hold a given content that is too large to
// compress.
class PackedRelease {
 public:
  // If the caller already has zstd_compress() of the content, passing it as `zstd_frame` avoids compressing it again.
  static PackedReleasePtr pack(const ReleasePtr& release, std::string_view zstd_frame = {});
  // This overload does not move from a release that it stores inline, so the caller can reuse its string buffers.
  static PackedReleasePtr pack(Release&& release, std::string_view zstd_frame = {});

  std::string_view address() const { return {trailing_data(), address_size_}; }
  Revision revision() const { return revision_; }
  bool is_deleted() const { return deleted_; }
  bool is_secret() const { return secret_; }
  bool is_from_apollo() const { return is_from_apollo_; }  // see kApolloNamespaceConfigType
  ReleaseNumber number() const;
  ConfigFormat format() const;
  Revision create_revision() const;
  std::uint64_t content_size() const;
  bool has_encrypted_values() const;  // Returns true if it has a `revealed_copy`, or undecryptable values.
  bool is_revealed() const;
  bool is_rollback() const { return is_rollback_; }
  // Returns true if some callers get an error or another content instead of this one, apart from its overlay.
  bool is_restricted() const { return secret_ || is_unloadable_ || has_encrypted_values(); }
  bool is_unloadable() const { return is_unloadable_; }  // see Release::load_error
  const Overlay* overlay() const;                        // See Release::overlay.
  // Returns the revision of the last change to the release or to its overlay.
  Revision last_change_revision() const {
    return has_overlay_ ? std::max(revision_, overlay()->last_change_revision()) : revision_;
  }

  // Returns the full Release. Unless the content is inline, all threads share one copy for as long as any holds it.
  ReleasePtr unpack() const;
  // Returns true if unpack() takes more than about a microsecond, so that its result is worth keeping.
  bool is_costly_to_unpack() const { return external_content() != nullptr; }
  // Estimates the additional bytes of memory that the result of unpack() uses.
  std::size_t unpacked_size() const;

  PackedRelease(const PackedRelease&) = delete;

 private:
  struct InlineHeader {
    ReleaseNumber number;
    Timestamp time;
    Revision create_revision;
    std::uint64_t flags;
    std::uint64_t content_size : 13;
    std::uint64_t frame_size : 11;  // Nonzero if the content is compressed.
    std::uint64_t author_size : 11, comment_size : 16, rolled_back_from_size : 5, change_number_size : 4, format : 4;
  };
  struct ExternalContent {
    InlineHeader header;  // Its content_size is 0.
    SharedContent content;
    Mutex mutex{};
    std::weak_ptr<const Release> unpacked GUARDED_BY(mutex){};
  };
  using Storage = std::variant<ReleasePtr, InlineHeader, std::unique_ptr<ExternalContent>>;

  PackedRelease(const Release& release, Storage storage);
  ~PackedRelease() = default;
  static PackedReleasePtr make(const Release& release, Storage storage,
                               std::span<const std::string_view> trailing_fields);
  static PackedReleasePtr wrap_unpacked(const ReleasePtr& release);
  static PackedReleasePtr pack_inline(const Release& release, std::string_view zstd_frame,
                                      std::optional<SharedContent> shared = {});
  const InlineHeader* inline_header() const;  // Returns null if this wraps a Release.
  ExternalContent* external_content() const;
  void unpack_into(Release& release) const;

  // The address directly follows the object in memory. Unless this wraps a Release, the other strings come next.
  const char* trailing_data() const { return reinterpret_cast<const char*>(this + 1); }

  friend void intrusive_ptr_add_ref(const PackedRelease* packed) noexcept {
    packed->ref_count_.fetch_add(1, std::memory_order_relaxed);
  }
  friend void intrusive_ptr_release(const PackedRelease* packed) noexcept;

  mutable std::atomic<std::uint32_t> ref_count_ = 0;
  std::uint16_t address_size_;
  bool deleted_ : 1, secret_ : 1, is_from_apollo_ : 1;
  bool has_overlay_ : 1, is_unloadable_ : 1, is_rollback_ : 1;
  bool has_optional_fields_ : 1;  // Rarely used fields are appended to the trailing data.
  Revision revision_;
  Storage storage_;
};

std::vector<PackedReleasePtr> pack_releases(std::span<const ConfigChangeEvent> events);

// Returns the revision of the release or tombstone that `instance` gets. It is 0 if the config never existed for it.
inline Revision effective_revision(const PackedRelease& release, const InstanceIdentity& instance) {
  const Overlay* const overlay = release.overlay();
  return overlay == nullptr ? release.revision() : overlay->select_revision(release.revision(), instance);
}
// Returns true if the config does not exist for `instance`. A change can create or delete it for its audience only.
inline bool is_deleted_for(const PackedRelease& release, const InstanceIdentity& instance) {
  const Overlay* const overlay = release.overlay();
  return overlay == nullptr ? release.is_deleted() : overlay->is_deleted_for(release.is_deleted(), instance);
}
// Returns the release or tombstone that `instance` gets, or null if the config never existed for it.
ReleasePtr select_release(ReleasePtr published, const InstanceIdentity& instance);

}  // namespace cc::view
