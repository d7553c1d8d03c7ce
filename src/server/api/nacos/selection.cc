#include "server/api/nacos/selection.h"

#include <algorithm>
#include <iterator>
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

bool is_listed_for(const identity::Caller& caller, const view::PackedRelease& release) {
  if (release.deleted() || (release.secret() && caller.kind == identity::Caller::Kind::anonymous)) return false;
  const KeyParts place = parts_of(release.key());
  return caller.may(Permission::read, place.environment, place.application);
}

Selection::Part::Part(std::string pattern, MappingKind kind, const std::vector<Mapping>& mappings)
    : pattern_(std::move(pattern)), kind_(kind) {
  for (const auto& [its_kind, name, ours] : mappings) {
    const auto part = group_part_of(its_kind, name);
    const std::string_view theirs = part ? part->group : std::string_view(name);
    if (its_kind != kind || !matches_wildcards(pattern_, theirs) || !by_our_name_[ours].emplace(theirs).second)
      continue;
    bytes_ += service::WatchMemory::of(theirs) + service::WatchMemory::of(ours);
  }
}

std::vector<std::string> Selection::Part::names_of(std::string_view ours,
                                                   const std::function<bool(std::string_view)>& leads_there) const {
  std::vector<std::string> names;
  if (const auto mapped = by_our_name_.find(ours); mapped != by_our_name_.end())
    std::ranges::copy_if(mapped->second, std::back_inserter(names), leads_there);
  if (names.empty() && matches_wildcards(pattern_, ours) && leads_there(ours) && check_mapped_name(kind_, ours))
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
  return Selection(context.mappings, context.mappings->all(), patterns, example);
}

Selection::Selection(std::shared_ptr<const NameMappings> mappings, const std::vector<Mapping>& all,
                     const Address& patterns, const ConfigKey& example)
    : mappings_(std::move(mappings)),
      tenant_(patterns.tenant),
      environment_(example.environment),
      application_(patterns.group.contains('*') || mappings_->is_divided(patterns.group) ? "" : example.application),
      groups_(patterns.group, MappingKind::nacos_group, all),
      data_ids_(patterns.data_id, MappingKind::nacos_data_id, all) {}

std::string Selection::prefix() const {
  if (application_.empty()) return environment_ + '/';
  return fmt::format("{}/{}/{}/", environment_, application_, service::kDefaultCluster);
}

std::vector<Address> Selection::addresses_of(std::string_view key) const {
  std::vector<Address> addresses;
  const KeyParts parts = parts_of(key);
  if (parts.environment != environment_ || parts.cluster != service::kDefaultCluster) return addresses;
  const auto has_name = [&](std::string_view data_id) {
    return mappings_->target_of(MappingKind::nacos_data_id, data_id) == parts.name;
  };
  for (const std::string& data_id : data_ids_.names_of(parts.name, has_name)) {
    const auto has_application = [&](std::string_view group) {
      return mappings_->application_of_nacos(group, data_id) == parts.application;
    };
    for (std::string& group : groups_.names_of(parts.application, has_application))
      addresses.push_back({.tenant = tenant_, .group = std::move(group), .data_id = data_id});
  }
  return addresses;
}

}  // namespace cc::api::nacos
