#include "server/identity/workload_rules.h"

#include <algorithm>
#include <array>
#include <optional>
#include <string_view>
#include <tuple>
#include <unordered_map>
#include <utility>

#include <fmt/format.h>

#include "base/text/text.h"
#include "server/identity/errors.h"

namespace cc::identity {
namespace {

constexpr std::string_view kSubtreeWildcard = "/*";
constexpr std::size_t kMaxRuleValues = 100, kMaxRuleTextBytes = 512;

// The claims that a stranger cannot choose, the most specific first.
constexpr std::array<std::string_view, 10> kOwnerClaims{"sub",
                                                        "kubernetes.io/namespace",
                                                        "repository_id",
                                                        "repository",
                                                        "repository_owner_id",
                                                        "repository_owner",
                                                        "project_id",
                                                        "project_path",
                                                        "namespace_id",
                                                        "namespace_path"};

std::vector<std::string_view> list_owner_claims(std::string_view issuer_claim) {
  std::vector<std::string_view> claims(kOwnerClaims.begin(), kOwnerClaims.end());
  if (!issuer_claim.empty()) claims.push_back(issuer_claim);
  return claims;
}

std::string make_owner_key(std::string_view issuer, std::string_view claim, std::string_view value) {
  return fmt::format("{}\n{}\n{}", issuer, claim, value);
}

bool is_valid_rule_text(std::string_view text) {
  return !text.empty() && text.size() <= kMaxRuleTextBytes && escape_unprintable(text) == text;
}

// Whether the value cannot match the names of other owners.
bool is_owner_pattern(std::string_view value) {
  if (!value.ends_with(kSubtreeWildcard)) return !value.contains('*');
  value.remove_suffix(kSubtreeWildcard.size());
  return !value.empty() && !value.contains('*') && !value.ends_with('/') && !value.ends_with(':');
}

bool has_owner_patterns(const WorkloadIdentityRule& rule, std::string_view claim) {
  const auto it = rule.claims.find(std::string(claim));
  return it != rule.claims.end() && std::ranges::all_of(it->second, is_owner_pattern);
}

bool matches_pattern(std::string_view pattern, std::string_view value) {
  const std::size_t star = pattern.find('*');
  if (star == std::string_view::npos) return value == pattern;
  return value.starts_with(pattern.substr(0, star)) && value.substr(star).ends_with(pattern.substr(star + 1));
}

// Null if the rule matches.
const std::string* first_mismatch(const WorkloadIdentityRule& rule, const WorkloadClaims& claims) {
  for (const auto& [name, patterns] : rule.claims) {
    const auto matches = [&](const auto& claim) {
      return std::ranges::any_of(patterns,
                                 [&](const std::string& pattern) { return matches_pattern(pattern, claim.second); });
    };
    const auto [first, last] = claims.equal_range(name);
    if (std::none_of(first, last, matches)) return &name;
  }
  return nullptr;
}

LocalizedMessage explain_mismatch(const std::string& claim, const WorkloadClaims& claims) {
  const auto it = claims.find(claim);
  if (it == claims.end()) return errors::IdTokenMissingClaim{.claim = claim};
  return errors::WorkloadClaimDiffers{.claim = claim, .value = it->second};
}

}  // namespace

Result<> validate_workload_rule(const WorkloadIdentityRule& rule, std::string_view owner_claim) {
  std::size_t count = 0;
  for (const auto& [name, values] : rule.claims) {
    if (!is_valid_rule_text(name) || name.contains('*') || values.empty() ||
        !std::ranges::all_of(values, is_valid_rule_text))
      return fail(errors::WorkloadRuleClaimInvalid{.claim = name, .limit = kMaxRuleTextBytes});
    for (const std::string& value : values) {
      if (std::ranges::count(value, '*') > 1) return fail(errors::WorkloadRulePatternInvalid{.value = value});
    }
    count += values.size();
  }
  if (count > kMaxRuleValues) return fail(errors::WorkloadRuleTooLarge{.limit = kMaxRuleValues});
  const std::vector<std::string_view> owners = list_owner_claims(owner_claim);
  if (std::ranges::any_of(owners, [&](std::string_view claim) { return has_owner_patterns(rule, claim); })) return {};
  for (const std::string_view claim : owners) {
    if (const auto it = rule.claims.find(std::string(claim)); it != rule.claims.end())
      return fail(errors::WorkloadRulePatternInvalid{.value = *std::ranges::find_if_not(it->second, is_owner_pattern)});
  }
  return fail(errors::WorkloadRuleWithoutOwner{.claims = owners});
}

struct WorkloadRules::ParsedRule {
  std::string key_id, stored;
  WorkloadIdentityRule rule;
  std::vector<std::pair<std::size_t, std::string>> owners{};  // each make_owner_key(), after its hash
};

std::shared_ptr<const WorkloadRules::ParsedRule> WorkloadRules::parse_rule(const AccessKey& key) {
  auto stored = decode_workload_rule(key.secret_hash);
  if (!stored) return nullptr;
  ParsedRule parsed{.key_id = key.id, .stored = key.secret_hash, .rule = *std::move(stored)};
  const WorkloadIdentityRule& rule = parsed.rule;
  const auto* const known =
      std::ranges::find_if(kOwnerClaims, [&](std::string_view claim) { return has_owner_patterns(rule, claim); });
  for (const auto& [claim, values] : rule.claims) {
    // Without a well-known one, any claim may be the one that the settings name for the issuer.
    if (known == kOwnerClaims.end() ? !has_owner_patterns(rule, claim) : claim != *known) continue;
    for (const std::string& value : values) {
      std::string owner = make_owner_key(rule.issuer, claim, value);
      const std::size_t hash = std::hash<std::string>{}(owner);
      parsed.owners.emplace_back(hash, std::move(owner));
    }
  }
  return std::make_shared<const ParsedRule>(std::move(parsed));
}

WorkloadRules::WorkloadRules(std::span<const AccessKey* const> keys, const WorkloadRules* previous) {
  std::unordered_map<std::string_view, std::shared_ptr<const ParsedRule>> known;  // by key
  if (previous != nullptr) {
    for (const Entry& entry : previous->entries_)
      known.emplace(entry.parsed->key_id, entry.parsed);
  }
  for (std::size_t i = 0; i < keys.size(); ++i) {
    const auto old = known.find(keys[i]->id);
    auto parsed =
        old != known.end() && old->second->stored == keys[i]->secret_hash ? old->second : parse_rule(*keys[i]);
    if (parsed) entries_.push_back({.parsed = std::move(parsed), .key_index = i});
  }
  // The first key that allows a change becomes its actor. This order keeps a user with the `keys` role from becoming
  // the author of other people's changes.
  std::ranges::sort(entries_, {}, [&](const Entry& entry) {
    return std::tuple(keys[entry.key_index]->delegated, keys[entry.key_index]->created_at, entry.key_index);
  });
  for (std::size_t i = 0; i < entries_.size(); ++i) {
    for (const auto& [hash, owner] : entries_[i].parsed->owners)
      owner_index_.push_back({.hash = hash, .owner = owner, .entry_index = i});
  }
  std::ranges::sort(owner_index_, {}, &OwnerIndexEntry::hash);
}

std::vector<std::size_t> WorkloadRules::find_candidates(const WorkloadIdentity& workload) const {
  std::vector<std::size_t> found;
  const auto add = [&](std::string_view claim, std::string_view pattern) {
    const std::string owner = make_owner_key(workload.issuer, claim, pattern);
    for (const OwnerIndexEntry& candidate :
         std::ranges::equal_range(owner_index_, std::hash<std::string>{}(owner), {}, &OwnerIndexEntry::hash)) {
      if (candidate.owner == owner) found.push_back(candidate.entry_index);
    }
  };
  for (const std::string_view claim : list_owner_claims(workload.owner_claim)) {
    const auto [first, last] = workload.claims.equal_range(claim);
    for (auto it = first; it != last; ++it) {
      const std::string& value = it->second;
      add(claim, value);
      for (std::size_t slash = value.find('/'); slash < kMaxRuleTextBytes; slash = value.find('/', slash + 1))
        add(claim, value.substr(0, slash).append(kSubtreeWildcard));
    }
  }
  std::ranges::sort(found);
  found.erase(std::ranges::unique(found).begin(), found.end());
  return found;
}

Result<std::vector<std::size_t>> WorkloadRules::find_matching_access_keys(
    const WorkloadIdentity& workload, const std::function<bool(std::size_t)>& is_key_usable) const {
  std::vector<std::size_t> keys;
  const std::string* mismatched_claim = nullptr;
  bool matches_unusable = false;
  for (const std::size_t index : find_candidates(workload)) {
    const Entry& entry = entries_[index];
    const std::string* const mismatch = first_mismatch(entry.parsed->rule, workload.claims);
    if (!is_key_usable(entry.key_index)) {
      matches_unusable = matches_unusable || mismatch == nullptr;
    } else if (mismatch == nullptr) {
      keys.push_back(entry.key_index);
    } else {
      mismatched_claim = mismatch;  // of the latest key, which is probably the one that is being tried
    }
  }
  if (!keys.empty()) return keys;
  LocalizedMessage reason = errors::WorkloadWithoutRule{};
  if (matches_unusable) {
    reason = errors::WorkloadKeyUnusable{};
  } else if (mismatched_claim != nullptr) {
    reason = explain_mismatch(*mismatched_claim, workload.claims);
  }
  return fail(errors::WorkloadWithoutKey{.workload = workload.description, .why = reason});
}

}  // namespace cc::identity
