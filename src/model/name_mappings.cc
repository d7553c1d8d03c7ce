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

// Both in the order of NameMappingKind.
constexpr auto kMappingKinds = std::to_array<std::string_view>(
    {"nacos-namespace", "nacos-group", "nacos-data-id", "spring-label", "consul-datacenter"});
constexpr auto kMappedNames = std::to_array<std::string_view>({"namespace", "group", "dataId", "label", "data center"});

bool is_nacos_name_char(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' || c == '-' ||
         c == '.' || c == ':';
}

// Nacos accepts letters from any script.
bool is_nacos_name(std::string_view name) {
  if (std::ranges::all_of(name, is_nacos_name_char)) return true;
  const auto is_allowed = [](char c) { return static_cast<unsigned char>(c) >= 0x80 || is_nacos_name_char(c); };
  return std::ranges::all_of(name, is_allowed) && validate_display_text(name, "name").has_value();
}

Result<> validate_mapping_target(const NameMappingEntry& mapping) {
  switch (mapping.kind) {
    case NameMappingKind::nacos_namespace:
      return validate_name(mapping.target, "environment");
    case NameMappingKind::nacos_group:
      return validate_name(mapping.target, "application");
    case NameMappingKind::nacos_data_id:
      return validate_config_name(mapping.target);
    case NameMappingKind::spring_label:
      return validate_name(mapping.target, "cluster");
    case NameMappingKind::consul_datacenter:
      break;
  }
  if (mapping.target == kLocalConsulDatacenter) return {};
  return fail(errors::DatacenterTargetNotLocal{.target = kLocalConsulDatacenter});
}

}  // namespace

std::string_view to_string(NameMappingKind kind) noexcept {
  return kMappingKinds[std::to_underlying(kind)];
}

Result<NameMappingKind> parse_mapping_kind(std::string_view text) {
  const auto* const it = std::ranges::find(kMappingKinds, text);
  if (it != kMappingKinds.end()) return static_cast<NameMappingKind>(it - kMappingKinds.begin());
  return fail(errors::UnknownMappingKind{.kind = text, .kinds = kMappingKinds});
}

Result<> validate_external_name(NameMappingKind kind, std::string_view name) {
  const std::string_view subject = kMappedNames[std::to_underlying(kind)];
  if (name.empty()) return fail(errors::MappedNameMissing{.what = localize_noun(subject)});
  if (name.size() > SizeLimits{}.max_config_name_bytes)
    return fail(errors::MappedNameTooLong{.what = localize_noun(subject), .limit = SizeLimits{}.max_config_name_bytes});
  if (kind == NameMappingKind::consul_datacenter) return validate_name(name, subject);
  if (kind == NameMappingKind::spring_label)
    return validate_display_text(name, subject);  // A Git branch may contain '/'.
  if (is_nacos_name(name)) return {};
  return fail(errors::InvalidMappedName{.what = localize_noun(subject), .name = name});
}

bool matches_wildcards(std::string_view pattern, std::string_view name) {
  const std::size_t first = pattern.find('*');
  if (first == std::string_view::npos) return pattern == name;
  if (!name.starts_with(pattern.substr(0, first))) return false;
  name.remove_prefix(first);
  pattern.remove_prefix(first + 1);
  for (std::size_t end = pattern.find('*'); end != std::string_view::npos; end = pattern.find('*')) {
    const std::size_t pos = name.find(pattern.substr(0, end));
    if (pos == std::string_view::npos) return false;
    name.remove_prefix(pos + end);
    pattern.remove_prefix(end + 1);
  }
  return name.ends_with(pattern);
}

std::optional<NacosGroupPattern> parse_nacos_group_pattern(NameMappingKind kind, std::string_view name) {
  const std::size_t slash = name.find('/');
  if (kind != NameMappingKind::nacos_group || slash == std::string_view::npos) return std::nullopt;
  return NacosGroupPattern{.group = name.substr(0, slash), .data_id_pattern = name.substr(slash + 1)};
}

Result<> validate_mapping_name(NameMappingKind kind, std::string_view name) {
  const auto entry = parse_nacos_group_pattern(kind, name);
  if (!entry) return validate_external_name(kind, name);
  std::string example(entry->data_id_pattern);
  std::ranges::replace(example, '*', 'x');
  if (validate_external_name(kind, entry->group) && validate_external_name(NameMappingKind::nacos_data_id, example))
    return {};
  return fail(errors::InvalidDataIdPattern{.name = name});
}

Result<> validate(const NameMappingEntry& mapping) {
  TRYV(validate_mapping_name(mapping.kind, mapping.name));
  return validate_mapping_target(mapping);
}

