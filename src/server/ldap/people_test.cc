// tests/ldap asks real servers.
#include "server/ldap/people.h"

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

Entry entry_of_anna(const std::string& attribute = "cn", const std::string& value = "Anna") {
  Entry entry{.dn = "uid=anna,dc=test"};
  entry.values["entryUUID"] = {"id 1"};
  entry.values["uid"] = {"anna"};
  entry.values[attribute] = {value};
  return entry;
}

class PeopleInADirectory : public testing::Test {
 protected:
  // Each search gets the next answer, or no entries.
  People people() {
    const auto search = [this](const Query& query) -> Result<Entries> {
      filters.push_back(query.filter);
      if (answers.empty()) return Entries();
      Result<Entries> answer = std::move(answers.front());
      answers.pop_front();
      return answer;
    };
    return People(options, search, Wall(std::chrono::sys_days(std::chrono::year(2026) / 1 / 1)));
  }
  Person person_with(const std::string& attribute, const std::string& value) {
    answers.emplace_back(Entries{entry_of_anna(attribute, value)});
    return people().find("anna").value();
  }

  Options options = with_preset({.base = "dc=test", .user_filter = "(a=1)", .group_filter = "(member={dn})"});
  std::deque<Result<Entries>> answers;
  std::vector<std::string> filters;
};

TEST_F(PeopleInADirectory, AreFoundByTheEscapedName) {
  EXPECT_TRUE(people().find(" a*) ").error().is<errors::LdapNoEntry>());
  EXPECT_THAT(filters, testing::ElementsAre(R"((&(a=1)(uid=a\2a\29)))"));
}

TEST_F(PeopleInADirectory, NeedExactlyOneEntry) {
  answers.emplace_back(Entries{entry_of_anna(), entry_of_anna()});
  EXPECT_TRUE(people().find("anna").error().is<errors::LdapSeveralEntries>());
}

TEST_F(PeopleInADirectory, AreInactiveIfDisabledOrExpiredButNotIfLocked) {
  EXPECT_TRUE(person_with("userAccountControl", "514").inactive);
  EXPECT_TRUE(person_with("accountExpires", "132000000000000000").inactive);
  EXPECT_TRUE(person_with("pwdAccountLockedTime", "000001010000Z").inactive);
  EXPECT_FALSE(person_with("userAccountControl", "66048").inactive);
  EXPECT_FALSE(person_with("accountExpires", "0").inactive);
  EXPECT_FALSE(person_with("accountExpires", "9223372036854775807").inactive);
  EXPECT_FALSE(person_with("pwdAccountLockedTime", "20251231000000Z").inactive);
}

TEST_F(PeopleInADirectory, AreMissingOnlyIfAllSearchesSucceed) {
  const std::vector<std::string> accounts(401, person_with("cn", "Anna").account);
  answers.emplace_back(Entries{entry_of_anna()});
  answers.emplace_back(fail(errors::LdapTooSlow{.server = "a"}));
  EXPECT_FALSE(people().find_accounts(accounts));
}

TEST_F(PeopleInADirectory, AreMissingOnlyIfTheDirectoryShowsOthers) {
  const std::vector<std::string> accounts{person_with("cn", "Anna").account};
  EXPECT_TRUE(people().find_accounts(accounts).error().is<errors::LdapShowsNoPeople>());
  answers.emplace_back(Entries());
  answers.emplace_back(Entries{Entry{.dn = "uid=bert,dc=test"}});
  EXPECT_TRUE(people().find_accounts(accounts).value().empty());
}

TEST_F(PeopleInADirectory, HaveNestedGroupsWithOneSearchForEachLevel) {
  answers.emplace_back(Entries{Entry{.dn = "cn=B"}, Entry{.dn = "cn=a"}});
  answers.emplace_back(Entries{Entry{.dn = "cn=c"}, Entry{.dn = "cn=a"}});
  EXPECT_THAT(people().groups_of({.account = "", .dn = "uid={dn}"}).value(),
              testing::ElementsAre("cn=a", "cn=b", "cn=c"));
  EXPECT_THAT(filters,
              testing::ElementsAre("(|(member=uid={dn}))", "(|(member=cn=B)(member=cn=a))", "(|(member=cn=c))"));
}

TEST_F(PeopleInADirectory, DoNotLoseTheirGroupsIfActiveDirectoryHidesThem) {
  options = with_preset({.active_directory = true, .base = "dc=test"});
  answers.emplace_back(Entries{Entry{.dn = "cn=anna,dc=test"}});
  EXPECT_TRUE(people().groups_of({.account = "", .dn = "cn=anna,dc=test"}).error().is<errors::LdapAttributeMissing>());
}

}  // namespace
}  // namespace cc::ldap
