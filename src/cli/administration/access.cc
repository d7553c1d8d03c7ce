#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>

#include "cli/access/directory_writer.h"
#include "cli/access/errors.h"
#include "cli/access/executor.h"
#include "cli/access/file_schema.h"
#include "cli/access/sections.h"
#include "cli/administration/access_plan_output.h"
#include "cli/commands.h"
#include "cli/i18n.h"
#include "cli/option_validators.h"
#include "cli/session.h"
#include "cli/structured_output.h"
#include "cli/terminal.h"

namespace cc::cli {
namespace {

struct AccessCommandOptions {
  std::string directory, secrets_directory, file_type = "team";
  access_files::PlanOptions plan;
  bool force = false, weaken = false, markdown = false, exit_code = false;
};

access_files::Transport make_access_transport(Session& session) {
  return [&session](http::ClientRequest request) { return session.call(std::move(request)); };
}

Result<> export_access(Session& session, const AccessCommandOptions& options) {
  TRY(const access_files::Installation installation,
      access_files::fetch_installation(make_access_transport(session), SystemClock().wall_time()));
  TRY(const access_files::ExportSummary summary,
      access_files::write_directory(installation, options.directory, options.force, to_pretty_json));
  if (!summary.undeclared_applications.empty()) {
    session.add_notice(tr("nobody has declared these applications, and applying global.yaml will: {}",
                          escape_for_terminal(format_list(summary.undeclared_applications))));
  }
  const boost::json::object output{{"files", contract::to_json(summary.files)},
                                   {"variables", contract::to_json(summary.variables)}};
  return session.print(output, [&] {
    const std::size_t count = summary.files.size();
    std::string text = tr_plural(count, "wrote {} file to {}\n", "wrote {} files to {}\n", count, options.directory);
    if (!summary.variables.empty()) text += tr("to create the same on another installation, set these variables:\n");
    for (const std::string& variable : summary.variables)
      text += "  " + variable + "\n";
    return text;
  });
}

Result<> refuse_weakening(const access_files::Plan& plan) {
  access_files::Problems problems(plan.directory);
  for (const access_files::PlannedChange& change : plan.changes) {
    if (change.weakened_rules.empty()) continue;
    Error error = errors::AccessWeakensRules{.record = to_string(change.key), .rules = change.weakened_rules};
    if (change.action == access_files::Action::remove) {
      problems.add(std::move(error));
    } else {
      problems.add(change.record, error, change.weakened_rules.front());
    }
  }
  return problems.to_result();
}

Result<int> apply_access(Session& session, AccessCommandOptions options) {
  constexpr int kDifferencesStatus = 4;
  if (options.markdown && session.output_format != OutputFormat::table)
    return usage_error(tr("--markdown is a format of its own; omit -o"));
  options.plan.secrets_directory = options.secrets_directory;
  const Timestamp now = SystemClock().wall_time();
  const access_files::Transport transport = make_access_transport(session);
  TRY(const access_files::Directory directory, access_files::read_directory(options.directory, now));
  TRY(const access_files::Installation installation, access_files::fetch_installation(transport, now));
  if (!session.dry_run && !installation.is_administrator)
    return fail(errors::AccessNeedsAdministrator{.name = installation.caller});
  TRY(const access_files::Plan plan, access_files::make_plan(transport, directory, installation, options.plan, now));

  access_files::Executor executor(transport, plan);
  TRYV(executor.prepare(options.plan.secrets_directory, to_pretty_json, session.dry_run));
  std::vector<std::string> warnings;
  if (installation.is_administrator) {
    TRY(const std::vector<MessageArg> found, executor.rehearse());
    for (const MessageArg& warning : found)
      warnings.push_back(localize_message(warning));
  }
  boost::json::object output = access_plan_to_json(plan, warnings);
  output["dry_run"] = session.dry_run;
  const bool prints_plan_first = session.dry_run || session.output_format == OutputFormat::table;
  if (prints_plan_first) {
    TRYV(session.print(output, [&] {
      return options.markdown ? format_access_plan_markdown(plan, warnings) : format_access_plan(plan, warnings);
    }));
  }
  // Drift is a difference too, even if undoing it would weaken a rule.
  if (options.exit_code) return plan.changes.empty() ? 0 : kDifferencesStatus;
  if (!options.weaken) TRYV(refuse_weakening(plan));
  if (session.dry_run) return 0;

  if (const std::size_t count = plan.changes.size(); count != 0) {
    TRYV(session.confirm(tr("Apply this plan ({})?", format_access_counts(plan))));
    {
      ProgressBar progress(tr("applying"), count);
      TRYV(executor.execute([&] { progress.advance(); }));
    }
    if (prints_plan_first) TRYV(write_stdout(tr_plural(count, "made {} change\n", "made {} changes\n", count)));
  }
  if (!prints_plan_first) TRYV(session.print(output));
  return 0;
}

Result<> print_access_schema(Session& session, const AccessCommandOptions& options) {
  const auto is_chosen = [&](access_files::FileType type) { return to_string(type) == options.file_type; };
  const boost::json::value schema = file_schema(*std::ranges::find_if(access_files::kFileTypes, is_chosen));
  return session.print(schema, [&] { return to_pretty_json(schema); });
}

}  // namespace

void add_access_command(CLI::App& root, Session& session) {
  auto options = std::make_shared<AccessCommandOptions>();
  CLI::App* group = add_command_group(root, "access", "Keep teams, roles, rules and schemas in YAML files");
  group->footer(format_examples({"config-center access export ./access", "config-center access apply ./access"}));

  CLI::App* command = add_command(*group, "export", "Write a file for each team and environment, without secrets");
  command->add_option("directory", options->directory, "The directory of the access files")
      ->required()
      ->type_name("DIR");
  command->add_flag("--force", options->force, "Replace all access files in the directory");
  command->footer(format_examples({"config-center access export ./access"}));
  set_handler(*command, session, [&session, options] { return export_access(session, *options); });

  command = add_command(*group, "apply", "Show what differs from the access files, and make those changes");
  command->add_option("directory", options->directory, "The directory of the access files")
      ->required()
      ->type_name("DIR");
  command->add_flag("--prune", options->plan.prune, "Also delete what no file declares");
  command->add_flag("--weaken", options->weaken, "Allow changes that weaken a rule");
  command
      ->add_option("--secrets-dir", options->secrets_directory,
                   "The directory with the secrets that are named as files")
      ->type_name("DIR");
  command
      ->add_option("--update-secret", options->plan.updated_secrets,
                   "Send this variable or secret file again, because its value has changed; repeatable")
      ->allow_extra_args(false)
      ->type_name("NAME");
  add_dry_run_flag(*command, session);
  command->add_flag("--markdown", options->markdown, "Print the plan as Markdown, for a pull request")
      ->needs("--dry-run");
  command->add_flag("--exit-code", options->exit_code, "Exit with status 4 if there are differences")
      ->needs("--dry-run");
  add_emergency_option(*command, session);
  add_yes_flag(*command, session);
  command->footer(format_examples({"config-center access apply ./access --dry-run --markdown",
                                   "config-center access apply ./access --prune --yes"}));
  set_handler(*command, session, [&session, options] { return apply_access(session, *options); });

  command = add_command(*group, "schema", "Print the JSON Schema of an access file, for editors");
  command->add_option("type", options->file_type, "The type of the file: team, environment or global; default: team")
      ->check(one_of({"team", "environment", "global"}))
      ->type_name("TYPE");
  command->footer(format_examples({"config-center access schema team > access/team.schema.json"}));
  set_handler(*command, session, [&session, options] { return print_access_schema(session, *options); });
}

}  // namespace cc::cli
