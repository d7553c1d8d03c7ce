#include "documents/keys/key_patterns.h"

#include <gmock/gmock.h>

namespace cc {
namespace {

KeyPatterns patterns(const std::vector<std::string>& texts) {
  return KeyPatterns(texts);
}

TEST(PropertyPatterns, MatchAnyTextWithAStar) {
  const KeyPatterns passwords = patterns({"*.password"});
  EXPECT_TRUE(passwords.matches("spring.datasource.password"));
  EXPECT_TRUE(passwords.matches("password"));
  EXPECT_FALSE(passwords.matches("password.length"));
  EXPECT_FALSE(passwords.matches("nopassword"));
  EXPECT_TRUE(patterns({"spring.*.url"}).matches("spring.datasource.hikari.url"));
  EXPECT_TRUE(patterns({"*a*b*"}).matches("xxaxxbxx"));
  EXPECT_FALSE(patterns({"*a*b*"}).matches("xxbxxaxx"));
  EXPECT_TRUE(patterns({"a**"}).matches("a"));
  EXPECT_FALSE(patterns({}).matches("a"));
}

TEST(PropertyPatterns, CompareNamesLikeSpring) {
  EXPECT_TRUE(patterns({"*secret-key"}).matches("aws.secretKey"));
  EXPECT_TRUE(patterns({"DB_PASSWORD"}).matches("db-password"));
}

TEST(PropertyPatterns, UseTheLastMatch) {
  const KeyPatterns keys = patterns({"*url", "!docs.url", "!help.*", "help.internal.url"});
  EXPECT_TRUE(keys.matches("jdbc.url"));
  EXPECT_FALSE(keys.matches("docs.url"));
  EXPECT_FALSE(keys.matches("help.public.url"));
  EXPECT_TRUE(keys.matches("help.internal.url"));
}

TEST(PropertyPatterns, SelectAListWithItsItems) {
  const KeyPatterns hosts = patterns({"*hosts"});
  EXPECT_FALSE(hosts.matches("redis.hosts[0]"));
  EXPECT_TRUE(hosts.matches_key_or_parent_list("redis.hosts[0]"));
  EXPECT_TRUE(hosts.matches_key_or_parent_list("hosts[3].port"));
  EXPECT_FALSE(hosts.matches_key_or_parent_list("hosts.port"));
  EXPECT_EQ(find_list_index_offset("a[x][12].b"), 4u);
  EXPECT_EQ(find_list_index_offset("a[]b[1"), std::string_view::npos);
  EXPECT_EQ(find_list_index_offsets("hosts[0][1].name"), (std::vector<std::size_t>{5, 8}));
}

TEST(PropertyPatterns, RejectInvalidPatterns) {
  const auto check = [](const std::vector<std::string>& texts) { return validate_key_patterns(texts).has_value(); };
  EXPECT_TRUE(check({"*.password", "!a.b", "*"}));
  EXPECT_FALSE(check({""}));
  EXPECT_FALSE(check({"!"}));
  EXPECT_FALSE(check({" a"}));
  EXPECT_FALSE(check({"a\nb"}));
  EXPECT_FALSE(check({std::string(300, 'a')}));
  EXPECT_FALSE(check(std::vector<std::string>(201, "a")));
}

TEST(PropertyPatterns, DecideOnlyAboutKeysThatTheyMatch) {
  const KeyPatterns keys = patterns({"*.region", "!mirrors"});
  EXPECT_EQ(keys.try_match("s3.region"), std::optional(true));
  EXPECT_EQ(keys.try_match("mirrors[0]"), std::optional(false));
  EXPECT_FALSE(keys.try_match("pool").has_value());
}

}  // namespace
}  // namespace cc
