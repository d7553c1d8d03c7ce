#include "base/text/unicode.h"

#include <gtest/gtest.h>

namespace cc {
namespace {

TEST(Unicode, ComposesLettersAndMarks) {
  EXPECT_EQ(to_nfc("カ\u3099.yaml"), "ガ.yaml");
  EXPECT_EQ(to_nfc("e\u0301\u4e2d"), "é中");
  EXPECT_EQ(to_nfc("\u1112\u1161\u11ab"), "한");
  for (const char* same : {"", "plain.yaml", "é", "中文", "🎉"}) {
    EXPECT_EQ(to_nfc(same), same);
    EXPECT_TRUE(is_nfc(same)) << same;
  }
  EXPECT_FALSE(is_nfc("cafe\u0301"));
}

TEST(Unicode, lower_case_is_that_of_all_scripts) {
  EXPECT_EQ(to_unicode_lower("maxSize-GRÖßE Ω 中"), "maxsize-größe ω 中");
  EXPECT_EQ(to_unicode_lower("A\xC3"), "a\xC3");
}

}  // namespace
}  // namespace cc
