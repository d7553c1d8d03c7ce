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
constexpr state::FeedReadOptions kBatchLimits{.max_releases = 3000, .max_audits = 1, .max_bytes = 2 << 20};

}  // namespace

EdgeCopyWriter::EdgeCopyWriter(ConnectOptions options, KeyBuilder keys, Source source, StatusTracker& status, const Clock& clock)
    : options_(std::move(options)),
      keys_(std::move(keys)),
      source_(std::move(source)),
      status_(status),
      clock_(clock),
      feed_(source_.state_file) {}

void EdgeCopyWriter::run(const std::stop_token& stop, std::uint64_t term) {
  status_.update([](ProjectionStatus& status) { status.is_writer = true; });
  Backoff backoff;
  while (!stop.stop_requested()) {
    const std::uint64_t writes = status_.write_count();
    const auto result = write_loop(stop, term);
    if (stop.stop_requested()) break;
    if (status_.write_count() != writes) backoff.reset();
    const Error error = result ? Error(errors::EdgeCopyWriterStopped{}) : result.error();
    status_.update([](ProjectionStatus& status) { ++status.errors; });
    if (status_.set_write_error(error.message)) {
      if (error.code == Code::permission_denied) {
        kLog.error("cannot write the edge copy", {{"reason", error}});
      } else {
        kLog.warn("cannot write the edge copy; retrying", {{"reason", error}});
      }
    }
    backoff.wait(stop);
  }
  status_.set_write_error("");
  status_.update([](ProjectionStatus& status) { status.is_writer = false; });
}

// At the first start there is no cluster yet.
Result<> EdgeCopyWriter::wait_for_cluster(const std::stop_token& stop) {
  while (!stop.stop_requested()) {
    const std::uint64_t seen_commits = source_.commit_notifier.count();
    TRY(const EdgeCopyPosition state, read_state_position(feed_, {clock_, clock_.now() + kFeedReadTimeout, stop}));
    if (!state.cluster_id.empty()) return {};
    source_.commit_notifier.wait(seen_commits, kPollInterval, stop);
  }
  return {};
}

Result<> EdgeCopyWriter::write_loop(const std::stop_token& stop, std::uint64_t term) {
  TRYV(wait_for_cluster(stop));
  TRY(PrimaryConnection primary, connect_to_primary(options_, {.clock = clock_, .stop = stop}));
  status_.update([](ProjectionStatus& status) { ++status.connects; });
  TRYV(refresh_position(primary.redis, stop, term));
  if (status_.set_write_error(""))
    kLog.info("continuing the edge copy", {{"redis", to_string(primary.redis.address())}, {"release", position_.release_id}});
  state::ProjectionThrottle throttle(kMinBatchInterval);
  SteadyTime polled_at = clock_.now();
  while (!stop.stop_requested()) {
    // Reads the counter before the state, so that a commit during the read is not missed.
    const std::uint64_t seen_commits = source_.commit_notifier.count();
    const SteadyTime started_at = clock_.now();
    if (clock_.now() - polled_at >= kPollInterval) {
      TRYV(verify_primary(primary.redis, options_, {.clock = clock_, .stop = stop}));
      TRYV(refresh_position(primary.redis, stop, term));
      polled_at = clock_.now();
    }
    TRY(const bool wrote, write_next_batch(primary.redis, stop, term));
    const SteadyTime next = throttle.next_batch_time(started_at, latest_release_id_);
    if (!wrote) source_.commit_notifier.wait(seen_commits, kPollInterval, stop);
    if (wrote) interruptible_sleep(std::chrono::ceil<milliseconds>(next - clock_.now()), stop);
  }
  return {};
}

Result<> EdgeCopyWriter::refresh_position(Connection& redis, const std::stop_token& stop, std::uint64_t term) {
  TRY(const OptionalPosition stored, read_position(redis, keys_));
  return reconcile_position(redis, stored, stop, term);
}

