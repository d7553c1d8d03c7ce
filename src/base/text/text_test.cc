#include "base/text/text.h"

#include <gtest/gtest.h>

namespace cc {
namespace {

using namespace std::chrono_literals;

TEST(Text, ParsesDurationsWithAUnit) {
  EXPECT_EQ(parse_duration("250ms").value(), 250ms);
  EXPECT_EQ(parse_duration("30s").value(), 30s);
  EXPECT_EQ(parse_duration("7d").value(), 168h);
  EXPECT_EQ(format_duration(90s), "90s");
  EXPECT_TRUE(parse_duration("36500d"));
  EXPECT_FALSE(parse_duration("36501d")) << "a time that far from now would overflow";
  EXPECT_EQ(format_duration(24h), "1d");
  for (const char* bad : {"", "30", "s", "-1s", "1 s", "1y", "99999999999999999d"}) {
    EXPECT_FALSE(parse_duration(bad)) << bad;
  }
}

TEST(Text, ParsesSizesWithOrWithoutAUnit) {
  EXPECT_EQ(parse_byte_size("512").value(), 512u);
  EXPECT_EQ(parse_byte_size("64KiB").value(), 65536u);
  EXPECT_EQ(parse_byte_size("2GB").value(), 2'000'000'000u);
  EXPECT_EQ(format_byte_size(1536), "1.5 KiB");
  EXPECT_FALSE(parse_byte_size("1 MiB"));
}

TEST(Text, WritesTimesInUtcWithMilliseconds) {
  const Timestamp time = parse_timestamp("2026-01-02T03:04:05.678Z").value();
  EXPECT_EQ(format_timestamp(time), "2026-01-02T03:04:05.678Z");
  EXPECT_EQ(format_timestamp(parse_timestamp("2026-02-28").value()), "2026-02-28T00:00:00.000Z");
  EXPECT_EQ(format_timestamp(parse_timestamp("2026-01-02T03:04:05.5Z").value()), "2026-01-02T03:04:05.500Z");
  for (const char* bad : {"", "2026-02-30", "2026-01-02 03:04:05Z", "2026-01-02T25:00:00Z", "2026-01-02T03:04:05"}) {
    EXPECT_FALSE(parse_timestamp(bad)) << bad;
  }
}

TEST(Text, ChecksUtf8) {
  EXPECT_EQ(find_invalid_utf8("配置 ok"), std::string_view::npos);
  EXPECT_EQ(find_invalid_utf8("ab\xff"), 2u);
  EXPECT_EQ(find_invalid_utf8("\xc0\xaf"), 0u) << "overlong";
  EXPECT_EQ(find_invalid_utf8("\xed\xa0\x80"), 0u) << "surrogate";
  EXPECT_EQ(find_invalid_utf8("a\xe4\xb8"), 1u) << "cut off";
}

TEST(Text, MakesInvalidTextPrintable) {
  EXPECT_EQ(escape_unprintable("配置 ok, C:\\temp \"x\""), "配置 ok, C:\\temp \"x\"");
  EXPECT_EQ(escape_unprintable("\x1b[31mred\n\x7f"), "\\x1B[31mred\\x0A\\x7F");
  EXPECT_EQ(escape_unprintable("next line: \xc2\x85"), "next line: \\xC2\\x85") << "a control character of two bytes";
  EXPECT_EQ(escape_unprintable("\xff配\xe4\xb8"), "\\xFF配\\xE4\\xB8") << "what is right behind what is wrong stays";
  EXPECT_EQ(escape_unprintable(std::string_view("a\0b", 3)), "a\\x00b");
  EXPECT_EQ(escape_unprintable("say \"a\\b\"", 80, "\"\\"), "say \\\"a\\\\b\\\"");
}

TEST(Text, CutsPrintableTextBetweenCharacters) {
  EXPECT_EQ(escape_unprintable("abcd", 4), "abcd");
  EXPECT_EQ(escape_unprintable("abcde", 4), "abcd…");
  EXPECT_EQ(escape_unprintable("配置", 5), "配…");
  EXPECT_EQ(escape_unprintable("ab\xff", 5), "ab…");
  EXPECT_EQ(escape_unprintable("ab\xff", 6), "ab\\xFF");
  EXPECT_EQ(escape_unprintable(std::string(100'000, '\xff'), 8), "\\xFF\\xFF…");
}

TEST(Text, RoundTripsPercentEncoding) {
  const std::string text = "a b/配置?%.yaml";
  EXPECT_EQ(percent_decode(percent_encode(text)).value(), text);
  EXPECT_EQ(percent_encode("a/b c", true), "a/b%20c");
  EXPECT_FALSE(percent_decode("%"));
  EXPECT_FALSE(percent_decode("%4"));
  EXPECT_FALSE(percent_decode("%zz"));
  EXPECT_EQ(percent_decode("%41").value(), "A");
}

TEST(Text, SuggestsTheClosestWord) {
  EXPECT_EQ(find_closest_match("prot", {"host", "port", "workers"}), "port");
  EXPECT_EQ(find_closest_match("zzzzzz", {"host", "port"}), "");
}

}  // namespace
}  // namespace cc
