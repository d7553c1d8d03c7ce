#include "documents/merge/declaration.h"

#include <algorithm>
#include <cctype>
#include <ranges>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/replace_all.h"
#include "documents/keys/nested_keys.h"
#include "documents/keys/stages.h"
#include "documents/merge/errors.h"
#include "documents/merge/source_selection.h"

namespace cc {
namespace {

bool is_declared_profile(std::string_view name) {
  return !name.empty() && std::ranges::all_of(name, [](unsigned char c) {
    return std::isalnum(c) != 0 || c >= 0x80 || c == '.' || c == '_' || c == '-';
  });
}

bool is_declared_pattern(std::string_view pattern) {
  const std::string rest = replace_all(pattern, MergeDeclaration::kProfilePlaceholder, "x");
  return !rest.empty() && rest.find_first_of("{},") == std::string::npos && !rest.starts_with('/');
}

}  // namespace

const std::vector<std::string>* MergeDeclaration::find_profiles(std::string_view environment) const {
  std::vector<std::string_view> names = list_stage_spellings(environment);
  names.insert(names.begin(), environment);
  for (const std::string_view name : names)
    if (const auto found = profiles.find(name); found != profiles.end()) return &found->second;
  return nullptr;
}

std::expected<MergeDeclaration, LocalizedMessage> parse_merge_declaration(const FlatDocuments& documents) {
  constexpr std::size_t kMaxPatterns = 1000, kMaxWildcards = 20, kMaxProfiles = 20;
  constexpr std::string_view kProfilesPrefix = "profiles.";
  if (documents.size() != 1 || documents.front().keys.empty()) return std::unexpected(errors::DeclarationIsEmpty{});
  MergeDeclaration declaration;
  std::size_t wildcard_count = 0, profile_count = 0;
  for (const auto& [key, value, type] : documents.front().keys) {
    const std::string_view list = merged_unit(key);
    const bool is_item = list == key || key.find(']') == key.size() - 1;
    if (list == "merge") {
      if (type == FlatValueType::empty_list || type == FlatValueType::null)
        return std::unexpected(is_item && list == key ? LocalizedMessage(errors::DeclarationIsEmpty{})
                                                      : errors::DeclarationHasUnknownKey{.key = key});
      if (!is_item || !is_declared_pattern(value)) {
        return std::unexpected(
            errors::DeclarationHasBadPattern{.pattern = value, .placeholder = MergeDeclaration::kProfilePlaceholder});
      }
      declaration.patterns.push_back(value);
      wildcard_count += value.contains('*') ? 1 : 0;
    } else if (list.starts_with(kProfilesPrefix) && is_item) {
      std::vector<std::string>& profiles = declaration.profiles[std::string(list.substr(kProfilesPrefix.size()))];
      if (type == FlatValueType::empty_list) continue;
      if (!is_declared_profile(value)) return std::unexpected(errors::DeclarationHasBadProfile{.name = value});
      profiles.push_back(value);
      profile_count = std::max(profile_count, profiles.size());
    } else {
      return std::unexpected(errors::DeclarationHasUnknownKey{.key = key});
    }
  }
  if (declaration.patterns.size() > kMaxPatterns || wildcard_count > kMaxWildcards || profile_count > kMaxProfiles) {
    return std::unexpected(
        errors::DeclarationIsTooLong{.patterns = kMaxPatterns, .wildcards = kMaxWildcards, .profiles = kMaxProfiles});
  }
  return declaration;
}

std::string format_merge_declaration(const MergeDeclaration& declaration) {
  std::string text = "merge:\n";
  for (const std::string& pattern : declaration.patterns)
    text += "  - " + format_yaml_string(pattern) + "\n";
  return text;
}

std::string format_merge_declaration_inline(const MergeDeclaration& declaration) {
  return fmt::format("merge: [{}]", fmt::join(declaration.patterns | std::views::transform(format_yaml_string), ", "));
}

}  // namespace cc
