#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "cli/address.h"
#include "cli/commands.h"
#include "cli/configs/content_option.h"
#include "cli/configs/warnings_output.h"
#include "cli/session.h"
#include "cli/terminal.h"
#include "cli/translated.h"
#include "cli/yaml.h"
#include "contract/schemas/schemas.h"

namespace cc::cli {
namespace {

struct SchemaOptions {
  std::string pattern, file;
  std::vector<std::string> keys;
  std::optional<std::uint64_t> if_match;
  bool effective = false;
  ListOptions page;
};

// Published configs that violate a schema, with one line for each violation.
std::string unsatisfied_text(const contract::SavedSchema& saved) {
  if (saved.unsatisfied == 0)
    return translated("{} published configs match, and all satisfy the schema\n", saved.checked);
  std::string text = translated(
      "{} of {} matching published configs violate the schema. They stay published, but must satisfy it when they are "
      "published again:\n",
      saved.unsatisfied, saved.checked);
  for (const contract::Unsatisfied& config : saved.configs) {
    for (const contract::SchemaViolation& problem : config.problems)
      text += fmt::format("{}:{}:{}: {}\n", config.key, problem.line, problem.column, visible(problem.message));
  }
  return text;
}

Result<> put_schema(Session& session, const SchemaOptions& options) {
  TRY(const ConfigKey pattern, parse_key(options.pattern));
  TRY(std::string content, read_content(options.file, false));
  TRY(const auto saved, session.call(contract::kPutSchema, {.pattern = pattern,
                                                            .content = std::move(content),
                                                            .dry_run = session.dry_run,
                                                            .precondition = contract::expecting(options.if_match)}));
  print_warnings(session, saved.pattern, saved.warnings);
  return session.print(saved.json, [&] {
    const std::string done =
        session.dry_run ? translated("would save the schema for {}\n", options.pattern)
                        : translated("saved the schema for {}: revision {}\n", options.pattern, saved.revision);
    return done + unsatisfied_text(saved);
  });
}

Result<> get_schema(Session& session, const SchemaOptions& options) {
  TRY(const ConfigKey key, parse_key(options.pattern));
  TRY(const http::ClientResponse answer,
      session.call(client::request_of(contract::kReadSchema, {key, options.effective})));
  if (session.output == Output::table) return write_output(for_output(answer.body));
  TRY(const boost::json::value schema, session.json_of(answer));
  return session.print(schema, {});
}

Result<> list_schemas(Session& session, const SchemaOptions& options) {
  TRY(const auto items, session.list(contract::kListSchemas, {}, options.page));
  return session.print_list(
      items, columns({"PATTERN", "REVISION", "SIZE", "AUTHOR", "TIME"}),
      [](const contract::SchemaInfo& each) {
        return cells(each.pattern, each.revision, format_size(each.size), each.author, each.time);
      },
      translated("no schemas; save one with: config-center schema set PATTERN --file schema.json"));
}

Result<> delete_schema(Session& session, const SchemaOptions& options) {
  TRY(const ConfigKey pattern, parse_key(options.pattern));
  const std::string what = translated("delete the schema for {}", options.pattern);
  if (session.dry_run) {
    TRYV(session.call(client::request_of(contract::kReadSchema, {pattern})));
    return session.print_dry_run(what);
  }
  TRYV(session.confirm(what));
  TRY(const auto removed, session.call(contract::kDeleteSchema, {pattern, etag_of(options.if_match)}));
  return session.print(removed.json, [&] { return translated("deleted the schema for {}\n", options.pattern); });
}

Result<> generate_schema(Session& session, const SchemaOptions& options) {
  for (const std::string& key : options.keys)
    TRYV(parse_key(key));
  TRY(const http::ClientResponse answer, session.call(client::request_of(contract::kProposeSchema, {options.keys})));
  TRY(const boost::json::value schema, session.json_of(answer));
  return session.print(schema, [&] { return to_pretty_json(schema); });
}

}  // namespace

void add_schema(CLI::App& root, Session& session) {
  auto options = std::make_shared<SchemaOptions>();
  CLI::App* group = add_command(root, "schema", "Manage JSON Schemas for configs")->require_subcommand(1);
  group->footer(examples({
      "config-center schema propose '*/shop/default/application.yaml' > schema.json",
      "config-center schema set '*/shop/*/application.yaml' --file schema.json --dry-run",
      "config-center schema list",
  }));
  const auto with_pattern = [&](const std::string& name, const std::string& meaning) {
    CLI::App* command = add_command(*group, name, meaning);
    command
        ->add_option("pattern", options->pattern,
                     "Pattern of config addresses; * matches any characters except /: '*/shop/*/application.yaml'")
        ->required()
        ->type_name("PATTERN");
    return command;
  };

  CLI::App* command = with_pattern("set", "Save a schema for all configs whose addresses match a pattern");
  command->add_option("-f,--file", options->file, "The schema, as JSON; - reads standard input")
      ->required()
      ->type_name("FILE");
  add_if_match(*command, options->if_match, "Only if the schema is still at this revision");
  add_dry_run(*command, session);
  command->footer(examples({
      "config-center schema set '*/shop/*/application.yaml' --file schema.json",
      "config-center schema set 'prod/*/*/redis.json' --file redis.schema.json --dry-run",
  }));
  on_run(*command, session, [&session, options] { return put_schema(session, *options); });

  command = with_pattern("show", "Print the schema for a pattern, or a config's combined schema with --effective");
  command->add_flag("--effective", options->effective,
                    "PATTERN is a config: print one schema that combines all matching ones");
  command->footer(examples({"config-center schema show '*/shop/*/application.yaml'",
                            "config-center schema show prod/shop/default/application.yaml --effective"}));
  on_run(*command, session, [&session, options] { return get_schema(session, *options); });

  command = add_command(*group, "list", "List the patterns that have a schema");
  add_page_options(*command, options->page);
  command->footer(examples({"config-center schema list"}));
  on_run(*command, session, [&session, options] { return list_schemas(session, *options); });

  command = with_pattern("delete", "Delete the schema for a pattern");
  add_if_match(*command, options->if_match, "Only if the schema is still at this revision");
  add_yes(*command, session);
  add_dry_run(*command, session);
  command->footer(examples({"config-center schema delete '*/shop/*/application.yaml' --yes"}));
  on_run(*command, session, [&session, options] { return delete_schema(session, *options); });

  command = add_command(*group, "propose", "Generate a schema from published configs and print it, without saving");
  command
      ->add_option("configs", options->keys,
                   "Published configs or patterns, for example one config in several environments")
      ->required()
      ->type_name("CONFIG");
  command->footer(examples({"config-center schema propose prod/shop/default/application.yaml",
                            "config-center schema propose '*/shop/default/application.yaml' > schema.json"}));
  on_run(*command, session, [&session, options] { return generate_schema(session, *options); });
}

}  // namespace cc::cli
