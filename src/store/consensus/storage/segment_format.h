// The bytes of a segment, a file with consecutive entries of the log. Numbers are little endian.
//
//   segment: format (4 bytes), CRC-32 of the index (4), index of the first entry (8), batches, zeros
//   batch:   CRC-32 of the header (4), CRC-32 of the data (4), header, data of all entries
//   header:  number of entries (8), for each entry: term (8), kind (4), size (4)
//
// One batch is written at a time, into space that was filled with zeros. So after an interrupted write some sectors of
// the last batch are still zero, and everything after it is zero. Such a batch was never acknowledged. Everything else
// is damage to acknowledged entries: continuing without them would lose them, and could elect a leader that lacks them.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <vector>

#include "store/consensus/storage/entry.h"

namespace cc::consensus {

// Allocated in advance. Only a segment with a single batch can be larger.
inline constexpr std::size_t kSegmentBytes = 8u << 20;

std::string encode_segment_header(Index first_index);

std::size_t encoded_batch_size(std::span<const Entry> entries);
// Writes encoded_batch_size() bytes. requires: there is an entry
void encode_batch(std::span<const Entry> entries, char* out);

struct SegmentContent {
  Index first_index = 0;
  std::vector<Entry> entries;      // of the intact batches at the beginning; they share the file's bytes
  std::size_t end_offset = 0;      // offset after these batches
  std::size_t trailing_bytes = 0;  // bytes from there to the last one that is not zero
  bool corrupt = false;            // an interrupted write does not explain the rest
};
SegmentContent decode_segment(std::string file_content);

}  // namespace cc::consensus
