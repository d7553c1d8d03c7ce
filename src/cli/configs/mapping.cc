#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "cli/commands.h"
#include "cli/session.h"
#include "cli/translated.h"
#include "model/name_mappings.h"

namespace cc::cli {
namespace {

struct MappingOptions {
  std::string kind, name, target;
};

Result<std::string> mapping_path(const MappingOptions& options) {
  const auto kind = parse_mapping_kind(options.kind);
  if (!kind) return wrong_usage(kind.error());
  if (auto valid = check_mapped_name(*kind, options.name); !valid) return wrong_usage(std::move(valid).error());
  return fmt::format("/v1/mappings/{}/{}", options.kind, percent_encode(options.name));
}

Result<> list_mappings(Session& session) {
  TRY(const boost::json::value answer, session.get_json("/v1/mappings"));
  return session.print_list(answer.at("items").as_array(), {{"KIND", "kind"}, {"NAME", "name"}, {"TARGET", "target"}},
                            translated("no mappings"));
}

Result<> set_mapping(Session& session, const MappingOptions& options) {
  TRY(std::string path, mapping_path(options));
  http::ClientRequest request = json_request("PUT", std::move(path), boost::json::object{{"target", options.target}});
  if (session.dry_run) {
    return session.print_checked(std::move(request),
                                 translated("map {} {} to {}", options.kind, options.name, options.target));
  }
  TRY(const boost::json::value done, session.call_json(std::move(request)));
  return session.print(done,
                       [&] { return translated("mapped {} {} to {}\n", options.kind, options.name, options.target); });
}

Result<> delete_mapping(Session& session, const MappingOptions& options) {
  TRY(std::string path, mapping_path(options));
  http::ClientRequest request{.method = "DELETE", .target = std::move(path)};
  const std::string what = translated("delete the mapping {} {}", options.kind, options.name);
  if (session.dry_run) return session.print_checked(std::move(request), what);
  TRYV(session.confirm(what));
  TRY(const boost::json::value done, session.call_json(std::move(request)));
  return session.print(done, [&] { return translated("deleted the mapping {} {}\n", options.kind, options.name); });
}

}  // namespace

void add_mapping(CLI::App& root, Session& session) {
  auto options = std::make_shared<MappingOptions>();
  CLI::App* group = add_command(root, "mapping", "Map the names that clients of Nacos, Spring and Consul send")
                        ->require_subcommand(1);
  group->footer(examples({"config-center mapping list", "config-center mapping set nacos-group DEFAULT_GROUP shop"}));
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
  command->footer(examples({"config-center mapping list"}));
  on_run(*command, session, [&session] { return list_mappings(session); });

  command = changing("set", "Add or change a mapping; clients follow it at once");
  command
      ->add_option("target", options->target,
                   "The environment, application, config name or cluster here; local for a data center")
      ->required()
      ->type_name("TARGET");
  command->footer(examples({"config-center mapping set nacos-namespace public prod",
                            "config-center mapping set spring-label develop default",
                            "config-center mapping set consul-datacenter eu local"}));
  on_run(*command, session, [&session, options] { return set_mapping(session, *options); });

  command = changing("delete", "Delete a mapping, so that the name is used unchanged");
  add_yes(*command, session);
  command->footer(examples({"config-center mapping delete nacos-group DEFAULT_GROUP"}));
  on_run(*command, session, [&session, options] { return delete_mapping(session, *options); });
}

}  // namespace cc::cli
