#include "store/view/packed_release.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstring>
#include <limits>
#include <new>
#include <string>
#include <utility>

#include <boost/pfr/tuple_size.hpp>
#include <fmt/compile.h>
#include <fmt/format.h>

#include "base/crypto/crypto.h"

namespace cc::view {
namespace {

// For larger secrets the saved memory is irrelevant, and each I/O thread that reads one would make its own copy.
constexpr std::size_t kLargestPackedSecret = 4096;
// The SHA-256 of smaller contents is computed again when unpacking, which takes half a microsecond.
constexpr std::size_t kMaxHashedAgain = 512;
constexpr std::size_t kMd5Size = 16, kSha256Size = 32;

static_assert(boost::pfr::tuple_size_v<ReleaseInfo> == 20,
              "store the new member in pack_texts() or pack_details(), and read it in unpack_texts()");

// requires: lower-case hex
std::string from_hex(std::string_view hex) {
  const auto digit = [](char c) { return c <= '9' ? c - '0' : c - 'a' + 10; };
  std::string bytes(hex.size() / 2, '\0');
  for (std::size_t i = 0; i < bytes.size(); ++i)
    bytes[i] = static_cast<char>(digit(hex[2 * i]) << 4 | digit(hex[2 * i + 1]));
  return bytes;
}

// Comes before the texts whose sizes it has.
struct PackedDetails {
  std::uint64_t change_request, draft_author_size, warnings_size, emergency_size, source_size;
  std::uint32_t declared_type_size, data_key_size;
};

bool has_details(const ReleaseInfo& info) {
  return info.change_request != 0 || !info.draft_author.empty() || !info.warnings.empty() || !info.emergency.empty() ||
         !info.source.empty() || !info.declared_type.empty() || !info.encrypted_data_key.empty();
}

std::string pack_details(const ReleaseInfo& info) {
  if (!has_details(info)) return "";
  const PackedDetails head{info.change_request,
                           info.draft_author.size(),
                           info.warnings.size(),
                           info.emergency.size(),
                           info.source.size(),
                           static_cast<std::uint32_t>(info.declared_type.size()),
                           static_cast<std::uint32_t>(info.encrypted_data_key.size())};
  return std::string(reinterpret_cast<const char*>(&head), sizeof head) + info.draft_author + info.warnings +
         info.emergency + info.source + info.declared_type + info.encrypted_data_key;
}

// A release that is not shown as it was published, such as a masked one, has no checksums or its own entity tag.
bool can_be_packed(const Release& release) {
  const bool has_checksums = release.md5.size() == 2 * kMd5Size && release.sha256.size() == 2 * kSha256Size;
  return (has_checksums || release.deleted) && !release.with_values && !release.shows_values && !release.gray &&
         release.gray_name.empty() &&
         std::max(release.author.size(), release.comment.size()) <= std::numeric_limits<std::uint16_t>::max();
}

// Whether the content is stored in the block. A secret is neither compressed nor compared with other contents.
bool is_small(const Release& release) {
  return release.secret ? release.content.size() <= kLargestPackedSecret
                        : release.content.size() < SharedContent::kSmallest;
}

}  // namespace

PackedRelease::PackedRelease(const Release& release, Rest rest)
    : key_size_(static_cast<std::uint16_t>(release.key_text.size())),
      deleted_(release.deleted),
      secret_(release.secret),
      is_from_apollo_(release.declared_type == kApolloNamespace),
      is_gray_(release.gray != nullptr),
      has_details_(has_details(release)),
      revision_(release.revision),
      rest_(std::move(rest)) {}

void intrusive_ptr_release(const PackedRelease* packed) noexcept {
  if (packed->references_.fetch_sub(1, std::memory_order_acq_rel) != 1) return;
  packed->~PackedRelease();
  ::operator delete(const_cast<PackedRelease*>(packed));
}

PackedPtr PackedRelease::make(const Release& release, Rest rest, std::span<const std::string_view> texts) {
  std::size_t size = 0;
  for (const std::string_view text : texts)
    size += text.size();
  auto* const packed = new (::operator new(sizeof(PackedRelease) + size)) PackedRelease(release, std::move(rest));
  char* at = reinterpret_cast<char*>(packed + 1);
  for (const std::string_view text : texts)
    at = std::ranges::copy(text, at).out;
  return PackedPtr(packed);
}

PackedPtr PackedRelease::pack_whole(const ReleasePtr& release) {
  return make(*release, release, std::array{std::string_view(release->key_text)});
}

PackedPtr PackedRelease::pack_texts(const Release& release, std::optional<SharedContent> shared) {
  const std::string_view content = shared ? std::string_view() : release.content.unguarded();
  const std::string md5 = from_hex(release.md5);
  const std::string sha256 = release.content.size() > kMaxHashedAgain ? from_hex(release.sha256) : "";
  const std::string from = release.rolled_back_from ? std::to_string(*release.rolled_back_from) : "";
  const std::string details = pack_details(release);
  const std::array<std::string_view, 8> texts{release.key_text, content, release.author, release.comment, from, md5,
                                              sha256,           details};
  const Small small{.version = release.version,
                    .time = release.time,
                    .created = release.created,
                    .flags = release.flags,
                    .content_size = static_cast<std::uint16_t>(content.size()),
                    .author_size = static_cast<std::uint16_t>(release.author.size()),
                    .comment_size = static_cast<std::uint16_t>(release.comment.size()),
                    .rolled_back_from_size = static_cast<std::uint8_t>(from.size()),
                    .format = static_cast<std::uint8_t>(release.format)};
  return shared ? make(release, std::make_unique<Larger>(small, *std::move(shared)), texts)
                : make(release, small, texts);
}

PackedPtr PackedRelease::pack(const ReleasePtr& release, std::string_view frame) {
  if (!can_be_packed(*release)) return pack_whole(release);
  if (is_small(*release)) return pack_texts(*release);
  if (release->secret) return pack_whole(release);
  SharedContent content = SharedContent::of(release, frame);
  return content.refers_to(*release) ? pack_whole(release) : pack_texts(*release, std::move(content));
}

PackedPtr PackedRelease::pack(Release&& release, std::string_view frame) {
  if (can_be_packed(release) && is_small(release)) return pack_texts(release);
  return pack(std::make_shared<const Release>(std::move(release)), frame);
}

PackedRelease::Larger* PackedRelease::larger() const {
  const auto* const found = std::get_if<std::unique_ptr<Larger>>(&rest_);
  return found != nullptr ? found->get() : nullptr;
}

const PackedRelease::Small* PackedRelease::small() const {
  return larger() != nullptr ? &larger()->small : std::get_if<Small>(&rest_);
}

Version PackedRelease::version() const {
  return small() != nullptr ? small()->version : std::get<ReleasePtr>(rest_)->version;
}

Format PackedRelease::format() const {
  return small() != nullptr ? static_cast<Format>(small()->format) : std::get<ReleasePtr>(rest_)->format;
}

Revision PackedRelease::created() const {
  return small() != nullptr ? small()->created : std::get<ReleasePtr>(rest_)->created;
}

std::uint64_t PackedRelease::content_size() const {
  if (larger() != nullptr) return larger()->content.size();
  return small() != nullptr ? small()->content_size : std::get<ReleasePtr>(rest_)->content.size();
}

bool PackedRelease::has_values() const {
  const ReleasePtr* const whole = std::get_if<ReleasePtr>(&rest_);
  return whole != nullptr && (*whole)->with_values != nullptr;
}

bool PackedRelease::shows_values() const {
  const ReleasePtr* const whole = std::get_if<ReleasePtr>(&rest_);
  return whole != nullptr && (*whole)->shows_values;
}

const GrayReleases* PackedRelease::gray() const {
  return is_gray_ ? std::get<ReleasePtr>(rest_)->gray.get() : nullptr;
}

ReleasePtr PackedRelease::unpack() const {
  if (const ReleasePtr* const whole = std::get_if<ReleasePtr>(&rest_)) return *whole;
  Larger* const larger = this->larger();
  if (larger == nullptr) {
    auto release = std::make_shared<Release>();
    unpack_texts(*release);
    return release;
  }
  {
    const std::lock_guard lock(larger->mutex);
    if (ReleasePtr in_use = larger->unpacked.lock()) return in_use;
  }
  // Without the lock, for which an I/O thread may wait. Not make_shared(), whose memory the weak pointer would keep.
  auto release = std::make_unique<Release>();
  unpack_texts(*release);
  const std::lock_guard lock(larger->mutex);
  ReleasePtr in_use = larger->unpacked.lock();
  if (!in_use) larger->unpacked = in_use = std::move(release);
  return in_use;
}

void PackedRelease::unpack_texts(Release& release) const {
  const Small& small = *this->small();
  const char* at = text();
  const auto next = [&at](std::size_t size) { return std::string_view(std::exchange(at, at + size), size); };

  release.key_text = next(key_size_);
  release.key = ConfigKey::of(parts_of(release.key_text));
  release.revision = revision_;
  release.version = small.version;
  release.deleted = deleted_;
  release.format = static_cast<Format>(small.format);
  release.secret = secret_;
  release.content = next(small.content_size);
  if (larger() != nullptr) release.content = larger()->content.text();
  release.size = release.content.size();
  release.author = next(small.author_size);
  release.comment = next(small.comment_size);
  if (const std::string_view from = next(small.rolled_back_from_size); !from.empty())
    std::from_chars(from.begin(), from.end(), release.rolled_back_from.emplace());
  if (!deleted_) {
    release.md5 = to_hex(next(kMd5Size));
    release.sha256 =
        release.size > kMaxHashedAgain ? to_hex(next(kSha256Size)) : sha256_hex(release.content.unguarded());
  }
  if (has_details_) {
    PackedDetails head{};
    std::memcpy(&head, std::exchange(at, at + sizeof head), sizeof head);
    release.change_request = head.change_request;
    release.draft_author = next(head.draft_author_size);
    release.warnings = next(head.warnings_size);
    release.emergency = next(head.emergency_size);
    release.source = next(head.source_size);
    release.declared_type = next(head.declared_type_size);
    release.encrypted_data_key = next(head.data_key_size);
  }
  release.etag = fmt::format(FMT_COMPILE("\"{}\""), revision_);
  release.time = small.time;
  release.created = small.created;
  release.flags = small.flags;
}

std::size_t PackedRelease::unpacked_size() const {
  constexpr std::size_t kOtherTexts = 300;
  return small() == nullptr ? kOtherTexts : sizeof(Release) + kOtherTexts + content_size();
}

std::vector<PackedPtr> pack(std::span<const Event> events) {
  std::vector<PackedPtr> packed;
  packed.reserve(events.size());
  for (const Event& event : events)
    packed.push_back(PackedRelease::pack(event.release));
  return packed;
}

}  // namespace cc::view
