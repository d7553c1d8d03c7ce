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
constexpr std::chrono::seconds kIdle{1};
// The archive is checked at least this often, even during frequent commits without data for it, such as deletions of
// history.
constexpr std::chrono::seconds kLookAtLeastEvery{2};
constexpr milliseconds kFromBatchToBatch{250};

state::FeedPosition newest(const state::FeedPosition& a, const state::FeedPosition& b) {
  return {.release = std::max(a.release, b.release), .audit = std::max(a.audit, b.audit)};
}

}  // namespace

Projection::Projection(Pool& pool, Servers& servers, Path state_file, EventNotifier& committed, const Clock& clock)
    : pool_(pool), servers_(servers), feed_(std::move(state_file)), committed_(committed), clock_(clock) {}

Projection::Status Projection::status() const {
  const std::lock_guard lock(mutex_);
  return status_;
}

void Projection::run(const std::stop_token& stop) {
  const auto change = [this](auto how) {
    const std::lock_guard lock(mutex_);
    how(status_);
  };
  wait_for_cluster(stop);
  change([](Status& status) { status.running = true; });
  Backoff backoff;
  std::string last_logged;
  while (!stop.stop_requested()) {
    const std::uint64_t before = status().batches;
    const auto written = write_all(stop);
    if (stop.stop_requested()) break;
    writer_ = Writer();  // it may describe a server that was replaced
    hierarchy_written_ = false;
    const bool moved = status().batches != before;
    if (moved) backoff.reset();
    if (written) continue;
    change([&](Status& status) {
      ++status.errors;
      status.error = written.error().message;
    });
    if (moved || written.error().message != last_logged) {
      last_logged = written.error().message;
      kLog.warn("cannot write the archive; retrying", {{"reason", last_logged}});
    }
    // Waits a fixed time: waking on commits would overload a database that is starting.
    backoff.wait(stop);
  }
  change([](Status& status) {
    status.running = false;
    status.error.clear();
  });
}

// The first command assigns the cluster id.
void Projection::wait_for_cluster(const std::stop_token& stop) {
  for (std::uint64_t heard = 0; !stop.stop_requested();) {
    const auto newest = feed_.newest({});
    if (newest && !newest->cluster_id.empty()) return;
    heard = committed_.wait(heard, kIdle, stop);
  }
}

Result<> Projection::migrate_schema(std::size_t server, const std::stop_token& stop) {
  const auto with = [&](std::chrono::seconds timeout, const auto& body) {
    return pool_.with(server, {.until = clock_.now() + timeout, .cancelled = stop}, body);
  };
  TRY(const bool needed, with(kBatchTimeout, [](Connection& connection) { return needs_migration(connection); }));
  if (!needed) return {};
  kLog.info("creating or migrating the tables of the archive; with many records, this takes some minutes",
            {{"server", pool_.servers()[server].to_string()}});
  return with(kMigrationTimeout, [](Connection& connection) { return migrate(connection); });
}

Result<> Projection::write_all(const std::stop_token& stop) {
  TRY(const std::size_t server, servers_.find_primary(stop));
  TRYV(migrate_schema(server, stop));
  const Limit limit{.until = clock_.now() + kBatchTimeout, .cancelled = stop};
  TRY(Position position, pool_.with(server, limit, [this](Connection& connection) { return begin(connection); }));
  kLog.info("started writing the archive", {{"server", pool_.servers()[server].to_string()},
                                            {"release", position.at.release},
                                            {"audit", position.at.audit},
                                            {"revision", position.revision}});
  state::ProjectionThrottle throttle(kFromBatchToBatch);
  std::uint64_t batches = status().batches;
  Mono touched = clock_.now();  // the last time at which the archive was as expected
  while (!stop.stop_requested()) {
    const std::uint64_t heard = committed_.count();
    const Mono began = clock_.now();
    TRY(const Step step, write_some(server, position, stop));
    if (step == Step::position_changed) return {};
    if (const std::uint64_t now = status().batches; now != batches) {
      batches = now;
      touched = clock_.now();
    }
    const Mono next = throttle.next_batch(began, newest_);
    const bool rang = step == Step::more || committed_.wait(heard, kIdle, stop) != heard;
    if (rang) interruptible_sleep(std::chrono::ceil<milliseconds>(next - clock_.now()), stop);
    if (stop.stop_requested() || (rang && clock_.now() - touched < kLookAtLeastEvery)) continue;
    TRY(const bool as_left, check_server(server, position, stop));
    if (!as_left) return {};
    touched = clock_.now();
  }
  return {};
}

