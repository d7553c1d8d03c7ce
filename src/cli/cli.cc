#include "cli/cli.h"

#include <algorithm>
#include <array>
#include <cstdio>
#include <functional>
#include <span>
#include <sstream>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/error_json.h"
#include "base/errors.h"
#include "base/text/table.h"
#include "base/text/text.h"
#include "cli/changes/change_wait.h"
#include "cli/completion.h"
#include "cli/errors.h"
#include "cli/help_formatter.h"
#include "cli/i18n.h"
#include "cli/option_advice.h"
#include "cli/option_validators.h"
#include "cli/session.h"
#include "cli/short_address.h"
#include "cli/terminal.h"
#include "cli/usage_errors.h"
#include "cli/verb_aliases.h"

namespace cc::cli {
namespace {

// nullptr if the program has no such command at the top.
const CommandSpec* find_command(const ProgramSpec& program, std::string_view arg) {
  for (const CommandGroup& group : program.groups)
    for (const CommandSpec& command : group.commands)
      if (command.name == arg) return &command;
  return nullptr;
}

// Returns the word in the place of the command: after `help` or `__complete`, and after the options of `root` with
// their values. Returns "" if there is none, or if only the parser can tell.
std::string_view find_command_word(const CLI::App& root, std::span<const std::string> args) {
  if (args.size() > 1 && args.front() == "__complete") {
    args = args.subspan(1, args.size() - 2);  // The last word is not complete.
  } else if (!args.empty() && args.front() == "help") {
    args = args.subspan(1);
  }
  for (std::size_t i = 0; i < args.size(); ++i) {
    const std::string& word = args[i];
    if (!word.starts_with('-')) return word;
    const std::string name = word.substr(0, word.starts_with("--") ? word.find('=') : 2);
    const CLI::Option* const option = root.get_option_no_throw(name);
    if (option == nullptr || option->get_items_expected_max() != 1) break;
    if (name == word) ++i;
  }
  return "";
}

// Adds only the command that the arguments name, or else all: to build all takes longer than most commands run.
void add_commands(CLI::App& root, Session& session, const ProgramSpec& program, std::span<const std::string> args) {
  if (const CommandSpec* match = find_command(program, resolve_top_level_alias(find_command_word(root, args))))
    return match->register_command(root, session);
  for (const CommandGroup& group : program.groups)
    for (const CommandSpec& command : group.commands)
      command.register_command(root, session);
}

// Prints the error as the API does, but always with a reason. It goes to standard error, because a command may have
// printed a result before. It is one line, so that programs can tell it from progress; that is also valid YAML.
void print_json_error(const Error& error, const std::string& message) {
  boost::json::object json = error_to_json(error);
  json["message"] = message;
  if (error.reason.empty()) {
    json["reason"] = is_usage_error(error) ? errors::InvalidUsage::kReason : errors::Other::kReason;
    json["values"] = boost::json::object{{"text", message}};
  }
  const std::string line = boost::json::serialize(boost::json::object{{"error", std::move(json)}});
  // A message can quote an argument that is not UTF-8. Such bytes occur only within strings.
  std::string valid;
  std::string_view rest = line;
  for (std::size_t at = find_invalid_utf8(rest); at != std::string_view::npos; at = find_invalid_utf8(rest)) {
    valid.append(rest.substr(0, at)).append("?");
    rest.remove_prefix(at + 1);
  }
  fmt::print(stderr, "{}\n", escape_json_for_terminal(valid.append(rest)));
}

int report_usage_error(const UnknownArgs& unknown, const CLI::ParseError& error, bool as_json) {
  const CLI::App& command = *unknown.command;
  const std::string name = command_path(command);
  const std::string message = format_usage_error(unknown, error) + format_verb_order_hint(command);
  if (as_json) {
    print_json_error(usage_error(message).error(), message);
  } else {
    fmt::print(stderr, "{}", tr("{}: {}\nFor help: {} --help\n", name, escape_lines_for_terminal(message), name));
  }
  return 2;
}

// Returns the command that the words name if the program leaves it out, and otherwise "".
std::string find_missing_command(const CLI::App& root, const ProgramSpec& program, std::span<const std::string> args) {
  const std::string word(find_command_word(root, args));
  if (word.empty() || args.front() == "__complete") return "";
  const auto next = std::ranges::find(args, word) + 1;
  for (const std::string& name : program.missing_commands)
    if (name == word || (next != args.end() && name == word + " " + *next)) return name;
  return "";
}

int report_missing_command(const std::string& name, bool as_json) {
  const std::string message =
      tr("this is the client, which has no command \"{}\"; install the full program from the .deb or .tar.gz of the "
         "same release",
         name);
  if (as_json) {
    print_json_error(usage_error(message).error(), message);
  } else {
    fmt::print(stderr, "config-center: {}\n", message);
  }
  return 2;
}

// Whether the words contain -o json or -o yaml. Usage errors need the language before the words are parsed.
bool has_structured_output(const std::vector<std::string>& args) {
  const auto is_structured_format = [](std::string_view value) { return value == "json" || value == "yaml"; };
  const auto end = std::ranges::find(args, "--");
  for (auto arg = args.begin(); arg != end; ++arg) {
    const bool is_option = *arg == "-o" || *arg == "--output";
    if (is_option && arg + 1 != end && is_structured_format(*(arg + 1))) return true;
    for (const std::string_view prefix : {"-o", "--output="})
      if (arg->starts_with(prefix) && is_structured_format(std::string_view(*arg).substr(prefix.size()))) return true;
  }
  return false;
}

// Libraries throw on unexpected input, such as a response with another structure. No caller can handle these exceptions
// better.
Result<int> invoke_command(const CLI::App& command, Session& session, const ProgramSpec& program) {
  if (program.validate_scopes != nullptr)
    session.validate_scopes = [&] { return program.validate_scopes(session, command); };
  try {
    Result<int> status = session.command_handler();
    if (status || program.add_name_suggestion == nullptr) return status;
    return fail(program.add_name_suggestion(session, command, std::move(status).error()));
  } catch (const std::exception& e) {
    if (!session.has_sent_request()) return fail(Code::internal, e.what());
    TRY(const std::string url, session.current_server_url());
    return fail(Code::internal, tr("unexpected response from {}: is it a config-center server? ({})", url, e.what()));
  }
}

// Returns the option or variable from which the command takes its token, or "" if it uses a login.
std::string find_credential_source(const CLI::App& command) {
  const auto is_given = [&](const std::string& name) {
    const CLI::Option* const option = command.get_option_no_throw(name);
    return option != nullptr && option->count() != 0;
  };
  const bool is_agent = command.get_name() == "agent";
  if ((is_agent || command.get_name() == "run") && is_given("--token-file")) return "--token-file";
  for (const char* const variable : {"CONFIG_CENTER_TOKEN", "CONFIG_CENTER_TOKEN_FILE"})
    if (!getenv_or_empty(variable).empty()) return variable;
  return is_agent && is_given("--config") ? "token_file" : "";
}

// Returns false for the commands whose status 1 is that of another program, or means that there are differences.
bool is_failure_with_status_1(const CLI::App& command) {
  return command.get_name() != "run" && command.get_name() != "exec" && command.get_name() != "diff";
}

int run_selected_command(const CLI::App& command, Session& session, const ProgramSpec& program) {
  const bool as_json = session.output_format != OutputFormat::table;
  // Programs read JSON, YAML and the messages with them, so these are the same in every language.
  if (as_json) set_message_catalog({});
  AdviceContext context{.command = &command,
                        .credential_source = find_credential_source(command),
                        .login_command = [&session] { return session.format_login_command(); },
                        .unchosen_server_url = [&session] { return session.unchosen_server_url(); }};
  if (program.may_use_emergency != nullptr)
    context.may_use_emergency = std::bind_front(program.may_use_emergency, std::ref(session));
  set_error_rewriter([context](Error error) { return with_one_advice(std::move(error), context); });
  const Result<int> status = invoke_command(command, session, program);
  if (!session.notice_text.empty()) fmt::print(stderr, "{}\n", session.notice_text);
  if (status) {
    if (as_json && *status == 1 && is_failure_with_status_1(command)) {
      const Error failure = errors::ResultIsFailure{};
      print_json_error(failure, failure.message);
    }
    return *status;
  }
  const Error& error = status.error();
  if (is_broken_pipe(error)) return 1;
  if (as_json) {
    print_json_error(error, localize_error(error) + format_verb_order_hint(command));
  } else {
    fmt::print(stderr, "{}: {}{}\n", command_path(command), escape_lines_for_terminal(localize_error(error)),
               format_verb_order_hint(command));
  }
  if (is_change_stopped_error(error)) return 3;
  return is_usage_error(error) ? 2 : 1;
}

// Whether the words contain a command, or an option that needs none.
bool has_command(const ProgramSpec& program, const std::vector<std::string>& args) {
  constexpr std::array<std::string_view, 4> kStandaloneArgs = {"--help", "-h", "--version", "__complete"};
  if (std::ranges::find(kStandaloneArgs, args.front()) != kStandaloneArgs.end()) return true;
  return std::any_of(args.begin(), std::ranges::find(args, "--"),
                     [&](const std::string& arg) { return find_command(program, arg) != nullptr; });
}

int print_text(const std::string& text) {
  const auto written = write_stdout(text);
  if (!written && !is_broken_pipe(written.error()))
    fmt::print(stderr, "config-center: {}\n", localize_error(written.error()));
  return written ? 0 : 1;
}

// For script/translations: all texts of the help, one on each line.
int print_help_texts(const CLI::App& root) {
  std::string out;
  for (const std::string& text : collect_help_texts(root))
    out += text + "\n";
  return write_stdout(out) ? 0 : 1;
}

}  // namespace

int run_cli(int argc, char** argv, const ProgramSpec& program) {
  ensure_standard_fds_open();
  Session session;
  CLI::App root(program.description, "config-center");
  root.fallthrough();
  root.require_subcommand(1);
  const auto version = [&root] {
    // `rollback CONFIG --version 7` must not print it and succeed.
    if (!root.get_subcommands().empty())
      throw CLI::ParseError(tr("unknown option \"{}\"", "--version"), CLI::ExitCodes::ExtrasError);
    return std::string("config-center " CC_VERSION);
  };
  root.set_version_flag("--version", version, "Print the version");
  root.set_help_flag("-h,--help", "Print this help");
  root.formatter(make_help_formatter(&program));
  add_global_options(root, session);
  std::vector<std::string> args(argv + 1, argv + argc);
  add_commands(root, session, program, args);
  add_verb_aliases(root);
  accept_short_addresses(root);
  forbid_empty_option_values(root);
  root.footer(program.options_footer +
              "Exit status: 0 success, 1 failure, 2 usage error, 3 a change was stopped or paused, 4 differences.");
  if (argc == 1) {
    fmt::print(stderr, "{}", root.help());
    return 2;
  }
  // Supports the usual form: config-center help publish.
  if (args == std::vector<std::string>{"help", "options"}) return print_text(format_options_help(root));
  if (args.front() == "help") {
    args.erase(args.begin());
    args.emplace_back("--help");
  }
  if (!program.default_command.empty() && !has_command(program, args))
    args.insert(args.begin(), program.default_command);
  if (args.front() == "__complete") {
    return print_completions(root, session, {args.begin() + 1, args.end()});
  }
  if (args.front() == "__texts") return print_help_texts(root);
  const bool as_json = has_structured_output(args);
  if (as_json) set_message_catalog({});
  if (const std::string name = find_missing_command(root, program, args); !name.empty())
    return report_missing_command(name, as_json);
  args = split_empty_option_values(args);
  session.args = args;
  try {
    std::vector<std::string> reversed(args.rbegin(), args.rend());  // as CLI11 expects them
    root.parse(reversed);
  } catch (const CLI::Success& help_or_version) {
    const UnknownArgs unknown = find_unknown_args(root, args);
    if (unknown.is_unknown_command()) return report_usage_error(unknown, help_or_version, as_json);
    std::ostringstream text;
    root.exit(help_or_version, text, text);
    return print_text(text.str());
  } catch (const CLI::ParseError& error) {
    return report_usage_error(find_unknown_args(root, args), error, as_json);
  }
  return run_selected_command(leaf_command(root), session, program);
}

}  // namespace cc::cli
