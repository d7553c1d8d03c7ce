#include "cli/access/ownership.h"

#include <algorithm>
#include <cstddef>
#include <string_view>
#include <vector>

#include "model/name_mappings.h"
#include "model/types.h"

namespace cc::access_files {
namespace {

bool is_group_mapping(const Record& record) {
  return record.kind == Kind::mapping && record.text("kind") == cc::to_string(NameMappingKind::nacos_group);
}

}  // namespace

Ownership::Ownership(const Records& records) {
  // Applications come before all that refers to them.
  for (const auto& [key, record] : records) {
    if (key.kind == Kind::application) team_by_application_.emplace(key.name, record.text("team"));
    if (key.kind == Kind::grant && team_of(record).empty()) teams_with_other_roles_.insert(record.text("holder"));
  }
  find_contested_mappings(records);
}

// Two mappings of a group can match the same dataId only if the text before the first * of one starts that of the
// other. A group that has the name of an application is that application's even without a mapping.
void Ownership::find_contested_mappings(const Records& records) {
  std::multimap<std::string, const Record*, std::less<>> by_prefix;
  for (const auto& [key, record] : records) {
    if (!is_group_mapping(record)) continue;
    const std::string name = record.text("name");
    const std::size_t slash = name.find('/');
    by_prefix.emplace(slash == std::string::npos ? name + "/" : name.substr(0, name.find('*', slash)), &record);
    const auto namesake = team_by_application_.find(name.substr(0, slash));
    if (namesake != team_by_application_.end() && namesake->second != team_of(record)) contested_mappings_.insert(name);
  }
  for (const auto& [prefix, record] : by_prefix) {
    for (std::size_t size = prefix.find('/') + 1; size <= prefix.size(); ++size) {
      for (auto [other, end] = by_prefix.equal_range(std::string_view(prefix).substr(0, size)); other != end; ++other) {
        if (team_of(*other->second) != team_of(*record))
          contested_mappings_.insert({record->text("name"), other->second->text("name")});
      }
    }
  }
}

std::string Ownership::application_team(const std::string& application) const {
  const auto found = team_by_application_.find(application);
  return found == team_by_application_.end() ? std::string() : found->second;
}

std::string Ownership::scope_team(const Record& record) const {
  std::vector<std::string> applications = get_texts(record.members, "applications");
  if (record.members.contains("application")) applications.push_back(record.text("application"));
  if (applications.empty()) return record.text("team");
  const std::string team = application_team(applications.front());
  const auto is_of_team = [&](const std::string& application) { return application_team(application) == team; };
  return std::ranges::all_of(applications, is_of_team) ? team : std::string();
}

std::string Ownership::team_of(const Record& record) const {
  // A team cannot give itself a way around the rules of an environment, or the secrets that all teams share.
  if (record.text("role") == "emergency" || record.members.contains("shared_secrets")) return {};
  switch (record.kind) {
    case Kind::team:
      return record.text("name");
    case Kind::grant:
      return scope_team(record) == record.text("holder") ? record.text("holder") : std::string();
    case Kind::mapping:
      return is_group_mapping(record) ? application_team(record.text("target")) : std::string();
    case Kind::schema: {
      const std::string pattern = record.text("pattern");
      const std::string application(split_config_address(pattern).application);
      return application.contains('*') ? std::string() : application_team(application);
    }
    default:
      return scope_team(record);
  }
}

bool Ownership::has_side_effects(const Record& record) const {
  if (record.kind == Kind::member || record.kind == Kind::group)
    return teams_with_other_roles_.contains(record.text("team"));
  return is_group_mapping(record) && contested_mappings_.contains(record.text("name"));
}

}  // namespace cc::access_files
