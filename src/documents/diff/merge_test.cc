#include "documents/diff/merge.h"

#include <gtest/gtest.h>

namespace cc {
namespace {

TEST(MergeLines, CombinesEditsOfAdjacentLines) {
  EXPECT_EQ(merge_lines("a\nb\nc\n", "A\nb\nc\n", "a\nB\nc\n"), "A\nB\nc\n");
  EXPECT_EQ(merge_lines("a\nb\n", "a\nx\nb\n", "a\nB\n"), "a\nx\nB\n");
  EXPECT_EQ(merge_lines("a\nb\n", "a\nx\nb\n", "A\nx\nb\n"), "A\nx\nb\n");
  EXPECT_EQ(merge_lines("a\nb\n", "a\nx\nb\n", "a\nx\nB\n"), "a\nx\nB\n");
  EXPECT_EQ(merge_lines("a\nb\n", "b\n", "a\nb\nc"), "b\nc");
}

TEST(MergeLines, MergesTheFinalNewlineByItself) {
  EXPECT_EQ(merge_lines("a\nb", "a\nb\nc", "a\nB"), "a\nB\nc");
  EXPECT_EQ(merge_lines("a\r\nb", "a\r\nb\r\n", "a\r\nB"), "a\r\nB\r\n");
  EXPECT_EQ(merge_lines("a\nb\n", "a\nB\n", "a\nb"), "a\nB");
}

TEST(MergeLines, AppliesEqualEditsOnce) {
  EXPECT_EQ(merge_lines("a\nb\nc\n", "a\nb\nc\nd\n", "A\nb\nc\nd\n"), "A\nb\nc\nd\n");
}

TEST(MergeLines, RefusesDifferentEditsOfOnePlace) {
  EXPECT_EQ(merge_lines("a\nb\n", "a\nx\n", "a\ny\n"), std::nullopt);
  EXPECT_EQ(merge_lines("a\nb\n", "a\n", "a\ny\n"), std::nullopt);
  EXPECT_EQ(merge_lines("a\n", "a\nx\n", "a\ny\n"), std::nullopt);
}

}  // namespace
}  // namespace cc
