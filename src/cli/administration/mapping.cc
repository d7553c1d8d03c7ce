#include <algorithm>
#include <string>
#include <utility>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/table.h"
#include "cli/commands.h"
#include "cli/session.h"
#include "cli/translated.h"
#include "cli/typed_names.h"
#include "contract/configs/mappings.h"

namespace cc::cli {
namespace {

struct MappingOptions {
  std::string kind, name, target;
};

Result<MappingKind> checked_kind(const MappingOptions& options) {
  const auto kind = parse_mapping_kind(options.kind);
  if (!kind) return wrong_usage(kind.error());
  if (auto valid = check_name_of_mapping(*kind, options.name); !valid) return wrong_usage(std::move(valid).error());
  return kind;
}

Result<> list_mappings(Session& session) {
  TRY(const auto all, session.call(contract::kListMappings));
  return session.print_list(
      client::Received<std::vector<contract::ShownMapping>>{all.items, all.json.at("items")},
      columns({"KIND", "NAME", "TARGET"}), [](const auto& each) { return cells(each.kind, each.name, each.target); },
      translated("no mappings"));
}

std::string losses_text(const contract::MappingPreview& preview) {
  std::string text;
  for (const contract::MappingLoss& each : preview.losses) {
    const std::string names = escape_lines_for_terminal(fmt::to_string(fmt::join(each.instances, ", "))) +
                              (each.count > each.instances.size() ? ", …" : "");
    text += each.instead.empty() ? translated_plural(each.count, "{} instance would lose {}: {}\n",
                                                     "{} instances would lose {}: {}\n", each.count, each.key, names)
                                 : translated_plural(each.count, "{} instance would get {} instead of {}: {}\n",
                                                     "{} instances would get {} instead of {}: {}\n", each.count,
                                                     each.instead, each.key, names);
  }
  if (preview.may_have_more_instances)
    text += translated("There may be more instances: a node did not respond or has just started.\n");
  return text;
}

// Shows the preview, and asks if instances would be left without a config, or if `always_ask`.
template <class Request, class Response>
Result<> change_mapping(Session& session, const contract::Operation<Request, Response>& operation,
                        const Request& request, bool always_ask, const std::string& what, const std::string& done) {
  http::ClientRequest dry_run = client::request_of(operation, request);
  dry_run.target += "?dry_run=true";
  TRY(const http::ClientResponse response, session.call(std::move(dry_run)));
  contract::MappingPreview preview;
  if (!response.body.empty()) {
    TRY(const auto received, client::response_of(operation, response));
    preview = received.preview;
  }
  if (session.dry_run) {
    boost::json::object shown = contract::to_json(preview).as_object();
    shown["dry_run"] = true;
    shown["would"] = what;
    return session.print(shown,
                         [&] { return losses_text(preview) + translated("would {}; nothing was changed\n", what); });
  }
  fmt::print(stderr, "{}", losses_text(preview));
  const auto gets_none = [](const contract::MappingLoss& each) { return each.instead.empty(); };
  if (always_ask || std::ranges::any_of(preview.losses, gets_none)) TRYV(session.confirm(what));
  return session.change(operation, request, what, done);
}

Result<> set_mapping(Session& session, const MappingOptions& options) {
  TRY(const MappingKind kind, checked_kind(options));
  if (kind == MappingKind::nacos_group) warn_of_unknown_application(session, options.target);
  return change_mapping(session, contract::kPutMapping, Mapping{kind, options.name, options.target}, false,
                        translated("map {} {} to {}", options.kind, options.name, options.target),
                        translated("mapped {} {} to {}\n", options.kind, options.name, options.target));
}

Result<> delete_mapping(Session& session, const MappingOptions& options) {
  TRY(const MappingKind kind, checked_kind(options));
  return change_mapping(session, contract::kDeleteMapping, contract::MappedName{kind, options.name}, true,
                        translated("delete the mapping {} {}", options.kind, options.name),
                        translated("deleted the mapping {} {}\n", options.kind, options.name));
}

}  // namespace

void add_mapping(CLI::App& app, Session& session) {
  auto options = std::make_shared<MappingOptions>();
  CLI::App* group =
      add_command(app, "mapping", "Map the names that Nacos, Spring and Consul clients send")->require_subcommand(1);
  group->footer(
      examples({"config-center app mapping list", "config-center app mapping set nacos-group DEFAULT_GROUP shop"}));
  const auto changing = [&](const std::string& name, const std::string& meaning) {
    CLI::App* command = add_command(*group, name, meaning);
    command
        ->add_option("kind", options->kind,
                     "nacos-namespace, nacos-group, nacos-data-id, spring-label or consul-datacenter")
        ->required()
        ->type_name("KIND");
    command->add_option("name", options->name, "The name that clients send; GROUP/PATTERN for some dataIds of a group")
        ->required()
        ->type_name("NAME");
    add_emergency(*command, session);
    add_dry_run(*command, session);
    add_yes(*command, session);
    return command;
  };

  CLI::App* command = add_command(*group, "list", "List the mappings");
  command->footer(examples({"config-center app mapping list"}));
  on_run(*command, session, [&session] { return list_mappings(session); });

  command = changing("set", "Add or change a mapping; takes effect immediately");
  command
      ->add_option("target", options->target,
                   "The environment, application, config name or cluster to map it to; local for a data center")
      ->required()
      ->type_name("TARGET");
  command->footer(examples({"config-center app mapping set nacos-namespace public prod",
                            "config-center app mapping set nacos-group 'DEFAULT_GROUP/order*' order",
                            "config-center app mapping set spring-label develop default",
                            "config-center app mapping set consul-datacenter eu local"}));
  on_run(*command, session, [&session, options] { return set_mapping(session, *options); });

  command = changing("delete", "Delete a mapping, so that the name is used unchanged");
  command->footer(examples({"config-center app mapping delete nacos-group DEFAULT_GROUP"}));
  on_run(*command, session, [&session, options] { return delete_mapping(session, *options); });
}

}  // namespace cc::cli
