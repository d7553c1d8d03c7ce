#include "server/ldap/people.h"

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
constexpr std::size_t kConditionsInASearch = 400;  // OpenLDAP sends at most 500 entries, Active Directory 1,000
constexpr int kGroupLevels = 8;

std::string equality(std::string_view attribute, std::string_view value) {
  return fmt::format("({}={})", attribute, escape(value));
}

// As few filters as possible, which together match what any of the conditions matches.
std::vector<std::string> any_of_conditions(const std::vector<std::string>& conditions) {
  std::vector<std::string> filters;
  for (std::size_t at = 0; at < conditions.size(); ++at) {
    if (at % kConditionsInASearch == 0) filters.emplace_back("(|");
    filters.back() += conditions[at];
  }
  for (std::string& filter : filters)
    filter += ')';
  return filters;
}

// One pass, because a value may contain a placeholder.
std::string fill_in(std::string_view filter, std::string_view dn, std::string_view name) {
  constexpr std::string_view kDn = "{dn}", kName = "{name}";
  std::string filled;
  while (!filter.empty()) {
    if (filter.starts_with(kDn)) {
      filled += escape(dn);
      filter.remove_prefix(kDn.size());
    } else if (filter.starts_with(kName)) {
      filled += escape(name);
      filter.remove_prefix(kName.size());
    } else {
      filled += filter.front();
      filter.remove_prefix(1);
    }
  }
  return filled;
}

bool is_disabled(const Entry& entry) {
  constexpr std::uint64_t kAccountDisabled = 2;
  constexpr std::string_view kLockedForGood = "000001010000Z";
  return (parse_uint(entry.first("userAccountControl"), "").value_or(0) & kAccountDisabled) != 0 ||
         entry.first("pwdAccountLockedTime") == kLockedForGood;
}

// accountExpires counts 100 ns since 1601. Zero and the largest value mean never.
bool is_expired(const Entry& entry, Wall now) {
  constexpr std::int64_t kMillisecondsUntil1970 = 11'644'473'600'000;
  const std::uint64_t expires = parse_uint(entry.first("accountExpires"), "").value_or(0);
  return expires != 0 &&
         static_cast<std::int64_t>(expires / 10'000) - kMillisecondsUntil1970 <= now.time_since_epoch().count();
}

}  // namespace

bool is_ldap_account(std::string_view account) {
  return account.starts_with(kAccountPrefix);
}

Query People::query_for_people(const std::string& condition) const {
  return {
      .base = options_.base,
      .filter = fmt::format("(&{}{})", options_.user_filter, condition),
      .attributes = {options_.id_attribute, options_.name_attribute, options_.display_name_attribute,
                     "userAccountControl", "accountExpires", "pwdLastSet", "pwdAccountLockedTime", "pwdChangedTime"}};
}

Result<Person> People::person_of(const Entry& entry) const {
  const std::string id = entry.first(options_.id_attribute);
  if (id.empty()) return fail(errors::LdapAttributeMissing{.dn = entry.dn, .attribute = options_.id_attribute});
  Person person{.account = std::string(kAccountPrefix) + to_base64url(id),
                .dn = entry.dn,
                .name = entry.first(options_.name_attribute),
                .display_name = entry.first(options_.display_name_attribute)};
  if (is_expired(entry, now_)) person.inactive = Error(errors::LdapAccountExpired{.dn = entry.dn});
  if (is_disabled(entry)) person.inactive = Error(errors::LdapAccountDisabled{.dn = entry.dn});
  if (entry.first("pwdAccountLockedTime").empty())
    person.password_stamp = entry.first("pwdLastSet") + entry.first("pwdChangedTime");
  return person;
}

