#include "documents/diff/key_summary.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

namespace cc {
namespace {

std::vector<std::string> summary_lines(const KeyDiffSummary& summary) {
  std::vector<std::string> lines;
  for (const KeyChangeSummary& entry : summary.keys) {
    lines.push_back(fmt::format("{} {} {} {}", entry.key, entry.before.value_or("-"), entry.after.value_or("-"),
                                entry.config_count));
  }
  return lines;
}

TEST(KeySummary, GroupsEqualChangesOfAllFormats) {
  KeyDiffSummarizer summarizer;
  summarizer.add_config("a", ConfigFormat::yaml, "redis: {timeout: 200}\n", ConfigFormat::yaml,
                        "redis: {timeout: 500}\n");
  summarizer.add_config("b", ConfigFormat::properties, "redis.timeout=200\n", ConfigFormat::properties,
                        "redis.timeout=500\n");
  summarizer.add_config("c", ConfigFormat::properties, "redis.timeout=300\n", ConfigFormat::properties,
                        "redis.timeout=500\n");
  summarizer.add_config("d", ConfigFormat::text, "", ConfigFormat::json, R"({"added": 1})");
  summarizer.add_config("e", ConfigFormat::json, R"({"deleted": 2})", ConfigFormat::text, "");
  EXPECT_THAT(
      summary_lines(summarizer.summarize(10)),
      testing::ElementsAre("redis.timeout 200 500 2", "redis.timeout 300 500 1", "added - 1 1", "deleted 2 - 1"));
  EXPECT_EQ(summarizer.summarize(1).omitted_key_count, 3u);
}

TEST(KeySummary, NamesTheConfigOfAChangeThatOnlyOneHas) {
  KeyDiffSummarizer summarizer;
  summarizer.add_config("first", ConfigFormat::yaml, "a: 1\n", ConfigFormat::yaml, "a: 2\n");
  summarizer.add_config("second", ConfigFormat::yaml, "a: 1\n", ConfigFormat::yaml, "a: 2\nb: 3\n");
  const KeyDiffSummary summary = summarizer.summarize(10);
  ASSERT_EQ(summary.keys.size(), 2u);
  EXPECT_EQ(summary.keys[0].config_address, "");
  EXPECT_EQ(summary.keys[1].config_address, "second");
}

TEST(KeySummary, CountsTheConfigsThatItDoesNotDescribe) {
  KeyDiffSummarizer summarizer;
  summarizer.add_config("a", ConfigFormat::xml, "<a/>", ConfigFormat::xml, "<a/>\n");
  summarizer.add_config("b", ConfigFormat::yaml, "a: 1\n", ConfigFormat::yaml, "a: 1 # one\n");
  summarizer.add_config("c", ConfigFormat::yaml, "a: 1\n", ConfigFormat::yaml, "a: " + std::string(300'000, 'x'));
  summarizer.add_omitted_config();
  EXPECT_TRUE(summarizer.summarize(10).keys.empty());
  EXPECT_EQ(summarizer.summarize(10).omitted_config_count, 4u);
}

TEST(KeySummary, DoesNotGroupValuesThatOnlyBeginAlike) {
  KeyDiffSummarizer summarizer;
  for (const char last : {'1', '2'})
    summarizer.add_config("a", ConfigFormat::properties, "a=1\n", ConfigFormat::properties,
                          "a=" + std::string(300, 'x') + last);
  const KeyDiffSummary summary = summarizer.summarize(10);
  ASSERT_EQ(summary.keys.size(), 2u);
  EXPECT_EQ(summary.keys[0].after, std::string(200, 'x') + "… (100 more changed bytes)");
}

}  // namespace
}  // namespace cc
