// The options of the command apply.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "cli/releases/change_request_option.h"
#include "cli/releases/transfer/config_folder.h"
#include "cli/releases/transfer/import_source.h"

namespace cc::cli {

struct ImportOptions {
  std::string where, from, message;
  ChangeRequestOption change_request;
  Selection selection;
  std::vector<std::string> formats;  // "PATTERN=FORMAT"
  SourceOption source;
  bool by_application = false, in_parts = false, force = false, diff = false, drafts = false, prune = false;
  bool verify = false, only_verify = false;
  std::string plan;  // the file to write

  // Not typed by users.
  std::string migration_source;  // model/migration.h
  bool is_part_of_move = false;  // skips conflicts, and prints no line for each config
};

// The name of each config in the other product, by its name in the tree. Empty for a tree in the format of export.
using Sources = std::map<std::string, std::string>;

}  // namespace cc::cli
