#include "cli/cli.h"

#include <algorithm>
#include <array>
#include <cstdio>
#include <sstream>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include "base/text/table.h"
#include "base/text/text.h"
#include "cli/completion.h"
#include "cli/help_format.h"
#include "cli/option_checks.h"
#include "cli/session.h"
#include "cli/terminal.h"
#include "cli/translated.h"

namespace cc::cli {
namespace {

// Adds only the command that `first_word` names, or else all: to build all takes longer than most commands run.
void add_commands(CLI::App& root, Session& session, std::span<const Command> commands, std::string_view first_word) {
  const auto named = std::ranges::find_if(commands, [&](const Command& command) {
    const std::vector<std::string_view> names = split(command.names, ' ');
    return std::ranges::find(names, first_word) != names.end();
  });
  if (named != commands.end()) return named->add(root, session);
  for (const Command& command : commands)
    command.add(root, session);
}

// Returns the recognised commands: "config-center draft save".
const CLI::App* deepest(const CLI::App& root) {
  const CLI::App* at = &root;
  for (auto next = at->get_subcommands(); !next.empty(); next = at->get_subcommands())
    at = next.front();
  return at;
}

std::string full_name(const CLI::App& command) {
  const CLI::App* above = command.get_parent();
  return above == nullptr ? command.get_name() : full_name(*above) + " " + command.get_name();
}

// The commands and options of `command`.
std::vector<std::string> understood(const CLI::App& command, bool options) {
  std::vector<std::string> out;
  if (!options) {
    for (const CLI::App* each : command.get_subcommands([](const CLI::App*) { return true; }))
      if (!each->get_group().empty()) out.push_back(each->get_name());
    return out;
  }
  for (const CLI::App* at = &command; at != nullptr; at = at->get_parent())
    for (const CLI::Option* each : at->get_options())
      for (const std::string& name : each->get_lnames())
        out.push_back("--" + name);
  return out;
}

// Translates errors of CLI11, which has only English messages.
std::string message_of(const CLI::ParseError& error) {
  const std::string text = error.what(), kind = error.get_name();
  const auto around = [&](std::string_view middle, auto make) {
    const std::size_t at = text.find(middle);
    return at == std::string::npos ? text : make(text.substr(0, at), text.substr(at + middle.size()));
  };
  if (text == "A subcommand is required") return translated("A subcommand is required");
  if (kind == "RequiredError")
    return around(" is required", [](const auto& name, const auto&) { return translated("{} is required", name); });
  if (kind == "RequiresError")
    return around(" requires ", [](const auto& a, const auto& b) { return translated("{} requires {}", a, b); });
  if (kind == "ExcludesError")
    return around(" excludes ", [](const auto& a, const auto& b) { return translated("{} excludes {}", a, b); });
  return translated_report("usage", text);
}

int usage_failure(const CLI::App& root, const CLI::ParseError& error) {
  const CLI::App* at = deepest(root);
  std::string message = message_of(error);
  const std::vector<std::string> rest = root.remaining(true);
  if (!rest.empty()) {
    const std::string& word = rest.front();
    const bool option = word.starts_with('-');
    const std::vector<std::string> known = understood(*at, option);
    const std::string_view near =
        closest_match(word.substr(0, word.find('=')), std::vector<std::string_view>(known.begin(), known.end()));
    if (option || !known.empty()) {
      message = option ? translated("unknown option \"{}\"", word) : translated("unknown command \"{}\"", word);
      if (!near.empty()) message += translated("; did you mean \"{}\"?", near);
    } else {
      message = translated("unexpected argument \"{}\"", word);
    }
  }
  fmt::print(stderr, "{}", translated("{}: {}\nFor help: {} --help\n", full_name(*at), message, full_name(*at)));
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
Result<int> result_of(Session& session) {
  try {
    return session.chosen();
  } catch (const std::exception& e) {
    if (!session.has_asked()) return fail(Code::internal, e.what());
    TRY(const std::string url, session.server());
    return fail(Code::internal,
                translated("unexpected response from {}: is it a config-center server? ({})", url, e.what()));
  }
}

int run_chosen(const CLI::App& root, Session& session) {
  // Programs read JSON, YAML and the messages with them, so these are the same in every language.
  if (session.output != Output::table) use_catalog({});
  const Result<int> status = result_of(session);
  if (!session.notice.empty()) fmt::print(stderr, "{}\n", session.notice);
  if (status) return *status;
  if (!is_output_closed(status.error()))
    fmt::print(stderr, "{}: {}\n", full_name(*deepest(root)),
               escape_lines_for_terminal(translated_error(status.error())));
  return is_wrong_usage(status.error()) ? 2 : 1;
}

// Whether the words contain a command, or an option that needs none.
bool names_command(const CLI::App& root, const std::vector<std::string>& words) {
  constexpr std::array<std::string_view, 4> kOther = {"--help", "-h", "--version", "__complete"};
  if (std::ranges::find(kOther, words.front()) != kOther.end()) return true;
  const std::vector<std::string> known = understood(root, false);
  return std::any_of(words.begin(), std::ranges::find(words, "--"),
                     [&](const std::string& word) { return std::ranges::find(known, word) != known.end(); });
}

// --help and --version.
int print_text(const CLI::App& root, const CLI::Success& asked) {
  std::ostringstream text;
  root.exit(asked, text, text);
  const auto written = write_output(text.str());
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
    // `rollback KEY --version 7` must not print it and succeed.
    if (!root.get_subcommands().empty())
      throw CLI::ParseError(translated("unknown option \"{}\"", "--version"), CLI::ExitCodes::ExtrasError);
    return std::string("config-center " CC_VERSION);
  };
  root.set_version_flag("--version", version, "Print the version");
  root.set_help_flag("-h,--help", "Print this help");
  root.formatter(help_format());
  add_shared_options(root, session);
  add_commands(root, session, program.commands, argc > 1 ? argv[1] : "");
  refuse_empty_values(root);
  root.footer(program.examples + "\n\nExit status: 0 success, 1 failure, 2 usage error.");
  if (argc == 1) {
    fmt::print(stderr, "{}", root.help());
    return 2;
  }
  // Supports the usual form: config-center help publish.
  std::vector<std::string> words(argv + 1, argv + argc);
  if (words.front() == "help") {
    words.erase(words.begin());
    words.emplace_back("--help");
  }
  if (!program.usual_command.empty() && !names_command(root, words)) words.insert(words.begin(), program.usual_command);
  if (words.front() == "__complete") {
    return print_candidates(root, session, {words.begin() + 1, words.end()});
  }
  if (words.front() == "__texts") return print_help_texts(root);
  if (asks_for_data(words)) use_catalog({});
  words = with_empty_values(words);
  try {
    std::ranges::reverse(words);  // CLI11 expects them in reverse order
    root.parse(words);
  } catch (const CLI::Success& help_or_version) {
    return print_text(root, help_or_version);
  } catch (const CLI::ParseError& error) {
    return usage_failure(root, error);
  }
  return run_chosen(root, session);
}

}  // namespace cc::cli
