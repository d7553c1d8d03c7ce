#include "server/node/leader/history_retention.h"

#include <algorithm>
#include <optional>

#include "base/async/interruptible_sleep.h"
#include "server/node/logger.h"
#include "server/node/raft_future.h"
#include "store/proto/command.pb.h"

namespace cc::node {
namespace {

using std::chrono::milliseconds;

constexpr std::size_t kPurgeBatchSize = 1000;  // limited, since applying the command blocks the log thread
constexpr std::chrono::seconds kRetentionTimeout{10};
constexpr milliseconds kPurgeInterval{2'000}, kClusterClockInterval = std::chrono::minutes(10);

// The cluster clock: the last value in the state plus the time that this leader has measured since.
class ElapsedTimeTracker {
 public:
  ElapsedTimeTracker(const Clock& clock, milliseconds interval)
      : clock_(clock), interval_(interval), since_(clock.now()) {}

  // The current value; nothing if the difference is too small for a command.
  std::optional<milliseconds> pending_update(milliseconds stored) {
    if (!stored_) stored_ = stored;
    const auto passed = std::chrono::duration_cast<milliseconds>(clock_.now() - since_);
    return passed < interval_ ? std::nullopt : std::optional(*stored_ + passed);
  }
  void mark_stored(milliseconds elapsed) {
    since_ += elapsed - *stored_;
    stored_ = elapsed;
  }

 private:
  const Clock& clock_;
  const milliseconds interval_;
  SteadyTime since_;  // time at which it had the value `stored_`
  std::optional<milliseconds> stored_;
};

// Returns whether there is more to delete. `cursor`: the key at which it continues with the configs.
Result<bool> purge_batch(const LeaderJobContext& context, const state::Queries::RetentionPolicy& policy,
                         ElapsedTimeTracker& elapsed, std::string& cursor, const std::stop_token& stop) {
  const Timestamp now = context.clock.wall_time();
  TRY(auto expired, context.queries.find_purge_candidates(policy, now, kPurgeBatchSize, cursor));
  cursor = expired.next_start_address;
  state::ArchiveProgress archived{.enabled = context.archive != nullptr};
  if (archived.enabled) {
    const auto position = context.archive->position();
    archived.last_release_id = position ? position->release_id : expired.archive_progress.last_release_id;
    archived.last_audit_id = position ? position->audit_id : expired.archive_progress.last_audit_id;
    // The database may have been lost after everything was archived. Then the node writes the archive again.
    const state::FeedPosition archive_position = position.value_or(state::FeedPosition{});
    for (auto* const ids : {&expired.release_ids, &expired.tombstone_ids})
      std::erase_if(*ids, [&](std::uint64_t id) { return id > archive_position.release_id; });
    expired.max_audit_id = std::min(expired.max_audit_id, archive_position.audit_id);
  }
  const bool is_empty = expired.release_ids.empty() && expired.tombstone_ids.empty() &&
                        expired.change_numbers.empty() && expired.max_audit_id == 0 &&
                        expired.revoked_token_ids.empty() && expired.access_key_ids.empty();
  const auto clock_update = elapsed.pending_update(expired.cluster_uptime);
  if (is_empty && archived == expired.archive_progress && !clock_update) return false;

  log::Command command = make_purge_command(expired, archived, now);
  command.mutable_purge_history()->set_outcome_ttl_ms(static_cast<std::uint64_t>(context.settings.history.age.count()));
  if (clock_update) command.mutable_purge_history()->set_elapsed_ms(static_cast<std::uint64_t>(clock_update->count()));
  RaftFuture<std::string> future;
  context.log.propose(command.SerializeAsString(), kRetentionTimeout, future.make_completion_callback());
  TRYV(future.get(stop));
  if (clock_update) elapsed.mark_stored(*clock_update);
  return !is_empty;
}

}  // namespace

log::Command make_purge_command(const state::Queries::PurgeCandidates& expired, const state::ArchiveProgress& archived,
                                Timestamp now) {
  log::Command command;
  command.set_time_ms(now.time_since_epoch().count());
  command.set_actor("system");
  log::PurgeHistory& operation = *command.mutable_purge_history();
  operation.set_archive_enabled(archived.enabled);
  operation.set_archived_release(archived.last_release_id);
  operation.set_archived_audit(archived.last_audit_id);
  operation.mutable_releases()->Add(expired.release_ids.begin(), expired.release_ids.end());
  operation.mutable_tombstones()->Add(expired.tombstone_ids.begin(), expired.tombstone_ids.end());
  operation.mutable_changes()->Add(expired.change_numbers.begin(), expired.change_numbers.end());
  operation.set_max_audit_id(expired.max_audit_id);
  operation.mutable_tokens()->Add(expired.revoked_token_ids.begin(), expired.revoked_token_ids.end());
  operation.mutable_access_keys()->Add(expired.access_key_ids.begin(), expired.access_key_ids.end());
  return command;
}

state::Queries::RetentionPolicy make_history_retention_policy(const Settings& settings) {
  // These are the largest values of the settings. Greater ones could overflow in the queries.
  constexpr std::uint64_t kAllReleases = 1'000'000'000;
  constexpr milliseconds kForever = std::chrono::days(36500);
  const auto applies = [&](const char* setting) {
    return !settings.database.host.empty() || settings.origin_by_setting.at(setting) != "default";
  };
  return {.max_releases_per_config = applies("history.releases") ? settings.history.releases : kAllReleases,
          .audit_ttl = applies("history.audit") ? settings.history.audit : kForever,
          .history_ttl = applies("history.age") ? settings.history.age : kForever,
          .revoked_token_ttl = std::max<milliseconds>(settings.security.jwt_expiration, std::chrono::hours(24))};
}

void run_history_retention(const LeaderJobContext& context, const std::stop_token& stop) {
  const state::Queries::RetentionPolicy policy = make_history_retention_policy(context.settings);
  const milliseconds min_age = std::min(policy.audit_ttl, policy.history_ttl);
  ElapsedTimeTracker elapsed(context.clock, std::clamp(min_age / 50, kPurgeInterval, kClusterClockInterval));
  std::string cursor;
  while (!stop.stop_requested()) {
    const auto more = purge_batch(context, policy, elapsed, cursor, stop);
    if (!more && !stop.stop_requested()) kLog.warn("cannot delete old history; retrying", {{"reason", more.error()}});
    interruptible_sleep(more && *more ? milliseconds(100) : kPurgeInterval, stop);
  }
}

}  // namespace cc::node
