#include "server/archive/projection.h"

#include <algorithm>

#include "base/async/backoff.h"
#include "base/async/interruptible_sleep.h"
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

Projection::Projection(ConnectionPool& pool, ServerMonitor& servers, Path state_file, EventNotifier& commit_notifier, const Clock& clock)
    : pool_(pool), servers_(servers), feed_(std::move(state_file)), commit_notifier_(commit_notifier), clock_(clock) {}

Projection::Status Projection::status() const {
  const std::lock_guard lock(mutex_);
  return status_;
}

void Projection::run(const std::stop_token& stop) {
  const auto update_status = [this](auto update) {
    const std::lock_guard lock(mutex_);
    update(status_);
  };
  wait_for_cluster(stop);
  update_status([](Status& status) { status.running = true; });
  Backoff backoff;
  std::string last_logged;
  while (!stop.stop_requested()) {
    const std::uint64_t before = status().batches;
    const auto written = write_loop(stop);
    if (stop.stop_requested()) break;
    writer_ = BatchWriter();  // it may describe a server that was replaced
    hierarchy_written_ = false;
    const bool progressed = status().batches != before;
    if (progressed) backoff.reset();
    if (written) continue;
    update_status([&](Status& status) {
      ++status.errors;
      status.error = written.error().message;
    });
    if (progressed || written.error().message != last_logged) {
      last_logged = written.error().message;
      kLog.warn("cannot write the archive; retrying", {{"reason", last_logged}});
    }
    // Waits a fixed time: waking on commits would overload a database that is starting.
    backoff.wait(stop);
  }
  update_status([](Status& status) {
    status.running = false;
    status.error.clear();
  });
}

// The first command assigns the cluster id.
void Projection::wait_for_cluster(const std::stop_token& stop) {
  for (std::uint64_t seen_commits = 0; !stop.stop_requested();) {
    const auto latest = feed_.read_head({});
    if (latest && !latest->cluster_id.empty()) return;
    seen_commits = commit_notifier_.wait(seen_commits, kIdlePollInterval, stop);
  }
}

Result<> Projection::migrate_schema(std::size_t server, const std::stop_token& stop) {
  const auto with_connection = [&](std::chrono::seconds timeout, const auto& body) {
    return pool_.with_connection(server, {.expires_at = clock_.now() + timeout, .stop_token = stop}, body);
  };
  TRY(const bool needed, with_connection(kBatchTimeout, [](Connection& connection) { return needs_migration(connection); }));
  if (!needed) return {};
  kLog.info("creating or migrating the tables of the archive; with many records, this takes some minutes",
            {{"server", pool_.servers()[server].to_string()}});
  return with_connection(kMigrationTimeout, [](Connection& connection) { return migrate(connection); });
}

Result<> Projection::write_loop(const std::stop_token& stop) {
  TRY(const std::size_t server, servers_.find_primary(stop));
  TRYV(migrate_schema(server, stop));
  const CancellableDeadline deadline{.expires_at = clock_.now() + kBatchTimeout, .stop_token = stop};
  TRY(ArchivePosition position, pool_.with_connection(server, deadline, [this](Connection& connection) { return start_writing(connection); }));
  kLog.info("started writing the archive", {{"server", pool_.servers()[server].to_string()},
                                            {"release", position.complete.release_id},
                                            {"audit", position.complete.audit_id},
                                            {"revision", position.revision}});
  state::ProjectionThrottle throttle(kMinBatchInterval);
  std::uint64_t batches = status().batches;
  SteadyTime checked_at = clock_.now();  // the last time at which the archive was as expected
  while (!stop.stop_requested()) {
    const std::uint64_t seen_commits = commit_notifier_.count();
    const SteadyTime started_at = clock_.now();
    TRY(const BatchResult step, write_batch(server, position, stop));
    if (step == BatchResult::position_changed) return {};
    if (const std::uint64_t now = status().batches; now != batches) {
      batches = now;
      checked_at = clock_.now();
    }
    const SteadyTime next = throttle.next_batch_time(started_at, latest_release_id_);
    const bool notified = step == BatchResult::has_more || commit_notifier_.wait(seen_commits, kIdlePollInterval, stop) != seen_commits;
    if (notified) interruptible_sleep(std::chrono::ceil<milliseconds>(next - clock_.now()), stop);
    if (stop.stop_requested() || (notified && clock_.now() - checked_at < kMaxCheckInterval)) continue;
    TRY(const bool unchanged, is_archive_unchanged(server, position, stop));
    if (!unchanged) return {};
    checked_at = clock_.now();
  }
  return {};
}

