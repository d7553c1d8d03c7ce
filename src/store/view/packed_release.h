// A release as stored in the views of a node: one block of memory that all views share. A small release takes about 80
// bytes beside its key and content; a Release takes 800.
#pragma once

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
#include "model/config_event.h"
#include "model/gray.h"
#include "model/types.h"
#include "store/view/shared_content.h"

namespace cc::view {

class PackedRelease;
using PackedReleasePtr = boost::intrusive_ptr<const PackedRelease>;

// Immutable. Larger contents are outside the block, and shared with equal ones (shared_content.h). Large secrets,
// releases with encrypted values or gray releases, and the first with a large content are stored as a Release.
class PackedRelease {
 public:
  // `zstd_frame`: the result of zstd_compress() for the content, if the caller has it.
  static PackedReleasePtr pack(const ReleasePtr& release, std::string_view zstd_frame = {});
  // The same. `release` keeps the memory of its texts for reuse.
  static PackedReleasePtr pack(Release&& release, std::string_view zstd_frame = {});

  std::string_view address() const { return {trailing_data(), address_size_}; }
  Revision revision() const { return revision_; }
  bool deleted() const { return deleted_; }
  bool secret() const { return secret_; }
  bool is_from_apollo() const { return is_from_apollo_; }  // see kApolloDeclaredType
  ReleaseNumber number() const;
  Format format() const;
  Revision created_revision() const;
  std::uint64_t content_size() const;
  bool has_encrypted_values() const;  // Release::with_column_values
  bool is_revealed() const;
  // Null: all instances get this release.
  const GrayReleases* gray_releases() const;
  // The revision of the latest change of the release or of its gray releases.
  Revision last_change_revision() const {
    return has_gray_releases_ ? gray_releases()->last_change_revision() : revision_;
  }

  // Callers on all threads share one copy of a larger content, as long as any of them holds it.
  ReleasePtr unpack() const;
  // The approximate memory for that, in addition to this object.
  std::size_t unpacked_size() const;

  PackedRelease(const PackedRelease&) = delete;

 private:
  struct InlineHeader {
    ReleaseNumber number;
    Timestamp time;
    Revision created_revision;
    std::uint64_t flags;
    std::uint16_t content_size, author_size, comment_size;
    std::uint8_t rolled_back_from_size, format;
  };
  struct ExternalContent {
    InlineHeader header;  // without a content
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
  static PackedReleasePtr pack_inline(const Release& release, std::optional<SharedContent> shared = {});
  const InlineHeader* inline_header() const;  // null if it is stored as a Release
  ExternalContent* external_content() const;
  void unpack_into(Release& release) const;

  // The key is stored after the object, followed by the other texts of a small release.
  const char* trailing_data() const { return reinterpret_cast<const char*>(this + 1); }

  friend void intrusive_ptr_add_ref(const PackedRelease* packed) noexcept {
    packed->ref_count_.fetch_add(1, std::memory_order_relaxed);
  }
  friend void intrusive_ptr_release(const PackedRelease* packed) noexcept;

  mutable std::atomic<std::uint32_t> ref_count_ = 0;
  std::uint16_t address_size_;
  bool deleted_ : 1, secret_ : 1, is_from_apollo_ : 1;
  bool has_gray_releases_ : 1;    // it has gray releases
  bool has_optional_fields_ : 1;  // it has members that most releases lack: their texts follow the others
  Revision revision_;
  Storage storage_;
};

std::vector<PackedReleasePtr> pack(std::span<const ConfigEvent> events);

// The revision with which `instance` gets the release.
inline Revision effective_revision(const PackedRelease& release, const InstanceIdentity& instance) {
  const GrayReleases* const gray = release.gray_releases();
  return gray == nullptr ? release.revision() : gray->select_revision(release.revision(), instance);
}

}  // namespace cc::view
