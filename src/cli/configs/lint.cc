#include <algorithm>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/system/file.h"
#include "base/text/text.h"
#include "cli/commands.h"
#include "cli/configs/content_option.h"
#include "cli/configs/release_output.h"
#include "cli/i18n.h"
#include "cli/option_validators.h"
#include "cli/session.h"
#include "cli/terminal.h"
#include "documents/lint/check.h"
#include "documents/schema/schema.h"
#include "model/formats.h"
#include "model/types.h"

namespace cc::cli {
namespace {

namespace json = boost::json;

struct LintOptions {
  std::vector<std::string> files, parsers;
  std::string format, encoding, schema;
  bool sarif = false, strict = false, fix = false, allow_passwords = false;
};

struct FileLintResult {
  std::string name;
  lint::Verdict verdict = lint::Verdict::ok;
  std::vector<lint::Problem> problems;
  std::size_t fixed_count = 0;
};

json::object lint_result_to_json(const FileLintResult& file) {
  json::array problems;
  for (const lint::Problem& problem : file.problems)
    problems.push_back(to_json(problem));
  return {{"file", file.name}, {"verdict", to_string(file.verdict)}, {"problems", std::move(problems)}};
}

// SARIF 2.1.0, a format for GitHub and editors.
json::object build_sarif_report(const std::vector<FileLintResult>& files) {
  json::array results;
  for (const FileLintResult& file : files) {
    for (const lint::Problem& problem : file.problems) {
      const json::object region{{"startLine", problem.line}, {"startColumn", problem.column}};
      const json::object location{{"artifactLocation", {{"uri", percent_encode(file.name, true)}}}, {"region", region}};
      results.push_back(json::object{{"ruleId", problem.code},
                                     {"level", to_string(problem.severity)},
                                     {"message", {{"text", problem.message}}},
                                     {"locations", json::array{json::object{{"physicalLocation", location}}}}});
    }
  }
  const json::object driver{{"name", "config-center"}, {"version", CC_VERSION}};
  const json::object run{{"tool", {{"driver", driver}}}, {"columnKind", "unicodeCodePoints"}, {"results", results}};
  return {
      {"$schema", "https://json.schemastore.org/sarif-2.1.0.json"}, {"version", "2.1.0"}, {"runs", json::array{run}}};
}

// Adds violations of the schema, unless the parser already rejects the file.
void check_schema(const schema::Schema& schema, ConfigFormat format, std::string_view content,
                  const lint::ParserSpecs& parsers, std::vector<lint::Problem>& problems) {
  if (std::ranges::find(problems, lint::kSyntaxErrorCode, &lint::Problem::code) != problems.end()) return;
  schema::merge_problems(problems, schema.validate(format, content, true, parsers));
}

Result<FileLintResult> lint_file(const LintOptions& options, const std::string& name, const lint::ParserSpecs& parsers,
                                 const schema::Schema* schema) {
  TRY(std::string content, read_text(name, options.encoding));
  ConfigFormat format = format_from_extension(name);
  if (!options.format.empty()) {
    TRY(format, parse_format(options.format));
  }
  FileLintResult file{.name = name};
  if (trim(content) == kSecretMask) return file;  // an exported secret config
  if (options.fix) {
    lint::FixResult corrected = lint::apply_fixes(format, content, parsers);
    if (corrected.fix_count > 0) {
      TRY(OutputFile out, OutputFile::open(name));
      TRYV(out.write(corrected.content));
      TRYV(out.finish());
    }
    file.fixed_count = corrected.fix_count;
    file.problems = std::move(corrected.remaining_problems);
    content = std::move(corrected.content);
  } else {
    file.problems = lint::lint_content(format, content, parsers);
  }
  lint::lint_merge_declaration(Path(name).filename().string(), format, content, file.problems);
  if (schema != nullptr)
    check_schema(*schema, format, content, options.parsers.empty() ? lint::ParserSpecs() : parsers, file.problems);
  if (!options.allow_passwords) {
    for (lint::Problem& problem : lint::lint_plaintext_passwords(format, content))
      file.problems.push_back(std::move(problem));
  }
  file.verdict = lint::compute_verdict(file.problems);
  return file;
}

Result<int> run_lint(const Session& session, const LintOptions& options) {
  if (options.fix && std::ranges::find(options.files, "-") != options.files.end())
    return usage_error(tr("--fix needs a file, not standard input"));
  if (options.fix && !options.encoding.empty())
    return usage_error(tr("--fix writes UTF-8; convert the file first, and omit --encoding"));
  lint::ParserSpecs parsers;
  for (const std::string& name : options.parsers) {
    TRY(auto parser, or_usage_error(lint::resolve_parser(name)));
    if (const int latest = lint::latest_major_version(parser.name); parser.version.major > latest) {
      fmt::print(stderr, "{}",
                 tr("note: {} is unknown; using the rules for version {}\n", escape_for_terminal(name), latest));
    }
    parsers.push_back(std::move(parser));
  }
  if (parsers.empty()) parsers = lint::default_parsers();
  std::optional<schema::Schema> schema;
  if (!options.schema.empty()) {
    TRY(const std::string text, read_text(options.schema));
    auto parsed = schema::Schema::parse(text);
    if (!parsed) return usage_error(std::move(parsed).error().with_context(options.schema));
    schema = *std::move(parsed);
  }
  std::vector<FileLintResult> files;
  int status = 0;
  for (const std::string& name : options.files) {
    TRY(FileLintResult file, lint_file(options, name, parsers, schema ? &*schema : nullptr));
    if (file.verdict == lint::Verdict::reject || (options.strict && file.verdict == lint::Verdict::warn)) status = 1;
    files.push_back(std::move(file));
  }
  if (options.sarif) {
    fmt::print("{}\n", json::serialize(build_sarif_report(files)));
    return status;
  }
  for (const FileLintResult& file : files) {
    // One JSON line for each file, so that the output of several runs can be concatenated.
    if (session.output_format != OutputFormat::table) {
      fmt::print("{}\n", json::serialize(lint_result_to_json(file)));
      continue;
    }
    if (file.fixed_count > 0)
      fmt::print(stderr, "{}",
                 tr_plural(file.fixed_count, "{}: {} problem fixed\n", "{}: {} problems fixed\n",
                           escape_for_terminal(file.name), file.fixed_count));
    for (const lint::Problem& problem : file.problems) {
      fmt::print("{}:{}:{}: {}: {} [{}]\n", escape_for_terminal(file.name), problem.line, problem.column,
                 translate_term("severity", std::string(to_string(problem.severity))),
                 escape_for_terminal(localize_message(lint::to_error_value(problem))), problem.code);
    }
  }
  return status;
}

}  // namespace

void add_lint_command(CLI::App& root, Session& session) {
  auto options = std::make_shared<LintOptions>();
  CLI::App* command = add_command(
      root, "lint", "Check files for content that common parsers reject or read differently; no server required");
  command->add_option("files", options->files, "Files to check; - for standard input")->required()->type_name("FILE");
  command
      ->add_option("--parser", options->parsers,
                   "Parser that the application uses, such as spring-boot@3.5; may be repeated. Default: common ones")
      ->type_name("PARSER");
  command->add_option("--format", options->format, "Format; default: inferred from the file name")
      ->type_name("FORMAT")
      ->check(one_of(supported_format_names()));
  add_encoding_option(*command, options->encoding);
  command->add_option("--schema", options->schema, "JSON Schema to validate the files against")->type_name("FILE");
  command->add_flag("--sarif", options->sarif, "Print a SARIF report, for GitHub and editors");
  command->add_flag("--strict", options->strict, "Exit with status 1 on warnings too");
  command->add_flag("--allow-passwords", options->allow_passwords, "Do not warn about plaintext passwords");
  command->add_flag("--fix", options->fix, "Fix problems that have only one possible correction");
  command->footer(format_examples({
      "config-center lint application.yaml",
      "config-center lint --strict --parser spring-boot@3.5 config/*.yaml",
      "config-center lint --schema schema.json application.yaml",
      "config-center lint -o json application.properties",
  }));
  set_handler(*command, session, [options, &session] { return run_lint(session, *options); });
}

}  // namespace cc::cli
