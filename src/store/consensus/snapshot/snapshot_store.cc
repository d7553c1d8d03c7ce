#include "store/consensus/snapshot/snapshot_store.h"

#include <algorithm>

#include "base/crypto/crypto.h"
#include "base/little_endian.h"
#include "store/consensus/errors.h"

namespace cc::consensus {
namespace {

constexpr std::string_view kSnapshotMagic = "CCSNAP02";
constexpr std::string_view kMagicInPlace = "CCSNAP03";  // the snapshot has no file
constexpr std::size_t kSha256Bytes = 32;
// Magic, index, CRC of the command, CRC of the reference, bytes; the SHA-256 follows.
constexpr std::size_t kIndexOffset = 8, kCommandCrcOffset = 16, kCrcOffset = 20, kSizeOffset = 24, kShaOffset = 32;

// The checksum of a reference, computed without the checksum field.
std::uint32_t reference_checksum(std::string encoded) {
  put_little_endian(encoded.data() + kCrcOffset, std::uint32_t{0});
  return crc32(encoded);
}

}  // namespace

std::string SnapshotReference::encode() const {
  std::string out(kShaOffset, '\0');
  std::ranges::copy(uses_live_state_file ? kMagicInPlace : kSnapshotMagic, out.begin());
  put_little_endian(out.data() + kIndexOffset, last_applied.index);
  put_little_endian(out.data() + kCommandCrcOffset, last_applied.command_crc);
  put_little_endian(out.data() + kSizeOffset, size_bytes);
  out += sha256;
  put_little_endian(out.data() + kCrcOffset, reference_checksum(out));
  return out;
}

Result<SnapshotReference> SnapshotReference::decode(std::string_view bytes) {
  const bool in_place = bytes.starts_with(kMagicInPlace);
  if (bytes.size() != kShaOffset + kSha256Bytes || (!in_place && !bytes.starts_with(kSnapshotMagic)))
    return fail(errors::SnapshotFormatUnknown{});
  if (get_little_endian<std::uint32_t>(bytes.substr(kCrcOffset)) != reference_checksum(std::string(bytes)))
    return fail(errors::SnapshotReferenceCorrupt{});
  return SnapshotReference{
      .last_applied = {.index = get_little_endian<std::uint64_t>(bytes.substr(kIndexOffset)),
                       .command_crc = get_little_endian<std::uint32_t>(bytes.substr(kCommandCrcOffset))},
      .size_bytes = get_little_endian<std::uint64_t>(bytes.substr(kSizeOffset)),
      .sha256 = std::string(bytes.substr(kShaOffset)),
      .uses_live_state_file = in_place};
}

}  // namespace cc::consensus
