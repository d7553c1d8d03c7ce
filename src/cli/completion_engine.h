// Candidates for shell completion.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cli/credential_store.h"
#include "model/types.h"

namespace CLI {
class App;
}

namespace cc::cli {

struct CompletionCandidate {
  std::string text;         // if it ends in '/', completion continues after it
  std::string description;  // may be empty
  auto operator<=>(const CompletionCandidate&) const = default;
};

struct CompletionResult {
  enum class CandidateSource { none, files, config_addresses, environments, applications, users };
  std::vector<CompletionCandidate> candidates;  // known without a request
  // What the shell or the server must complete: files, or names on the server.
  CandidateSource candidate_source = CandidateSource::none;
  // For --format=ya, these are "--format=", which all candidates start with, and "ya".
  std::string option_prefix, partial_word;
  std::string server;  // server options that were typed before
  TlsFiles tls;
};

// `words`: the words after the program's name. The last one is incomplete and may be empty.
CompletionResult compute_completions(const CLI::App& root, const std::vector<std::string>& words);

// The next path segment after `partial_word` for each of `paths`: "dev/", then "dev/shop/", as for files.
std::vector<CompletionCandidate> complete_path_segment(std::string_view partial_word,
                                                       const std::vector<std::string>& paths);

// The scripts that `completion` prints.
std::string_view bash_completion_script();
std::string_view zsh_completion_script();

}  // namespace cc::cli
