#include "server/service/checks/merge_check.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "documents/merge/ambiguity.h"
#include "server/service/checks/compared_merge.h"
#include "server/service/checks/errors.h"
#include "server/service/instances/instance_queries.h"

namespace cc::service {
namespace {

Error with_proposal(const LocalizedMessage& problem, const ConfigAddress& scope, std::string_view cluster,
                    const MergeDeclaration& proposal) {
  const std::string address =
      fmt::format("{}/{}/{}/{}", scope.environment, scope.application, cluster, MergeDeclaration::kConfigName);
  return fail(
             errors::MergeAmbiguous{
                 .problem = problem, .address = address, .declaration = format_merge_declaration_inline(proposal)},
             boost::json::serialize(
                 boost::json::object{{"address", address}, {"declaration", format_merge_declaration(proposal)}}))
      .error();
}

bool is_outlined(std::span<const ComparedConfig> configs, std::string_view name) {
  return std::ranges::any_of(
      configs, [&](const ComparedConfig& config) { return config.is_outline && config.address.name == name; });
}

// Where a plain config and a secret one disagree, the plain value is the placeholder.
MergeDeclaration with_secret_winning(MergeDeclaration proposal, const MergeAmbiguity& found,
                                     std::span<const ComparedConfig> configs) {
  if (found.kind != MergeAmbiguity::Kind::disagreement) return proposal;
  const auto winner = std::ranges::find(proposal.patterns, split_config_address(found.address).name),
             loser = std::ranges::find(proposal.patterns, split_config_address(found.other).name);
  if (loser < winner && winner != proposal.patterns.end() && is_outlined(configs, *loser) &&
      !is_outlined(configs, *winner))
    std::ranges::rotate(loser, loser + 1, winner + 1);
  return proposal;
}

LocalizedMessage describe_ambiguity(const MergeAmbiguity& found, std::span<const ComparedConfig> configs) {
  const std::string_view name = split_config_address(found.address).name;
  if (found.kind == MergeAmbiguity::Kind::unclear) return errors::MergeNameUnclear{.name = name};
  const std::string_view other = split_config_address(found.other).name;
  if (is_outlined(configs, name) || is_outlined(configs, other))
    return errors::MergeSecretDisagrees{.name = name, .other = other};
  return errors::MergeConfigsDisagree{.name = name, .key = found.key, .other = other};
}

std::optional<MergeObjection> compare_cluster_merges(std::span<const ComparedConfig> configs,
                                                     const ConfigAddress& scope, std::string_view cluster) {
  using Kind = MergeAmbiguity::Kind;
  const ComparedMerge before(configs, &ComparedConfig::before, scope, cluster),
      after(configs, &ComparedConfig::after, scope, cluster);
  if (after.has_declared_order()) return std::nullopt;
  const PropertySourceSelection old_selection = before.select(), selection = after.select();
  const auto name_of = [](const std::string& address) { return split_config_address(address).name; };
  // The copy of a config in a cluster is no more ambiguous than the config that it replaces.
  const auto by_names = [&](const MergeAmbiguity& found) {
    MergeAmbiguity named{found.kind, std::string(name_of(found.address))};
    if (found.kind == Kind::disagreement) {
      named.other = name_of(found.other);
      named.key = found.key;
    }
    return named;
  };
  std::set<MergeAmbiguity> known;
  for (const MergeAmbiguity& found : find_merge_ambiguities(old_selection.documents))
    known.insert(by_names(found));
  const auto propose = [&] { return propose_merge_declaration(after.names().names, scope.environment); };
  std::optional<MergeObjection> objection;
  for (const MergeAmbiguity& found : find_merge_ambiguities(selection.documents)) {
    const bool may_leak = found.kind == Kind::unclear && !found.key.empty();
    const bool is_first =
        !found.key.empty() && before.names().names.empty() &&
        (names_whole_configuration(name_of(found.address)) || names_whole_configuration(name_of(found.other)));
    if (known.contains(by_names(found)) || split_config_address(found.address).application != scope.application ||
        (objection && !may_leak && (objection->is_first || !is_first)))
      continue;
    objection = {with_proposal(describe_ambiguity(found, configs), scope, cluster,
                               with_secret_winning(propose(), found, configs)),
                 may_leak, is_first, found.address};
    objection->other = found.other;
    if (may_leak) break;
  }
  if (objection) return objection;
  for (const MergeOrder old_order = before.order(); const LeftOutConfig& config : selection.left_out) {
    if (old_order.contains(config.name))
      return MergeObjection{with_proposal(errors::MergeDropsConfig{.name = config.name}, scope, cluster, propose())};
  }
  return std::nullopt;
}

}  // namespace

Task<ApplicationReaders> find_application_readers(ServiceContext& services, const RequestContext& ctx,
                                                  const ConfigAddress& scope) {
  ApplicationReaders readers = ApplicationReaders::unknown;
  const auto visit = [&](const MergedInstance& instance) {
    // An agent merges by itself, and only says which prefix it follows. Its single reads say nothing.
    const bool merges = instance.selection ? instance.selection->listed_application == scope.application
                                           : instance.protocol == "config-center" &&
                                                 parse_prefix_record_address(instance.config_address).has_value();
    if (merges || !instance.user_agent.starts_with("config-center-agent/"))
      readers = std::max(readers, merges ? ApplicationReaders::merging : ApplicationReaders::single_configs);
  };
  co_await visit_all_readers(services, with_short_fan_out_deadline(services, ctx),
                             scope.environment + '/' + scope.application + '/', visit);
  co_return readers;
}

std::optional<MergeObjection> find_merge_objection(std::span<const ComparedConfig> configs,
                                                   const ConfigAddress& scope) {
  constexpr std::size_t kMaxClusters = 20;
  std::vector<std::string_view> clusters{"default"};
  for (const ComparedConfig& config : configs) {
    if (std::ranges::count(clusters, config.address.cluster) == 0 && clusters.size() < kMaxClusters)
      clusters.push_back(config.address.cluster);
  }
  for (const std::string_view cluster : clusters) {
    if (auto objection = compare_cluster_merges(configs, scope, cluster)) return objection;
  }
  return std::nullopt;
}

}  // namespace cc::service
