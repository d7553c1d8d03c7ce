// The command that generated installations run before a node starts.
#pragma once

#include "cli/session.h"

namespace CLI {
class App;
}

namespace cc::cli {

// Adds `move-backups`.
void add_move_backups_command(CLI::App& parent, Session& session);

}  // namespace cc::cli
