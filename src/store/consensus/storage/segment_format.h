// The format of a segment, a file of consecutive log entries. Numbers are little-endian.
//
//   segment: format (4 bytes), CRC-32 of the index (4), index of the first entry (8), batches, zeros
//   batch:   CRC-32 of the header (4), CRC-32 of the data (4), header, data of all entries
//   header:  number of entries (8), for each entry: term (8), kind (4), size (4)
//
// Batches are written one at a time into zero-filled space. After a torn write, some sectors of the last batch are
// therefore still zero, as is everything after it. Such a batch was never acknowledged, and is safe to drop. Anything
// else is corruption of acknowledged entries: continuing would lose them, and could elect a leader that lacks them.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <vector>

#include "store/consensus/storage/entry.h"

namespace cc::consensus {

// The preallocated size of a segment. Only a segment with a single batch can be larger.
inline constexpr std::size_t kSegmentBytes = 8u << 20;

std::string encode_segment_header(Index first_index);

std::size_t encoded_batch_size(std::span<const Entry> entries);
// Writes encoded_batch_size() bytes to `out`. `entries` must not be empty.
void encode_batch(std::span<const Entry> entries, char* out);

struct SegmentContent {
  Index first_index = 0;
  std::vector<Entry> entries;      // From the leading intact batches. They share ownership of the file's bytes.
  std::size_t end_offset = 0;      // offset after these batches
  std::size_t trailing_bytes = 0;  // bytes from there to the last one that is not zero
  bool corrupt = false;            // True if a torn write cannot explain the trailing bytes.
};
// Decodes batches up to the first one that is not intact.
SegmentContent decode_segment(std::string file_content);

}  // namespace cc::consensus
