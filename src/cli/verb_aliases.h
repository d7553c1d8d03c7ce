// The verbs of commands. --help shows add, list, show, set and delete; the verbs of other tools are accepted, too.
#pragma once

#include <string_view>

namespace CLI {
class App;
}

namespace cc::cli {

// Adds synonyms, such as `ls` for `list`, to all commands below `root`. Skips names that a sibling command already has.
void add_verb_aliases(CLI::App& root);

// Returns the command at the top for which `word` is a synonym, or else `word`.
std::string_view resolve_top_level_alias(std::string_view word);

}  // namespace cc::cli
