// Prepares a playground from the options of a command.
#pragma once

#include <optional>
#include <string>

#include "base/result.h"
#include "operations/playground/component_group.h"
#include "operations/playground/workspace.h"

namespace cc::cli {

struct PlaygroundOptions {
  std::optional<unsigned> node_count;
  std::optional<playground::Port> port_base;
  std::string directory;  // empty: a temporary directory
  bool full_stack = false, install_missing_programs = false;
};

// Finds or installs the programs, and reads or creates the ports and secrets in the directory. Starts nothing.
Result<playground::PlaygroundSpec> prepare_playground_site(const PlaygroundOptions& options,
                                                           const playground::Workspace& workspace);

}  // namespace cc::cli