Result<ArchivePosition> Projection::start_writing(Connection& connection) {
  TRY(const auto local, feed_.read_head({}));
  // A former leader that hangs while it sends a large statement locks the position forever: PostgreSQL does not count
  // its session as idle, so no time limit ends it.
  connection.execute(
      "SELECT pg_terminate_backend(pid) FROM pg_stat_activity JOIN pg_locks USING (pid) "
      "WHERE relation = 'position'::regclass AND mode = 'RowExclusiveLock' AND datname = current_database() "
      "AND usename = current_user AND wait_event = 'ClientRead' AND state_change < now() - interval '10 seconds'");
  connection.execute("INSERT INTO position (cluster_id) VALUES ($1) ON CONFLICT DO NOTHING", {local.cluster_id});
  const auto position = read_position(connection);
  if (!position) return fail(Code::internal, "the archive has no position although it was written");
  if (position->cluster_id != local.cluster_id) {
    return fail(errors::ArchiveOfOtherCluster{.other = position->cluster_id, .own = local.cluster_id});
  }
  if (position->is_rebuilding()) {
    kLog.info("rebuilding the archive from the history that this node still has");
  } else if (const state::FeedPosition previous = max_position(max_position_, local.archived); is_behind(position->complete, previous)) {
    kLog.error(
        "the archive is older than before: its database was restored, or the promoted replica lacked the "
        "last commits; writing the missing data again",
        {{"release", position->complete.release_id},
         {"was", previous.release_id},
         {"audit", position->complete.audit_id},
         {"audit_was", previous.audit_id}});
    const std::lock_guard lock(mutex_);
    ++status_.regressions;
  }
  max_position_ = position->complete;
  return *position;
}

Result<Projection::BatchResult> Projection::write_batch(std::size_t server, ArchivePosition& position, const std::stop_token& stop) {
  state::FeedReadOptions limits = limits_;
  limits.include_hierarchy = !hierarchy_written_;
  limits.include_gray_contents = true;
  TRY(const state::FeedBatch batch, feed_.read(position.complete, limits, {}));
  latest_release_id_ = batch.head.release_id;
  TRYV(check_not_ahead(position, batch));
  if (!batch.releases.empty() || !batch.audits.empty() || batch.hierarchy) {
    const CancellableDeadline deadline{.expires_at = clock_.now() + kBatchTimeout, .stop_token = stop};
    const auto written = pool_.with_connection(server, deadline, [&](Connection& connection) -> Result<std::optional<ArchivePosition>> {
      return writer_.write(connection, position, batch);
    });
    if (!written) {
      limits_.max_releases = std::max<std::size_t>(limits_.max_releases / 2, 1);
      limits_.max_audits = std::max<std::size_t>(limits_.max_audits / 2, 1);
      limits_.max_bytes = std::max<std::uint64_t>(limits_.max_bytes / 2, 64 << 10);
      return fail(written.error());
    }
    const state::FeedReadOptions max;
    limits_.max_releases = std::min(2 * limits_.max_releases, max.max_releases);
    limits_.max_audits = std::min(2 * limits_.max_audits, max.max_audits);
    limits_.max_bytes = std::min(2 * limits_.max_bytes, max.max_bytes);
    if (!*written) return BatchResult::position_changed;
    position = **written;
    hierarchy_written_ = true;
    record_batch();
  }
  record_position(position);
  return batch.is_caught_up() ? BatchResult::caught_up : BatchResult::has_more;
}

Result<> Projection::check_not_ahead(const ArchivePosition& position, const state::FeedBatch& batch) const {
  if (!is_behind(batch.head, position.complete)) return {};
  return fail(errors::ArchiveAhead{.release = position.complete.release_id,
                                   .audit = position.complete.audit_id,
                                   .own_release = batch.head.release_id,
                                   .own_audit = batch.head.audit_id});
}

// Called while there is nothing to write. Returns whether the archive is unchanged: a rebuild may have been
// requested.
Result<bool> Projection::is_archive_unchanged(std::size_t server, const ArchivePosition& position, const std::stop_token& stop) {
  const ServerState server_state = servers_.check_server(server, stop);
  if (!server_state.reachable) return fail(Code::unavailable, server_state.error);
  if (!server_state.is_primary) return fail(errors::DatabaseNoLongerPrimary{.server = pool_.servers()[server].to_string()});
  return server_state.position && server_state.position->complete == position.complete;
}

void Projection::record_position(const ArchivePosition& position) {
  max_position_ = max_position(max_position_, position.complete);
  servers_.record_position(position);
  const std::lock_guard lock(mutex_);
  status_.position = position;
  status_.error.clear();
}

void Projection::record_batch() {
  const std::lock_guard lock(mutex_);
  ++status_.batches;
}

}  // namespace cc::archive
