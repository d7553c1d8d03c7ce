#include <CLI/CLI.hpp>

#include "cli/commands.h"
#include "cli/session.h"
#include "cli/translated.h"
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

Result<> set_mapping(Session& session, const MappingOptions& options) {
  TRY(const MappingKind kind, checked_kind(options));
  return session.change(contract::kPutMapping, {kind, options.name, options.target},
                        translated("map {} {} to {}", options.kind, options.name, options.target),
                        translated("mapped {} {} to {}\n", options.kind, options.name, options.target));
}

Result<> delete_mapping(Session& session, const MappingOptions& options) {
  TRY(const MappingKind kind, checked_kind(options));
  const std::string what = translated("delete the mapping {} {}", options.kind, options.name);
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
  add_yes(*command, session);
  command->footer(examples({"config-center app mapping delete nacos-group DEFAULT_GROUP"}));
  on_run(*command, session, [&session, options] { return delete_mapping(session, *options); });
}

}  // namespace cc::cli
