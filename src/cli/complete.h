// Candidates for shell completion.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cli/administration/credentials.h"
#include "model/types.h"

namespace CLI {
class App;
}

namespace cc::cli {

struct Candidate {
  std::string text;         // if it ends in '/', completion continues after it
  std::string description;  // may be empty
  auto operator<=>(const Candidate&) const = default;
};

struct Completion {
  enum class Ask { nothing, files, config_keys, environments, applications, users };
  std::vector<Candidate> candidates;  // known without a request
  Ask ask = Ask::nothing;             // what the shell or the server must complete: files, or names on the server
  std::string before, typed;          // of --format=ya: "--format=", which candidates begin with, and "ya"
  std::string server;                 // server options that were typed before
  TlsFiles tls;
};

// `words`: the words after the program's name. The last one is incomplete and may be empty.
Completion complete(const CLI::App& root, const std::vector<std::string>& words);

// The next path segment after `typed` for each of `keys`: "dev/", then "dev/shop/", as for files.
std::vector<Candidate> next_steps(std::string_view typed, const std::vector<std::string>& keys);

// The scripts that `completion` prints.
std::string_view bash_completion();
std::string_view zsh_completion();

}  // namespace cc::cli
