#include "server/redis/edge_copy_writer.h"

#include <algorithm>
#include <unordered_map>
#include <utility>

#include "base/async/backoff.h"
#include "base/async/interruptible_sleep.h"
#include "base/text/text.h"
#include "server/redis/errors.h"
#include "server/redis/full_sync.h"
#include "server/redis/logger.h"
#include "server/redis/release_commands.h"
#include "store/state/feed/projection_throttle.h"

namespace cc::redis {
namespace {

using namespace std::chrono_literals;
using std::chrono::milliseconds;

// How often the position in Redis, and the role of the server, are checked.
constexpr milliseconds kPollInterval = 1s;
constexpr milliseconds kMinBatchInterval = 200ms;
constexpr milliseconds kFeedReadTimeout = 10s;
// Limited, so that Redis does not block other clients for long.
constexpr state::FeedReadOptions kBatchLimits{.max_releases = 3000, .max_audit_records = 1, .max_bytes = 2 << 20};

}  // namespace

EdgeCopyWriter::EdgeCopyWriter(ConnectOptions options, KeyBuilder key_builder, Dependencies dependencies,
                               StatusTracker& status_tracker, const Clock& clock)
    : options_(std::move(options)),
      key_builder_(std::move(key_builder)),
      dependencies_(std::move(dependencies)),
      status_tracker_(status_tracker),
      clock_(clock),
      feed_(dependencies_.state_file) {}

void EdgeCopyWriter::run(const std::stop_token& stop, std::uint64_t raft_term) {
  status_tracker_.update([](ProjectionStatus& status) { status.is_writer = true; });
  Backoff backoff;
  while (!stop.stop_requested()) {
    const std::uint64_t writes = status_tracker_.write_count();
    const auto result = write_loop(stop, raft_term);
    if (stop.stop_requested()) break;
    if (status_tracker_.write_count() != writes) backoff.reset();
    const Error& error = result.error();
    status_tracker_.update([](ProjectionStatus& status) { ++status.error_count; });
    if (status_tracker_.update_write_error(error.message)) {
      if (error.code == Code::permission_denied) {
        kLog.error("cannot write the edge copy", {{"reason", error}});
      } else {
        kLog.warn("cannot write the edge copy; retrying", {{"reason", error}});
      }
    }
    backoff.sleep(stop);
  }
  status_tracker_.update_write_error("");
  status_tracker_.update([](ProjectionStatus& status) { status.is_writer = false; });
}

// At the first start there is no cluster yet.
Result<> EdgeCopyWriter::wait_for_cluster_init(const std::stop_token& stop) {
  while (!stop.stop_requested()) {
    const std::uint64_t seen_commits = dependencies_.commit_notifier.notification_count();
    TRY(const EdgeCopyPosition state, read_local_position(feed_, {clock_, clock_.now() + kFeedReadTimeout, stop}));
    if (!state.cluster_id.empty()) return {};
    dependencies_.commit_notifier.wait_for_notification(seen_commits, kPollInterval, stop);
  }
  return {};
}

Result<> EdgeCopyWriter::write_loop(const std::stop_token& stop, std::uint64_t raft_term) {
  TRYV(wait_for_cluster_init(stop));
  TRY(PrimaryConnection primary, connect_to_primary(options_, {.clock = clock_, .stop = stop}));
  status_tracker_.update([](ProjectionStatus& status) { ++status.connect_count; });
  TRYV(refresh_position(primary.connection, stop, raft_term));
  if (status_tracker_.update_write_error(""))
    kLog.info("continuing the edge copy",
              {{"redis", to_string(primary.connection.address())}, {"release", position_.release_id}});
  state::ProjectionThrottle throttle(kMinBatchInterval);
  SteadyTime polled_at = clock_.now();
  while (!stop.stop_requested()) {
    // Reads the counter before the state, so that a commit during the read is not missed.
    const std::uint64_t seen_commits = dependencies_.commit_notifier.notification_count();
    const SteadyTime started_at = clock_.now();
    if (clock_.now() - polled_at >= kPollInterval) {
      TRYV(verify_primary(primary.connection, options_, {.clock = clock_, .stop = stop}));
      TRYV(refresh_position(primary.connection, stop, raft_term));
      polled_at = clock_.now();
    }
    TRY(const bool wrote, write_next_batch(primary.connection, stop, raft_term));
    const SteadyTime next = throttle.schedule_next_batch(started_at, latest_release_id_);
    if (!wrote) dependencies_.commit_notifier.wait_for_notification(seen_commits, kPollInterval, stop);
    if (wrote) interruptible_sleep(std::chrono::ceil<milliseconds>(next - clock_.now()), stop);
  }
  return {};
}

// Sets position_ to the position from which writing continues.
Result<> EdgeCopyWriter::refresh_position(Connection& redis, const std::stop_token& stop, std::uint64_t raft_term) {
  TRY(const OptionalEdgeCopyPosition stored_position, read_position(redis, key_builder_));
  if (stored_position && stored_position == position_) return {};
  const Deadline deadline(clock_, clock_.now() + kFeedReadTimeout, stop);
  TRY(const EdgeCopyPosition state, read_local_position(feed_, deadline));
  if (stored_position) TRYV(check_cluster_id(*stored_position, state.cluster_id, key_builder_));
  bool usable = stored_position.has_value();
  if (usable) {
    TRY(usable, matches_local_history(*stored_position, deadline));
    if (!usable) {
      kLog.error("the edge copy does not match the history of this cluster; filling it again",
                 {{"copy_release", stored_position->release_id},
                  {"state_release", state.release_id},
                  {"copy_revision", stored_position->synced_revision},
                  {"state_revision", state.synced_revision}});
    }
  } else if (max_position_) {
    kLog.warn("the edge copy is missing; filling it again", {{"prefix", key_builder_.prefix}});
  }
  if (!usable) {
    TRY(position_, run_full_sync(redis, key_builder_, feed_, stored_position, raft_term, clock_, stop));
    max_position_ = position_;
    return {};
  }
  if (max_position_ && stored_position->release_id < max_position_->release_id) {
    kLog.warn("the edge copy is older than before; writing the missing changes again",
              {{"release", stored_position->release_id}, {"was", max_position_->release_id}});
    status_tracker_.update([](ProjectionStatus& status) { ++status.rewind_count; });
  }
  position_ = *stored_position;
  max_position_ = position_;
  return {};
}

Result<bool> EdgeCopyWriter::matches_local_history(const EdgeCopyPosition& stored_position, const Deadline& deadline) {
  TRY(EdgeCopyPosition state, read_local_position(feed_, deadline));
  if (stored_position.release_id > state.release_id || stored_position.synced_revision > state.synced_revision) {
    // A former leader may have written changes that this node's state does not have yet.
    if (!dependencies_.wait_until_caught_up()) return fail(errors::EdgeCopyNodeBehind{});
    TRY(state, read_local_position(feed_, deadline));
    if (stored_position.release_id > state.release_id || stored_position.synced_revision > state.synced_revision)
      return false;
  }
  TRY(const EdgeCopyPosition same, read_release_position(feed_, stored_position.release_id, deadline));
  return same.release_revision == 0 || same.release_revision == stored_position.release_revision;
}

Result<bool> EdgeCopyWriter::write_next_batch(Connection& redis, const std::stop_token& stop, std::uint64_t raft_term) {
  TRY(const auto batch,
      feed_.read_batch(to_feed_position(position_), kBatchLimits, {clock_, clock_.now() + kFeedReadTimeout, stop}));
  latest_release_id_ = batch.head_position.release_id;
  if (position_.release_id < batch.last_purged_release_id) {
    kLog.warn("the edge copy lacks deletions that are no longer kept; filling it again",
              {{"release", position_.release_id}});
    TRY(position_, run_full_sync(redis, key_builder_, feed_, position_, raft_term, clock_, stop));
    max_position_ = position_;
    return true;
  }
  if (batch.releases.empty() && batch.revision <= position_.synced_revision) {
    if (batch.revision == position_.synced_revision) record_batch(batch);
    return false;
  }
  EdgeCopyPosition position = position_;
  position.release_id = batch.end_position.release_id;
  position.synced_revision = std::max(position.synced_revision, batch.revision);
  if (!batch.releases.empty()) position.release_revision = batch.releases.back().release->revision;
  TRY(const bool written, write_batch(redis, batch, position));
  if (!written) {
    TRYV(refresh_position(redis, stop, raft_term));
    return true;
  }
  position_ = position;
  max_position_ = position;
  status_tracker_.update([](ProjectionStatus& status) { ++status.batch_count; });
  record_batch(batch);
  return true;
}

// Returns false if the position in Redis is not position_.
Result<bool> EdgeCopyWriter::write_batch(Connection& redis, const state::FeedBatch& batch,
                                         const EdgeCopyPosition& position) {
  redis.queue_command({"WATCH", key_builder_.position_key()});
  TRY(const OptionalEdgeCopyPosition stored_position, read_position(redis, key_builder_));
  if (stored_position != position_) return false;
  redis.begin_transaction();
  std::unordered_map<std::string_view, const Release*> latest;
  for (const state::FeedRelease& entry : batch.releases) {
    if (!entry.history_only) latest[entry.release->address_text] = entry.release.get();
  }
  for (const auto& [address, release] : latest)
    queue_release_write(redis, key_builder_, *release);
  for (const state::FeedRelease& entry : batch.releases) {
    if (!entry.history_only) queue_change_message(redis, key_builder_, *entry.release);
  }
  queue_write_position(redis, key_builder_, position);
  return redis.try_commit_transaction();
}

void EdgeCopyWriter::record_batch(const state::FeedBatch& batch) {
  if (batch.is_caught_up()) return status_tracker_.record_write(position_.synced_revision, 0, 0ms);
  const auto lag = clock_.wall_time() - batch.releases.back().committed_at;
  status_tracker_.record_write(position_.synced_revision, batch.head_position.release_id - position_.release_id,
                               std::max(lag, 0ms));
}

}  // namespace cc::redis