Result<Person> People::find(std::string_view name) const {
  const std::string& attribute = options_.name_attribute;
  std::vector<Entry> entries;
  if (!trim(name).empty()) {
    TRY(entries, search_(query_for_people(equality(attribute, trim(name)))));
  }
  if (entries.empty())
    return fail(errors::LdapNoEntry{.base = options_.base, .attribute = attribute, .filter = options_.user_filter});
  if (entries.size() > 1) return fail(errors::LdapSeveralEntries{.count = entries.size(), .attribute = attribute});
  TRY(Person person, person_of(entries.front()));
  if (person.name.empty()) return fail(errors::LdapAttributeMissing{.dn = person.dn, .attribute = attribute});
  return person;
}

Result<std::map<std::string, Person>> People::find_accounts(const std::vector<std::string>& accounts) const {
  std::vector<std::string> conditions;
  for (const std::string& account : accounts) {
    if (const auto id = from_base64url(std::string_view(account).substr(kAccountPrefix.size())))
      conditions.push_back(equality(options_.id_attribute, *id));
  }
  std::map<std::string, Person> found;
  for (const std::string& filter : any_of_conditions(conditions)) {
    TRY(const std::vector<Entry> entries, search_(query_for_people(filter)));
    for (const Entry& entry : entries) {
      TRY(const Person person, person_of(entry));
      found.emplace(person.account, person);
    }
  }
  if (!found.empty()) return found;
  // A service account that has lost its permissions gets an empty result, and no error.
  Query anybody = query_for_people(fmt::format("({}=*)", options_.id_attribute));
  anybody.any_one = true;
  TRY(const std::vector<Entry> others, search_(anybody));
  if (others.empty()) return fail(errors::LdapShowsNoPeople{.base = options_.base});
  return found;
}

Result<std::vector<Entry>> People::find_groups(const std::vector<std::string>& conditions) const {
  std::vector<Entry> groups;
  for (const std::string& filter : any_of_conditions(conditions)) {
    TRY(const std::vector<Entry> entries, search_(Query{.base = options_.group_base, .filter = filter}));
    groups.insert(groups.end(), entries.begin(), entries.end());
  }
  return groups;
}

// Unlike memberOf, tokenGroups has nested groups and the primary group. So it is never empty.
Result<std::vector<Entry>> People::token_groups(const Person& person) const {
  const std::string attribute = "tokenGroups";
  const Query query{.base = person.dn, .filter = "(objectClass=*)", .attributes = {attribute}, .only_base = true};
  TRY(const std::vector<Entry> entries, search_(query));
  if (entries.empty() || entries.front().first(attribute).empty())
    return fail(errors::LdapAttributeMissing{.dn = person.dn, .attribute = attribute});
  std::vector<std::string> conditions;
  for (const std::string& sid : entries.front().values.at(attribute))
    conditions.push_back(equality("objectSid", sid));
  return find_groups(conditions);
}

// One search for each level, and not for each group.
Result<std::vector<Entry>> People::nested_groups(const Person& person) const {
  std::vector<Entry> groups;
  std::set<std::string> seen;
  std::vector<std::string> conditions{fill_in(options_.group_filter, person.dn, person.name)};
  for (int level = 0; level < kGroupLevels && !conditions.empty(); ++level) {
    TRY(const std::vector<Entry> entries, find_groups(conditions));
    conditions.clear();
    for (const Entry& entry : entries) {
      if (!seen.insert(entry.dn).second) continue;
      groups.push_back(entry);
      conditions.push_back(fill_in(options_.group_filter, entry.dn, entry.dn));  // a group has no login name
    }
  }
  return groups;
}

Result<std::vector<std::string>> People::groups_of(const Person& person) const {
  TRY(const std::vector<Entry> entries, options_.group_filter.empty() ? token_groups(person) : nested_groups(person));
  std::set<std::string> groups;
  for (const Entry& entry : entries) {
    if (const auto dn = normal_dn(entry.dn)) groups.insert(*dn);
  }
  return std::vector<std::string>(groups.begin(), groups.end());
}

}  // namespace cc::ldap
