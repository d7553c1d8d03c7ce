// The verbs of commands. --help shows add, list, show, set and delete; the verbs of other tools are accepted, too.
#pragma once

namespace CLI {
class App;
}

namespace cc::cli {

// Gives each command below `root` the other verbs for it as aliases, unless a command next to it has that name.
void add_verb_aliases(CLI::App& root);

}  // namespace cc::cli