Result<std::vector<NameMappingEntry>> parse_mappings(NameMappingKind kind, std::string_view text) {
  std::vector<NameMappingEntry> mappings;
  if (trim(text).empty()) return mappings;
  std::set<std::string_view> names;
  for (const std::string_view item : split(text, ',')) {
    const std::size_t equals = item.find('=');
    const std::string_view name = trim(item.substr(0, equals));
    const std::string_view target = equals == std::string_view::npos ? "" : trim(item.substr(equals + 1));
    if (name.empty() || target.empty()) {
      return fail(errors::InvalidMapping{.text = trim(item)});
    }
    if (!names.insert(name).second) return fail(errors::DuplicateMapping{.name = name});
    mappings.push_back({.kind = kind, .name = std::string(name), .target = std::string(target)});
    TRYV(validate(mappings.back()));
  }
  return mappings;
}

NameMappings::NameMappings(const std::vector<NameMappingEntry>& mappings) {
  for (const NameMappingEntry& mapping : mappings)
    targets_by_kind_[mapping.kind][mapping.name] = mapping.target;
  const auto groups = targets_by_kind_.find(NameMappingKind::nacos_group);
  if (groups == targets_by_kind_.end()) return;
  const auto rank = [](const PatternIndex::Entry& entry) {
    return std::pair(!entry.pattern.contains('*'), entry.pattern.size());
  };
  for (const auto& [name, target] : groups->second) {
    const auto group_pattern = parse_nacos_group_pattern(NameMappingKind::nacos_group, name);
    if (!group_pattern) continue;
    PatternIndex& index = patterns_by_group_[std::string(group_pattern->group)];
    index.prefix_lengths.insert(group_pattern->data_id_prefix().size());
    index.targets.insert(target);
    std::vector<PatternIndex::Entry>& entries = index.entries_by_prefix[std::string(group_pattern->data_id_prefix())];
    const PatternIndex::Entry entry{.pattern = std::string(group_pattern->data_id_pattern), .target = target};
    entries.insert(std::ranges::upper_bound(entries, rank(entry), std::greater<>(), rank), entry);
  }
}

NameMappings NameMappings::with_mapping(const NameMappingEntry& new_mapping) const {
  std::vector<NameMappingEntry> mappings = list();
  std::erase_if(mappings, [&](const NameMappingEntry& mapping) {
    return mapping.kind == new_mapping.kind && mapping.name == new_mapping.name;
  });
  if (!new_mapping.target.empty()) mappings.push_back(new_mapping);
  return NameMappings(mappings);
}

std::vector<NameMappingEntry> NameMappings::list() const {
  std::vector<NameMappingEntry> mappings;
  for (const auto& [kind, targets] : targets_by_kind_) {
    for (const auto& [name, target] : targets)
      mappings.push_back({.kind = kind, .name = name, .target = target});
  }
  return mappings;
}

std::string NameMappings::resolve(NameMappingKind kind, std::string_view name) const {
  if (const auto targets = targets_by_kind_.find(kind); targets != targets_by_kind_.end()) {
    if (const auto it = targets->second.find(name); it != targets->second.end()) return it->second;
  }
  return std::string(name);
}

std::string NameMappings::resolve_nacos_application(std::string_view group, std::string_view data_id) const {
  if (const auto found = patterns_by_group_.find(group); found != patterns_by_group_.end()) {
    const PatternIndex& index = found->second;
    for (auto size = index.prefix_lengths.lower_bound(data_id.size()); size != index.prefix_lengths.end(); ++size) {
      const auto entries = index.entries_by_prefix.find(data_id.substr(0, *size));
      if (entries == index.entries_by_prefix.end()) continue;
      for (const PatternIndex::Entry& entry : entries->second) {
        if (matches_wildcards(entry.pattern, data_id)) return entry.target;
      }
    }
  }
  return resolve(NameMappingKind::nacos_group, group);
}

bool NameMappings::can_nacos_group_resolve_to(std::string_view group, std::string_view application) const {
  const auto found = patterns_by_group_.find(group);
  return (found != patterns_by_group_.end() && found->second.targets.contains(application)) ||
         resolve(NameMappingKind::nacos_group, group) == application;
}

ConfigAddress NameMappings::resolve_nacos_address(std::string_view tenant, std::string_view group,
                                                  std::string_view data_id) const {
  return {.environment = resolve(NameMappingKind::nacos_namespace, tenant.empty() ? kNacosPublicNamespace : tenant),
          .application = resolve_nacos_application(group, data_id),
          .cluster = "default",
          .name = resolve(NameMappingKind::nacos_data_id, data_id)};
}

std::vector<std::string> NameMappings::consul_datacenters() const {
  const auto targets = targets_by_kind_.find(NameMappingKind::consul_datacenter);
  if (targets == targets_by_kind_.end()) return {"dc1"};
  std::vector<std::string> names;
  for (const auto& mapping : targets->second)
    names.push_back(mapping.first);
  return names;
}

}  // namespace cc