// Sets position_ to the position from which writing continues.
Result<> EdgeCopyWriter::reconcile_position(Connection& redis, const OptionalPosition& stored, const std::stop_token& stop, std::uint64_t term) {
  if (stored && stored == position_) return {};
  const Deadline deadline(clock_, clock_.now() + kFeedReadTimeout, stop);
  TRY(const EdgeCopyPosition state, read_state_position(feed_, deadline));
  if (stored) TRYV(check_cluster_id(*stored, state.cluster_id, keys_));
  bool usable = stored.has_value();
  if (usable) {
    TRY(usable, matches_local_history(*stored, deadline));
    if (!usable) {
      kLog.error("the edge copy does not match the history of this cluster; filling it again",
                 {{"copy_release", stored->release_id},
                  {"state_release", state.release_id},
                  {"copy_revision", stored->revision},
                  {"state_revision", state.revision}});
    }
  } else if (max_position_) {
    kLog.warn("the edge copy is missing; filling it again", {{"prefix", keys_.prefix}});
  }
  if (!usable) {
    TRY(position_, full_sync(redis, keys_, feed_, stored, term, clock_, stop));
    max_position_ = position_;
    return {};
  }
  if (max_position_ && stored->release_id < max_position_->release_id) {
    kLog.warn("the edge copy is older than before; writing the missing changes again",
              {{"release", stored->release_id}, {"was", max_position_->release_id}});
    status_.update([](ProjectionStatus& status) { ++status.rewinds; });
  }
  position_ = *stored;
  max_position_ = position_;
  return {};
}

Result<bool> EdgeCopyWriter::matches_local_history(const EdgeCopyPosition& stored, const Deadline& deadline) {
  TRY(EdgeCopyPosition state, read_state_position(feed_, deadline));
  if (stored.release_id > state.release_id || stored.revision > state.revision) {
    // A former leader may have written changes that this node's state does not have yet.
    if (!source_.catch_up()) return fail(errors::EdgeCopyNodeBehind{});
    TRY(state, read_state_position(feed_, deadline));
    if (stored.release_id > state.release_id || stored.revision > state.revision) return false;
  }
  TRY(const EdgeCopyPosition same, read_release_position(feed_, stored.release_id, deadline));
  return same.release_revision == 0 || same.release_revision == stored.release_revision;
}

Result<bool> EdgeCopyWriter::write_next_batch(Connection& redis, const std::stop_token& stop, std::uint64_t term) {
  TRY(const auto batch, feed_.read(to_feed_position(position_), kBatchLimits, {clock_, clock_.now() + kFeedReadTimeout, stop}));
  latest_release_id_ = batch.head.release_id;
  if (position_.release_id < batch.purged_release_id) {
    kLog.warn("the edge copy lacks deletions that are no longer kept; filling it again", {{"release", position_.release_id}});
    TRY(position_, full_sync(redis, keys_, feed_, position_, term, clock_, stop));
    max_position_ = position_;
    return true;
  }
  if (batch.releases.empty() && batch.revision <= position_.revision) {
    if (batch.revision == position_.revision) report_written(batch);
    return false;
  }
  EdgeCopyPosition position = position_;
  position.release_id = batch.end_position.release_id;
  position.revision = std::max(position.revision, batch.revision);
  if (!batch.releases.empty()) position.release_revision = batch.releases.back().release->revision;
  TRY(const bool written, write_batch(redis, batch, position));
  if (!written) {
    TRYV(refresh_position(redis, stop, term));
    return true;
  }
  position_ = position;
  max_position_ = position;
  status_.update([](ProjectionStatus& status) { ++status.batches; });
  report_written(batch);
  return true;
}

// Returns false if the position in Redis is not position_.
Result<bool> EdgeCopyWriter::write_batch(Connection& redis, const state::FeedBatch& batch, const EdgeCopyPosition& position) {
  redis.queue({"WATCH", keys_.position_key()});
  TRY(const OptionalPosition stored, read_position(redis, keys_));
  if (stored != position_) return false;
  redis.begin_transaction();
  std::unordered_map<std::string_view, const Release*> latest;
  for (const state::FeedRelease& entry : batch.releases) {
    if (!entry.history_only) latest[entry.release->address_text] = entry.release.get();
  }
  for (const auto& [address, release] : latest)
    queue_release_write(redis, keys_, *release);
  for (const state::FeedRelease& entry : batch.releases) {
    if (!entry.history_only) queue_change_message(redis, keys_, *entry.release);
  }
  queue_write_position(redis, keys_, position);
  return redis.commit();
}

void EdgeCopyWriter::report_written(const state::FeedBatch& batch) {
  if (batch.is_caught_up()) return status_.record_write(position_.revision, 0, 0ms);
  const auto lag = clock_.wall_time() - batch.releases.back().committed_at;
  status_.record_write(position_.revision, batch.head.release_id - position_.release_id, std::max(lag, 0ms));
}

}  // namespace cc::redis
