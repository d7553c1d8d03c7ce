#include "server/identity/workload_rules.h"

#include <algorithm>
#include <array>
#include <optional>
#include <string_view>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include "base/text/text.h"
#include "server/identity/errors.h"

namespace cc::identity {
namespace {

constexpr std::string_view kAllBelow = "/*";
constexpr std::size_t kMaxRuleValues = 100, kLongestRuleText = 512;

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

// Empty if there is none.
std::string owner_claim_of(const WorkloadRule& rule) {
  const auto* const found = std::ranges::find_if(
      kOwnerClaims, [&](std::string_view name) { return rule.claims.contains(std::string(name)); });
  return found == kOwnerClaims.end() ? std::string() : std::string(*found);
}

std::string owner_entry(std::string_view issuer, std::string_view claim, std::string_view value) {
  return fmt::format("{}\n{}\n{}", issuer, claim, value);
}

bool is_rule_text(std::string_view text) {
  return !text.empty() && text.size() <= kLongestRuleText && printable(text) == text;
}

bool is_valid_pattern(std::string_view value) {
  if (!value.ends_with(kAllBelow)) return !value.contains('*');
  value.remove_suffix(kAllBelow.size());
  return !value.empty() && !value.contains('*') && !value.ends_with('/') && !value.ends_with(':');
}

bool matches_pattern(std::string_view pattern, std::string_view value) {
  return pattern.ends_with(kAllBelow) ? value.starts_with(pattern.substr(0, pattern.size() - 1)) : value == pattern;
}

// Null if the rule matches.
const std::string* first_mismatch(const WorkloadRule& rule, const WorkloadClaims& claims) {
  for (const auto& [name, patterns] : rule.claims) {
    const auto is_wanted = [&](const auto& claim) {
      return std::ranges::any_of(patterns,
                                 [&](const std::string& each) { return matches_pattern(each, claim.second); });
    };
    const auto [first, last] = claims.equal_range(name);
    if (std::none_of(first, last, is_wanted)) return &name;
  }
  return nullptr;
}

Phrase explain_mismatch(const std::string& claim, const WorkloadClaims& claims) {
  const auto given = claims.find(claim);
  if (given == claims.end()) return errors::IdTokenLacksClaim{.claim = claim};
  return errors::WorkloadClaimDiffers{.claim = claim, .value = given->second};
}

}  // namespace

Result<> check_workload_rule(const WorkloadRule& rule) {
  std::size_t count = 0;
  for (const auto& [name, values] : rule.claims) {
    if (!is_rule_text(name) || name.contains('*') || values.empty() || !std::ranges::all_of(values, is_rule_text))
      return fail(errors::WorkloadRuleClaimInvalid{.claim = name, .limit = kLongestRuleText});
    if (const auto wrong = std::ranges::find_if_not(values, is_valid_pattern); wrong != values.end())
      return fail(errors::WorkloadRulePatternInvalid{.value = *wrong});
    count += values.size();
  }
  if (count > kMaxRuleValues) return fail(errors::WorkloadRuleTooLarge{.limit = kMaxRuleValues});
  if (owner_claim_of(rule).empty()) return fail(errors::WorkloadRuleWithoutOwner{.claims = kOwnerClaims});
  return {};
}

WorkloadRules::WorkloadRules(std::span<const AccessKey> keys) {
  for (std::size_t i = 0; i < keys.size(); ++i) {
    auto rule = stored_workload_rule(keys[i].secret_hash);
    if (rule && !owner_claim_of(*rule).empty()) entries_.push_back({.rule = *std::move(rule), .key = i});
  }
  // The first match is used. So a user with the role keys cannot take workloads from a rule of an administrator.
  std::ranges::sort(entries_, {}, [&](const Entry& entry) {
    return std::tuple(keys[entry.key].delegated, keys[entry.key].created, entry.key);
  });
  for (std::size_t i = 0; i < entries_.size(); ++i) {
    const WorkloadRule& rule = entries_[i].rule;
    const std::string claim = owner_claim_of(rule);
    for (const std::string& value : rule.claims.at(claim))
      by_owner_.emplace(owner_entry(rule.issuer, claim, value), i);
  }
}

std::vector<std::size_t> WorkloadRules::entries_of_owner(const Workload& workload) const {
  std::vector<std::size_t> found;
  const auto add = [&](std::string_view claim, std::string_view pattern) {
    const auto [first, last] = by_owner_.equal_range(owner_entry(workload.issuer, claim, pattern));
    for (auto at = first; at != last; ++at)
      found.push_back(at->second);
  };
  for (const std::string_view claim : kOwnerClaims) {
    const auto [first, last] = workload.claims.equal_range(claim);
    for (auto at = first; at != last; ++at) {
      const std::string& value = at->second;
      add(claim, value);
      for (std::size_t slash = value.find('/'); slash < kLongestRuleText; slash = value.find('/', slash + 1))
        add(claim, value.substr(0, slash).append(kAllBelow));
    }
  }
  std::ranges::sort(found);
  return found;
}

Result<std::size_t> WorkloadRules::find_key(const Workload& workload,
                                            const std::function<bool(std::size_t)>& is_usable) const {
  const std::string* differs = nullptr;
  bool matches_unusable = false;
  for (const std::size_t index : entries_of_owner(workload)) {
    const Entry& entry = entries_[index];
    const std::string* const mismatch = first_mismatch(entry.rule, workload.claims);
    if (!is_usable(entry.key)) {
      matches_unusable = matches_unusable || mismatch == nullptr;
    } else if (mismatch == nullptr) {
      return entry.key;
    } else {
      differs = mismatch;  // of the newest key, which is probably the one that is being tried
    }
  }
  Phrase why = errors::WorkloadWithoutRule{};
  if (matches_unusable) {
    why = errors::WorkloadKeyUnusable{};
  } else if (differs != nullptr) {
    why = explain_mismatch(*differs, workload.claims);
  }
  return fail(errors::WorkloadWithoutKey{.workload = workload.description, .why = why});
}

}  // namespace cc::identity
