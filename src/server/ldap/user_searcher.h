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

struct UserEntry {
  std::string account_id;  // for User::account_id; it stays when the entry is renamed or moved
  std::string dn{}, name{}, display_name{};
  // Why the account is disabled or expired. A lock after wrong passwords is neither, because anybody can cause it.
  std::optional<Error> inactive_reason{};
  // Changes with the password. Empty if the directory does not tell, or if it would also refuse the right one.
  std::string password_version{};
};

// Whether a User::account_id is one of a directory.
bool is_ldap_account(std::string_view account_id);

class UserSearcher {
 public:
  // requires: `options` are from apply_defaults(), and outlive this object
  UserSearcher(const Options& options, SearchFunction search, Timestamp now)
      : options_(options), search_(std::move(search)), now_(now) {}

  // The only person with this login name.
  Result<UserEntry> find_by_name(std::string_view name) const;
  // Those that exist and match the user filter, by account. Fails if the directory shows no person at all.
  // requires: is_ldap_account() of each
  Result<std::map<std::string, UserEntry>> find_by_account_ids(const std::vector<std::string>& account_ids) const;
  // The normalize_dn() of each, sorted; also the groups of these groups.
  Result<std::vector<std::string>> list_groups(const UserEntry& user) const;

 private:
  SearchRequest make_user_query(const std::string& condition) const;
  Result<UserEntry> parse_user(const Entry& entry) const;
  Result<std::vector<Entry>> find_groups(const std::vector<std::string>& conditions) const;
  Result<std::vector<Entry>> find_token_groups(const UserEntry& user) const;
  Result<std::vector<Entry>> find_nested_groups(const UserEntry& user) const;

  const Options& options_;
  SearchFunction search_;
  Timestamp now_;
};

}  // namespace cc::ldap
