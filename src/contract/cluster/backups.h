// The backups that a node knows.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "contract/common.h"

namespace cc::contract {

struct KnownBackup {
  std::string name;
  std::uint64_t bytes = 0;
  std::optional<Wall> time{};  // unknown if it cannot be read, like the revision
  std::optional<Revision> revision{};
  std::string timeline{};
  std::string outcome{};
  std::optional<Wall> verified{}, restored{};
  std::string error;
};
Record describe(Of<KnownBackup>);

struct BackupReport {
  std::string schedule;
  std::optional<Wall> next;  // when the next backup is due
  std::string where;
  std::vector<KnownBackup> backups;  // newest first
  std::optional<Wall> last_attempt;
  std::uint64_t successes = 0, failures = 0;
};
Record describe(Of<BackupReport>);

inline constexpr Operation<Nothing, BackupReport> kListBackups{
    {.path = "/v1/backups",
     .id = "listBackups",
     .tag = "Node",
     .summary = "List the backups, and the time of the next one",
     .accepts = kConsistency,
     .successes = {{{200,
                     "The backups in the storage that is configured on this node, latest first; those of other "
                     "clusters and of copies follow"}}}}};

}  // namespace cc::contract
