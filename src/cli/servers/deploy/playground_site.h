// Prepares a playground from the options of a command.
#pragma once

#include <optional>
#include <string>

#include "base/result.h"
#include "operations/playground/component_group.h"
#include "operations/playground/folder.h"

namespace cc::cli {

struct PlaygroundOptions {
  std::optional<unsigned> nodes;
  std::optional<playground::Port> port_base;
  std::string folder;  // empty: a temporary folder
  bool full = false, install = false;
};

// Finds or installs the programs, and reads or creates the ports and secrets in the folder. Starts nothing.
Result<playground::Site> playground_site(const PlaygroundOptions& options, const playground::Folder& folder);

}  // namespace cc::cli
