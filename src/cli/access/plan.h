// Compares a directory with an installation. A plan has no secrets, so it can be shown to whoever can read the files.
#pragma once

#include <string>
#include <vector>

#include "base/clock.h"
#include "cli/access/directory_reader.h"
#include "cli/access/installation.h"

namespace cc::access_files {

struct PlanOptions {
  bool prune = false;  // Deletes what no file declares.
  // The server returns no secret, so a plan cannot see most new values. These variables and files are sent anyway.
  std::vector<std::string> updated_secrets{};
  Path secrets_directory{};
};

enum class Action { create, update, remove };

struct PlannedChange {
  Action action = Action::create;
  RecordKey key{};
  Record record{};  // As declared. For a removal: as stored.
  // The stored members, for an update. A secret member differs from the declared one exactly if it is to be sent.
  json::object before{};
  std::vector<std::string> weakened_rules{};
};

struct Plan {
  Path directory{};
  // In an order in which each is possible, and after any of which a new plan has the remaining ones.
  std::vector<PlannedChange> changes{};
  std::vector<RecordKey> undeclared{};  // What pruning would delete. Empty if the plan prunes.
};

// Fails with invalid_argument, naming files and lines, if a team's file reaches beyond its team, or if a record refers
// to something that will not exist. Changes nothing.
Result<Plan> make_plan(const Transport& transport, const Directory& directory, const Installation& installation,
                       const PlanOptions& options, Timestamp now);

}  // namespace cc::access_files
