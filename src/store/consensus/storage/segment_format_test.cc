#include "store/consensus/storage/segment_format.h"

#include <gtest/gtest.h>

namespace cc::consensus {
namespace {

// A segment with one entry that ends at `offset`, then a batch of `count` entries.
std::string segment_with_batch_at(std::size_t offset, std::size_t count) {
  std::string file = encode_segment_header(1);
  const auto append = [&](const std::vector<Entry>& entries) {
    const std::size_t at = file.size();
    file.resize(at + encoded_batch_size(entries));
    encode_batch(entries, file.data() + at);
  };
  append({{.term = 1, .bytes = std::string(offset - 48, 'a')}});
  append(std::vector<Entry>(count, {.term = 2, .bytes = "sixteen bytes..."}));
  return file;
}

SegmentContent decode_allocated(std::string file) {
  file.resize(kSegmentBytes);
  return decode_segment(std::move(file));
}

TEST(SegmentFormat, DropsAWriteThatEndsAtAnySector) {
  for (const auto& [offset, count] :
       {std::pair<std::size_t, std::size_t>{504, 1}, {496, 1}, {488, 1}, {480, 1}, {472, 1}, {64, 40}, {72, 40}}) {
    const std::string file = segment_with_batch_at(offset, count);
    for (std::size_t cut = 512; cut < file.size(); cut += 512) {
      const SegmentContent content = decode_allocated(file.substr(0, cut));
      EXPECT_FALSE(content.corrupt) << "a batch at " << offset << ", cut at " << cut;
      EXPECT_EQ(content.end_offset, offset);
    }
  }
}

TEST(SegmentFormat, CorruptCountOfABatchThatEndsAtASectorIsNotAnInterruptedWrite) {
  std::string file = segment_with_batch_at(464, 1);
  ASSERT_EQ(file.size(), 512u);
  file[464 + 8] = 9;
  EXPECT_TRUE(decode_allocated(file).corrupt);
}

}  // namespace
}  // namespace cc::consensus
