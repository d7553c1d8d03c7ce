// The output of backup commands.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include <boost/json/object.hpp>

#include "cli/terminal.h"
#include "server/backup/backup.h"
#include "server/backup/backup_catalog.h"
#include "server/backup/changes_since_json.h"

namespace cc::cli {

boost::json::object json_of(const backup::Manifest& manifest);
std::string text_of(const backup::Manifest& manifest);
// The location of the archive.
std::string place_of(const backup::History& history);
boost::json::object json_of(const backup::StoredBackup& kept);
// The changes since a backup.
std::string text_of(const state::ChangesSince& since);
// What a restore does to access that has ended since the backup: with a comparison, and without one.
std::string kept_access_note();
// Names the applications that may lose their team by a restore. Empty if there are none.
std::string changed_teams_warning(const state::ChangesSince& since);
std::string unknown_access_warning();

// The progress of an operation on a state, in percent once its size is known.
class StateProgress {
 public:
  explicit StateProgress(std::string label) : label_(std::move(label)) {}
  backup::Progress teller();  // must not outlive this

 private:
  std::string label_;
  std::unique_ptr<Progress> bar_;
  std::uint64_t last_shown_ = 0;
};

}  // namespace cc::cli
