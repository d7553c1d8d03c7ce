// The options of an import: of the command apply, and of `migrate import`.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "cli/changes/change_option.h"
#include "cli/changes/change_wait.h"
#include "cli/releases/transfer/config_tree.h"
#include "contract/configs/commit_history.h"
#include "contract/configs/planned_access.h"

namespace cc::cli {

struct ImportOptions {
  std::string target_scope, source_path, message;
  ReviewOptions review;
  TreeReadOptions read_options;
  std::vector<std::string> format_overrides;  // "PATTERN=FORMAT"
  std::vector<std::string> encodings;         // "PATTERN=NAME" or "NAME"
  std::vector<std::string> exclude_patterns;
  bool split_by_application = false, allow_split = false, force = false, show_diff = false, as_drafts = false,
       prune = false;
  ChangeWait wait;  // Its `applications` are also the only ones whose refusal is a failure.

  // These are not set on the command line.
  std::string migration_source;  // see model/migration.h; empty unless the configs are from another product
  bool is_part = false;          // the tree is a part of a larger one
  bool keep_going = false;       // as in contract::ImportParams
  std::shared_ptr<const contract::CommitHistory> history;  // null if the files are from no commit
  std::shared_ptr<const contract::PlannedAccess> access;   // null without --access

  bool is_migration() const { return !migration_source.empty(); }
};

// The name of each config in the other product, by its name in the tree. Empty for a tree in the format of export.
using OriginalNamesByPath = std::map<std::string, std::string>;

}  // namespace cc::cli
