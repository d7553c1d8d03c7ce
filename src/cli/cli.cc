#include "cli/cli.h"

#include <algorithm>
#include <array>
#include <cstdio>
#include <sstream>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include "base/text/table.h"
#include "cli/completion.h"
#include "cli/help_format.h"
#include "cli/option_advice.h"
#include "cli/option_checks.h"
#include "cli/releases/rollout_wait.h"
#include "cli/session.h"
#include "cli/terminal.h"
#include "cli/translated.h"
#include "cli/usage_errors.h"
#include "cli/verbs.h"

namespace cc::cli {
namespace {

// nullptr if the program has no such command at the top.
const Command* command_named(const Program& program, std::string_view word) {
  for (const CommandGroup& group : program.groups)
    for (const Command& command : group.commands)
      if (command.name == word) return &command;
  return nullptr;
}

// Adds only the command that `first_word` names, or else all: to build all takes longer than most commands run.
void add_commands(CLI::App& root, Session& session, const Program& program, std::string_view first_word) {
  if (const Command* named = command_named(program, first_word)) return named->add(root, session);
  for (const CommandGroup& group : program.groups)
    for (const Command& command : group.commands)
      command.add(root, session);
}

int usage_failure(const UnknownWords& unknown, const CLI::ParseError& error) {
  const CLI::App& command = *unknown.command;
  const std::string name = full_name(command);
  const std::string message = usage_message(unknown, error) + with_noun_first(command);
  fmt::print(stderr, "{}", translated("{}: {}\nFor help: {} --help\n", name, escape_lines_for_terminal(message), name));
  return 2;
}

// Whether the words contain -o json or -o yaml. Usage errors need the language before the words are parsed.
bool asks_for_data(const std::vector<std::string>& words) {
  const auto is_form = [](std::string_view value) { return value == "json" || value == "yaml"; };
  const auto end = std::ranges::find(words, "--");
  for (auto word = words.begin(); word != end; ++word) {
    const bool is_option = *word == "-o" || *word == "--output";
    if (is_option && word + 1 != end && is_form(*(word + 1))) return true;
    for (const std::string_view start : {"-o", "--output="})
      if (word->starts_with(start) && is_form(std::string_view(*word).substr(start.size()))) return true;
  }
  return false;
}

// Libraries throw on unexpected input, such as a response with another structure. No caller can handle these exceptions
// better.
Result<int> result_of(const CLI::App& command, Session& session, const Program& program) {
  if (program.check_places != nullptr) session.check_places = [&] { return program.check_places(session, command); };
  try {
    Result<int> status = session.chosen();
    if (status || program.with_meant_name == nullptr) return status;
    return fail(program.with_meant_name(session, command, std::move(status).error()));
  } catch (const std::exception& e) {
    if (!session.has_asked()) return fail(Code::internal, e.what());
    TRY(const std::string url, session.server());
    return fail(Code::internal,
                translated("unexpected response from {}: is it a config-center server? ({})", url, e.what()));
  }
}

int run_chosen(const CLI::App& command, Session& session, const Program& program) {
  // Programs read JSON, YAML and the messages with them, so these are the same in every language.
  if (session.output != Output::table) use_catalog({});
  const Result<int> status = result_of(command, session, program);
  if (!session.notice.empty()) fmt::print(stderr, "{}\n", session.notice);
  if (status) return *status;
  const bool is_usage = is_wrong_usage(status.error());
  if (!is_output_closed(status.error()))
    fmt::print(stderr, "{}: {}{}\n", full_name(command),
               escape_lines_for_terminal(translated_error(with_option_advice(status.error()))),
               with_noun_first(command));
  if (is_stopped_rollout(status.error())) return 3;
  return is_usage ? 2 : 1;
}

// Whether the words contain a command, or an option that needs none.
bool names_command(const Program& program, const std::vector<std::string>& words) {
  constexpr std::array<std::string_view, 4> kOther = {"--help", "-h", "--version", "__complete"};
  if (std::ranges::find(kOther, words.front()) != kOther.end()) return true;
  return std::any_of(words.begin(), std::ranges::find(words, "--"),
                     [&](const std::string& word) { return command_named(program, word) != nullptr; });
}

int print_text(const std::string& text) {
  const auto written = write_output(text);
  if (!written && !is_output_closed(written.error()))
    fmt::print(stderr, "config-center: {}\n", translated_error(written.error()));
  return written ? 0 : 1;
}

// For script/translations: all texts of the help, one on each line.
int print_help_texts(const CLI::App& root) {
  std::string out;
  for (const std::string& text : help_texts(root))
    out += text + "\n";
  return write_output(out) ? 0 : 1;
}

}  // namespace

int run(int argc, char** argv, const Program& program) {
  hold_standard_streams();
  Session session;
  CLI::App root(program.meaning, "config-center");
  root.fallthrough();
  root.require_subcommand(1);
  const auto version = [&root] {
    // `rollback CONFIG --version 7` must not print it and succeed.
    if (!root.get_subcommands().empty())
      throw CLI::ParseError(translated("unknown option \"{}\"", "--version"), CLI::ExitCodes::ExtrasError);
    return std::string("config-center " CC_VERSION);
  };
  root.set_version_flag("--version", version, "Print the version");
  root.set_help_flag("-h,--help", "Print this help");
  root.formatter(help_format(&program));
  add_shared_options(root, session);
  add_commands(root, session, program, argc > 1 ? argv[1] : "");
  accept_other_verbs(root);
  refuse_empty_values(root);
  root.footer(program.notes + "Exit status: 0 success, 1 failure, 2 usage error, 3 a rollout was stopped.");
  if (argc == 1) {
    fmt::print(stderr, "{}", root.help());
    return 2;
  }
  // Supports the usual form: config-center help publish.
  std::vector<std::string> words(argv + 1, argv + argc);
  if (words == std::vector<std::string>{"help", "options"}) return print_text(options_help(root));
  if (words.front() == "help") {
    words.erase(words.begin());
    words.emplace_back("--help");
  }
  if (!program.usual_command.empty() && !names_command(program, words))
    words.insert(words.begin(), program.usual_command);
  if (words.front() == "__complete") {
    return print_candidates(root, session, {words.begin() + 1, words.end()});
  }
  if (words.front() == "__texts") return print_help_texts(root);
  if (asks_for_data(words)) use_catalog({});
  words = with_empty_values(words);
  try {
    std::vector<std::string> reversed(words.rbegin(), words.rend());  // as CLI11 expects them
    root.parse(reversed);
  } catch (const CLI::Success& help_or_version) {
    const UnknownWords unknown = unknown_words(root, words);
    if (unknown.begin_with_command()) return usage_failure(unknown, help_or_version);
    std::ostringstream text;
    root.exit(help_or_version, text, text);
    return print_text(text.str());
  } catch (const CLI::ParseError& error) {
    return usage_failure(unknown_words(root, words), error);
  }
  return run_chosen(deepest(root), session, program);
}

}  // namespace cc::cli
