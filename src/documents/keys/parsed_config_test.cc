#include "documents/keys/parsed_config.h"

#include <string>

#include <gmock/gmock.h>

namespace cc {
namespace {

TEST(ParsedConfig, HasTheKeysThatAProgramGets) {
  for (const auto& [format, content] : {std::pair(ConfigFormat::yaml, "a: !Ref b\nc: [no, 1]\n---\nd: {}\ne: 1\n"),
                                        {ConfigFormat::yaml, "\xEF\xBB\xBFkey: no\n"},
                                        {ConfigFormat::properties, "a=1\na=2\n"}}) {
    const ParsedConfig config(format, content);
    EXPECT_TRUE(std::ranges::equal(config.documents(), flatten_config(format, content).value(), {}, &FlatDocument::keys,
                                   &FlatDocument::keys))
        << content;
  }
}

TEST(ParsedConfig, HasNoKeysIfItIsInvalid) {
  const ParsedConfig config(ConfigFormat::json, "{");
  EXPECT_FALSE(config.validate());
  EXPECT_FALSE(config.flatten());
  EXPECT_EQ(config.index(0).find("a"), nullptr);
  EXPECT_FALSE(ParsedConfig(ConfigFormat::xml, "<a>").validate());
}

TEST(ParsedConfig, FindsTheItemsOfAListThatIsWrittenInPieces) {
  const ParsedConfig config(ConfigFormat::properties, "l[0].a[0]=1\nlist=2\nl[x]=3\nl[1]=4\n");
  const auto values_of = [&](std::string_view key) {
    std::string values;
    for (const FlatKeyValue* const entry : config.index(0).find_key_or_items(key))
      values += entry->value;
    return values;
  };
  EXPECT_EQ(values_of("l"), "14");
  EXPECT_EQ(values_of("l[0].a"), "1");
  EXPECT_EQ(values_of("list"), "2");
  EXPECT_EQ(values_of("li"), "");
}

TEST(ParseCache, SharesTheTextsThatAreInUseAndForgetsTheOthers) {
  ParseCache cache;
  const ParsedConfigPtr used = cache.get(ConfigFormat::yaml, "a: 1");
  const std::weak_ptr<const ParsedConfig> unused = cache.get(ConfigFormat::text, "a: 1");
  EXPECT_NE(unused.lock(), used);
  for (int i = 0; i < 20; ++i) {
    cache.get(ConfigFormat::yaml, "b: " + std::to_string(i));
    ASSERT_EQ(cache.get(ConfigFormat::yaml, "a: 1"), used);
  }
  EXPECT_TRUE(unused.expired());
}

}  // namespace
}  // namespace cc
