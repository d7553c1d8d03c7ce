#include "store/view/packed_release.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <new>
#include <string>
#include <utility>

#include <boost/pfr/tuple_size.hpp>
#include <fmt/compile.h>
#include <fmt/format.h>

#include "base/compression.h"
#include "base/crypto/crypto.h"
#include "base/little_endian.h"
#include "base/mutex.h"

namespace cc::view {
namespace {

// For larger secrets the saved memory is irrelevant, and each I/O thread that reads one would make its own copy.
constexpr std::size_t kMaxPackedSecretBytes = 4096;
// The SHA-256 of smaller contents is computed again when unpacking, which takes half a microsecond.
constexpr std::size_t kMaxRehashedBytes = 512;
constexpr std::size_t kMinCompressedBytes = 1000;
// These fit the fields of InlineHeader.
constexpr std::size_t kMaxPackedAuthorBytes = 2047, kMaxPackedCommentBytes = 65'535;
constexpr std::size_t kMd5Size = 16, kSha256Size = 32;

static_assert(boost::pfr::tuple_size_v<ReleaseInfo> == 20,
              "store the new member in pack_inline() and read it in unpack_into(), or add it to kDetails");

// requires: lower-case hex
std::string from_hex(std::string_view hex) {
  const auto digit = [](char c) { return c <= '9' ? c - '0' : c - 'a' + 10; };
  std::string bytes(hex.size() / 2, '\0');
  for (std::size_t i = 0; i < bytes.size(); ++i)
    bytes[i] = static_cast<char>(digit(hex[2 * i]) << 4 | digit(hex[2 * i + 1]));
  return bytes;
}

// Every release has a change number, so it gets only the bytes that it needs. The least significant one comes first.
std::string pack_number(std::uint64_t number) {
  std::string bytes;
  for (; number != 0; number >>= 8)
    bytes.push_back(static_cast<char>(number));
  return bytes;
}

std::uint64_t unpack_number(std::string_view bytes) {
  std::uint64_t number = 0;
  for (auto it = bytes.rbegin(); it != bytes.rend(); ++it)
    number = number << 8 | static_cast<unsigned char>(*it);
  return number;
}

// The optional fields are stored as their sizes, followed by their strings.
constexpr std::array kDetails{&ReleaseInfo::draft_author,     &ReleaseInfo::warnings_json,
                              &ReleaseInfo::emergency_reason, &ReleaseInfo::provenance_json,
                              &ReleaseInfo::declared_type,    &ReleaseInfo::encrypted_data_key};
using DetailSize = std::uint32_t;

bool has_details(const ReleaseInfo& info) {
  return std::ranges::any_of(kDetails, [&](auto field) { return !(info.*field).empty(); });
}

std::string pack_details(const ReleaseInfo& info) {
  if (!has_details(info)) return "";
  std::string bytes(kDetails.size() * sizeof(DetailSize), '\0');
  for (std::size_t i = 0; i < kDetails.size(); ++i) {
    put_little_endian(&bytes[i * sizeof(DetailSize)], static_cast<DetailSize>((info.*kDetails[i]).size()));
    bytes += info.*kDetails[i];
  }
  return bytes;
}

// A release that is not shown as it was published, such as a masked one, has no checksums or its own entity tag.
bool can_be_packed(const Release& release) {
  const bool has_checksums = release.md5.size() == 2 * kMd5Size && release.sha256.size() == 2 * kSha256Size;
  return (has_checksums || release.deleted) && !release.revealed_copy && !release.is_revealed &&
         !release.has_undecryptable_values && !release.overlay && !release.is_candidate && !release.load_error &&
         release.author.size() <= kMaxPackedAuthorBytes && release.comment.size() <= kMaxPackedCommentBytes;
}

// Whether the content is stored in the block. A secret is neither compressed nor compared with other contents.
bool is_small(const Release& release) {
  return release.is_secret ? release.content.size() <= kMaxPackedSecretBytes
                           : release.content.size() < SharedContent::kMinBytesToShare;
}

}  // namespace

PackedRelease::PackedRelease(const Release& release, Storage storage)
    : address_size_(static_cast<std::uint16_t>(release.address_text.size())),
      deleted_(release.deleted),
      secret_(release.is_secret),
      is_from_apollo_(release.declared_type == kApolloNamespaceConfigType),
      has_overlay_(release.overlay != nullptr),
      is_unloadable_(release.load_error != nullptr),
      is_rollback_(view::is_rollback(release)),
      has_optional_fields_(has_details(release)),
      revision_(release.revision),
      storage_(std::move(storage)) {}

void intrusive_ptr_release(const PackedRelease* packed) noexcept {
  if (packed->ref_count_.fetch_sub(1, std::memory_order_acq_rel) != 1) return;
  packed->~PackedRelease();
  ::operator delete(const_cast<PackedRelease*>(packed));
}

PackedReleasePtr PackedRelease::make(const Release& release, Storage storage,
                                     std::span<const std::string_view> trailing_fields) {
  std::size_t size = 0;
  for (const std::string_view text : trailing_fields)
    size += text.size();
  auto* const packed = new (::operator new(sizeof(PackedRelease) + size)) PackedRelease(release, std::move(storage));
  char* pos = reinterpret_cast<char*>(packed + 1);
  for (const std::string_view text : trailing_fields)
    pos = std::ranges::copy(text, pos).out;
  return PackedReleasePtr(packed);
}

PackedReleasePtr PackedRelease::wrap_unpacked(const ReleasePtr& release) {
  return make(*release, release, std::array{std::string_view(release->address_text)});
}

PackedReleasePtr PackedRelease::pack_inline(const Release& release, std::string_view zstd_frame,
                                            std::optional<SharedContent> shared) {
  const std::string_view content = shared ? std::string_view() : release.content.unchecked_bytes();
  const bool compresses = !release.is_secret && content.size() >= kMinCompressedBytes;
  std::string new_frame;
  if (compresses && zstd_frame.empty()) zstd_frame = new_frame = zstd_compress(content);
  if (!compresses || zstd_frame.size() >= content.size()) zstd_frame = {};
  const std::string_view stored = zstd_frame.empty() ? content : zstd_frame;
  const std::string md5 = from_hex(release.md5);
  const std::string sha256 = release.content.size() > kMaxRehashedBytes ? from_hex(release.sha256) : "";
  const std::string from = release.rolled_back_from ? std::to_string(*release.rolled_back_from) : "";
  const std::string change = pack_number(release.change_number), details = pack_details(release);
  const std::array<std::string_view, 9> trailing_fields{
      release.address_text, stored, release.author, release.comment, from, change, md5, sha256, details};
  const InlineHeader header{.number = release.number,
                            .time = release.published_at,
                            .create_revision = release.create_revision,
                            .flags = release.consul_flags,
                            .content_size = content.size(),
                            .frame_size = zstd_frame.size(),
                            .author_size = release.author.size(),
                            .comment_size = release.comment.size(),
                            .rolled_back_from_size = from.size(),
                            .change_number_size = change.size(),
                            .format = static_cast<std::uint8_t>(release.format)};
  return shared ? make(release, std::make_unique<ExternalContent>(header, *std::move(shared)), trailing_fields)
                : make(release, header, trailing_fields);
}

PackedReleasePtr PackedRelease::pack(const ReleasePtr& release, std::string_view zstd_frame) {
  if (!can_be_packed(*release)) return wrap_unpacked(release);
  if (is_small(*release)) return pack_inline(*release, zstd_frame);
  if (release->is_secret) return wrap_unpacked(release);
  SharedContent content = SharedContent::intern(release, zstd_frame);
  return content.shares_buffer_with(*release) ? wrap_unpacked(release) : pack_inline(*release, {}, std::move(content));
}

PackedReleasePtr PackedRelease::pack(Release&& release, std::string_view zstd_frame) {
  if (can_be_packed(release) && is_small(release)) return pack_inline(release, zstd_frame);
  return pack(std::make_shared<const Release>(std::move(release)), zstd_frame);
}

PackedRelease::ExternalContent* PackedRelease::external_content() const {
  const auto* const found = std::get_if<std::unique_ptr<ExternalContent>>(&storage_);
  return found != nullptr ? found->get() : nullptr;
}

const PackedRelease::InlineHeader* PackedRelease::inline_header() const {
  return external_content() != nullptr ? &external_content()->header : std::get_if<InlineHeader>(&storage_);
}

ReleaseNumber PackedRelease::number() const {
  return inline_header() != nullptr ? inline_header()->number : std::get<ReleasePtr>(storage_)->number;
}

ConfigFormat PackedRelease::format() const {
  return inline_header() != nullptr ? static_cast<ConfigFormat>(inline_header()->format)
                                    : std::get<ReleasePtr>(storage_)->format;
}

Revision PackedRelease::create_revision() const {
  return inline_header() != nullptr ? inline_header()->create_revision
                                    : std::get<ReleasePtr>(storage_)->create_revision;
}

std::uint64_t PackedRelease::content_size() const {
  if (external_content() != nullptr) return external_content()->content.size();
  return inline_header() != nullptr ? inline_header()->content_size : std::get<ReleasePtr>(storage_)->content.size();
}

bool PackedRelease::has_encrypted_values() const {
  const ReleasePtr* const wrapped = std::get_if<ReleasePtr>(&storage_);
  return wrapped != nullptr && ((*wrapped)->revealed_copy != nullptr || (*wrapped)->has_undecryptable_values);
}

bool PackedRelease::is_revealed() const {
  const ReleasePtr* const wrapped = std::get_if<ReleasePtr>(&storage_);
  return wrapped != nullptr && (*wrapped)->is_revealed;
}

const Overlay* PackedRelease::overlay() const {
  return has_overlay_ ? std::get<ReleasePtr>(storage_)->overlay.get() : nullptr;
}

ReleasePtr PackedRelease::unpack() const {
  if (const ReleasePtr* const wrapped = std::get_if<ReleasePtr>(&storage_)) return *wrapped;
  ExternalContent* const external = this->external_content();
  if (external == nullptr) {
    auto release = std::make_shared<Release>();
    unpack_into(*release);
    return release;
  }
  {
    const MutexLock lock(external->mutex);
    if (ReleasePtr in_use = external->unpacked.lock()) return in_use;
  }
  // Unpack without holding the lock, which an I/O thread may be waiting for. Avoid make_shared(), because the weak
  // pointer would keep its allocation alive.
  auto release = std::make_unique<Release>();
  unpack_into(*release);
  const MutexLock lock(external->mutex);
  ReleasePtr in_use = external->unpacked.lock();
  if (!in_use) external->unpacked = in_use = std::move(release);
  return in_use;
}

void PackedRelease::unpack_into(Release& release) const {
  const InlineHeader& header = *this->inline_header();
  const char* pos = trailing_data();
  const auto next = [&pos](std::size_t size) { return std::string_view(std::exchange(pos, pos + size), size); };

  release.address_text = next(address_size_);
  release.address = ConfigAddress::from_parts(split_config_address(release.address_text));
  release.revision = revision_;
  release.number = header.number;
  release.deleted = deleted_;
  release.format = static_cast<ConfigFormat>(header.format);
  release.is_secret = secret_;
  if (external_content() != nullptr) {
    release.content = external_content()->content.to_string();
  } else if (header.frame_size != 0) {
    release.content = zstd_decompress(next(header.frame_size), header.content_size).value();
  } else {
    release.content = next(header.content_size);
  }
  release.size_bytes = release.content.size();
  release.author = next(header.author_size);
  release.comment = next(header.comment_size);
  if (const std::string_view from = next(header.rolled_back_from_size); !from.empty())
    std::from_chars(from.begin(), from.end(), release.rolled_back_from.emplace());
  release.change_number = unpack_number(next(header.change_number_size));
  if (!deleted_) {
    release.md5 = to_hex(next(kMd5Size));
    release.sha256 = release.size_bytes > kMaxRehashedBytes ? to_hex(next(kSha256Size))
                                                            : sha256_hex(release.content.unchecked_bytes());
  }
  if (has_optional_fields_) {
    const std::string_view sizes = next(kDetails.size() * sizeof(DetailSize));
    for (std::size_t i = 0; i < kDetails.size(); ++i)
      release.*kDetails[i] = next(get_little_endian<DetailSize>(sizes.substr(i * sizeof(DetailSize))));
  }
  release.etag = fmt::format(FMT_COMPILE("\"{}\""), revision_);
  release.published_at = header.time;
  release.create_revision = header.create_revision;
  release.consul_flags = header.flags;
}

std::size_t PackedRelease::unpacked_size() const {
  constexpr std::size_t kOverheadBytes = 300;
  return inline_header() == nullptr ? kOverheadBytes : sizeof(Release) + kOverheadBytes + content_size();
}

ReleasePtr select_release(ReleasePtr published, const InstanceIdentity& instance) {
  if (!published || !published->overlay) return published;
  ReleasePtr selected = published->overlay->select_release(published, instance);
  return selected->revision == 0 ? nullptr : selected;
}

std::vector<PackedReleasePtr> pack_releases(std::span<const ConfigChangeEvent> events) {
  std::vector<PackedReleasePtr> packed;
  packed.reserve(events.size());
  for (const ConfigChangeEvent& event : events)
    packed.push_back(PackedRelease::pack(event.release));
  return packed;
}

}  // namespace cc::view
