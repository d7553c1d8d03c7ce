#include <map>
#include <optional>
#include <set>

#include <CLI/CLI.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/text.h"
#include "cli/commands.h"
#include "cli/configs/release_output.h"
#include "cli/session.h"
#include "cli/translated.h"
#include "cli/typed_names.h"
#include "contract/cluster/instances.h"
#include "contract/configs/mappings.h"

namespace cc::cli {
namespace {

struct MappingOptions {
  std::string kind, name, target;
};

Result<MappingKind> checked_kind(const MappingOptions& options) {
  const auto kind = parse_mapping_kind(options.kind);
  if (!kind) return wrong_usage(kind.error());
  if (auto valid = check_mapped_name(*kind, options.name); !valid) return wrong_usage(std::move(valid).error());
  return kind;
}

Result<> list_mappings(Session& session) {
  TRY(const auto all, session.call(contract::kListMappings));
  return session.print_list(
      client::Received<std::vector<contract::ShownMapping>>{all.items, all.json.at("items")},
      columns({"KIND", "NAME", "TARGET"}), [](const auto& each) { return cells(each.kind, each.name, each.target); },
      translated("no mappings"));
}

// The config that the instance gets if the name that leads to `before` leads to `after`; nullopt: it is not affected.
std::optional<ConfigKey> remapped(const contract::Instance& instance, MappingKind kind, const std::string& before,
                                  const std::string& after) {
  ConfigKey key = ConfigKey::of(parts_of(instance.key));
  const bool is_label = kind == MappingKind::spring_label;
  // Spring clients get the default cluster with each label.
  if (!instance.protocol.starts_with(is_label ? "spring" : "nacos") || (is_label && key.cluster == "default"))
    return {};
  std::string& part = is_label                               ? key.cluster
                      : kind == MappingKind::nacos_namespace ? key.environment
                      : kind == MappingKind::nacos_group     ? key.application
                                                             : key.name;
  if (part != before) return {};
  part = after;
  return key;
}

// Prints the instances that have a config now, and would have none if the name led to `after`. Returns whether there
// are any. Nodes do not remember the names that an instance has sent, so it may have used another one for that target.
Result<bool> print_mapping_losses(Session& session, MappingKind kind, const std::string& name,
                                  const std::string& after) {
  constexpr std::size_t kNamedInstances = 5;
  TRY(const auto mappings, session.call(contract::kListMappings));
  std::string before = name;
  for (const contract::ShownMapping& each : mappings.items) {
    if (each.kind == to_string(kind) && each.name == name) before = each.target;
  }
  if (before == after || kind == MappingKind::consul_datacenter) return false;
  std::map<std::pair<std::string, ConfigKey>, std::set<std::string>> moved;  // by the config before and after
  contract::InstanceFilter filter{.page = {.limit = PageRequest::kMaxItems, .cursor = {}}};
  do {
    TRY(const auto page, session.call(contract::kListInstances, filter));
    for (const contract::Instance& each : page.items) {
      if (const auto key = remapped(each, kind, before, after))
        moved[{each.key, *key}].insert(printable(each.name.empty() ? each.address : each.name, Limits{}.name));
    }
    filter.page.cursor = page.next;
  } while (!filter.page.cursor.empty());
  bool any = false;
  for (auto& [keys, instances] : moved) {
    TRY(const auto there, published(session, keys.second));
    if (there) continue;
    any = true;
    const std::size_t count = instances.size();
    if (count > kNamedInstances) instances.erase(std::next(instances.begin(), kNamedInstances), instances.end());
    fmt::print(
        stderr, "{}",
        translated("{} does not exist; instances that may lose {}: {} ({})\n", keys.second.to_string(), keys.first,
                   count, fmt::to_string(fmt::join(instances, ", ")) + (count > kNamedInstances ? ", …" : "")));
  }
  return any;
}

Result<> set_mapping(Session& session, const MappingOptions& options) {
  TRY(const MappingKind kind, checked_kind(options));
  if (kind == MappingKind::nacos_group) warn_of_unknown_application(session, options.target);
  const std::string what = translated("map {} {} to {}", options.kind, options.name, options.target);
  TRY(const bool loses, print_mapping_losses(session, kind, options.name, options.target));
  if (loses) TRYV(session.confirm(what));
  return session.change(contract::kPutMapping, {kind, options.name, options.target}, what,
                        translated("mapped {} {} to {}\n", options.kind, options.name, options.target));
}

Result<> delete_mapping(Session& session, const MappingOptions& options) {
  TRY(const MappingKind kind, checked_kind(options));
  const std::string what = translated("delete the mapping {} {}", options.kind, options.name);
  TRYV(print_mapping_losses(session, kind, options.name, options.name));
  TRYV(session.confirm(what));
  return session.change(contract::kDeleteMapping, {kind, options.name}, what,
                        translated("deleted the mapping {} {}\n", options.kind, options.name));
}

}  // namespace

void add_mapping(CLI::App& app, Session& session) {
  auto options = std::make_shared<MappingOptions>();
  CLI::App* group =
      add_command(app, "mapping", "Map the names that clients of Nacos, Spring and Consul send")->require_subcommand(1);
  group->footer(
      examples({"config-center app mapping list", "config-center app mapping set nacos-group DEFAULT_GROUP shop"}));
  const auto changing = [&](const std::string& name, const std::string& meaning) {
    CLI::App* command = add_command(*group, name, meaning);
    command
        ->add_option("kind", options->kind,
                     "nacos-namespace, nacos-group, nacos-data-id, spring-label or consul-datacenter")
        ->required()
        ->type_name("KIND");
    command->add_option("name", options->name, "The name that clients send")->required()->type_name("NAME");
    add_emergency(*command, session);
    add_dry_run(*command, session);
    add_yes(*command, session);
    return command;
  };

  CLI::App* command = add_command(*group, "list", "List the mappings");
  command->footer(examples({"config-center app mapping list"}));
  on_run(*command, session, [&session] { return list_mappings(session); });

  command = changing("set", "Add or change a mapping; clients follow it at once");
  command
      ->add_option("target", options->target,
                   "The environment, application, config name or cluster here; local for a data center")
      ->required()
      ->type_name("TARGET");
  command->footer(examples({"config-center app mapping set nacos-namespace public prod",
                            "config-center app mapping set spring-label develop default",
                            "config-center app mapping set consul-datacenter eu local"}));
  on_run(*command, session, [&session, options] { return set_mapping(session, *options); });

  command = changing("delete", "Delete a mapping, so that the name is used unchanged");
  command->footer(examples({"config-center app mapping delete nacos-group DEFAULT_GROUP"}));
  on_run(*command, session, [&session, options] { return delete_mapping(session, *options); });
}

}  // namespace cc::cli
