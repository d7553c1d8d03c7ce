#include "server/ldap/user_searcher.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <set>

#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "server/ldap/errors.h"
#include "server/ldap/syntax.h"

namespace cc::ldap {
namespace {

constexpr std::string_view kAccountPrefix = "ldap:";
constexpr std::size_t kMaxConditionsPerSearch = 400;  // OpenLDAP sends at most 500 entries, Active Directory 1,000
constexpr int kMaxGroupDepth = 8;

std::string equality_filter(std::string_view attribute, std::string_view value) {
  return fmt::format("({}={})", attribute, escape_filter_value(value));
}

// As few filters as possible, which together match what any of the conditions matches.
std::vector<std::string> build_or_filters(const std::vector<std::string>& conditions) {
  std::vector<std::string> filters;
  for (std::size_t i = 0; i < conditions.size(); ++i) {
    if (i % kMaxConditionsPerSearch == 0) filters.emplace_back("(|");
    filters.back() += conditions[i];
  }
  for (std::string& filter : filters)
    filter += ')';
  return filters;
}

// One pass, because a value may contain a placeholder.
std::string expand_filter(std::string_view filter, std::string_view dn, std::string_view name) {
  constexpr std::string_view kDn = "{dn}", kName = "{name}";
  std::string expanded;
  while (!filter.empty()) {
    if (filter.starts_with(kDn)) {
      expanded += escape_filter_value(dn);
      filter.remove_prefix(kDn.size());
    } else if (filter.starts_with(kName)) {
      expanded += escape_filter_value(name);
      filter.remove_prefix(kName.size());
    } else {
      expanded += filter.front();
      filter.remove_prefix(1);
    }
  }
  return expanded;
}

bool is_disabled(const Entry& entry) {
  constexpr std::uint64_t kAccountDisabled = 2;
  constexpr std::string_view kPermanentlyLocked = "000001010000Z";
  return (parse_uint(entry.first_value("userAccountControl"), "").value_or(0) & kAccountDisabled) != 0 ||
         entry.first_value("pwdAccountLockedTime") == kPermanentlyLocked;
}

// accountExpires counts 100 ns since 1601. Zero and the largest value mean never.
bool is_expired(const Entry& entry, Timestamp now) {
  constexpr std::int64_t kMillisecondsUntil1970 = 11'644'473'600'000;
  const std::uint64_t expires = parse_uint(entry.first_value("accountExpires"), "").value_or(0);
  return expires != 0 &&
         static_cast<std::int64_t>(expires / 10'000) - kMillisecondsUntil1970 <= now.time_since_epoch().count();
}

}  // namespace

bool is_ldap_account(std::string_view account_id) {
  return account_id.starts_with(kAccountPrefix);
}

SearchRequest UserSearcher::make_user_query(const std::string& condition) const {
  return {
      .base_dn = options_.base_dn,
      .filter = fmt::format("(&{}{})", options_.user_filter, condition),
      .attributes = {options_.id_attribute, options_.name_attribute, options_.display_name_attribute,
                     "userAccountControl", "accountExpires", "pwdLastSet", "pwdAccountLockedTime", "pwdChangedTime"}};
}

Result<UserEntry> UserSearcher::parse_user(const Entry& entry) const {
  const std::string id = entry.first_value(options_.id_attribute);
  if (id.empty()) return fail(errors::LdapAttributeMissing{.dn = entry.dn, .attribute = options_.id_attribute});
  UserEntry user{.account_id = std::string(kAccountPrefix) + to_base64url(id),
                 .dn = entry.dn,
                 .name = entry.first_value(options_.name_attribute),
                 .display_name = entry.first_value(options_.display_name_attribute)};
  if (is_expired(entry, now_)) user.inactive_reason = Error(errors::LdapAccountExpired{.dn = entry.dn});
  if (is_disabled(entry)) user.inactive_reason = Error(errors::LdapAccountDisabled{.dn = entry.dn});
  if (entry.first_value("pwdAccountLockedTime").empty())
    user.password_version = entry.first_value("pwdLastSet") + entry.first_value("pwdChangedTime");
  return user;
}

Result<UserEntry> UserSearcher::find_by_name(std::string_view name) const {
  const std::string& attribute = options_.name_attribute;
  std::vector<Entry> entries;
  if (!trim(name).empty()) {
    TRY(entries, search_(make_user_query(equality_filter(attribute, trim(name)))));
  }
  if (entries.empty())
    return fail(errors::LdapNoEntry{.base = options_.base_dn, .attribute = attribute, .filter = options_.user_filter});
  if (entries.size() > 1) return fail(errors::LdapSeveralEntries{.count = entries.size(), .attribute = attribute});
  TRY(UserEntry user, parse_user(entries.front()));
  if (user.name.empty()) return fail(errors::LdapAttributeMissing{.dn = user.dn, .attribute = attribute});
  return user;
}

Result<std::map<std::string, UserEntry>> UserSearcher::find_by_account_ids(
    const std::vector<std::string>& account_ids) const {
  std::vector<std::string> conditions;
  for (const std::string& account : account_ids) {
    if (const auto id = from_base64url(std::string_view(account).substr(kAccountPrefix.size())))
      conditions.push_back(equality_filter(options_.id_attribute, *id));
  }
  std::map<std::string, UserEntry> found;
  for (const std::string& filter : build_or_filters(conditions)) {
    TRY(const std::vector<Entry> entries, search_(make_user_query(filter)));
    for (const Entry& entry : entries) {
      TRY(const UserEntry user, parse_user(entry));
      found.emplace(user.account_id, user);
    }
  }
  if (!found.empty()) return found;
  // A service account that has lost its permissions gets an empty result, and no error.
  SearchRequest any_user = make_user_query(fmt::format("({}=*)", options_.id_attribute));
  any_user.first_match_only = true;
  TRY(const std::vector<Entry> others, search_(any_user));
  if (others.empty()) return fail(errors::LdapShowsNoPeople{.base = options_.base_dn});
  return found;
}

Result<std::vector<Entry>> UserSearcher::find_groups(const std::vector<std::string>& conditions) const {
  std::vector<Entry> groups;
  for (const std::string& filter : build_or_filters(conditions)) {
    TRY(const std::vector<Entry> entries, search_(SearchRequest{.base_dn = options_.group_base, .filter = filter}));
    groups.insert(groups.end(), entries.begin(), entries.end());
  }
  return groups;
}

// Unlike memberOf, tokenGroups has nested groups and the primary group. So it is never empty.
Result<std::vector<Entry>> UserSearcher::find_token_groups(const UserEntry& user) const {
  const std::string attribute = "tokenGroups";
  const SearchRequest query{
      .base_dn = user.dn, .filter = "(objectClass=*)", .attributes = {attribute}, .base_scope_only = true};
  TRY(const std::vector<Entry> entries, search_(query));
  if (entries.empty() || entries.front().first_value(attribute).empty())
    return fail(errors::LdapAttributeMissing{.dn = user.dn, .attribute = attribute});
  std::vector<std::string> conditions;
  for (const std::string& sid : entries.front().attributes.at(attribute))
    conditions.push_back(equality_filter("objectSid", sid));
  return find_groups(conditions);
}

// One search for each level, and not for each group.
Result<std::vector<Entry>> UserSearcher::find_nested_groups(const UserEntry& user) const {
  std::vector<Entry> groups;
  std::set<std::string> seen;
  std::vector<std::string> conditions{expand_filter(options_.group_filter, user.dn, user.name)};
  for (int level = 0; level < kMaxGroupDepth && !conditions.empty(); ++level) {
    TRY(const std::vector<Entry> entries, find_groups(conditions));
    conditions.clear();
    for (const Entry& entry : entries) {
      if (!seen.insert(entry.dn).second) continue;
      groups.push_back(entry);
      conditions.push_back(expand_filter(options_.group_filter, entry.dn, entry.dn));  // a group has no login name
    }
  }
  return groups;
}

Result<std::vector<std::string>> UserSearcher::list_groups(const UserEntry& user) const {
  TRY(const std::vector<Entry> entries,
      options_.group_filter.empty() ? find_token_groups(user) : find_nested_groups(user));
  std::set<std::string> groups;
  for (const Entry& entry : entries) {
    if (const auto dn = normalize_dn(entry.dn)) groups.insert(*dn);
  }
  return std::vector<std::string>(groups.begin(), groups.end());
}

}  // namespace cc::ldap
