#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "cli/address.h"
#include "cli/changes/change_format.h"
#include "cli/commands.h"
#include "cli/configs/content_option.h"
#include "cli/configs/warnings_output.h"
#include "cli/i18n.h"
#include "cli/session.h"
#include "cli/structured_output.h"
#include "cli/team_filter.h"
#include "cli/terminal.h"
#include "contract/schemas/schemas.h"

namespace cc::cli {
namespace {

struct SchemaOptions {
  std::string pattern, file;
  std::vector<std::string> addresses;
  std::optional<std::uint64_t> if_match;
  bool effective = false;
  ListOptions page;
};

// Published configs that violate a schema, with one line for each violation.
std::string format_schema_violations(const contract::PutSchemaResponse& saved) {
  if (saved.violating_count == 0)
    return tr_plural(saved.checked_count, "{} published config matches, and it satisfies the schema\n",
                     "{} published configs match, and all satisfy the schema\n", saved.checked_count);
  std::string text = tr_plural(
      saved.violating_count,
      "{} of {} matching published configs violates the schema. It stays published, but must satisfy the schema when "
      "it is published again:\n",
      "{} of {} matching published configs violate the schema. They stay published, but must satisfy it when they are "
      "published again:\n",
      saved.violating_count, saved.checked_count);
  for (const contract::ViolatingConfig& config : saved.configs) {
    for (const contract::SchemaViolation& problem : config.problems)
      text += fmt::format("{}:{}:{}: {}\n", config.address, problem.line, problem.column,
                          escape_for_terminal(problem.message));
  }
  return text;
}

Result<> put_schema(Session& session, const SchemaOptions& options) {
  TRY(const ConfigAddress pattern, parse_config_address(options.pattern));
  TRY(std::string content, read_content(options.file, false));
  TRY(const auto saved,
      session.call(contract::kPutSchema, {.pattern = pattern,
                                          .content = std::move(content),
                                          .dry_run = session.dry_run,
                                          .precondition = contract::make_precondition(options.if_match)}));
  report_warnings(session, saved.pattern, saved.warnings);
  return session.print(saved.json, [&] {
    const std::string summary = session.dry_run
                                    ? tr("would save the schema for {}\n", options.pattern)
                                    : tr("saved the schema for {}: revision {}\n", options.pattern, saved.revision);
    return summary + format_schema_violations(saved);
  });
}

Result<> get_schema(Session& session, const SchemaOptions& options) {
  TRY(const ConfigAddress address, parse_config_address(options.pattern));
  TRY(const http::ClientResponse response, session.call_raw(contract::kReadSchema, {address, options.effective}));
  if (session.output_format == OutputFormat::table) return write_stdout(escape_control_chars_if_tty(response.body));
  TRY(const boost::json::value schema, session.parse_json_body(response));
  return session.print(schema);
}

Result<> list_schemas(Session& session, const SchemaOptions& options) {
  TRY(const auto items, list_for_team(session, contract::kListSchemas, {}, options.page));
  return session.print_list(
      items, translate_table_headers({"PATTERN", "REVISION", "SIZE", "AUTHOR", "TIME"}),
      [](const contract::SchemaInfo& info) {
        return make_row(info.pattern, info.revision, format_byte_size(info.size), format_actor(info.author), info.time);
      },
      tr("no schemas; save one with: config-center schema set PATTERN --file schema.json"));
}

Result<> delete_schema(Session& session, const SchemaOptions& options) {
  TRY(const ConfigAddress pattern, parse_config_address(options.pattern));
  if (session.dry_run) {
    TRYV(session.call_raw(contract::kReadSchema, {pattern}));
    return session.print_dry_run(tr("would delete the schema for {}", options.pattern));
  }
  TRYV(session.confirm(tr("Really delete the schema for {}?", options.pattern)));
  TRY(const auto removed, session.call(contract::kDeleteSchema, {pattern, format_etag(options.if_match)}));
  return session.print(removed.json, tr("deleted the schema for {}\n", options.pattern));
}

Result<> generate_schema(Session& session, const SchemaOptions& options) {
  for (const std::string& address : options.addresses)
    TRYV(parse_config_address(address));
  TRY(const http::ClientResponse response, session.call_raw(contract::kInferSchema, {options.addresses}));
  TRY(const boost::json::value schema, session.parse_json_body(response));
  return session.print(schema, [&] { return to_pretty_json(schema); });
}

}  // namespace

void add_schema_command(CLI::App& root, Session& session) {
  auto options = std::make_shared<SchemaOptions>();
  CLI::App* group = add_command_group(root, "schema", "Manage JSON Schemas for configs");
  group->footer(format_examples({
      "config-center schema propose '*/shop/application.yaml' > schema.json",
      "config-center schema set '*/shop/*/application.yaml' --file schema.json --dry-run",
      "config-center schema list",
  }));
  const auto add_pattern_command = [&](const std::string& name, const std::string& description) {
    CLI::App* command = add_command(*group, name, description);
    command
        ->add_option("pattern", options->pattern,
                     "Pattern of config addresses; * matches any characters except /: '*/shop/*/application.yaml'")
        ->required()
        ->type_name("PATTERN");
    return command;
  };

  CLI::App* command = add_pattern_command("set", "Save a schema for all configs whose addresses match a pattern");
  command->add_option("-f,--file", options->file, "The schema, as JSON; - reads standard input")
      ->required()
      ->type_name("FILE");
  add_if_match_option(*command, options->if_match, "Only if the schema is still at this revision");
  add_dry_run_flag(*command, session);
  command->footer(format_examples({
      "config-center schema set '*/shop/*/application.yaml' --file schema.json",
      "config-center schema set 'prod/*/*/redis.json' --file redis.schema.json --dry-run",
  }));
  set_handler(*command, session, [&session, options] { return put_schema(session, *options); });

  command =
      add_pattern_command("show", "Print the schema for a pattern, or a config's combined schema with --effective");
  command->add_flag("--effective", options->effective,
                    "PATTERN is a config: print one schema that combines all matching ones");
  command->footer(format_examples({"config-center schema show '*/shop/*/application.yaml'",
                                   "config-center schema show prod/shop/application.yaml --effective"}));
  set_handler(*command, session, [&session, options] { return get_schema(session, *options); });

  command = add_command(*group, "list", "List the patterns that have a schema");
  add_team_option(*command, options->page.team);
  add_pagination_options(*command, options->page);
  command->footer(format_examples({"config-center schema list"}));
  set_handler(*command, session, [&session, options] { return list_schemas(session, *options); });

  command = add_pattern_command("delete", "Delete the schema for a pattern");
  add_if_match_option(*command, options->if_match, "Only if the schema is still at this revision");
  add_yes_flag(*command, session);
  add_dry_run_flag(*command, session);
  command->footer(format_examples({"config-center schema delete '*/shop/*/application.yaml' --yes"}));
  set_handler(*command, session, [&session, options] { return delete_schema(session, *options); });

  command = add_command(*group, "propose", "Generate a schema from published configs and print it, without saving");
  command
      ->add_option("configs", options->addresses,
                   "Published configs or patterns, for example one config in several environments")
      ->required()
      ->type_name("CONFIG");
  command->footer(format_examples({"config-center schema propose prod/shop/application.yaml",
                                   "config-center schema propose '*/shop/application.yaml' > schema.json"}));
  set_handler(*command, session, [&session, options] { return generate_schema(session, *options); });
}

}  // namespace cc::cli
