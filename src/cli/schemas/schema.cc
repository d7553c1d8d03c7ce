#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "cli/address.h"
#include "cli/commands.h"
#include "cli/configs/content_option.h"
#include "cli/configs/warnings_output.h"
#include "cli/session.h"
#include "cli/terminal.h"
#include "cli/translated.h"
#include "cli/yaml.h"

namespace cc::cli {
namespace {

struct SchemaOptions {
  std::string pattern, file;
  std::vector<std::string> keys;
  std::optional<std::uint64_t> if_match;
  bool effective = false;
  ListOptions page;
};

std::vector<std::pair<std::string, std::string>> if_match_headers(const SchemaOptions& options) {
  std::vector<std::pair<std::string, std::string>> headers;
  if (options.if_match) headers.emplace_back("If-Match", etag_of(*options.if_match));
  return headers;
}

// Published configs that violate a schema, with one line for each violation.
std::string unsatisfied_text(const boost::json::value& saved) {
  const std::string unsatisfied = member_text(saved, "unsatisfied"), checked = member_text(saved, "checked");
  if (unsatisfied == "0") return translated("{} published configs match, and all satisfy the schema\n", checked);
  std::string text = translated(
      "{} of {} matching published configs violate the schema. They stay published, but must satisfy it when they are "
      "published again:\n",
      unsatisfied, checked);
  for (const boost::json::value& config : saved.at("configs").as_array()) {
    for (const boost::json::value& problem : config.at("problems").as_array()) {
      text += fmt::format("{}:{}:{}: {}\n", member_text(config, "key"), member_text(problem, "line"),
                          member_text(problem, "column"), visible(member_text(problem, "message")));
    }
  }
  return text;
}

Result<> put_schema(Session& session, const SchemaOptions& options) {
  TRY(const ConfigKey pattern, parse_key(options.pattern));
  TRY(std::string content, read_content(options.file, false));
  TRY(const boost::json::value saved,
      session.call_json(
          {.method = "PUT",
           .target = with_query(path_of("/v1/schemas", pattern), {{"dry_run", session.dry_run ? "true" : ""}}),
           .headers = if_match_headers(options),
           .body = std::move(content)}));
  print_warnings(session, saved);
  return session.print(saved, [&] {
    const std::string done = session.dry_run ? translated("would save the schema for {}\n", options.pattern)
                                             : translated("saved the schema for {}: revision {}\n", options.pattern,
                                                          member_text(saved, "revision"));
    return done + unsatisfied_text(saved);
  });
}

Result<> get_schema(Session& session, const SchemaOptions& options) {
  TRY(const ConfigKey key, parse_key(options.pattern));
  TRY(const http::ClientResponse answer,
      session.call(
          {.target = with_query(path_of("/v1/schemas", key), {{"effective", options.effective ? "true" : ""}})}));
  if (session.output == Output::table) return write_output(for_output(answer.body));
  TRY(const boost::json::value schema, session.json_of(answer));
  return session.print(schema, {});
}

Result<> list_schemas(Session& session, const SchemaOptions& options) {
  TRY(const boost::json::array items, session.list("/v1/schemas", {}, options.page));
  return session.print_list(
      items,
      {{"PATTERN", "pattern"}, {"REVISION", "revision"}, {"SIZE", "size"}, {"AUTHOR", "author"}, {"TIME", "time"}},
      translated("no schemas; save one with: config-center schema put PATTERN --file schema.json"));
}

Result<> delete_schema(Session& session, const SchemaOptions& options) {
  TRY(const ConfigKey pattern, parse_key(options.pattern));
  const std::string what = translated("delete the schema for {}", options.pattern);
  if (session.dry_run) {
    TRYV(session.call({.target = path_of("/v1/schemas", pattern)}));
    return session.print_dry_run(what);
  }
  TRYV(session.confirm(what));
  TRY(const boost::json::value outcome,
      session.call_json(
          {.method = "DELETE", .target = path_of("/v1/schemas", pattern), .headers = if_match_headers(options)}));
  return session.print(outcome, [&] { return translated("deleted the schema for {}\n", options.pattern); });
}

Result<> generate_schema(Session& session, const SchemaOptions& options) {
  for (const std::string& key : options.keys)
    TRYV(parse_key(key));
  TRY(const boost::json::value schema,
      session.send_json("POST", "/v1/schemas/propose", {{"configs", boost::json::value_from(options.keys)}}));
  return session.print(schema, [&] { return to_pretty_json(schema); });
}

}  // namespace

void add_schema(CLI::App& root, Session& session) {
  auto options = std::make_shared<SchemaOptions>();
  CLI::App* group = add_command(root, "schema", "Manage JSON Schemas for configs")->require_subcommand(1);
  group->footer(examples({
      "config-center schema propose '*/shop/default/application.yaml' > schema.json",
      "config-center schema put '*/shop/*/application.yaml' --file schema.json --dry-run",
      "config-center schema list",
  }));
  const auto with_pattern = [&](const std::string& name, const std::string& meaning) {
    CLI::App* command = add_command(*group, name, meaning);
    command
        ->add_option("pattern", options->pattern,
                     "Pattern of config keys; * matches any characters except /: '*/shop/*/application.yaml'")
        ->required()
        ->type_name("PATTERN");
    return command;
  };

  CLI::App* command = with_pattern("put", "Save a schema for all configs whose keys match a pattern");
  command->add_option("-f,--file", options->file, "The schema, as JSON; - reads standard input")
      ->required()
      ->type_name("FILE");
  add_if_match(*command, options->if_match, "Only if the schema still has this revision");
  add_dry_run(*command, session);
  command->footer(examples({
      "config-center schema put '*/shop/*/application.yaml' --file schema.json",
      "config-center schema put 'prod/*/*/redis.json' --file redis.schema.json --dry-run",
  }));
  on_run(*command, session, [&session, options] { return put_schema(session, *options); });

  command = with_pattern("get", "Print the schema of a pattern, or with --effective the combined schema of a config");
  command->add_flag("--effective", options->effective,
                    "PATTERN is a config key: print one schema that combines all matching ones");
  command->footer(examples({"config-center schema get '*/shop/*/application.yaml'",
                            "config-center schema get prod/shop/default/application.yaml --effective"}));
  on_run(*command, session, [&session, options] { return get_schema(session, *options); });

  command = add_command(*group, "list", "List the patterns that have a schema");
  add_page_options(*command, options->page);
  command->footer(examples({"config-center schema list"}));
  on_run(*command, session, [&session, options] { return list_schemas(session, *options); });

  command = with_pattern("delete", "Delete the schema of a pattern");
  add_if_match(*command, options->if_match, "Only if the schema still has this revision");
  add_yes(*command, session);
  add_dry_run(*command, session);
  command->footer(examples({"config-center schema delete '*/shop/*/application.yaml' --yes"}));
  on_run(*command, session, [&session, options] { return delete_schema(session, *options); });

  command = add_command(*group, "propose", "Generate a schema from published configs and print it, without saving");
  command
      ->add_option("keys", options->keys,
                   "Published configs or patterns, for example one config in several environments")
      ->required()
      ->type_name("KEY");
  command->footer(examples({"config-center schema propose prod/shop/default/application.yaml",
                            "config-center schema propose '*/shop/default/application.yaml' > schema.json"}));
  on_run(*command, session, [&session, options] { return generate_schema(session, *options); });
}

}  // namespace cc::cli
