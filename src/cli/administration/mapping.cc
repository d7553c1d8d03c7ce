#include <algorithm>
#include <string>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/table.h"
#include "cli/commands.h"
#include "cli/i18n.h"
#include "cli/name_validation.h"
#include "cli/session.h"
#include "contract/configs/mappings.h"

namespace cc::cli {
namespace {

struct MappingOptions {
  std::string kind, name, target;
};

Result<NameMappingKind> validate_mapping_options(const MappingOptions& options) {
  TRY(const NameMappingKind kind, or_usage_error(parse_mapping_kind(options.kind)));
  TRYV(or_usage_error(validate_mapping_name(kind, options.name)));
  return kind;
}

Result<> list_mappings(Session& session) {
  TRY(const auto mappings, session.call(contract::kListNameMappings));
  return session.print_list(
      api_client::ParsedResponse<std::vector<contract::NameMappingInfo>>{mappings.items, mappings.json.at("items")},
      translate_table_headers({"KIND", "NAME", "TARGET"}),
      [](const auto& mapping) { return make_row(mapping.kind, mapping.name, mapping.target); }, tr("no mappings"));
}

std::string format_mapping_losses(const contract::NameMappingPreview& preview) {
  std::string text;
  for (const contract::NameMappingImpact& loss : preview.impacts) {
    const std::string names = escape_lines_for_terminal(fmt::to_string(fmt::join(loss.instances, ", "))) +
                              (loss.instance_count > loss.instances.size() ? ", …" : "");
    text += loss.replacement_address.empty()
                ? tr_plural(loss.instance_count, "{} instance would lose {}: {}\n", "{} instances would lose {}: {}\n",
                            loss.instance_count, loss.address, names)
                : tr_plural(loss.instance_count, "{} instance would get {} instead of {}: {}\n",
                            "{} instances would get {} instead of {}: {}\n", loss.instance_count,
                            loss.replacement_address, loss.address, names);
  }
  if (preview.instances_incomplete)
    text += tr("There may be more instances: a node did not respond or has just started.\n");
  return text;
}

// Shows the preview, and asks if instances would be left without a config, or if `always_confirm`.
template <class Request, class Response>
Result<> change_mapping(Session& session, const contract::Operation<Request, Response>& operation,
                        const Request& request, bool always_confirm, const std::string& question,
                        const std::string& dry_run_message, const std::string& success_message) {
  TRY(const auto received, session.preview(operation, request));
  const contract::NameMappingPreview& preview = received.preview;
  if (session.dry_run) {
    boost::json::object output = contract::to_json(preview).as_object();
    output["dry_run"] = true;
    output["would"] = format_would_field(dry_run_message);
    return session.print(output, [&] { return format_mapping_losses(preview) + format_dry_run(dry_run_message); });
  }
  fmt::print(stderr, "{}", format_mapping_losses(preview));
  const auto has_no_replacement = [](const contract::NameMappingImpact& loss) {
    return loss.replacement_address.empty();
  };
  if (always_confirm || std::ranges::any_of(preview.impacts, has_no_replacement)) TRYV(session.confirm(question));
  return session.call_and_print(operation, request, dry_run_message, success_message);
}

Result<> set_mapping(Session& session, const MappingOptions& options) {
  TRY(const NameMappingKind kind, validate_mapping_options(options));
  if (kind == NameMappingKind::nacos_group) warn_if_unknown_application(session, options.target);
  return change_mapping(session, contract::kPutNameMapping, NameMappingEntry{kind, options.name, options.target}, false,
                        tr("Really map {} {} to {}?", options.kind, options.name, options.target),
                        tr("would map {} {} to {}", options.kind, options.name, options.target),
                        tr("mapped {} {} to {}\n", options.kind, options.name, options.target));
}

Result<> delete_mapping(Session& session, const MappingOptions& options) {
  TRY(const NameMappingKind kind, validate_mapping_options(options));
  return change_mapping(session, contract::kDeleteNameMapping, contract::DeleteNameMappingRequest{kind, options.name},
                        true, tr("Really delete the mapping {} {}?", options.kind, options.name),
                        tr("would delete the mapping {} {}", options.kind, options.name),
                        tr("deleted the mapping {} {}\n", options.kind, options.name));
}

}  // namespace

void add_mapping_command(CLI::App& parent, Session& session) {
  auto options = std::make_shared<MappingOptions>();
  CLI::App* group = add_command_group(parent, "mapping", "Map the names that Nacos, Spring and Consul clients send");
  group->footer(format_examples(
      {"config-center app mapping list", "config-center app mapping set nacos-group DEFAULT_GROUP shop"}));
  const auto add_write_command = [&](const std::string& name, const std::string& description) {
    CLI::App* command = add_command(*group, name, description);
    command
        ->add_option("kind", options->kind,
                     "nacos-namespace, nacos-group, nacos-data-id, spring-label or consul-datacenter")
        ->required()
        ->type_name("KIND");
    command->add_option("name", options->name, "The name that clients send; GROUP/PATTERN for some dataIds of a group")
        ->required()
        ->type_name("NAME");
    add_emergency_option(*command, session);
    add_dry_run_flag(*command, session);
    add_yes_flag(*command, session);
    return command;
  };

  CLI::App* command = add_command(*group, "list", "List the mappings");
  command->footer(format_examples({"config-center app mapping list"}));
  set_handler(*command, session, [&session] { return list_mappings(session); });

  command = add_write_command("set", "Add or change a mapping; takes effect immediately");
  command
      ->add_option("target", options->target,
                   "The environment, application, config name or cluster to map it to; local for a data center")
      ->required()
      ->type_name("TARGET");
  command->footer(format_examples({"config-center app mapping set nacos-namespace public prod",
                                   "config-center app mapping set nacos-group 'DEFAULT_GROUP/order*' order",
                                   "config-center app mapping set spring-label develop default",
                                   "config-center app mapping set consul-datacenter eu local"}));
  set_handler(*command, session, [&session, options] { return set_mapping(session, *options); });

  command = add_write_command("delete", "Delete a mapping, so that the name is used unchanged");
  command->footer(format_examples({"config-center app mapping delete nacos-group DEFAULT_GROUP"}));
  set_handler(*command, session, [&session, options] { return delete_mapping(session, *options); });
}

}  // namespace cc::cli
