// A release as stored in the views of a node: one block of memory that all views share. A small release takes about 80
// bytes beside its key and content; a Release takes 800.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string_view>
#include <variant>
#include <vector>

#include <boost/smart_ptr/intrusive_ptr.hpp>

#include "model/event.h"
#include "model/gray.h"
#include "model/types.h"
#include "store/view/shared_content.h"

namespace cc::view {

class PackedRelease;
using PackedPtr = boost::intrusive_ptr<const PackedRelease>;

// Immutable. Larger contents are outside the block, and shared with equal ones (shared_content.h). Large secrets,
// releases with encrypted values or gray releases, and the first with a large content are stored as a Release.
class PackedRelease {
 public:
  // `frame`: the result of zstd_compress() for the content, if the caller has it.
  static PackedPtr pack(const ReleasePtr& release, std::string_view frame = {});
  // The same. `release` keeps the memory of its texts for reuse.
  static PackedPtr pack(Release&& release, std::string_view frame = {});

  std::string_view key() const { return {text(), key_size_}; }
  Revision revision() const { return revision_; }
  bool deleted() const { return deleted_; }
  bool secret() const { return secret_; }
  bool is_from_apollo() const { return is_from_apollo_; }  // see kApolloNamespace
  Version version() const;
  Format format() const;
  Revision created() const;
  std::uint64_t content_size() const;
  bool has_values() const;  // Release::with_values
  bool shows_values() const;
  // Null: all instances get this release.
  const GrayReleases* gray() const;
  // The revision of the latest change of the release or of its gray releases.
  Revision changed() const { return is_gray_ ? gray()->changed() : revision_; }

  // Callers on all threads share one copy of a larger content, as long as any of them holds it.
  ReleasePtr unpack() const;
  // The approximate memory for that, in addition to this object.
  std::size_t unpacked_size() const;

  PackedRelease(const PackedRelease&) = delete;

 private:
  struct Small {
    Version version;
    Wall time;
    Revision created;
    std::uint64_t flags;
    std::uint16_t content_size, author_size, comment_size;
    std::uint8_t rolled_back_from_size, format;
  };
  struct Larger {
    Small small;  // without a content
    SharedContent content;
    std::mutex mutex{};
    std::weak_ptr<const Release> unpacked{};  // guarded by mutex
  };
  using Rest = std::variant<ReleasePtr, Small, std::unique_ptr<Larger>>;

  PackedRelease(const Release& release, Rest rest);
  ~PackedRelease() = default;
  static PackedPtr make(const Release& release, Rest rest, std::span<const std::string_view> texts);
  static PackedPtr pack_whole(const ReleasePtr& release);
  static PackedPtr pack_texts(const Release& release, std::optional<SharedContent> shared = {});
  const Small* small() const;  // null if it is stored as a Release
  Larger* larger() const;
  void unpack_texts(Release& release) const;

  // The key is stored after the object, followed by the other texts of a small release.
  const char* text() const { return reinterpret_cast<const char*>(this + 1); }

  friend void intrusive_ptr_add_ref(const PackedRelease* packed) noexcept {
    packed->references_.fetch_add(1, std::memory_order_relaxed);
  }
  friend void intrusive_ptr_release(const PackedRelease* packed) noexcept;

  mutable std::atomic<std::uint32_t> references_ = 0;
  std::uint16_t key_size_;
  bool deleted_ : 1, secret_ : 1, is_from_apollo_ : 1;
  bool is_gray_ : 1;      // it has gray releases
  bool has_details_ : 1;  // it has members that most releases lack: their texts follow the others
  Revision revision_;
  Rest rest_;
};

std::vector<PackedPtr> pack(std::span<const Event> events);

// The revision with which `who` gets the release.
inline Revision revision_for(const PackedRelease& release, const InstanceIdentity& who) {
  const GrayReleases* const gray = release.gray();
  return gray == nullptr ? release.revision() : gray->revision_for(release.revision(), who);
}

}  // namespace cc::view
