// The role and the scope that users and teams are granted.
#pragma once

#include <string>
#include <vector>

#include "model/roles.h"

namespace CLI {
class App;
}

namespace cc::cli {

// Adds the argument ROLE, and the options of the scope. With `environments`, --environment may be repeated and is
// stored there.
void add_grant_options(CLI::App& command, std::string& role, AccessScope& scope,
                       std::vector<std::string>* environments = nullptr);

}  // namespace cc::cli
