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
constexpr std::size_t kSegmentHeaderBytes = 16, kChecksumBytes = 8, kEntryCountBytes = 8, kEntryHeaderBytes = 16;
constexpr std::size_t kSectorBytes = 512;  // unit that a disk writes completely or not at all

struct StoredBatch {
  std::size_t size = 0;  // according to its header; 0: there is no intact header
  bool intact = false;
  std::string_view entry_headers, data;
};

// The batch at the beginning of `rest`.
StoredBatch parse_batch(std::string_view rest) {
  if (rest.size() < kChecksumBytes + kEntryCountBytes) return {};
  const auto count = get_little_endian<std::uint64_t>(rest.substr(kChecksumBytes));
  if (count == 0 || count > (rest.size() - kChecksumBytes - kEntryCountBytes) / kEntryHeaderBytes) return {};
  const std::string_view header = rest.substr(kChecksumBytes, kEntryCountBytes + kEntryHeaderBytes * count);
  if (crc32(header) != get_little_endian<std::uint32_t>(rest)) return {};
  StoredBatch batch{.entry_headers = header.substr(kEntryCountBytes)};
  std::size_t data_size = 0;
  for (std::size_t i = 0; i < count; ++i)
    data_size += get_little_endian<std::uint32_t>(batch.entry_headers.substr(kEntryHeaderBytes * i + 12));
  batch.size = kChecksumBytes + header.size() + data_size;
  batch.data = rest.substr(kChecksumBytes + header.size(), data_size);
  batch.intact = batch.size <= rest.size() && crc32(batch.data) == get_little_endian<std::uint32_t>(rest.substr(4));
  return batch;
}

// An open segment ends with megabytes of zeros, so they are compared by sectors.
std::size_t size_without_zeros(std::string_view bytes) {
  static constexpr std::array<char, kSectorBytes> kZeros{};
  while (bytes.ends_with(std::string_view(kZeros.data(), kZeros.size())))
    bytes.remove_suffix(kZeros.size());
  return bytes.find_last_not_of('\0') + 1;
}

// Whether a batch begins anywhere after `from`. Batches begin at multiples of eight.
bool has_batch_after(std::string_view bytes, std::size_t from) {
  const std::size_t used = size_without_zeros(bytes);
  for (std::size_t offset = from + 8; offset < used; offset += 8) {
    if (parse_batch(bytes.substr(offset)).size != 0) return true;
  }
  return false;
}

// Whether the file has only the sectors with the beginning of the header of a batch at `end`. No eight bytes of a
// header are all zero.
bool ends_inside_header(std::string_view bytes, std::size_t end) {
  const std::size_t cut = (size_without_zeros(bytes) + 7) / 8 * 8;
  if (cut % kSectorBytes != 0) return false;
  std::string_view header = bytes.substr(end, cut - end);
  if (header.size() <= kChecksumBytes + kEntryCountBytes) return true;
  const auto count = get_little_endian<std::uint64_t>(header.substr(kChecksumBytes));
  header.remove_prefix(kChecksumBytes + kEntryCountBytes);
  if (header.size() / kEntryHeaderBytes >= count) return false;
  // With a corrupt count, these would be the data of a complete batch.
  for (; header.size() >= kEntryHeaderBytes; header.remove_prefix(kEntryHeaderBytes)) {
    const auto kind = get_little_endian<std::uint32_t>(header.substr(8));
    if (kind == 0 || kind > std::to_underlying(EntryKind::membership)) return false;
  }
  return true;
}

// Whether one interrupted write of a batch at `end` explains the bytes from there.
bool is_torn_write(std::string_view bytes, std::size_t end) {
  const std::size_t size = parse_batch(bytes.substr(end)).size;
  const std::size_t used = size_without_zeros(bytes);
  if (size == 0 ? has_batch_after(bytes, end) : used > end + size) return false;
  const std::size_t last = size == 0 ? used : end + size;
  const bool file_ends_inside = last > bytes.size() || (size == 0 && bytes.size() < kSegmentBytes);
  if (file_ends_inside || (size == 0 && ends_inside_header(bytes, end))) return true;
  for (std::size_t sector = end / kSectorBytes * kSectorBytes; sector < last; sector += kSectorBytes) {
    const std::size_t from = std::max(sector, end);
    if (size_without_zeros(bytes.substr(from, std::min(sector + kSectorBytes, last) - from)) == 0) return true;
  }
  return false;
}

}  // namespace

std::string encode_segment_header(Index first_index) {
  std::string header(kSegmentHeaderBytes, '\0');
  put_little_endian(header.data(), kSegmentFormat);
  put_little_endian(header.data() + 8, first_index);
  put_little_endian(header.data() + 4, crc32(std::string_view(header).substr(8)));
  return header;
}

std::size_t encoded_batch_size(std::span<const Entry> entries) {
  std::size_t size = kChecksumBytes + kEntryCountBytes;
  for (const Entry& entry : entries)
    size += kEntryHeaderBytes + entry.bytes.size();
  return size;
}

void encode_batch(std::span<const Entry> entries, char* out) {
  CHECK(!entries.empty());
  char* const header = out + kChecksumBytes;
  char* const data = header + kEntryCountBytes + kEntryHeaderBytes * entries.size();
  put_little_endian<std::uint64_t>(header, entries.size());
  char* next_header = header + kEntryCountBytes;
  char* next_data = data;
  for (const Entry& entry : entries) {
    put_little_endian(next_header, entry.term);
    put_little_endian(next_header + 8, static_cast<std::uint32_t>(entry.kind));
    put_little_endian(next_header + 12, static_cast<std::uint32_t>(entry.bytes.size()));
    next_header += kEntryHeaderBytes;
    next_data = std::ranges::copy(entry.bytes, next_data).out;
  }
  put_little_endian(out, crc32({header, data}));
  put_little_endian(out + 4, crc32({data, next_data}));
}

SegmentContent decode_segment(std::string file_content) {
  const auto owner = std::make_shared<const std::string>(std::move(file_content));
  const std::string_view bytes = *owner;
  SegmentContent content;
  const Index first_index = bytes.size() < kSegmentHeaderBytes ? 0 : get_little_endian<Index>(bytes.substr(8));
  if (bytes.starts_with(encode_segment_header(first_index))) {
    content.first_index = first_index;
    content.end_offset = kSegmentHeaderBytes;
    for (StoredBatch batch; (batch = parse_batch(bytes.substr(content.end_offset))).intact;
         content.end_offset += batch.size) {
      for (; !batch.entry_headers.empty(); batch.entry_headers.remove_prefix(kEntryHeaderBytes)) {
        const auto kind = get_little_endian<std::uint32_t>(batch.entry_headers.substr(8));
        const auto size = get_little_endian<std::uint32_t>(batch.entry_headers.substr(12));
        content.entries.push_back({.term = get_little_endian<Term>(batch.entry_headers),
                                   .kind = static_cast<EntryKind>(kind),
                                   .bytes = batch.data.substr(0, size),
                                   .bytes_owner = owner});
        batch.data.remove_prefix(size);
      }
    }
  }
  content.trailing_bytes = size_without_zeros(bytes.substr(content.end_offset));
  content.corrupt = content.trailing_bytes != 0 && !is_torn_write(bytes, content.end_offset);
  return content;
}

}  // namespace cc::consensus
