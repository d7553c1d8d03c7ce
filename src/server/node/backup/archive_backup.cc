#include "server/node/backup/archive_backup.h"

#include <functional>
#include <memory>

#include <fmt/format.h>

#include "base/async/check_stop.h"
#include "base/async/interruptible_sleep.h"
#include "server/archive/dump.h"
#include "server/backup/scratch_directory.h"
#include "server/node/backup/errors.h"
#include "server/node/backup/key_recovery.h"
#include "server/node/backup/restore.h"
#include "server/node/logger.h"
#include "store/state/feed/change_feed.h"
#include "store/state/sqlite/inspect_file.h"

namespace cc::node {
namespace {

constexpr std::chrono::seconds kStateCatchUpTimeout{5};  // time for a follower to apply what the leader has archived
constexpr std::chrono::milliseconds kStatePollInterval{50};

backup::ArchiveSummary make_history_reference(const Settings& settings) {
  return {.hosts = settings.database.host, .database = settings.database.database, .port = settings.database.port};
}

// Fails if the archive does not belong to this cluster.
Result<> check_archive_cluster(const std::string& cluster_id, const archive::ArchiveInfo& extent) {
  if (extent.cluster_id.empty()) return fail(errors::BackupArchiveNotCreated{.server = extent.primary_endpoint});
  if (extent.cluster_id == cluster_id) return {};
  return fail(errors::BackupArchiveOfOtherCluster{
      .server = extent.primary_endpoint, .found = extent.cluster_id, .cluster = cluster_id});
}

// The reason why the archive does not belong to this cluster; "" if it does.
std::string archive_mismatch_reason(const std::string& cluster_id, const archive::ArchiveInfo& extent) {
  const auto matches = check_archive_cluster(cluster_id, extent);
  return matches ? "" : matches.error().message;
}

void set_history_position(backup::ArchiveSummary& history, const archive::ArchiveInfo& extent) {
  history.revision = extent.revision;
  history.last_release_id = extent.position.release_id;
  history.last_audit_id = extent.position.audit_id;
}

Result<backup::ArchiveSummary> read_history_reference(const Settings& settings, const Path& copy, const Clock& clock) {
  backup::ArchiveSummary out = make_history_reference(settings);
  TRY(const auto local, state::ChangeFeed(copy).read_head({}));
  const auto extent = archive::read_archive_info(make_archive_options(settings), clock);
  out.position_read_error = extent ? archive_mismatch_reason(local.cluster_id, *extent) : extent.error().message;
  if (out.position_read_error.empty()) set_history_position(out, *extent);
  return out;
}

// Waits until the state contains everything that the archive contains: a running follower may need a moment. The
// state of a stopped node does not change.
void await_state(const state::ChangeFeed& feed, const state::FeedPosition& archived, const Clock& clock,
                 const std::stop_token& stop) {
  const Deadline deadline(clock, clock.now() + kStateCatchUpTimeout, stop);
  while (!deadline.is_expired()) {
    const auto local = feed.read_head(deadline);
    if (!local || !is_behind(local->position, archived)) return;
    interruptible_sleep(kStatePollInterval, stop);
  }
}

std::string format_archive_location(const archive::ArchiveInfo& extent, const Settings& settings) {
  return fmt::format("{}/{}", extent.primary_endpoint, settings.database.database);
}

using HistoryCollector = std::function<Result<backup::ArchiveSummary>(const Path& copy, const Path& dump)>;

std::unexpected<Error> history_not_included_error(Error error) {
  return fail(std::move(error).with_context(errors::HistoryNotIncluded{}));
}

Result<HistoryCollector> make_dump_collector(const Settings& settings, const Path& state_file, const Clock& clock,
                                             const std::stop_token& stop) {
  const archive::ArchiveOptions options = make_archive_options(settings);
  auto first = archive::ArchiveSnapshot::acquire(options, clock);
  if (!first) return history_not_included_error(std::move(first).error());
  const auto snapshot = std::make_shared<archive::ArchiveSnapshot>(*std::move(first));
  await_state(state::ChangeFeed(state_file), snapshot->info().position, clock, stop);
  return HistoryCollector([settings, options, snapshot, stop, &clock](
                              const Path& copy, const Path& dump) -> Result<backup::ArchiveSummary> {
    TRY(const auto local, state::ChangeFeed(copy).read_head({}));
    // Nodes delete history that is archived. They may have deleted changes since then that this dump would lack.
    if (is_behind(snapshot->info().position, local.archive_position)) {
      auto refreshed = archive::ArchiveSnapshot::acquire(options, clock);
      if (!refreshed) return history_not_included_error(std::move(refreshed).error());
      *snapshot = *std::move(refreshed);
    }
    if (auto matches = check_archive_cluster(local.cluster_id, snapshot->info()); !matches)
      return history_not_included_error(std::move(matches).error());
    if (auto dumped = snapshot->write_dump(dump, stop); !dumped)
      return history_not_included_error(std::move(dumped).error());
    backup::ArchiveSummary out = make_history_reference(settings);
    set_history_position(out, snapshot->info());
    return out;
  });
}

Result<HistoryCollector> make_history_collector(const Settings& settings, const Path& state_file, const Clock& clock,
                                                const std::stop_token& stop) {
  if (settings.database.host.empty()) return HistoryCollector();
  if (settings.backup.archive != "included") {
    return HistoryCollector(
        [settings, &clock](const Path& copy, const Path&) { return read_history_reference(settings, copy, clock); });
  }
  Result<HistoryCollector> collect_dump = make_dump_collector(settings, state_file, clock, stop);
  if (settings.origin_by_setting.at("backup.archive") != "default") return collect_dump;
  // An outage of PostgreSQL must not leave the configs without backups.
  return HistoryCollector([collect_dump, stop, reference = make_history_reference(settings)](
                              const Path& copy, const Path& dump) -> Result<backup::ArchiveSummary> {
    Result<backup::ArchiveSummary> dumped =
        collect_dump ? (*collect_dump)(copy, dump) : Result<backup::ArchiveSummary>(fail(collect_dump.error()));
    if (dumped) return dumped;
    TRYV(check_not_stopped(stop));
    TRYV(remove_tree(dump));
    backup::ArchiveSummary out = reference;
    out.position_read_error = dumped.error().message;
    return out;
  });
}

}  // namespace

archive::ArchiveOptions make_archive_options(const Settings& settings) {
  const auto& database = settings.database;
  return {.hosts = database.host,
          .port = database.port,
          .username = database.username,
          .password = database.password,
          .database = database.database,
          .ssl_mode = database.sslmode,
          .ca_file = database.root_certificate,
          .pool_size = database.pool_size,
          .max_connection_lifetime = database.max_lifetime};
}

Result<backup::CreateBackupOptions> make_backup_options(const Settings& settings, const Path& state_file,
                                                        const Clock& clock, const std::stop_token& stop) {
  TRY(auto recovery_hashes, list_recovery_hashes(settings, state_file));
  TRY(auto history, make_history_collector(settings, state_file, clock, stop));
  return backup::CreateBackupOptions{.state_file = state_file,
                                     .scratch_dir = settings.temp_dir,
                                     .node_id = settings.raft.node_id,
                                     .write_archive_dump = std::move(history),
                                     .recovery_hashes = std::move(recovery_hashes),
                                     .stop = stop};
}

Result<backup::Manifest> verify_backup(const Settings& settings, const backup::StorageFileRef& file,
                                       std::string_view encryption_key, const Path& scratch_dir, const Clock& clock,
                                       const backup::ProgressCallback& on_progress, const std::stop_token& stop) {
  const auto restore = [&](const backup::Manifest& manifest, const Path& dump) -> Result<> {
    Result<> result = fail(errors::VerifyNeedsDatabase{});
    if (!settings.database.host.empty()) {
      result =
          archive::verify_dump(make_archive_options(settings),
                               {.file = dump, .cluster_id = manifest.state_summary.position.cluster_id}, clock, stop);
    }
    if (result) return result;
    return fail(std::move(result).error().with_context(errors::BackupHistoryNotVerified{.file = file.location()}));
  };
  return backup::verify_backup(file, encryption_key, backup::VerifyLevel::rows, scratch_dir, on_progress, restore,
                               stop);
}

ArchiveInfo inspect_archive(const Settings& settings, const std::string& cluster_id, const Clock& clock) {
  ArchiveInfo out{.location = fmt::format("{}/{}", settings.database.host, settings.database.database)};
  const auto extent = archive::read_archive_info(make_archive_options(settings), clock);
  if (!extent) {
    out.error = extent.error().message;
    return out;
  }
  out.location = format_archive_location(*extent, settings);
  out.error = archive_mismatch_reason(cluster_id, *extent);
  out.revision = extent->revision;
  out.has_rows = extent->has_rows;
  return out;
}

Result<> check_can_restore_history(const Settings& settings, const backup::Manifest& manifest, bool replace_existing,
                                   const Clock& clock) {
  TRYV(backup::require_archive_dump(manifest, manifest.backup_name()));
  if (settings.database.host.empty()) {
    return fail(errors::HistoryRestoreNeedsDatabase{});
  }
  TRYV(archive::check_restore_preconditions(make_archive_options(settings), replace_existing, clock));
  return {};
}

Result<HistoryRestoreResult> restore_history_dump(const Settings& settings, const backup::Manifest& manifest,
                                                  const Path& dump_file, bool replace_existing, const Clock& clock) {
  TRY(const auto result,
      archive::restore_dump(make_archive_options(settings),
                            {.file = dump_file, .cluster_id = manifest.state_summary.position.cluster_id},
                            replace_existing, clock));
  kBackupLog.info("restored the history into the archive", {{"server", result.info.primary_endpoint},
                                                            {"revision", result.info.revision},
                                                            {"set_aside", result.previous_archive.name}});
  return HistoryRestoreResult{.archive_location = format_archive_location(result.info, settings),
                              .revision = result.info.revision,
                              .previous_archive = result.previous_archive};
}

Result<HistoryRestoreResult> restore_history(const Settings& settings, const backup::StorageFileRef& file,
                                             bool replace_existing, const Clock& clock,
                                             const backup::ProgressCallback& on_progress) {
  TRY(const std::string key, find_backup_encryption_key(settings, file));
  TRY(const backup::Manifest stored_manifest, backup::read_manifest(file, key));
  TRYV(check_can_restore_history(settings, stored_manifest, replace_existing, clock));
  if (const auto state_file = find_state_file(settings)) {
    TRY(const auto local, state::ChangeFeed(*state_file).read_head({}));
    if (const std::string& backup_cluster_id = stored_manifest.state_summary.position.cluster_id;
        local.cluster_id != backup_cluster_id) {
      return fail(errors::HistoryRestoreOfOtherCluster{
          .directory = settings.data_dir.string(), .cluster = local.cluster_id, .backup_cluster = backup_cluster_id});
    }
  }
  TRY(const backup::ScratchDirectory scratch_dir, backup::ScratchDirectory::create(settings.temp_dir));
  TRY(const backup::Manifest manifest, backup::extract_archive_dump(file, key, scratch_dir.dump_file(), on_progress));
  return restore_history_dump(settings, manifest, scratch_dir.dump_file(), replace_existing, clock);
}

}  // namespace cc::node
