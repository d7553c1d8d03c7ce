#include "store/view/packed_release.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstring>
#include <limits>
#include <new>
#include <string>
#include <utility>

#include <fmt/compile.h>
#include <fmt/format.h>

#include "base/crypto/crypto.h"

namespace cc::view {
namespace {

// For larger contents the saved memory is irrelevant, and each I/O thread that reads one would make its own copy.
constexpr std::size_t kMostPacked = 4096;
// The SHA-256 of smaller contents is computed again when unpacking, which takes half a microsecond.
constexpr std::size_t kMostHashedAgain = 512;
constexpr std::size_t kMd5Size = 16, kSha256Size = 32;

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
  std::uint64_t change_request, draft_author_size, warnings_size, emergency_size;
};

bool has_details(const ReleaseInfo& info) {
  return info.change_request != 0 || !info.draft_author.empty() || !info.warnings.empty() || !info.emergency.empty();
}

std::string pack_details(const ReleaseInfo& info) {
  if (!has_details(info)) return "";
  const PackedDetails head{info.change_request, info.draft_author.size(), info.warnings.size(), info.emergency.size()};
  return std::string(reinterpret_cast<const char*>(&head), sizeof head) + info.draft_author + info.warnings +
         info.emergency;
}

}  // namespace

PackedRelease::PackedRelease(const Release& release, Rest rest)
    : key_size_(static_cast<std::uint16_t>(release.key_text.size())),
      deleted_(release.deleted),
      secret_(release.secret),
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

// A release that is not shown as it was published, such as a masked one, has no checksums or its own entity tag.
bool PackedRelease::is_small(const Release& release) {
  const bool has_checksums = release.md5.size() == 2 * kMd5Size && release.sha256.size() == 2 * kSha256Size;
  return release.content.size() <= kMostPacked && (has_checksums || release.deleted) && !release.with_values &&
         !release.shows_values && !release.gray && release.gray_name.empty() &&
         std::max(release.author.size(), release.comment.size()) <= std::numeric_limits<std::uint16_t>::max();
}

PackedPtr PackedRelease::pack_small(const Release& release) {
  const std::string md5 = from_hex(release.md5);
  const std::string sha256 = release.content.size() > kMostHashedAgain ? from_hex(release.sha256) : "";
  const std::string from = release.rolled_back_from ? std::to_string(*release.rolled_back_from) : "";
  const std::string details = pack_details(release);
  const std::array<std::string_view, 8> texts{
      release.key_text, release.content, release.author, release.comment, from, md5, sha256, details};
  return make(release,
              Small{.version = release.version,
                    .time = release.time,
                    .created = release.created,
                    .flags = release.flags,
                    .content_size = static_cast<std::uint16_t>(release.content.size()),
                    .author_size = static_cast<std::uint16_t>(release.author.size()),
                    .comment_size = static_cast<std::uint16_t>(release.comment.size()),
                    .rolled_back_from_size = static_cast<std::uint8_t>(from.size()),
                    .format = static_cast<std::uint8_t>(release.format)},
              texts);
}

PackedPtr PackedRelease::pack(const ReleasePtr& release) {
  return is_small(*release) ? pack_small(*release)
                            : make(*release, release, std::array{std::string_view(release->key_text)});
}

PackedPtr PackedRelease::pack(Release&& release) {
  return is_small(release) ? pack_small(release) : pack(std::make_shared<const Release>(std::move(release)));
}

Format PackedRelease::format() const {
  const Small* const small = std::get_if<Small>(&rest_);
  return small != nullptr ? static_cast<Format>(small->format) : std::get<ReleasePtr>(rest_)->format;
}

Revision PackedRelease::created() const {
  const Small* const small = std::get_if<Small>(&rest_);
  return small != nullptr ? small->created : std::get<ReleasePtr>(rest_)->created;
}

std::uint64_t PackedRelease::content_size() const {
  const Small* const small = std::get_if<Small>(&rest_);
  return small != nullptr ? small->content_size : std::get<ReleasePtr>(rest_)->content.size();
}

bool PackedRelease::has_values() const {
  const ReleasePtr* const whole = std::get_if<ReleasePtr>(&rest_);
  return whole != nullptr && (*whole)->with_values != nullptr;
}

const GrayReleases* PackedRelease::gray() const {
  return is_gray_ ? std::get<ReleasePtr>(rest_)->gray.get() : nullptr;
}

ReleasePtr PackedRelease::unpack() const {
  if (const ReleasePtr* const whole = std::get_if<ReleasePtr>(&rest_)) return *whole;
  const auto& small = std::get<Small>(rest_);
  const char* at = text();
  const auto next = [&at](std::size_t size) { return std::string_view(std::exchange(at, at + size), size); };

  auto release = std::make_shared<Release>();
  release->key_text = next(key_size_);
  release->key = ConfigKey::of(parts_of(release->key_text));
  release->revision = revision_;
  release->version = small.version;
  release->deleted = deleted_;
  release->format = static_cast<Format>(small.format);
  release->secret = secret_;
  release->content = next(small.content_size);
  release->size = small.content_size;
  release->author = next(small.author_size);
  release->comment = next(small.comment_size);
  if (const std::string_view from = next(small.rolled_back_from_size); !from.empty())
    std::from_chars(from.begin(), from.end(), release->rolled_back_from.emplace());
  if (!deleted_) {
    release->md5 = to_hex(next(kMd5Size));
    release->sha256 = small.content_size > kMostHashedAgain ? to_hex(next(kSha256Size)) : sha256_hex(release->content);
  }
  if (has_details_) {
    PackedDetails head{};
    std::memcpy(&head, std::exchange(at, at + sizeof head), sizeof head);
    release->change_request = head.change_request;
    release->draft_author = next(head.draft_author_size);
    release->warnings = next(head.warnings_size);
    release->emergency = next(head.emergency_size);
  }
  release->etag = fmt::format(FMT_COMPILE("\"{}\""), revision_);
  release->time = small.time;
  release->created = small.created;
  release->flags = small.flags;
  return release;
}

std::size_t PackedRelease::unpacked_size() const {
  constexpr std::size_t kOtherTexts = 300;
  const Small* const small = std::get_if<Small>(&rest_);
  return small == nullptr ? kOtherTexts : sizeof(Release) + kOtherTexts + small->content_size;
}

std::vector<PackedPtr> pack(std::span<const Event> events) {
  std::vector<PackedPtr> packed;
  packed.reserve(events.size());
  for (const Event& event : events)
    packed.push_back(PackedRelease::pack(event.release));
  return packed;
}

}  // namespace cc::view
