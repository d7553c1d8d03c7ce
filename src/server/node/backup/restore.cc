// Steps of a restore in the data directory:
//
// 1. Create restoring/ with a new state and a new log.      After a crash: removed at the next start.
// 2. Write restoring/ready with the target of the old data.  The restore is now decided.
// 3. Move state.db and raft/ to that target.                After a crash: completed at the next start.
// 4. Move restoring/raft to raft/, remove restoring/.
#include "server/node/backup/restore.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include <pwd.h>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "model/encrypted_content.h"
#include "server/backup/errors.h"
#include "server/node/backup/backup_scheduler.h"
#include "server/node/backup/complete_state.h"
#include "server/node/backup/errors.h"
#include "server/node/logger.h"
#include "server/node/settings/peers.h"
#include "server/node/state_quarantine.h"
#include "server/service/secrets/concealment.h"
#include "store/consensus/log.h"
#include "store/encryption/keyring.h"
#include "store/state/sqlite/errors.h"
#include "store/state/sqlite/inspect_file.h"

namespace cc::node {
namespace {

constexpr std::array<std::string_view, 7> kDataFileNames = {
    "state.db", "state.db-wal", "state.db-shm", "state.db.incoming", "state.db.restored", "raft", kQuarantineDirectory};

bool path_exists(const Path& path) {
  std::error_code error;
  return std::filesystem::exists(path, error);
}

bool has_data(const Path& directory) {
  return std::ranges::any_of(kDataFileNames, [&](std::string_view name) { return path_exists(directory / name); });
}

// The new files must belong to the user of the node.
Result<> check_directory_owner(const Path& directory) {
  struct stat info{};
  if (::stat(directory.c_str(), &info) != 0 || info.st_uid == ::geteuid()) return {};
  const passwd* owner = ::getpwuid(info.st_uid);
  return fail(errors::RestoreAsOtherUser{.directory = directory.string(),
                                         .user = owner != nullptr ? owner->pw_name : std::to_string(info.st_uid)});
}

// Adds the keys of the backup to the keyring of the later state, which may have retired them. The leader then retires
// them again. Returns the keyring that the restored state will have, which is empty if the later one is unknown.
Result<encryption::Keyring> merge_keyrings(const std::vector<std::string>& keys, const Path& restored,
                                           state::ChangesSinceBackup& changes) {
  if (changes.wrapped_keyring.empty()) return encryption::Keyring();
  const auto later = encryption::Keyring::unwrap(changes.wrapped_keyring, keys);
  if (!later) {
    return fail(later.error().code, errors::RestoreWouldLoseKeys{});
  }
  TRY(const std::string wrapped, state::read_wrapped_keyring_from_file(restored));
  if (extract_packed_key_ids(changes.wrapped_keyring).contains(extract_packed_key_ids(wrapped))) return *later;
  const auto earlier = encryption::Keyring::unwrap(wrapped, keys);
  if (!earlier) return fail(errors::RestoreNeedsPreviousKey{});
  std::vector<std::string> matching_keys = keys;
  std::erase_if(matching_keys,
                [&](const std::string& key) { return !encryption::can_unwrap_keyring(changes.wrapped_keyring, key); });
  // Without the parts of observers, which would differ between the nodes. The leader adds them again.
  encryption::Keyring merged = later->merged_with(*earlier).with_observer_grants({});
  changes.wrapped_keyring = merged.wrap(matching_keys);
  return merged;
}

// Only the voters can decrypt it.
std::string present_encryption_context() {
  return fmt::format("{}/present", kVotersOnlyKeyScope);
}

// `keyring` must outlive the result.
state::RestoreOptions::Conceal learn_present_secrets(const encryption::Keyring& keyring, const ConfigAddress& address,
                                                     std::span<const state::ContentWithSecrets> contents) {
  const auto secrets = std::make_shared<service::ConfigSecrets>(service::ConfigSecrets::for_restore(keyring, address));
  for (const state::ContentWithSecrets& known : contents) {
    secrets->learn(known.format, known.content);
    if (known.is_published) secrets->keep_in_clear_text(known.format, known.content);
  }
  return [&keyring, secrets](ConfigFormat format, const std::string& content) -> std::optional<std::string> {
    auto concealed = secrets->conceal(format, content, service::ConfigSecrets::Comparison::everywhere);
    if (concealed == content) return std::nullopt;
    return concealed ? *std::move(concealed) : keyring.encrypt(secrets->address().to_string(), content);
  };
}

// What the data directory knows about the time after the backup.
struct ReplacedData {
  std::optional<state::AppliedPosition> position{};
  // Empty if the pages that are needed are corrupt, or if the data is older or of another cluster.
  std::optional<state::ChangesSinceBackup> changes{};
  bool quarantined = false;  // as corrupt: the node may have had newer data afterwards
};

// Reads the first that is intact: the state, the log, or the state that the node has set aside.
Result<ReplacedData> read_replaced_data(const Settings& settings, const RestoreRequest& request,
                                        const backup::Manifest& manifest, Timestamp now) {
  using LaterChanges = state::RestoreOptions::PostBackupChanges;
  ReplacedData data;
  const auto is_intact = [&](const Path& file, bool quarantined) {
    if (!path_exists(file)) return false;
    const auto position = state::read_position_from_file(file);
    if (!position || position->cluster_id.empty()) return false;
    if (!data.position) data = {.position = *position, .quarantined = quarantined};
    if (request.later_changes == LaterChanges::known) return true;
    auto changes = state::compute_changes_since_backup(file, manifest.state_summary.position, now);
    if (!changes) return changes.error().code == Code::conflict;
    if (position->applied_index > data.position->applied_index) data.position = *position;
    data.changes = *std::move(changes);
    data.quarantined = quarantined;
    return true;
  };
  if (path_exists(settings.state_file())) {
    TRY(const CompleteState complete, complete_state(settings.state_file(), settings.temp_dir));
    if (is_intact(complete.file, false)) return data;
  }
  // Repeating a restore with the same comparison must give the same result as on the nodes that do it once.
  if (request.later_changes == LaterChanges::unknown) {
    TRY(const std::optional<CompleteState> rebuilt, rebuild_state(settings.state_file(), settings.temp_dir));
    if (rebuilt && is_intact(rebuilt->file, false)) return data;
  }
  is_intact(settings.data_dir / kQuarantineDirectory / "state.db", true);
  return data;
}

// Empty if `later` is corrupt or was made by a newer version, which may be the very reason to restore an older backup.
Result<std::optional<state::ChangesSinceBackup>> compare_later_backup(const Settings& settings,
                                                                      const backup::StorageFileRef& later,
                                                                      const backup::Manifest& manifest, Timestamp now) {
  auto changes = [&]() -> Result<state::ChangesSinceBackup> {
    TRY(const std::string key, find_backup_encryption_key(settings, later));
    TRY(const TempDirectory scratch, TempDirectory::create());  // The node may have no directory yet.
    const Path state = scratch.path() / "state.db";
    TRYV(backup::extract_backup(later, key, state));
    TRYV(state::verify_state(state));  // also migrates it
    TRY(auto found, state::compute_changes_since_backup(state, manifest.state_summary.position, now));
    found.later_backup = later.name;
    return found;
  }();
  if (changes) return *std::move(changes);
  if (changes.error().code == Code::unavailable || changes.error().code == Code::timeout) return fail(changes.error());
  kBackupLog.warn("cannot read the latest backup, so its access, rules and secret configs are not kept",
                  {{"backup", later.location()}, {"error", changes.error().message}});
  return std::nullopt;
}

bool is_restored_as_single_node(const Settings& settings) {
  const auto peers = parse_peers(settings.raft.peers, settings.raft.node_id);
  return peers && peers->size() <= 1 && !settings.raft.join;
}

bool is_only_restoring_node(const Settings& settings, const RestoreRequest& request) {
  return request.peers_will_join || is_restored_as_single_node(settings);
}

bool uses_later_backup(const Settings& settings, const RestoreRequest& request) {
  return request.later_backup && request.later_changes == state::RestoreOptions::PostBackupChanges::unknown &&
         is_only_restoring_node(settings, request);
}

// Returns true if the data of a node would know more than the request.
bool lacks_present(const RestoreRequest& request) {
  using LaterChanges = state::RestoreOptions::PostBackupChanges;
  return request.later_changes == LaterChanges::unknown || request.later_changes == LaterChanges::partially_known;
}

// Without a matching key the node could not start. `keys`: those of the node; the first is empty if the node will
// generate it. Returns whether the keyring was dropped, and the passwords with it.
Result<bool> check_keyring(const std::vector<std::string>& keys, const Path& state) {
  TRY(const std::string wrapped, state::read_wrapped_keyring_from_file(state));
  if (wrapped.empty() || encryption::Keyring::unwrap(wrapped, keys)) return false;
  TRY(const bool unused, state::drop_unused_keyring(state));
  if (unused) return true;
  return fail(errors::RestoreNeedsPreviousKey{});
}

// The dump is in the same directory as the state and the log that are created from the backup.
Path archive_dump_path(const Path& directory) {
  return directory / "archive.dump";
}

// Turns the backup in `state` into the state after the restore. `keys` are those of the node.
Result<state::RestoreOutcome> restore_state_file(const std::vector<std::string>& keys, const Path& state,
                                                 state::RestoreOptions options) {
  TRY(const encryption::Keyring keyring, merge_keyrings(keys, state, options.known_changes));
  if (std::string& present = options.known_changes.present; is_encrypted(present)) {
    TRY(encryption::DecryptedContent decrypted, keyring.decrypt(present_encryption_context(), present));
    present = std::move(decrypted.content);
  }
  if (keyring.has_root_keys()) {
    options.encrypt = std::bind_front(&encryption::Keyring::encrypt, &keyring);
    options.learn_secrets = std::bind_front(learn_present_secrets, std::cref(keyring));
  }
  return state::restore_state(state, options);
}

// Creates a log and a state in a separate directory.
Result<RestoreResult> stage_restore(const Settings& settings, const RestoreRequest& request, const Path& directory,
                                    const Clock& clock, const backup::ProgressCallback& on_progress) {
  using LaterChanges = state::RestoreOptions::PostBackupChanges;
  TRYV(make_directories(directory, 0700));
  TRY(const std::string key, find_backup_encryption_key(settings, request.backup));
  TRY(const auto keys, current_and_previous_keys(settings));
  const Path state = directory / "state.db";
  RestoreResult out;
  TRY(out.manifest, backup::extract_backup(request.backup, key, state, on_progress,
                                           request.restore_archive ? archive_dump_path(directory) : Path()));
  TRYV(check_present_not_ignored(settings, request, out.manifest));
  TRY(ReplacedData replaced, read_replaced_data(settings, request, out.manifest, clock.wall_time()));
  state::RestoreOptions options{.post_backup_changes = request.later_changes,
                                .known_changes = request.changes_since_backup,
                                .backup_name = out.manifest.backup_name(),
                                .backup_time = out.manifest.created_at,
                                .pre_restore_position = replaced.position.value_or(state::AppliedPosition()),
                                .discards_new_access = request.discards_new_access};
  std::optional<state::ChangesSinceBackup> changes;
  if (lacks_present(request) && is_restored_as_single_node(settings)) changes = std::move(replaced.changes);
  if (!changes && uses_later_backup(settings, request)) {
    TRY(changes, compare_later_backup(settings, *request.later_backup, out.manifest, clock.wall_time()));
  }
  if (changes) {  // Both sources can lack the last changes, as when the log is corrupt.
    options.post_backup_changes = LaterChanges::partially_known;
    options.known_changes = *std::move(changes);
  }
  TRY(state::RestoreOutcome outcome, restore_state_file(keys, state, std::move(options)));
  out.applied_position = outcome.position;
  out.adjustments = std::move(outcome.adjustments);
  out.has_new_administrator = outcome.has_new_administrator;
  TRY(out.has_dropped_passwords, check_keyring(keys, state));
  TRY(auto peers, parse_peers(settings.raft.peers, settings.raft.node_id));
  const consensus::Index index = out.applied_position.applied_index;
  // Everything that decides the restored state. Nodes with different states must not form a cluster.
  const std::string restore_id =
      fmt::format("{} {} {} {} {}", out.manifest.backup_name(), std::to_underlying(request.later_changes),
                  request.discards_new_access, request.changes_since_backup.compared_at.time_since_epoch().count(),
                  out.applied_position.revision);
  // The index doubles as the term. It exceeds every term of the old log, which had fewer terms than entries, and fewer
  // entries than this.
  TRYV(consensus::Log::create_from_snapshot({.directory = directory / "raft",
                                             .node_id = settings.raft.node_id,
                                             .advertise_address = settings.raft.address,
                                             .initial_peers = std::move(peers),
                                             .join_existing = settings.raft.join,
                                             .restore_from_backup = request.peers_will_join,
                                             .stop_token = request.stop},
                                            state, restore_id, {.term = index, .index = index}));
  return out;
}

}  // namespace

Result<state::ChangesSinceBackup> read_changes_since_backup(const Settings& settings,
                                                            const backup::StorageFileRef& backup,
                                                            const std::optional<backup::StorageFileRef>& later_backup,
                                                            const Clock& clock) {
  TRY(const std::string key, find_backup_encryption_key(settings, backup));
  TRY(const backup::Manifest manifest, backup::read_manifest(backup, key));
  const auto compare = [&]() -> Result<state::ChangesSinceBackup> {
    const Result<CompleteState> complete = find_complete_state(settings);
    if (complete)
      return state::compute_changes_since_backup(complete->file, manifest.state_summary.position, clock.wall_time());
    if (complete.error().code != Code::not_found || !later_backup) return fail(complete.error());
    TRY(auto found, compare_later_backup(settings, *later_backup, manifest, clock.wall_time()));
    if (!found) return fail(complete.error());
    return *std::move(found);
  };
  TRY(state::ChangesSinceBackup changes, compare());
  if (changes.wrapped_keyring.empty()) return changes;
  TRY(const auto keys, current_and_previous_keys(settings));
  TRY(const encryption::Keyring keyring, encryption::Keyring::unwrap(changes.wrapped_keyring, keys));
  changes.present = keyring.encrypt(present_encryption_context(), changes.present);
  return changes;
}

Result<> check_present_not_ignored(const Settings& settings, const RestoreRequest& request,
                                   const backup::Manifest& manifest) {
  if (!lacks_present(request) || is_restored_as_single_node(settings)) return {};
  TRY(const ReplacedData replaced, read_replaced_data(settings, request, manifest, Timestamp{}));
  if (replaced.changes && !replaced.quarantined) return fail(errors::ClusterRestoreIgnoresPresent{});
  if (!request.later_backup || request.peers_will_join) return {};
  TRY(const auto later, compare_later_backup(settings, *request.later_backup, manifest, Timestamp{}));
  if (later) return fail(errors::ClusterRestoreIgnoresLaterBackup{.backup = later->later_backup});
  return {};
}

PostBackupChangeCoverage compute_post_backup_change_coverage(const Settings& settings, const RestoreRequest& request,
                                                             const backup::Manifest& manifest) {
  using LaterChanges = state::RestoreOptions::PostBackupChanges;
  using Coverage = PostBackupChangeCoverage::Coverage;
  if (request.later_changes == LaterChanges::known)
    return {.revocation_coverage = Coverage::all, .knows_issued_revisions = true};
  // The restore itself reports a failure.
  const ReplacedData replaced = read_replaced_data(settings, request, manifest, Timestamp{}).value_or(ReplacedData());
  PostBackupChangeCoverage carry_over{.revocation_coverage = Coverage::none,
                                      .knows_issued_revisions = replaced.position && !replaced.quarantined};
  // With LaterChanges::none, data that is newer than the backup is rejected.
  if ((request.later_changes == LaterChanges::none || is_restored_as_single_node(settings)) && replaced.changes)
    carry_over.revocation_coverage = replaced.quarantined ? Coverage::until_corruption : Coverage::all;
  else if (request.later_changes == LaterChanges::partially_known || uses_later_backup(settings, request))
    carry_over.revocation_coverage = Coverage::until_later_backup;
  return carry_over;
}

Result<RestoreResult> restore_data_directory(const Settings& settings, const RestoreRequest& request,
                                             const Clock& clock, const backup::ProgressCallback& on_progress) {
  TRYV(check_directory_owner(settings.data_dir));
  TRY(const DataDirectory directory, DataDirectory::open(settings.data_dir));
  TRYV(recover_interrupted_restore(directory));
  if (has_data(directory.path()) && !request.replace_existing) {
    return fail(errors::RestoreOverExistingData{.directory = directory.path().string()});
  }
  TRY(RestoreResult restored, prepare_restore(settings, request, clock, on_progress));
  TRY(restored.old_data_dir, commit_restore(settings, directory));
  return restored;
}

Result<RestoreResult> prepare_restore(const Settings& settings, const RestoreRequest& request, const Clock& clock,
                                      const backup::ProgressCallback& on_progress) {
  const Path staging_dir = settings.data_dir / "restoring";
  const auto build_all = [&]() -> Result<RestoreResult> {
    TRY(const std::string key, find_backup_encryption_key(settings, request.backup));
    TRY(const backup::Manifest manifest, backup::read_manifest(request.backup, key));
    if (request.restore_archive) TRYV(check_can_restore_history(settings, manifest, request.replace_existing, clock));
    // The members of a cluster restore one by one, so there the operator says which of them fills an empty database.
    RestoreRequest complete = request;
    complete.restore_archive = request.restore_archive || (is_only_restoring_node(settings, request) &&
                                                           check_can_restore_history(settings, manifest, false, clock));
    TRY(RestoreResult result, stage_restore(settings, complete, staging_dir, clock, on_progress));
    if (!complete.restore_archive) return result;
    auto history = restore_history_dump(settings, result.manifest, archive_dump_path(staging_dir),
                                        request.restore_archive && request.replace_existing, clock);
    if (history) {
      result.history = *std::move(history);
    } else if (request.restore_archive) {
      return fail(std::move(history).error());
    } else {
      kBackupLog.warn("cannot restore the history to the empty archive, so only the state is restored",
                      {{"error", history.error().message}});
    }
    TRYV(remove_tree(archive_dump_path(staging_dir)));
    return result;
  };
  auto built = build_all();
  if (!built) TRYV(remove_tree(staging_dir));
  return built;
}

Result<Path> commit_restore(const Settings& settings, const DataDirectory& directory) {
  const bool replaces = has_data(directory.path());
  TRYV(persist_encryption_key(settings));
  const std::string old_data_dir = std::string(kPreRestoreDirPrefix) + random_id();
  TRYV(write_file(directory.path() / "restoring" / "ready", old_data_dir + "\n"));
  TRYV(recover_interrupted_restore(directory));
  return replaces ? directory.path() / old_data_dir : Path();
}

Result<std::vector<ReleasePtr>> read_restored_configs(const Settings& settings, const RestoreRequest& request,
                                                      const std::string& address_prefix, const Clock& clock,
                                                      const backup::ProgressCallback& on_progress) {
  TRY(const std::string key, find_backup_encryption_key(settings, request.backup));
  TRY(const auto keys, current_and_previous_keys(settings));
  TRY(const TempDirectory scratch, TempDirectory::create());
  const Path state = scratch.path() / "state.db";
  TRY(const backup::Manifest manifest, backup::extract_backup(request.backup, key, state, on_progress));
  TRY(ReplacedData present, read_replaced_data(settings, request, manifest, clock.wall_time()));
  if (!present.changes && request.later_backup) {
    TRY(present.changes, compare_later_backup(settings, *request.later_backup, manifest, clock.wall_time()));
  }
  if (present.changes) {
    const auto restored = restore_state_file(keys, state,
                                             {.post_backup_changes = state::RestoreOptions::PostBackupChanges::known,
                                              .known_changes = *std::move(present.changes),
                                              .backup_name = manifest.backup_name(),
                                              .backup_time = manifest.created_at});
    // The backup is newer than the one that the present was restored from.
    if (!restored && !restored.error().is<errors::PresentLacksBackup>()) return fail(restored.error());
  }
  TRY(auto configs, state::read_configs_from_file(state, address_prefix));
  if (configs.empty()) {
    return fail(
        errors::BackupHasNoConfig{.prefix = address_prefix, .revision = manifest.state_summary.position.revision});
  }
  TRY(const std::string wrapped, state::read_wrapped_keyring_from_file(state));
  if (wrapped.empty()) return configs;
  TRY(const auto keyring, encryption::Keyring::unwrap(wrapped, keys));
  for (ReleasePtr& release : configs) {
    TRY(release, encryption::decrypt_release(&keyring, std::move(release)));
  }
  return configs;
}

Result<> recover_interrupted_restore(const DataDirectory& directory) {
  const Path staging_dir = directory.path() / "restoring";
  if (!path_exists(staging_dir)) return {};
  const auto ready = read_file(staging_dir / "ready");
  if (!ready && ready.error().code != Code::not_found) return fail(ready.error());
  if (!ready) {
    kLog.warn("discarded an interrupted restore; the data are unchanged", {{"data_dir", directory.path().string()}});
    return remove_tree(staging_dir);
  }
  if (path_exists(staging_dir / "raft")) {
    const Path old_data_dir = directory.path() / trim(*ready);
    for (const std::string_view name : kDataFileNames) {
      if (!path_exists(directory.path() / name)) continue;
      TRYV(make_directories(old_data_dir, 0700));
      TRYV(move_file(directory.path() / name, old_data_dir / name));
    }
    TRYV(move_file(staging_dir / "raft", directory.path() / "raft"));
  }
  return remove_tree(staging_dir);
}

}  // namespace cc::node
