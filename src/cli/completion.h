// Serves the completion scripts: `config-center __complete WORD...`.
#pragma once

#include <string>
#include <vector>

namespace CLI {
class App;
}

namespace cc::cli {

class Session;

// Prints one candidate on each line, with a tab before its description. ":files" makes the shell complete file names.
// Prints no errors: if the server does not respond, its candidates are missing.
int print_completions(const CLI::App& root, Session& session, const std::vector<std::string>& words);

}  // namespace cc::cli
