// The options of the command apply.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "cli/changes/change_option.h"
#include "cli/releases/transfer/config_tree.h"
#include "cli/releases/transfer/import_source.h"

namespace cc::cli {

struct ImportOptions {
  std::string target_scope, source_path, message;
  ReviewOptions review;
  TreeReadOptions read_options;
  std::vector<std::string> format_overrides;  // "PATTERN=FORMAT"
  ImportSourceFlags source_flags;
  bool split_by_application = false, allow_split = false, force = false, show_diff = false, as_drafts = false,
       prune = false;
  bool verify = false, verify_only = false;
  std::string plan_file;  // the file to write

  // These are not set on the command line.
  std::string migration_source;
  bool is_part = false;       // the tree is a part of a larger one
  bool is_migration = false;  // skips conflicts, and prints no line for each config
};

// The name of each config in the other product, by its name in the tree. Empty for a tree in the format of export.
using OriginalNamesByPath = std::map<std::string, std::string>;

}  // namespace cc::cli
