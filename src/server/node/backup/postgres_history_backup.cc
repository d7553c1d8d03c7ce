#include "server/node/backup/postgres_history_backup.h"

#include <functional>
#include <memory>

#include <fmt/format.h>

#include "base/async/interruptible_sleep.h"
#include "server/archive/dump.h"
#include "server/backup/scratch_folder.h"
#include "server/node/backup/errors.h"
#include "server/node/backup/restore.h"
#include "server/node/logger.h"
#include "store/state/feed/projection_feed.h"
#include "store/state/sqlite/inspect_file.h"

namespace cc::node {
namespace {

constexpr std::chrono::seconds kCatchUp{5};  // time for a follower to apply what the leader has archived
constexpr std::chrono::milliseconds kLook{50};

backup::History said_of(const Settings& settings) {
  return {.hosts = settings.database.host, .database = settings.database.database, .port = settings.database.port};
}

// Fails if the archive does not belong to this cluster.
Result<> check_archive_of(const std::string& cluster_id, const archive::Extent& found) {
  if (found.cluster_id.empty()) return fail(errors::BackupArchiveNotCreated{.server = found.server});
  if (found.cluster_id == cluster_id) return {};
  return fail(
      errors::BackupArchiveOfOtherCluster{.server = found.server, .found = found.cluster_id, .cluster = cluster_id});
}

// The reason why the archive does not belong to this cluster; "" if it does.
std::string no_archive_of(const std::string& cluster_id, const archive::Extent& found) {
  const auto own = check_archive_of(cluster_id, found);
  return own ? "" : own.error().message;
}

void note(backup::History& history, const archive::Extent& extent) {
  history.revision = extent.revision;
  history.last_release = extent.at.release;
  history.last_audit = extent.at.audit;
}

Result<backup::History> look(const Settings& settings, const Path& copy, const Clock& clock) {
  backup::History out = said_of(settings);
  TRY(const auto here, state::ChangeFeed(copy).newest({}));
  const auto extent = archive::extent_of(archive_options(settings), clock);
  out.error = extent ? no_archive_of(here.cluster_id, *extent) : extent.error().message;
  if (out.error.empty()) note(out, *extent);
  return out;
}

// Waits until the state contains everything that the archive contains: a running follower may need a moment. The
// state of a stopped node does not change.
void await_state(const state::ChangeFeed& feed, const state::FeedPosition& archived, const Clock& clock,
                 const std::stop_token& stop) {
  const Deadline until(clock, clock.now() + kCatchUp, stop);
  while (!until.passed()) {
    const auto here = feed.newest(until);
    if (!here || !precedes(here->at, archived)) return;
    interruptible_sleep(kLook, stop);
  }
}

std::string where_of(const archive::Extent& extent, const Settings& settings) {
  return fmt::format("{}/{}", extent.server, settings.database.database);
}

using TakeHistory = std::function<Result<backup::History>(const Path& copy, const Path& dump)>;

std::unexpected<Error> without(Error error) {
  return fail(std::move(error).with_context(errors::HistoryNotIncluded{}));
}

Result<TakeHistory> history_to_back_up(const Settings& settings, const Path& state, const Clock& clock,
                                       const std::stop_token& stop) {
  if (settings.database.host.empty()) return TakeHistory();
  if (settings.backup.archive != "included") {
    return TakeHistory([settings, &clock](const Path& copy, const Path&) { return look(settings, copy, clock); });
  }
  const archive::Options options = archive_options(settings);
  auto first = archive::ArchiveSnapshot::hold(options, clock);
  if (!first) return without(std::move(first).error());
  const auto held = std::make_shared<archive::ArchiveSnapshot>(*std::move(first));
  await_state(state::ChangeFeed(state), held->extent().at, clock, stop);
  return TakeHistory(
      [settings, options, held, stop, &clock](const Path& copy, const Path& dump) -> Result<backup::History> {
        TRY(const auto here, state::ChangeFeed(copy).newest({}));
        // Nodes delete history that is archived. They may have deleted changes since then that this dump would lack.
        if (precedes(held->extent().at, here.archived)) {
          auto again = archive::ArchiveSnapshot::hold(options, clock);
          if (!again) return without(std::move(again).error());
          *held = *std::move(again);
        }
        if (auto own = check_archive_of(here.cluster_id, held->extent()); !own) return without(std::move(own).error());
        if (auto dumped = held->dump(dump, stop); !dumped) return without(std::move(dumped).error());
        backup::History out = said_of(settings);
        note(out, held->extent());
        return out;
      });
}

}  // namespace

archive::Options archive_options(const Settings& settings) {
  const auto& database = settings.database;
  return {.hosts = database.host,
          .port = database.port,
          .username = database.username,
          .password = database.password,
          .database = database.database,
          .sslmode = database.sslmode,
          .root_certificate = database.root_certificate,
          .pool_size = database.pool_size,
          .max_lifetime = database.max_lifetime};
}

Result<backup::Source> source_of(const Settings& settings, const Path& state, const Clock& clock,
                                 const std::stop_token& stop) {
  TRY(auto history, history_to_back_up(settings, state, clock, stop));
  return backup::Source{.state = state,
                        .scratch = settings.temp_dir,
                        .node_id = settings.raft.node_id,
                        .history = std::move(history),
                        .stop = stop};
}

Result<backup::Manifest> verify_backup(const Settings& settings, const backup::File& file, std::string_view key,
                                       const Path& scratch, const Clock& clock, const backup::Progress& progress,
                                       const std::stop_token& stop) {
  const auto restore = [&](const backup::Manifest& manifest, const Path& dump) -> Result<> {
    Result<> done = fail(errors::VerifyNeedsDatabase{});
    if (!settings.database.host.empty()) {
      done = archive::trial_restore_dump(
          archive_options(settings), {.file = dump, .cluster_id = manifest.contents.position.cluster_id}, clock, stop);
    }
    if (done) return done;
    return fail(std::move(done).error().with_context(errors::BackupHistoryNotVerified{.file = file.where()}));
  };
  return backup::verify(file, key, backup::Level::rows, scratch, progress, restore, stop);
}

CurrentHistory current_history(const Settings& settings, const std::string& cluster_id, const Clock& clock) {
  CurrentHistory out{.where = fmt::format("{}/{}", settings.database.host, settings.database.database)};
  const auto extent = archive::extent_of(archive_options(settings), clock);
  if (!extent) {
    out.error = extent.error().message;
    return out;
  }
  out.where = where_of(*extent, settings);
  out.error = no_archive_of(cluster_id, *extent);
  out.revision = extent->revision;
  out.has_rows = extent->has_rows;
  return out;
}

Result<> check_history_restore(const Settings& settings, const backup::Manifest& manifest, bool replace,
                               const Clock& clock) {
  TRYV(backup::must_have_dump(manifest, manifest.name()));
  if (settings.database.host.empty()) {
    return fail(errors::HistoryRestoreNeedsDatabase{});
  }
  TRYV(archive::check_restore_dump(archive_options(settings), replace, clock));
  return {};
}

Result<RestoredHistory> restore_history_dump(const Settings& settings, const backup::Manifest& manifest,
                                             const Path& dump, bool replace, const Clock& clock) {
  TRY(const auto done,
      archive::restore_dump(archive_options(settings),
                            {.file = dump, .cluster_id = manifest.contents.position.cluster_id}, replace, clock));
  kBackupLog.info(
      "restored the history into the archive",
      {{"server", done.extent.server}, {"revision", done.extent.revision}, {"set_aside", done.set_aside.name}});
  return RestoredHistory{
      .where = where_of(done.extent, settings), .revision = done.extent.revision, .set_aside = done.set_aside};
}

Result<RestoredHistory> restore_history(const Settings& settings, const backup::File& file, bool replace,
                                        const Clock& clock, const backup::Progress& progress) {
  TRY(const std::string key, key_of_backup(settings, file));
  TRY(const backup::Manifest said, backup::manifest_of(file, key));
  TRYV(check_history_restore(settings, said, replace, clock));
  if (const auto state = state_of(settings)) {
    TRY(const auto here, state::ChangeFeed(*state).newest({}));
    if (const std::string& of = said.contents.position.cluster_id; here.cluster_id != of) {
      return fail(errors::HistoryRestoreOfOtherCluster{
          .folder = settings.data_dir.string(), .cluster = here.cluster_id, .backup_cluster = of});
    }
  }
  TRY(const backup::ScratchFolder scratch, backup::ScratchFolder::make(settings.temp_dir));
  TRY(const backup::Manifest manifest, backup::extract_dump(file, key, scratch.dump(), progress));
  return restore_history_dump(settings, manifest, scratch.dump(), replace, clock);
}

}  // namespace cc::node