Result<Position> Projection::begin(Connection& connection) {
  TRY(const auto here, feed_.newest({}));
  // A former leader that hangs while it sends a large statement locks the position forever: PostgreSQL does not count
  // its session as idle, so no time limit ends it.
  connection.run(
      "SELECT pg_terminate_backend(pid) FROM pg_stat_activity JOIN pg_locks USING (pid) "
      "WHERE relation = 'position'::regclass AND mode = 'RowExclusiveLock' AND datname = current_database() "
      "AND usename = current_user AND wait_event = 'ClientRead' AND state_change < now() - interval '10 seconds'");
  connection.run("INSERT INTO position (cluster_id) VALUES ($1) ON CONFLICT DO NOTHING", {here.cluster_id});
  const auto position = read_position(connection);
  if (!position) return fail(Code::internal, "the archive has no position although it was written");
  if (position->cluster_id != here.cluster_id) {
    return fail(errors::ArchiveOfOtherCluster{.other = position->cluster_id, .own = here.cluster_id});
  }
  if (position->rebuilding()) {
    kLog.info("rebuilding the archive from the history that this node still has");
  } else if (const state::FeedPosition was = newest(highest_, here.archived); precedes(position->at, was)) {
    kLog.error(
        "the archive is older than before: its database was restored, or the promoted replica lacked the "
        "last commits; writing the missing data again",
        {{"release", position->at.release},
         {"was", was.release},
         {"audit", position->at.audit},
         {"audit_was", was.audit}});
    const std::lock_guard lock(mutex_);
    ++status_.went_back;
  }
  highest_ = position->at;
  return *position;
}

Result<Projection::Step> Projection::write_some(std::size_t server, Position& position, const std::stop_token& stop) {
  state::FeedLimits limits = limits_;
  limits.hierarchy = !hierarchy_written_;
  limits.gray_contents = true;
  TRY(const state::FeedBatch batch, feed_.read(position.at, limits, {}));
  newest_ = batch.newest.release;
  TRYV(check_history(position, batch));
  if (!batch.releases.empty() || !batch.audits.empty() || batch.hierarchy) {
    const Limit limit{.until = clock_.now() + kBatchTimeout, .cancelled = stop};
    const auto written = pool_.with(server, limit, [&](Connection& connection) -> Result<std::optional<Position>> {
      return writer_.write(connection, position, batch);
    });
    if (!written) {
      limits_.releases = std::max<std::size_t>(limits_.releases / 2, 1);
      limits_.audits = std::max<std::size_t>(limits_.audits / 2, 1);
      limits_.bytes = std::max<std::uint64_t>(limits_.bytes / 2, 64 << 10);
      return fail(written.error());
    }
    const state::FeedLimits max;
    limits_.releases = std::min(2 * limits_.releases, max.releases);
    limits_.audits = std::min(2 * limits_.audits, max.audits);
    limits_.bytes = std::min(2 * limits_.bytes, max.bytes);
    if (!*written) return Step::position_changed;
    position = **written;
    hierarchy_written_ = true;
    note_batch();
  }
  note(position);
  return batch.all() ? Step::all : Step::more;
}

Result<> Projection::check_history(const Position& position, const state::FeedBatch& batch) const {
  if (!precedes(batch.newest, position.at)) return {};
  return fail(errors::ArchiveAhead{.release = position.at.release,
                                   .audit = position.at.audit,
                                   .own_release = batch.newest.release,
                                   .own_audit = batch.newest.audit});
}

// Called while there is nothing to write. Returns whether the archive is unchanged: a rebuild may have been
// requested.
Result<bool> Projection::check_server(std::size_t server, const Position& position, const std::stop_token& stop) {
  const ServerState seen = servers_.look(server, stop);
  if (!seen.answers) return fail(Code::unavailable, seen.error);
  if (!seen.primary) return fail(errors::DatabaseNoLongerPrimary{.server = pool_.servers()[server].to_string()});
  return seen.position && seen.position->at == position.at;
}

void Projection::note(const Position& position) {
  highest_ = newest(highest_, position.at);
  servers_.note(position);
  const std::lock_guard lock(mutex_);
  status_.position = position;
  status_.error.clear();
}

void Projection::note_batch() {
  const std::lock_guard lock(mutex_);
  ++status_.batches;
}

}  // namespace cc::archive
