// Lets the command line leave out the cluster `default`: prod/shop/application.yaml.
//
// An address of exactly three parts, the last of which contains a dot, names a config in the default cluster. The rule
// depends on the text alone, and not on the command or on what exists, so a command never changes its meaning. It can
// only narrow a scope to one config. A cluster with a dot in its name is written with a final slash.
#pragma once

#include <string>

namespace CLI {
class App;
}

namespace cc::cli {

// Returns the full address if `text` is a short one, and `text` otherwise.
std::string expand_short_address(const std::string& text);

// Expands short addresses in the options and arguments of the command and its subcommands while they are parsed, so
// that commands only see full ones. The value name in --help (CONFIG, SCOPE, PREFIX) says which values are addresses.
void accept_short_addresses(CLI::App& command);

}  // namespace cc::cli
