// A timeline is the history of a state from the creation of its cluster, or from a restore, to the next restore.
// Revisions can only be compared within one timeline (decision 0062).
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"

namespace cc::state {

class Database;

struct Timeline {
  struct Ancestor {
    std::string id;
    Timestamp ended_at{};  // start of the next timeline; the backup's time until that has an ID
  };
  std::string id{};                   // empty until its first command is applied
  std::vector<Ancestor> ancestors{};  // oldest first
};

Timeline read_timeline(Database& database);

// Starts a new timeline for a restore. Its ID is assigned later, because each node restores on its own: a random ID
// would differ between nodes, and a derived one would repeat if the same backup were restored twice.
void start_timeline_after_restore(Database& database, Timestamp backup_time);

// Derives the id of the current timeline from its first command, and returns it.
std::string assign_timeline_id(Database& database, std::string_view first_command, Timestamp now);

}  // namespace cc::state
