// Looks up users and their groups. Only an unauthenticated error is a verdict on the user. Any other error means that
// the lookup failed.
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
  std::string account_id;  // stored with the user; stable when the entry is renamed or moved
  std::string dn{}, name{}, display_name{};
  // Set if the account is disabled or expired. A lockout after failed logins does not count, because anyone can cause
  // one.
  std::optional<Error> inactive_reason{};
  // Changes whenever the password does. Empty if the directory does not report it, or if the account is locked, so that
  // even the correct password would be rejected.
  std::string password_version{};
};

// Returns true if a user's account ID came from LDAP.
bool is_ldap_account(std::string_view account_id);

class UserSearcher {
 public:
  // `options` must come from apply_defaults() and outlive this object.
  UserSearcher(const Options& options, SearchFunction search, Timestamp now)
      : options_(options), search_(std::move(search)), now_(now) {}

  // Returns the user with this login name. Fails unless there is exactly one.
  Result<UserEntry> find_by_name(std::string_view name) const;
  // Returns the accounts that exist and match the user filter, keyed by ID. Each ID must satisfy is_ldap_account().
  // Fails if the directory shows no users at all, which is how it looks to a service account that lost its permissions.
  Result<std::map<std::string, UserEntry>> find_by_account_ids(const std::vector<std::string>& account_ids) const;
  // Returns the sorted, normalized DNs of the user's groups, including indirect memberships.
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
