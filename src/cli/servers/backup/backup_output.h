// The output of backup commands.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>

#include "cli/terminal.h"
#include "server/backup/backup.h"
#include "server/backup/backup_catalog.h"
#include "server/backup/changes_since_backup_json.h"

namespace cc::cli {

boost::json::object backup_to_json(const backup::Manifest& manifest);
std::string format_backup_manifest(const backup::Manifest& manifest);
std::string format_archive_location(const backup::ArchiveSummary& archive);
boost::json::object backup_to_json(const backup::StoredBackup& stored);
std::string format_changes_since_backup(const state::ChangesSinceBackup& changes);
// Explains what a restore keeps from the time after the backup, if it can compare with the current state.
std::string format_kept_present_notice();
// The counterpart of format_kept_present_notice() for a restore without that comparison.
std::string format_unknown_changes_warning();
// These two describe state::RestoreOutcome::adjustments.
boost::json::array adjustments_to_json(const std::vector<AuditRecord>& adjustments);
std::string format_adjustments(const std::vector<AuditRecord>& adjustments);

// The progress of an operation on a state, in percent once its size is known.
class BackupProgressBar {
 public:
  explicit BackupProgressBar(std::string label) : label_(std::move(label)) {}
  backup::ProgressCallback make_callback();  // must not outlive this

 private:
  std::string label_;
  std::unique_ptr<ProgressBar> bar_;
  std::uint64_t last_completed_ = 0;
};

}  // namespace cc::cli
