#include "store/consensus/snapshot/snapshot_store.h"

#include <algorithm>

#include "base/crypto/crypto.h"
#include "base/little_endian.h"
#include "store/consensus/errors.h"

namespace cc::consensus {
namespace {

constexpr std::string_view kSnapshotMagic = "CCSNAP02";
constexpr std::string_view kMagicInPlace = "CCSNAP03";  // the snapshot has no file
constexpr std::size_t kSha256 = 32;
// Magic, index, CRC of the command, CRC of the reference, bytes; the SHA-256 follows.
constexpr std::size_t kIndexAt = 8, kCommandCrcAt = 16, kCrcAt = 20, kBytesAt = 24, kShaAt = 32;

// The checksum of a reference, computed without the checksum field.
std::uint32_t checksum_of(std::string encoded) {
  put_little_endian(encoded.data() + kCrcAt, std::uint32_t{0});
  return crc32(encoded);
}

}  // namespace

std::string SnapshotReference::encode() const {
  std::string out(kShaAt, '\0');
  std::ranges::copy(in_place ? kMagicInPlace : kSnapshotMagic, out.begin());
  put_little_endian(out.data() + kIndexAt, applied.index);
  put_little_endian(out.data() + kCommandCrcAt, applied.crc);
  put_little_endian(out.data() + kBytesAt, bytes);
  out += sha256;
  put_little_endian(out.data() + kCrcAt, checksum_of(out));
  return out;
}

Result<SnapshotReference> SnapshotReference::decode(std::string_view bytes) {
  const bool in_place = bytes.starts_with(kMagicInPlace);
  if (bytes.size() != kShaAt + kSha256 || (!in_place && !bytes.starts_with(kSnapshotMagic)))
    return fail(errors::SnapshotFormatUnknown{});
  if (get_little_endian<std::uint32_t>(bytes.substr(kCrcAt)) != checksum_of(std::string(bytes)))
    return fail(errors::SnapshotReferenceDamaged{});
  return SnapshotReference{.applied = {.index = get_little_endian<std::uint64_t>(bytes.substr(kIndexAt)),
                                       .crc = get_little_endian<std::uint32_t>(bytes.substr(kCommandCrcAt))},
                           .bytes = get_little_endian<std::uint64_t>(bytes.substr(kBytesAt)),
                           .sha256 = std::string(bytes.substr(kShaAt)),
                           .in_place = in_place};
}

}  // namespace cc::consensus
