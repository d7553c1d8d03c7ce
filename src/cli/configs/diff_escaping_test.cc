#include "cli/configs/diff_escaping.h"

#include <gtest/gtest.h>

#include "documents/diff/diff.h"

namespace cc::cli {
namespace {

// The diff without its header.
std::string escaped_diff(std::string_view before, std::string_view after) {
  const std::string diff = escape_diff_for_terminal(format_unified_diff(before, after, "a", "b"));
  return diff.substr(diff.find('\n', diff.find("@@")) + 1);
}

TEST(VisibleDiff, ShowsInvisibleDifferencesBetweenLines) {
  EXPECT_EQ(escaped_diff("size=5\n", "size=5\r\n"), "-size=5\n+size=5\\r\n");
  EXPECT_EQ(escaped_diff("size=5\n", "\xEF\xBB\xBFsize=5\n"),
            "-size=5\n+size=5  \\ufeff (byte order mark before the line)\n");
  EXPECT_EQ(escaped_diff("size=5\n", "size=5 \n"), "-size=5\n+size=5\\x20\n");
  EXPECT_EQ(escaped_diff("a: 1\n", "a:\u00a01\n"), "-a:\\x201\n+a:\\u00a01\n");
  EXPECT_EQ(escaped_diff("  a: 1\n", "\ta: 1\n"), "-\\x20\\x20a: 1\n+\\ta: 1\n");
  EXPECT_EQ(escaped_diff("a\u200bb\n", "ab\n"), "-a\\u200bb\n+ab\n");
  EXPECT_EQ(escaped_diff("\u304c\n", "\u304b\u3099\n"), "-\\u304c\n+\\u304b\\u3099\n");
}

TEST(VisibleDiff, KeepsOtherLinesReadable) {
  EXPECT_EQ(escaped_diff("a: 1\nb: \u4e2d\n", "a: 2\nb: \u4e2d\n"), "-a: 1\n+a: 2\n b: \u4e2d\n");
  EXPECT_EQ(escaped_diff("a\n", "a"), "-a\n+a\n\\ No newline at end of file\n");
  EXPECT_EQ(escaped_diff("x\n", "\x1b[31m\n"), "-x\n+\\x1b[31m\n");
  EXPECT_EQ(escape_diff_for_terminal(""), "");
}

TEST(VisibleDiff, PairsTheLinesOfAChange) {
  EXPECT_EQ(escaped_diff("a\nb\n", "new\na\r\nb\r\n"), "-a\n-b\n+new\n+a\\r\n+b\\r\n");
}

}  // namespace
}  // namespace cc::cli
