#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>

#include "base/test_errors.h"
#include "documents/formats/format.h"
#include "documents/formats/format_test.h"
#include "documents/keys/flat_keys.h"

namespace cc {
namespace {

using FormattedTexts = std::vector<std::pair<ConfigFormat, std::string>>;

// In each format, a list of `items` numbers below a key of `length` bytes.
FormattedTexts lists_below_a_long_key(std::size_t length, std::size_t items) {
  const std::string key(length, 'k'), list = "1" + repeat(",1", items - 1);
  return {{ConfigFormat::yaml, key + ": [" + list + "]\n"},
          {ConfigFormat::json, "{\"" + key + "\":[" + list + "]}"},
          {ConfigFormat::toml, key + " = [" + list + "]\n"},
          {ConfigFormat::properties, key + "[]=" + list + "\n"},
          {ConfigFormat::properties, key + "[\\u005d=" + list + "\n"}};
}

// Each level repeats the one before nine times.
std::string nested_aliases(int levels) {
  std::string text = "l0: &l0 [1" + repeat(",1", 8) + "]\n";
  for (int i = 1; i < levels; ++i) {
    const std::string name = "l" + std::to_string(i), alias = "*l" + std::to_string(i - 1);
    text += name + ": &" + name + " [" + alias + repeat("," + alias, 8) + "]\n";
  }
  return text;
}

TEST(FlatSize, IsLimitedInEachFormat) {
  FormattedTexts refused = lists_below_a_long_key(1000, 17'000);
  refused.emplace_back(ConfigFormat::yaml, nested_aliases(6));
  refused.emplace_back(ConfigFormat::yaml, repeat("---\n" + nested_aliases(5), 3));
  refused.emplace_back(ConfigFormat::yaml, nested_aliases(5) + "set: !!set\n  ? [" + repeat("*l4,", 8) + "*l4]\n");
  for (const auto& [format, text] : refused)
    EXPECT_THAT(syntax_check_message(format, text), HasReason("flat_size_too_large", {{"limit", "16 MiB"}}))
        << to_string(format);
  for (const auto& [format, text] : lists_below_a_long_key(1000, 15'000))
    EXPECT_EQ(syntax_check_message(format, text), "accepted") << to_string(format);
}

TEST(FlatSize, MayGrowWithALargerText) {
  const std::string text = lists_below_a_long_key(1000, 17'000)[1].second;
  EXPECT_EQ(syntax_check_message(ConfigFormat::json, text + std::string(2u << 20, ' ')), "accepted");
}

TEST(FlatSize, MakesTheCostOfParsingFollowTheMemoryOfTheKeys) {
  FormattedTexts texts = lists_below_a_long_key(500, 1000);
  texts.emplace_back(ConfigFormat::yaml, nested_aliases(4));
  for (const auto& [format, text] : texts) {
    const FlatDocuments documents = flatten_config(format, text).value();
    std::uint64_t memory = 0;
    for (const FlatKeyValue& entry : documents.front().keys)
      memory += sizeof(FlatKeyValue) + entry.key.size() + entry.value.size();
    const std::uint64_t counted = 16 * estimate_parse_cost(format, text, text.size());
    EXPECT_GE(counted, memory) << to_string(format);
    EXPECT_LE(counted, memory * 3 / 2) << to_string(format);
  }
}

TEST(FlatSize, LeavesTheCostOfAnOrdinaryDocumentAtItsSize) {
  const std::string text = "server:\n  port: 8080\n  hosts: [alpha.example.com, beta.example.com]\n";
  EXPECT_EQ(estimate_parse_cost(ConfigFormat::yaml, text, text.size()), text.size());
  EXPECT_TRUE(is_cheap_to_parse(text));
  EXPECT_FALSE(is_cheap_to_parse(nested_aliases(2)));
}

}  // namespace
}  // namespace cc
