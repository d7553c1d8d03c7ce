#include "model/name_mappings.h"

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include "base/text/text.h"
#include "model/errors.h"
#include "model/noun.h"

namespace cc {
namespace {

// Both in the order of MappingKind.
constexpr auto kMappingKinds = std::to_array<std::string_view>(
    {"nacos-namespace", "nacos-group", "nacos-data-id", "spring-label", "consul-datacenter"});
constexpr auto kMappedNames = std::to_array<std::string_view>({"namespace", "group", "dataId", "label", "data center"});

bool is_allowed_in_nacos(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' || c == '-' ||
         c == '.' || c == ':';
}

// Nacos takes the letters of all scripts.
bool is_nacos_name(std::string_view name) {
  if (std::ranges::all_of(name, is_allowed_in_nacos)) return true;
  const auto is_allowed = [](char c) { return static_cast<unsigned char>(c) >= 0x80 || is_allowed_in_nacos(c); };
  return std::ranges::all_of(name, is_allowed) && check_label(name, "name").has_value();
}

Result<> check_mapping_target(const Mapping& mapping) {
  switch (mapping.kind) {
    case MappingKind::nacos_namespace:
      return check_name(mapping.target, "environment");
    case MappingKind::nacos_group:
      return check_name(mapping.target, "application");
    case MappingKind::nacos_data_id:
      return check_config_name(mapping.target);
    case MappingKind::spring_label:
      return check_name(mapping.target, "cluster");
    case MappingKind::consul_datacenter:
      break;
  }
  if (mapping.target == kLocalDatacenter) return {};
  return fail(errors::DatacenterTargetNotLocal{.target = kLocalDatacenter});
}

}  // namespace

std::string_view to_string(MappingKind kind) noexcept {
  return kMappingKinds[std::to_underlying(kind)];
}

Result<MappingKind> parse_mapping_kind(std::string_view text) {
  const auto* const at = std::ranges::find(kMappingKinds, text);
  if (at != kMappingKinds.end()) return static_cast<MappingKind>(at - kMappingKinds.begin());
  return fail(errors::UnknownMappingKind{.kind = text, .kinds = kMappingKinds});
}

Result<> check_mapped_name(MappingKind kind, std::string_view name) {
  const std::string_view what = kMappedNames[std::to_underlying(kind)];
  if (name.empty()) return fail(errors::MappedNameMissing{.what = noun(what)});
  if (name.size() > Limits{}.config_name)
    return fail(errors::MappedNameTooLong{.what = noun(what), .limit = Limits{}.config_name});
  if (kind == MappingKind::consul_datacenter) return check_name(name, what);
  if (kind == MappingKind::spring_label) return check_label(name, what);  // a branch of Git may contain '/'
  if (is_nacos_name(name)) return {};
  return fail(errors::InvalidMappedName{.what = noun(what), .name = name});
}

bool matches_wildcards(std::string_view pattern, std::string_view name) {
  const std::size_t first = pattern.find('*');
  if (first == std::string_view::npos) return pattern == name;
  if (!name.starts_with(pattern.substr(0, first))) return false;
  name.remove_prefix(first);
  pattern.remove_prefix(first + 1);
  for (std::size_t end = pattern.find('*'); end != std::string_view::npos; end = pattern.find('*')) {
    const std::size_t at = name.find(pattern.substr(0, end));
    if (at == std::string_view::npos) return false;
    name.remove_prefix(at + end);
    pattern.remove_prefix(end + 1);
  }
  return name.ends_with(pattern);
}

std::optional<GroupPart> group_part_of(MappingKind kind, std::string_view name) {
  const std::size_t slash = name.find('/');
  if (kind != MappingKind::nacos_group || slash == std::string_view::npos) return std::nullopt;
  return GroupPart{.group = name.substr(0, slash), .pattern = name.substr(slash + 1)};
}

Result<> check_name_of_mapping(MappingKind kind, std::string_view name) {
  const auto part = group_part_of(kind, name);
  if (!part) return check_mapped_name(kind, name);
  std::string example(part->pattern);
  std::ranges::replace(example, '*', 'x');
  if (check_mapped_name(kind, part->group) && check_mapped_name(MappingKind::nacos_data_id, example)) return {};
  return fail(errors::InvalidDataIdPattern{.name = name});
}

Result<> check(const Mapping& mapping) {
  TRYV(check_name_of_mapping(mapping.kind, mapping.name));
  return check_mapping_target(mapping);
}

Result<std::vector<Mapping>> parse_mappings(MappingKind kind, std::string_view text) {
  std::vector<Mapping> mappings;
  if (trim(text).empty()) return mappings;
  std::set<std::string_view> names;
  for (const std::string_view one : split(text, ',')) {
    const std::size_t equals = one.find('=');
    const std::string_view name = trim(one.substr(0, equals));
    const std::string_view target = equals == std::string_view::npos ? "" : trim(one.substr(equals + 1));
    if (name.empty() || target.empty()) {
      return fail(errors::InvalidMapping{.text = trim(one)});
    }
    if (!names.insert(name).second) return fail(errors::DuplicateMapping{.name = name});
    mappings.push_back({.kind = kind, .name = std::string(name), .target = std::string(target)});
    TRYV(check(mappings.back()));
  }
  return mappings;
}

NameMappings::NameMappings(const std::vector<Mapping>& mappings) {
  for (const Mapping& each : mappings)
    targets_[each.kind][each.name] = each.target;
  const auto groups = targets_.find(MappingKind::nacos_group);
  if (groups == targets_.end()) return;
  const auto rank = [](const Division::Part& part) {
    return std::pair(!part.pattern.contains('*'), part.pattern.size());
  };
  for (const auto& [name, target] : groups->second) {
    const auto named = group_part_of(MappingKind::nacos_group, name);
    if (!named) continue;
    Division& division = divisions_[std::string(named->group)];
    division.prefix_sizes.insert(named->prefix().size());
    division.targets.insert(target);
    std::vector<Division::Part>& parts = division.by_prefix[std::string(named->prefix())];
    const Division::Part part{.pattern = std::string(named->pattern), .target = target};
    parts.insert(std::ranges::upper_bound(parts, rank(part), std::greater<>(), rank), part);
  }
}

NameMappings NameMappings::with(const Mapping& changed) const {
  std::vector<Mapping> mappings = all();
  std::erase_if(mappings, [&](const Mapping& each) { return each.kind == changed.kind && each.name == changed.name; });
  if (!changed.target.empty()) mappings.push_back(changed);
  return NameMappings(mappings);
}

std::vector<Mapping> NameMappings::all() const {
  std::vector<Mapping> mappings;
  for (const auto& [kind, targets] : targets_) {
    for (const auto& [name, target] : targets)
      mappings.push_back({.kind = kind, .name = name, .target = target});
  }
  return mappings;
}

std::string NameMappings::target_of(MappingKind kind, std::string_view name) const {
  if (const auto targets = targets_.find(kind); targets != targets_.end()) {
    if (const auto at = targets->second.find(name); at != targets->second.end()) return at->second;
  }
  return std::string(name);
}

std::string NameMappings::application_of_nacos(std::string_view group, std::string_view data_id) const {
  if (const auto divided = divisions_.find(group); divided != divisions_.end()) {
    const Division& division = divided->second;
    for (auto size = division.prefix_sizes.lower_bound(data_id.size()); size != division.prefix_sizes.end(); ++size) {
      const auto parts = division.by_prefix.find(data_id.substr(0, *size));
      if (parts == division.by_prefix.end()) continue;
      for (const Division::Part& part : parts->second) {
        if (matches_wildcards(part.pattern, data_id)) return part.target;
      }
    }
  }
  return target_of(MappingKind::nacos_group, group);
}

bool NameMappings::may_lead_to(std::string_view group, std::string_view application) const {
  const auto divided = divisions_.find(group);
  return (divided != divisions_.end() && divided->second.targets.contains(application)) ||
         target_of(MappingKind::nacos_group, group) == application;
}

ConfigKey NameMappings::key_of_nacos(std::string_view tenant, std::string_view group, std::string_view data_id) const {
  return {.environment = target_of(MappingKind::nacos_namespace, tenant.empty() ? kNacosPublicNamespace : tenant),
          .application = application_of_nacos(group, data_id),
          .cluster = "default",
          .name = target_of(MappingKind::nacos_data_id, data_id)};
}

std::vector<std::string> NameMappings::datacenters() const {
  const auto targets = targets_.find(MappingKind::consul_datacenter);
  if (targets == targets_.end()) return {"dc1"};
  std::vector<std::string> names;
  for (const auto& each : targets->second)
    names.push_back(each.first);
  return names;
}

}  // namespace cc
