#include "server/archive/archive_writer.h"

#include <algorithm>

#include "base/async/backoff.h"
#include "base/async/interruptible_sleep.h"
#include "base/mutex.h"
#include "server/archive/errors.h"
#include "server/archive/logger.h"
#include "store/state/feed/projection_throttle.h"

namespace cc::archive {
namespace {

using std::chrono::milliseconds;

// Time limit for one batch. A batch that takes longer is repeated with half the size. Short, so that a hanging server
// does not delay the switch to a promoted one.
constexpr std::chrono::seconds kBatchTimeout{5};
// A migration can read and change every row of a large archive.
constexpr std::chrono::hours kMigrationTimeout{2};
constexpr std::chrono::seconds kIdlePollInterval{1};
// The archive is checked at least this often, even during frequent commits without data for it, such as deletions of
// history.
constexpr std::chrono::seconds kMaxCheckInterval{2};
constexpr milliseconds kMinBatchInterval{250};

state::FeedPosition max_position(const state::FeedPosition& a, const state::FeedPosition& b) {
  return {.release_id = std::max(a.release_id, b.release_id), .audit_id = std::max(a.audit_id, b.audit_id)};
}

}  // namespace

ArchiveWriter::ArchiveWriter(ConnectionPool& pool, ServerMonitor& server_monitor, Path state_file,
                             EventNotifier& commit_notifier, const Clock& clock)
    : pool_(pool),
      server_monitor_(server_monitor),
      feed_(std::move(state_file)),
      commit_notifier_(commit_notifier),
      clock_(clock) {}

ArchiveWriter::Status ArchiveWriter::status() const {
  const MutexLock lock(mutex_);
  return status_;
}

void ArchiveWriter::run(const std::stop_token& stop) {
  const auto update_status = [this](auto update) {
    const MutexLock lock(mutex_);
    update(status_);
  };
  wait_for_cluster_init(stop);
  update_status([](Status& status) { status.running = true; });
  Backoff backoff;
  std::string last_logged;
  while (!stop.stop_requested()) {
    const std::uint64_t before = status().batch_count;
    const auto written = write_loop(stop);
    if (stop.stop_requested()) break;
    batch_writer_ = BatchWriter();  // it may describe a server that was replaced
    hierarchy_written_ = false;
    const bool progressed = status().batch_count != before;
    if (progressed) backoff.reset();
    if (written) continue;
    update_status([&](Status& status) {
      ++status.error_count;
      status.last_error = written.error().message;
    });
    if (progressed || written.error().message != last_logged) {
      last_logged = written.error().message;
      kLog.warn("cannot write the archive; retrying", {{"reason", last_logged}});
    }
    // Waits a fixed time: waking on commits would overload a database that is starting.
    backoff.sleep(stop);
  }
  update_status([](Status& status) {
    status.running = false;
    status.last_error.clear();
  });
}

// The first command assigns the cluster id.
void ArchiveWriter::wait_for_cluster_init(const std::stop_token& stop) {
  for (std::uint64_t seen_commits = 0; !stop.stop_requested();) {
    const auto latest = feed_.read_head({});
    if (latest && !latest->cluster_id.empty()) return;
    seen_commits = commit_notifier_.wait_for_notification(seen_commits, kIdlePollInterval, stop);
  }
}

Result<> ArchiveWriter::migrate_schema(std::size_t server_index, const std::stop_token& stop) {
  const auto with_connection = [&](std::chrono::seconds timeout, const auto& operation) {
    return pool_.with_connection(server_index, {.expires_at = clock_.now() + timeout, .stop_token = stop}, operation);
  };
  TRY(const std::uint64_t version, with_connection(kBatchTimeout, &read_schema_version));
  if (version == latest_schema_version()) return {};
  kLog.info("creating or migrating the tables of the archive; with many records, this takes some minutes",
            {{"server", pool_.servers()[server_index].to_string()}});
  return with_connection(kMigrationTimeout, &apply_schema_migrations);
}

Result<> ArchiveWriter::write_loop(const std::stop_token& stop) {
  TRY(const std::size_t server_index, server_monitor_.find_primary_index(stop));
  TRYV(migrate_schema(server_index, stop));
  const CancellableDeadline deadline{.expires_at = clock_.now() + kBatchTimeout, .stop_token = stop};
  TRY(ArchivePosition position, pool_.with_connection(server_index, deadline, [this](Connection& connection) {
    return start_writing(connection);
  }));
  kLog.info("started writing the archive", {{"server", pool_.servers()[server_index].to_string()},
                                            {"release", position.complete_up_to.release_id},
                                            {"audit", position.complete_up_to.audit_id},
                                            {"revision", position.revision}});
  state::ProjectionThrottle throttle(kMinBatchInterval);
  std::uint64_t batch_count = status().batch_count;
  SteadyTime checked_at = clock_.now();  // the last time at which the archive was as expected
  while (!stop.stop_requested()) {
    const std::uint64_t seen_commits = commit_notifier_.notification_count();
    const SteadyTime started_at = clock_.now();
    TRY(const BatchResult step, write_batch(server_index, position, stop));
    if (step == BatchResult::position_changed) return {};
    if (const std::uint64_t now = status().batch_count; now != batch_count) {
      batch_count = now;
      checked_at = clock_.now();
    }
    const SteadyTime next = throttle.schedule_next_batch(started_at, latest_release_id_);
    const bool notified = step == BatchResult::has_more ||
                          commit_notifier_.wait_for_notification(seen_commits, kIdlePollInterval, stop) != seen_commits;
    if (notified) interruptible_sleep(std::chrono::ceil<milliseconds>(next - clock_.now()), stop);
    if (stop.stop_requested() || (notified && clock_.now() - checked_at < kMaxCheckInterval)) continue;
    TRY(const bool unchanged, is_archive_unchanged(server_index, position, stop));
    if (!unchanged) return {};
    checked_at = clock_.now();
  }
  return {};
}

Result<ArchivePosition> ArchiveWriter::start_writing(Connection& connection) {
  TRY(const auto local, feed_.read_head({}));
  // A former leader that hangs while it sends a large statement locks the position forever: PostgreSQL does not count
  // its session as idle, so no time limit ends it.
  connection.execute(
      "SELECT pg_terminate_backend(pid) FROM pg_stat_activity JOIN pg_locks USING (pid) "
      "WHERE relation = 'position'::regclass AND mode = 'RowExclusiveLock' AND datname = current_database() "
      "AND usename = current_user AND wait_event = 'ClientRead' AND state_change < now() - interval '10 seconds'");
  connection.execute("INSERT INTO position (cluster_id) VALUES ($1) ON CONFLICT DO NOTHING", {local.cluster_id});
  const auto position = read_archive_position(connection);
  if (!position) return fail(Code::internal, "the archive has no position although it was written");
  if (position->cluster_id != local.cluster_id) {
    return fail(errors::ArchiveOfOtherCluster{.other = position->cluster_id, .own = local.cluster_id});
  }
  if (position->is_rebuilding()) {
    kLog.info("rebuilding the archive from the history that this node still has");
  } else if (const state::FeedPosition previous = max_position(max_position_, local.archive_position);
             is_behind(position->complete_up_to, previous)) {
    kLog.error(
        "the archive is older than before: its database was restored, or the promoted replica lacked the "
        "last commits; writing the missing data again",
        {{"release", position->complete_up_to.release_id},
         {"was", previous.release_id},
         {"audit", position->complete_up_to.audit_id},
         {"audit_was", previous.audit_id}});
    const MutexLock lock(mutex_);
    ++status_.position_regression_count;
  }
  max_position_ = position->complete_up_to;
  return *position;
}

Result<ArchiveWriter::BatchResult> ArchiveWriter::write_batch(std::size_t server_index, ArchivePosition& position,
                                                              const std::stop_token& stop) {
  state::FeedReadOptions limits = read_options_;
  limits.include_hierarchy = !hierarchy_written_;
  limits.include_stopped_edits = true;
  TRY(const state::FeedBatch batch, feed_.read_batch(position.complete_up_to, limits, {}));
  latest_release_id_ = batch.head_position.release_id;
  if (is_behind(batch.head_position, position.complete_up_to)) {
    return fail(errors::ArchiveAhead{.release = position.complete_up_to.release_id,
                                     .audit = position.complete_up_to.audit_id,
                                     .own_release = batch.head_position.release_id,
                                     .own_audit = batch.head_position.audit_id});
  }
  if (!batch.releases.empty() || !batch.audit_records.empty() || batch.hierarchy) {
    const CancellableDeadline deadline{.expires_at = clock_.now() + kBatchTimeout, .stop_token = stop};
    const auto written = pool_.with_connection(server_index, deadline,
                                               [&](Connection& connection) -> Result<std::optional<ArchivePosition>> {
                                                 return batch_writer_.write(connection, position, batch);
                                               });
    if (!written) {
      read_options_.max_releases = std::max<std::size_t>(read_options_.max_releases / 2, 1);
      read_options_.max_audit_records = std::max<std::size_t>(read_options_.max_audit_records / 2, 1);
      read_options_.max_bytes = std::max<std::uint64_t>(read_options_.max_bytes / 2, 64 << 10);
      return fail(written.error());
    }
    const state::FeedReadOptions max;
    read_options_.max_releases = std::min(2 * read_options_.max_releases, max.max_releases);
    read_options_.max_audit_records = std::min(2 * read_options_.max_audit_records, max.max_audit_records);
    read_options_.max_bytes = std::min(2 * read_options_.max_bytes, max.max_bytes);
    if (!*written) return BatchResult::position_changed;
    position = **written;
    hierarchy_written_ = true;
    const MutexLock lock(mutex_);
    ++status_.batch_count;
  }
  record_position(position);
  return batch.is_caught_up() ? BatchResult::caught_up : BatchResult::has_more;
}

// Called while there is nothing to write. Returns whether the archive is unchanged: a rebuild may have been
// requested.
Result<bool> ArchiveWriter::is_archive_unchanged(std::size_t server_index, const ArchivePosition& position,
                                                 const std::stop_token& stop) {
  const ServerState server_state = server_monitor_.check_server(server_index, stop);
  if (!server_state.reachable) return fail(Code::unavailable, server_state.error);
  if (!server_state.is_primary)
    return fail(errors::DatabaseNoLongerPrimary{.server = pool_.servers()[server_index].to_string()});
  return server_state.position && server_state.position->complete_up_to == position.complete_up_to;
}

void ArchiveWriter::record_position(const ArchivePosition& position) {
  max_position_ = max_position(max_position_, position.complete_up_to);
  server_monitor_.record_primary_position(position);
  const MutexLock lock(mutex_);
  status_.position = position;
  status_.last_error.clear();
}

}  // namespace cc::archive
