#include "server/ldap/syntax.h"

#include <string>

#include <gtest/gtest.h>

namespace cc::ldap {
namespace {

TEST(LdapServers, HaveThePortOfTheirScheme) {
  const auto servers = parse_servers("ldaps://dc1.example.com, ldap://dc2/, ldaps://[::1], ldap://10.0.0.1:3268");
  ASSERT_TRUE(servers);
  std::string urls;
  for (const Server& server : *servers)
    urls += server.url() + " ";
  EXPECT_EQ(urls, "ldaps://dc1.example.com:636 ldap://dc2:389 ldaps://[::1]:636 ldap://10.0.0.1:3268 ");
}

TEST(LdapServers, AreOnlyHostsAndPorts) {
  for (const char* text :
       {"dc1", "https://dc1", "ldap://", "ldap://a b", "ldap://dc1/dc=test", "ldap://a:0", "ldap://a,"})
    EXPECT_FALSE(parse_servers(text)) << text;
}

TEST(GroupNames, AreEqualIfTheyAreTheSameDn) {
  EXPECT_EQ(normalize_group_name("CN=Shop Admins, OU=Groups,DC=Test"), "cn=shop admins,ou=groups,dc=test");
  EXPECT_EQ(normalize_group_name(R"(cn=Li\, Lei,dc=test)"), normalize_group_name(R"(cn=li\2C lei,dc=test)"));
  EXPECT_EQ(normalize_group_name(R"(cn=\E5\95\86\E5\BA\97,dc=test)"), "cn=商店,dc=test");
}

TEST(GroupNames, CannotImitateTheGroupOfAnotherUnit) {
  EXPECT_NE(normalize_group_name(R"(cn=shop\,ou=groups,dc=test)"), normalize_group_name("cn=shop,ou=groups,dc=test"));
  EXPECT_FALSE(normalize_dn("cn=a\nplatform,dc=test"));
}

TEST(GroupNames, OfProvidersStayAsTheyAre) {
  EXPECT_EQ(normalize_group_name("Shop/Admins"), "Shop/Admins");
}

TEST(LdapFilters, TakeAnyValue) {
  EXPECT_EQ(escape_filter_value(std::string("a*)(\\\0\xff", 7)), R"(a\2a\29\28\5c\00\ff)");
}

TEST(LdapFilters, AreInOnePairOfParentheses) {
  EXPECT_TRUE(validate_filter("(&(a=1)(!(b=2)))"));
  for (const char* text : {"a=1", "(a=1", "(a=1)(b=2)", "(a=1))", "()"})
    EXPECT_FALSE(validate_filter(text)) << text;
}

}  // namespace
}  // namespace cc::ldap
