// tests/ldap asks real servers.
#include "server/ldap/user_searcher.h"

#include <chrono>
#include <deque>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/ldap/errors.h"

namespace cc::ldap {
namespace {

using Entries = std::vector<Entry>;

Entry make_anna_entry(const std::string& attribute = "cn", const std::string& value = "Anna") {
  Entry entry{.dn = "uid=anna,dc=test"};
  entry.attributes["entryUUID"] = {"id 1"};
  entry.attributes["uid"] = {"anna"};
  entry.attributes[attribute] = {value};
  return entry;
}

class UserSearcherTest : public testing::Test {
 protected:
  // Each search gets the next answer, or no entries.
  UserSearcher people() {
    const auto search = [this](const SearchRequest& query) -> Result<Entries> {
      filters.push_back(query.filter);
      if (responses.empty()) return Entries();
      Result<Entries> response = std::move(responses.front());
      responses.pop_front();
      return response;
    };
    return UserSearcher(options, search, Timestamp(std::chrono::sys_days(std::chrono::year(2026) / 1 / 1)));
  }
  UserEntry person_with(const std::string& attribute, const std::string& value) {
    responses.emplace_back(Entries{make_anna_entry(attribute, value)});
    return people().find_by_name("anna").value();
  }

  Options options = apply_defaults({.base_dn = "dc=test", .user_filter = "(a=1)", .group_filter = "(member={dn})"});
  std::deque<Result<Entries>> responses;
  std::vector<std::string> filters;
};

TEST_F(UserSearcherTest, AreFoundByTheEscapedName) {
  EXPECT_TRUE(people().find_by_name(" a*) ").error().is<errors::LdapNoEntry>());
  EXPECT_THAT(filters, testing::ElementsAre(R"((&(a=1)(uid=a\2a\29)))"));
}

TEST_F(UserSearcherTest, NeedExactlyOneEntry) {
  responses.emplace_back(Entries{make_anna_entry(), make_anna_entry()});
  EXPECT_TRUE(people().find_by_name("anna").error().is<errors::LdapSeveralEntries>());
}

TEST_F(UserSearcherTest, AreInactiveIfDisabledOrExpiredButNotIfLocked) {
  EXPECT_TRUE(person_with("userAccountControl", "514").inactive_reason);
  EXPECT_TRUE(person_with("accountExpires", "132000000000000000").inactive_reason);
  EXPECT_TRUE(person_with("pwdAccountLockedTime", "000001010000Z").inactive_reason);
  EXPECT_FALSE(person_with("userAccountControl", "66048").inactive_reason);
  EXPECT_FALSE(person_with("accountExpires", "0").inactive_reason);
  EXPECT_FALSE(person_with("accountExpires", "9223372036854775807").inactive_reason);
  EXPECT_FALSE(person_with("pwdAccountLockedTime", "20251231000000Z").inactive_reason);
}

TEST_F(UserSearcherTest, AreMissingOnlyIfAllSearchesSucceed) {
  const std::vector<std::string> accounts(401, person_with("cn", "Anna").account_id);
  responses.emplace_back(Entries{make_anna_entry()});
  responses.emplace_back(fail(errors::LdapTooSlow{.server = "a"}));
  EXPECT_FALSE(people().find_by_account_ids(accounts));
}

TEST_F(UserSearcherTest, AreMissingOnlyIfTheDirectoryShowsOthers) {
  const std::vector<std::string> accounts{person_with("cn", "Anna").account_id};
  EXPECT_TRUE(people().find_by_account_ids(accounts).error().is<errors::LdapShowsNoPeople>());
  responses.emplace_back(Entries());
  responses.emplace_back(Entries{Entry{.dn = "uid=bert,dc=test"}});
  EXPECT_TRUE(people().find_by_account_ids(accounts).value().empty());
}

TEST_F(UserSearcherTest, HaveNestedGroupsWithOneSearchForEachLevel) {
  responses.emplace_back(Entries{Entry{.dn = "cn=B"}, Entry{.dn = "cn=a"}});
  responses.emplace_back(Entries{Entry{.dn = "cn=c"}, Entry{.dn = "cn=a"}});
  EXPECT_THAT(people().list_groups({.account_id = "", .dn = "uid={dn}"}).value(),
              testing::ElementsAre("cn=a", "cn=b", "cn=c"));
  EXPECT_THAT(filters,
              testing::ElementsAre("(|(member=uid={dn}))", "(|(member=cn=B)(member=cn=a))", "(|(member=cn=c))"));
}

TEST_F(UserSearcherTest, DoNotLoseTheirGroupsIfActiveDirectoryHidesThem) {
  options = apply_defaults({.active_directory = true, .base_dn = "dc=test"});
  responses.emplace_back(Entries{Entry{.dn = "cn=anna,dc=test"}});
  EXPECT_TRUE(
      people().list_groups({.account_id = "", .dn = "cn=anna,dc=test"}).error().is<errors::LdapAttributeMissing>());
}

}  // namespace
}  // namespace cc::ldap
