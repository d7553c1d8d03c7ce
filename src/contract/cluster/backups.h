// The backups that a node knows.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "contract/common.h"

namespace cc::contract {

struct BackupInfo {
  std::string name;
  std::uint64_t size_bytes = 0;
  std::optional<Timestamp> created_at{};  // absent, like the revision, if the backup is unreadable
  std::optional<Revision> revision{};
  std::string timeline{};
  std::string outcome{};
  std::optional<Timestamp> verified_at{}, restore_tested_at{};
  std::string error;
};
RecordDescriptor describe(TypeTag<BackupInfo>);

struct ListBackupsResponse {
  std::string schedule;
  std::optional<Timestamp> next_backup_at;  // when the next backup is due
  std::string location;
  std::vector<BackupInfo> backups;  // latest first
  std::optional<Timestamp> last_attempt_at;
  std::uint64_t successes = 0, failures = 0;
};
RecordDescriptor describe(TypeTag<ListBackupsResponse>);

inline constexpr Operation<Empty, ListBackupsResponse> kListBackups{
    {.path = "/v1/backups",
     .id = "listBackups",
     .tag = "Node",
     .summary = "List the backups, and the time of the next one",
     .responses = {{{200,
                     "The backups in the storage that is configured on this node, latest first; those of other "
                     "clusters and of copies follow"}}}}};

}  // namespace cc::contract
