#include "server/api/apollo/items.h"

#include <gtest/gtest.h>

namespace cc::api::apollo {
namespace {

using ItemKind = ItemChange::Kind;

Result<std::string> with_item(ConfigFormat format, std::string text, const ItemChange& change) {
  return apply_item_change({.is_text = false, .format = format, .text = std::move(text)}, change);
}

TEST(ApolloItems, ChangeOneLineOfProperties) {
  const std::string text = "# pool\nsize = 1\nempty=\nname: x\n";
  const auto after = [&](const ItemChange& change) {
    return with_item(ConfigFormat::properties, text, change).value();
  };
  EXPECT_EQ(after({ItemKind::update, "size", "2"}), "# pool\nsize = 2\nempty=\nname: x\n");
  EXPECT_EQ(after({ItemKind::update, "empty", "a\nb"}), "# pool\nsize = 1\nempty=a\\nb\nname: x\n");
  EXPECT_EQ(after({ItemKind::remove, "empty", ""}), "# pool\nsize = 1\nname: x\n");
  EXPECT_EQ(after({ItemKind::create, "a b", "1"}), text + "a\\ b=1\n");
}

TEST(ApolloItems, ChangeKeysOfYaml) {
  const std::string text = "pool:\n  size: 1 # few\n  idle: 2\n";
  EXPECT_EQ(with_item(ConfigFormat::yaml, text, {ItemKind::update, "pool.size", "5"}),
            "pool:\n  size: 5 # few\n  idle: 2\n");
  EXPECT_EQ(with_item(ConfigFormat::yaml, text, {ItemKind::remove, "pool.idle", ""}), "pool:\n  size: 1 # few\n");
  EXPECT_EQ(with_item(ConfigFormat::yaml, text, {ItemKind::create, "new", "1"}), text + "new: 1\n");
}

TEST(ApolloItems, RefuseAChangeAfterWhichClientsWouldGetSomethingElse) {
  EXPECT_FALSE(with_item(ConfigFormat::properties, "", {ItemKind::create, "hosts[]", "a,b"}));
  EXPECT_FALSE(with_item(ConfigFormat::properties, "a=1\n#---\na=2\n", {ItemKind::update, "a", "3"}));
  EXPECT_FALSE(with_item(ConfigFormat::properties, "a=1\na[0]=2\n", {ItemKind::remove, "a", ""}));
  EXPECT_FALSE(with_item(ConfigFormat::yaml, "a: &x 1\nb: *x\n", {ItemKind::update, "a", "3"}));
}

TEST(ApolloItems, DoNotDependOnAnItemThatNamesAProfile) {
  const std::string key = "spring.config.activate.on-profile";
  EXPECT_EQ(extract_items({.is_text = false, .format = ConfigFormat::properties, .text = key + "=prod\na=1\n"}),
            (FlatKeyValues{{key, "prod"}, {"a", "1"}}));
  EXPECT_EQ(with_item(ConfigFormat::properties, "a=1\n", {ItemKind::create, key, "prod"}), "a=1\n" + key + "=prod\n");
}

TEST(ApolloItems, OfATextAreOnlyItsContent) {
  const NamespaceContent text{.is_text = true, .format = ConfigFormat::yaml, .text = "a: 1\n"};
  EXPECT_EQ(extract_items(text), (FlatKeyValues{{"content", "a: 1\n"}}));
  EXPECT_EQ(apply_item_change(text, {ItemKind::update, "content", "b: 2\n"}), "b: 2\n");
  EXPECT_FALSE(apply_item_change(text, {ItemKind::create_or_update, "a", "2"}));
  EXPECT_FALSE(apply_item_change(text, {ItemKind::remove, "content", ""}));
}

}  // namespace
}  // namespace cc::api::apollo
