#include "server/api/nacos/selection.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "model/quote.h"
#include "server/service/configs/config_lookup.h"

namespace cc::api::nacos {
namespace {

Result<> check_name_pattern(std::string pattern, MappingKind kind) {
  constexpr std::size_t kLongest = 256;
  const std::string sent = quote(pattern);
  std::ranges::replace(pattern, '*', 'x');
  if (pattern.size() <= kLongest && check_mapped_name(kind, pattern)) return {};
  return fail(Code::invalid_argument,
              fmt::format("The pattern {} is invalid: use at most {} letters, digits and _ - . : *", sent, kLongest));
}

}  // namespace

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

bool is_listed_for(const identity::Caller& caller, const view::PackedRelease& release) {
  if (release.deleted() || (release.secret() && caller.kind == identity::Caller::Kind::anonymous)) return false;
  const KeyParts place = parts_of(release.key());
  return caller.may(Permission::read, place.environment, place.application);
}

Selection::Part::Part(std::string pattern, MappingKind kind, const std::vector<Mapping>& mappings)
    : pattern_(std::move(pattern)), kind_(kind) {
  for (const auto& [its_kind, theirs, ours] : mappings) {
    if (its_kind != kind || !matches_wildcards(pattern_, theirs)) continue;
    by_our_name_.emplace(ours, theirs);
    mapped_.insert(theirs);
    bytes_ += service::WatchMemory::of(theirs) + service::WatchMemory::of(ours);
  }
}

std::vector<std::string> Selection::Part::names_of(std::string_view ours) const {
  std::vector<std::string> names;
  for (auto [at, end] = by_our_name_.equal_range(ours); at != end; ++at)
    names.push_back(at->second);
  if (names.empty() && matches_wildcards(pattern_, ours) && !mapped_.contains(ours) && check_mapped_name(kind_, ours))
    names.emplace_back(ours);
  return names;
}

Result<Selection> Selection::of(const service::Context& context, const Address& patterns) {
  TRYV(check_name_pattern(patterns.group, MappingKind::nacos_group));
  TRYV(check_name_pattern(patterns.data_id, MappingKind::nacos_data_id));
  const std::string any = "any";
  TRY(const ConfigKey example,
      NameMapping(context).key_of(
          {.tenant = patterns.tenant, .group = patterns.group.contains('*') ? any : patterns.group, .data_id = any}));
  return Selection(context.mappings->all(), patterns, example);
}

Selection::Selection(const std::vector<Mapping>& mappings, const Address& patterns, const ConfigKey& example)
    : tenant_(patterns.tenant),
      environment_(example.environment),
      application_(patterns.group.contains('*') ? "" : example.application),
      groups_(patterns.group, MappingKind::nacos_group, mappings),
      data_ids_(patterns.data_id, MappingKind::nacos_data_id, mappings) {}

std::string Selection::prefix() const {
  if (application_.empty()) return environment_ + '/';
  return fmt::format("{}/{}/{}/", environment_, application_, service::kDefaultCluster);
}

std::vector<Address> Selection::addresses_of(std::string_view key) const {
  std::vector<Address> addresses;
  const KeyParts parts = parts_of(key);
  if (parts.environment != environment_ || parts.cluster != service::kDefaultCluster) return addresses;
  for (const std::string& data_id : data_ids_.names_of(parts.name)) {
    for (std::string& group : groups_.names_of(parts.application))
      addresses.push_back({.tenant = tenant_, .group = std::move(group), .data_id = data_id});
  }
  return addresses;
}

}  // namespace cc::api::nacos
