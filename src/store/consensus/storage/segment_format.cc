#include "store/consensus/storage/segment_format.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <memory>
#include <utility>

#include "base/check.h"
#include "base/crypto/crypto.h"
#include "base/little_endian.h"

namespace cc::consensus {
namespace {

constexpr std::uint32_t kSegmentFormat = 1;
constexpr std::size_t kSegmentHeader = 16, kChecksums = 8, kEntryCount = 8, kEntryHeader = 16;
constexpr std::size_t kSector = 512;  // unit that a disk writes completely or not at all

struct StoredBatch {
  std::size_t size = 0;  // according to its header; 0: there is no intact header
  bool intact = false;
  std::string_view entry_headers, data;
};

// The batch at the beginning of `rest`.
StoredBatch batch_at(std::string_view rest) {
  if (rest.size() < kChecksums + kEntryCount) return {};
  const auto count = get_little_endian<std::uint64_t>(rest.substr(kChecksums));
  if (count == 0 || count > (rest.size() - kChecksums - kEntryCount) / kEntryHeader) return {};
  const std::string_view header = rest.substr(kChecksums, kEntryCount + kEntryHeader * count);
  if (crc32(header) != get_little_endian<std::uint32_t>(rest)) return {};
  StoredBatch batch{.entry_headers = header.substr(kEntryCount)};
  std::size_t data_size = 0;
  for (std::size_t i = 0; i < count; ++i)
    data_size += get_little_endian<std::uint32_t>(batch.entry_headers.substr(kEntryHeader * i + 12));
  batch.size = kChecksums + header.size() + data_size;
  batch.data = rest.substr(kChecksums + header.size(), data_size);
  batch.intact = batch.size <= rest.size() && crc32(batch.data) == get_little_endian<std::uint32_t>(rest.substr(4));
  return batch;
}

// An open segment ends with megabytes of zeros, so they are compared by sectors.
std::size_t size_without_zeros(std::string_view bytes) {
  static constexpr std::array<char, kSector> kZeros{};
  while (bytes.ends_with(std::string_view(kZeros.data(), kZeros.size())))
    bytes.remove_suffix(kZeros.size());
  return bytes.find_last_not_of('\0') + 1;
}

// Whether a batch begins anywhere after `from`. Batches begin at multiples of eight.
bool has_batch_after(std::string_view bytes, std::size_t from) {
  const std::size_t used = size_without_zeros(bytes);
  for (std::size_t at = from + 8; at < used; at += 8) {
    if (batch_at(bytes.substr(at)).size != 0) return true;
  }
  return false;
}

// Whether the file has only the sectors with the beginning of the header of a batch at `end`. No eight bytes of a
// header are all zero.
bool ends_inside_header(std::string_view bytes, std::size_t end) {
  const std::size_t cut = (size_without_zeros(bytes) + 7) / 8 * 8;
  if (cut % kSector != 0) return false;
  std::string_view header = bytes.substr(end, cut - end);
  if (header.size() <= kChecksums + kEntryCount) return true;
  const auto count = get_little_endian<std::uint64_t>(header.substr(kChecksums));
  header.remove_prefix(kChecksums + kEntryCount);
  if (header.size() / kEntryHeader >= count) return false;
  // With a damaged count, these would be the data of a complete batch.
  for (; header.size() >= kEntryHeader; header.remove_prefix(kEntryHeader)) {
    const auto kind = get_little_endian<std::uint32_t>(header.substr(8));
    if (kind == 0 || kind > std::to_underlying(EntryKind::members)) return false;
  }
  return true;
}

// Whether one interrupted write of a batch at `end` explains the bytes from there.
bool is_torn_write(std::string_view bytes, std::size_t end) {
  const std::size_t size = batch_at(bytes.substr(end)).size;
  const std::size_t used = size_without_zeros(bytes);
  if (size == 0 ? has_batch_after(bytes, end) : used > end + size) return false;
  const std::size_t last = size == 0 ? used : end + size;
  const bool file_ends_inside = last > bytes.size() || (size == 0 && bytes.size() < kSegmentSize);
  if (file_ends_inside || (size == 0 && ends_inside_header(bytes, end))) return true;
  for (std::size_t sector = end / kSector * kSector; sector < last; sector += kSector) {
    const std::size_t from = std::max(sector, end);
    if (size_without_zeros(bytes.substr(from, std::min(sector + kSector, last) - from)) == 0) return true;
  }
  return false;
}

}  // namespace

std::string segment_header(Index first) {
  std::string header(kSegmentHeader, '\0');
  put_little_endian(header.data(), kSegmentFormat);
  put_little_endian(header.data() + 8, first);
  put_little_endian(header.data() + 4, crc32(std::string_view(header).substr(8)));
  return header;
}

std::size_t batch_size(std::span<const Entry> entries) {
  std::size_t size = kChecksums + kEntryCount;
  for (const Entry& entry : entries)
    size += kEntryHeader + entry.bytes.size();
  return size;
}

void encode_batch(std::span<const Entry> entries, char* to) {
  CHECK(!entries.empty());
  char* const header = to + kChecksums;
  char* const data = header + kEntryCount + kEntryHeader * entries.size();
  put_little_endian<std::uint64_t>(header, entries.size());
  char* next_header = header + kEntryCount;
  char* next_data = data;
  for (const Entry& entry : entries) {
    put_little_endian(next_header, entry.term);
    put_little_endian(next_header + 8, static_cast<std::uint32_t>(entry.kind));
    put_little_endian(next_header + 12, static_cast<std::uint32_t>(entry.bytes.size()));
    next_header += kEntryHeader;
    next_data = std::ranges::copy(entry.bytes, next_data).out;
  }
  put_little_endian(to, crc32({header, data}));
  put_little_endian(to + 4, crc32({data, next_data}));
}

SegmentContent decode_segment(std::string file) {
  const auto owner = std::make_shared<const std::string>(std::move(file));
  const std::string_view bytes = *owner;
  SegmentContent content;
  const Index first = bytes.size() < kSegmentHeader ? 0 : get_little_endian<Index>(bytes.substr(8));
  if (bytes.starts_with(segment_header(first))) {
    content.first = first;
    content.end = kSegmentHeader;
    for (StoredBatch batch; (batch = batch_at(bytes.substr(content.end))).intact; content.end += batch.size) {
      for (; !batch.entry_headers.empty(); batch.entry_headers.remove_prefix(kEntryHeader)) {
        const auto kind = get_little_endian<std::uint32_t>(batch.entry_headers.substr(8));
        const auto size = get_little_endian<std::uint32_t>(batch.entry_headers.substr(12));
        content.entries.push_back({.term = get_little_endian<Term>(batch.entry_headers),
                                   .kind = static_cast<EntryKind>(kind),
                                   .bytes = batch.data.substr(0, size),
                                   .owner = owner});
        batch.data.remove_prefix(size);
      }
    }
  }
  content.rest = size_without_zeros(bytes.substr(content.end));
  content.damaged = content.rest != 0 && !is_torn_write(bytes, content.end);
  return content;
}

}  // namespace cc::consensus
