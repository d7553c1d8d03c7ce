// Finds people and their groups. An error with the code unauthenticated is about the person; any other says nothing
// about anybody.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "server/ldap/options.h"
#include "server/ldap/search.h"

namespace cc::ldap {

struct Person {
  std::string account;  // for User::account; it stays when the entry is renamed or moved
  std::string dn{}, name{}, display_name{};
  // Why the account is disabled or expired. A lock after wrong passwords is neither, because anybody can cause it.
  std::optional<Error> inactive{};
  // Changes with the password. Empty if the directory does not tell, or if it would also refuse the right one.
  std::string password_stamp{};
};

// Whether a User::account is one of a directory.
bool is_ldap_account(std::string_view account);

class People {
 public:
  // requires: `options` are from with_preset(), and outlive this object
  People(const Options& options, Search search, Wall now) : options_(options), search_(std::move(search)), now_(now) {}

  // The only person with this login name.
  Result<Person> find(std::string_view name) const;
  // Those that exist and match the user filter, by account. Fails if the directory shows no person at all.
  // requires: is_ldap_account() of each
  Result<std::map<std::string, Person>> find_accounts(const std::vector<std::string>& accounts) const;
  // The normal_dn() of each, sorted; also the groups of these groups.
  Result<std::vector<std::string>> groups_of(const Person& person) const;

 private:
  Query query_for_people(const std::string& condition) const;
  Result<Person> person_of(const Entry& entry) const;
  Result<std::vector<Entry>> find_groups(const std::vector<std::string>& conditions) const;
  Result<std::vector<Entry>> token_groups(const Person& person) const;
  Result<std::vector<Entry>> nested_groups(const Person& person) const;

  const Options& options_;
  Search search_;
  Wall now_;
};

}  // namespace cc::ldap
