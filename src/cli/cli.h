// The command line: one file per command.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace CLI {
class App;
}

namespace cc::cli {

class Session;

struct CommandSpec {
  std::string_view name;
  void (*register_command)(CLI::App& root, Session& session);
  std::string_view summary;  // at most 40 columns, because the top-level --help lists two commands per line
};

struct CommandGroup {
  std::string_view heading;  // in --help
  std::span<const CommandSpec> commands;
};

struct ProgramSpec {
  std::string description, quick_start;  // for the top of --help
  std::span<const CommandGroup> groups;
  // For `help options`, and for the end of --help; each line ends with "\n".
  std::string options_footer{}, help_footer{};
  std::string default_command{};  // runs if the first argument is an option; may be empty
  // Commands of one or two words that only the full program has. The user is told where to get them.
  std::vector<std::string> missing_commands{};
  // See name_validation.h. If these are null, names are not checked.
  Result<> (*validate_scopes)(Session& session, const CLI::App& command) = nullptr;
  Error (*add_name_suggestion)(Session& session, const CLI::App& command, Error error) = nullptr;
  // See AdviceContext. If this is null, an emergency is never advised.
  bool (*may_use_emergency)(Session& session, std::string_view environment) = nullptr;
};
int run_cli(int argc, char** argv, const ProgramSpec& program);

// Runs the command in argv. Returns the exit status, as docs/reference/cli.md lists them.
int run_cli(int argc, char** argv);
// The same without the commands that need the code of a node, or libcurl.
int run_client_cli(int argc, char** argv);

}  // namespace cc::cli
