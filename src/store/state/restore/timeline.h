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
    Timestamp ended_at{};  // when the next one began; until that has an id, when the restored backup was made
  };
  std::string id{};                   // empty until its first command is applied
  std::vector<Ancestor> ancestors{};  // those that it descends from, oldest first
};

Timeline read_timeline(Database& database);

// For the restore of a backup from the time `backup_time`. The new timeline has no id yet: each node restores by
// itself, so a random one would differ between them, and any other would be the same after a second restore of that
// backup.
void start_timeline(Database& database, Timestamp backup_time);

// Derives the id of the current timeline from its first command, and returns it.
std::string assign_timeline_id(Database& database, std::string_view first_command, Timestamp now);

}  // namespace cc::state
