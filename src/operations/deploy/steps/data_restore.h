// Backup and restore of the nodes' data for upgrades and rollbacks: a backup before each upgrade, and a restore of all
// nodes from a backup.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/system/file.h"
#include "operations/deploy/steps/executor.h"
#include "operations/deploy/steps/program_release.h"
#include "operations/deploy/steps/step.h"

namespace cc::deploy {

// Creates an encrypted and verified backup of each running node's state on its own host, with the current release.
// Deletes older backups, except the two latest and those of the runs in `retained_run_numbers`.
Stage make_backup_stage(const Topology& topology, const DeploymentRun& run,
                        const std::vector<std::uint64_t>& retained_run_numbers);

// Fails if `target_release` is older than the release of a node, and cannot read the backup that this run has made
// there.
Stage make_downgrade_check_stage(const Topology& topology, const ProgramRelease& target_release,
                                 const DeploymentRun& run);

// A backup on a node's host.
struct RemoteBackup {
  std::string host;
  std::string remote_path;
  std::string name;  // "20261128T031500Z-r1042"
  std::uint64_t revision = 0;
};
// Downloads to a new file, which appears only when it is complete. Fails with already_exists if `file` exists.
Result<> download_backup(const HostContext& hosts, const RemoteBackup& backup, const Path& file);

// Returns the latest of the backups that the run made on the hosts. Fails with not_found if there is none.
Result<RemoteBackup> find_backup(const HostContext& hosts, std::uint64_t run_number);

// Uploads a backup of the operator to a node's host for this run. Verifies every row there with the node's key.
Result<RemoteBackup> upload_backup(const HostContext& hosts, const Path& file, std::uint64_t run_number);

struct FetchedBackup {
  RemoteBackup backup;
  Path local_path;
};
// Creates and verifies a backup on the leader, which has all data, or on another running node if that fails. It
// includes the archive, unless the topology sets backup.archive. Downloads the encrypted file into `directory`. Fails
// with already_exists if a file of that name is there.
Result<FetchedBackup> create_and_fetch_backup(const HostContext& hosts, const Path& directory);

// Describes the changes made since the backup, as seen by the host that stores it.
Result<std::string> describe_changes_since(const HostContext& hosts, const RemoteBackup& backup);

struct DataRestore {
  RemoteBackup backup;
  Path local_file = {};  // If set, the backup is this file on the operator's machine, and only its name is known.
  // Where the current access is. Without the nodes' data, clients receive all configs again.
  enum class Present { on_nodes, in_any_later_backup, of_another_installation };
  Present present = Present::on_nodes;
  bool discard_new_access = false;  // as the option of `backup restore`
};

// Stops all nodes, records the changes since the backup on the node with the latest data, and restores every node. The
// history in the backup replaces the archive, unless that is this cluster's and reaches up to the backup.
// `before_configure` runs before the configuration is restored, `after_configure` before the nodes start. The nodes
// form a new cluster with all of them as members. `work_dir`: a temporary directory on the operator's machine that must
// exist until the end.
struct RestoreStages {
  Stages before_configure, after_configure;
};
RestoreStages make_restore_stages(const Topology& topology, const DataRestore& request,
                                  const ProgramRelease& target_release, const DeploymentRun& run, const Path& work_dir);

// The name of the stage in which the voters get the data of a backup.
inline constexpr std::string_view kRestoreStageName = "restore the data";

// Stops the site's observers whose data predates `restore_run_number`, and moves that data aside. This lets a site that
// a restore skipped catch up at the next deployment.
Stage make_observer_reset_stage(const Topology& topology, const Site& site, std::uint64_t restore_run_number,
                                const DeploymentRun& run);

}  // namespace cc::deploy
