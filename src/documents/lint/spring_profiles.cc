// Keys about profiles with which Spring Boot does not start.
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "base/text/text.h"
#include "documents/keys/flat_keys.h"
#include "documents/lint/format_rules.h"

namespace cc::lint {
namespace {

const Rule kOldProfileKey{"spring-old-profile-key",
                          errors::LintOldProfileKey{},
                          errors::FixNewProfileKey{},
                          {{"spring-boot", kRejectedByParser, {3, 0}}}};
const Rule kProfileExpression{
    "spring-profile-expression", errors::LintProfileExpression{}, errors::FixProfileExpression{}, {{"spring-boot"}}};
const Rule kProfileInclude{
    "spring-profile-include", errors::LintProfileInclude{}, errors::FixProfileGroup{}, {{"spring-boot"}}};

struct ProfileKey {
  std::size_t offset = 0;
  const DocumentNode* value = nullptr;
};

// The key with this path whose value is not a map. Its parts may be nested, or joined by dots.
std::optional<ProfileKey> find_profile_key(const DocumentNode& map, std::string_view path) {
  if (map.kind != NodeKind::map) return std::nullopt;
  for (const auto& [key, value] : map.children) {
    // In properties, the items of a list are keys.
    const bool is_item = key->text.starts_with(path) && key->text.substr(path.size()) == "[0]";
    if ((key->text == path || is_item) && value->kind != NodeKind::map) return ProfileKey{key->offset, value};
    if (!path.starts_with(key->text) || !path.substr(key->text.size()).starts_with('.')) continue;
    if (auto found = find_profile_key(*value, path.substr(key->text.size() + 1))) return found;
  }
  return std::nullopt;
}

bool are_profile_expressions(const DocumentNode& value) {
  FlatDocument document;
  const auto add = [&document](std::string_view list) {
    if (trim(list).empty()) return;
    for (const std::string_view expression : split(list, ','))
      document.profile_expressions.emplace_back(expression);
  };
  add(value.text);
  for (const auto& item : value.children)
    add(item.value->text);
  return check_profile_expressions(document).has_value();
}

}  // namespace

void lint_spring_profiles(const Document& parsed, ProblemCollector& problems) {
  if (!problems.content().contains("profile") || !problems.has_matching_quirk(kProfileInclude)) return;
  for (const DocumentNode* document : parsed.roots) {
    const auto old = find_profile_key(*document, "spring.profiles");
    if (old) problems.add(kOldProfileKey, old->offset);
    const auto condition = old ? old : find_profile_key(*document, "spring.config.activate.on-profile");
    if (!condition) continue;
    if (!are_profile_expressions(*condition->value)) problems.add(kProfileExpression, condition->offset);
    if (const auto include = find_profile_key(*document, "spring.profiles.include"))
      problems.add(kProfileInclude, include->offset);
  }
}

}  // namespace cc::lint
