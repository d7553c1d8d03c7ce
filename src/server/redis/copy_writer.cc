#include "server/redis/copy_writer.h"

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
constexpr milliseconds kLook = 1s;
constexpr milliseconds kFromBatchToBatch = 200ms;
constexpr milliseconds kReading = 10s;
// Limited, so that Redis does not block other clients for long.
constexpr state::FeedLimits kBatch{.releases = 3000, .audits = 1, .bytes = 2 << 20};

}  // namespace

CopyWriter::CopyWriter(Servers servers, Keys keys, Source source, Status& status, const Clock& clock)
    : servers_(std::move(servers)),
      keys_(std::move(keys)),
      source_(std::move(source)),
      status_(status),
      clock_(clock),
      feed_(source_.state_file) {}

void CopyWriter::run(const std::stop_token& stop, std::uint64_t term) {
  status_.change([](ProjectionStatus& status) { status.writing = true; });
  Backoff backoff;
  while (!stop.stop_requested()) {
    const std::uint64_t writes = status_.writes();
    const auto ended = follow(stop, term);
    if (stop.stop_requested()) break;
    if (status_.writes() != writes) backoff.reset();
    const Error why = ended ? Error(errors::EdgeCopyWriterStopped{}) : ended.error();
    status_.change([](ProjectionStatus& status) { ++status.errors; });
    if (status_.set_write_error(why.message)) {
      if (why.code == Code::permission_denied) {
        kLog.error("cannot write the edge copy", {{"reason", why}});
      } else {
        kLog.warn("cannot write the edge copy; retrying", {{"reason", why}});
      }
    }
    backoff.wait(stop);
  }
  status_.set_write_error("");
  status_.change([](ProjectionStatus& status) { status.writing = false; });
}

// At the first start there is no cluster yet.
Result<> CopyWriter::wait_for_cluster(const std::stop_token& stop) {
  while (!stop.stop_requested()) {
    const std::uint64_t heard = source_.committed.count();
    TRY(const Position state, position_of_state(feed_, {clock_, clock_.now() + kReading, stop}));
    if (!state.cluster_id.empty()) return {};
    source_.committed.wait(heard, kLook, stop);
  }
  return {};
}

Result<> CopyWriter::follow(const std::stop_token& stop, std::uint64_t term) {
  TRYV(wait_for_cluster(stop));
  TRY(PrimaryConnection primary, find_primary(servers_, {.clock = clock_, .stop = stop}));
  status_.change([](ProjectionStatus& status) { ++status.connects; });
  TRYV(look(primary.redis, stop, term));
  if (status_.set_write_error(""))
    kLog.info("continuing the edge copy", {{"redis", to_string(primary.redis.address())}, {"release", at_.release}});
  state::ProjectionThrottle throttle(kFromBatchToBatch);
  Mono looked = clock_.now();
  while (!stop.stop_requested()) {
    // Reads the counter before the state, so that a commit during the read is not missed.
    const std::uint64_t heard = source_.committed.count();
    const Mono began = clock_.now();
    if (clock_.now() - looked >= kLook) {
      TRYV(still_primary(primary.redis, servers_, {.clock = clock_, .stop = stop}));
      TRYV(look(primary.redis, stop, term));
      looked = clock_.now();
    }
    TRY(const bool wrote, write_next(primary.redis, stop, term));
    const Mono next = throttle.next_batch(began, newest_);
    if (!wrote) source_.committed.wait(heard, kLook, stop);
    if (wrote) interruptible_sleep(std::chrono::ceil<milliseconds>(next - clock_.now()), stop);
  }
  return {};
}

Result<> CopyWriter::look(Redis& redis, const std::stop_token& stop, std::uint64_t term) {
  TRY(const MaybePosition found, read_position(redis, keys_));
  return accept(redis, found, stop, term);
}

// Sets at_ to the position from which writing continues.
Result<> CopyWriter::accept(Redis& redis, const MaybePosition& found, const std::stop_token& stop, std::uint64_t term) {
  if (found && found == at_) return {};
  const Deadline until(clock_, clock_.now() + kReading, stop);
  TRY(const Position state, position_of_state(feed_, until));
  if (found) TRYV(belongs_to(*found, state.cluster_id, keys_));
  bool usable = found.has_value();
  if (usable) {
    TRY(usable, is_of_this_history(*found, until));
    if (!usable) {
      kLog.error("the edge copy does not match the history of this cluster; filling it again",
                 {{"copy_release", found->release},
                  {"state_release", state.release},
                  {"copy_revision", found->revision},
                  {"state_revision", state.revision}});
    }
  } else if (reached_) {
    kLog.warn("the edge copy is missing; filling it again", {{"prefix", keys_.prefix}});
  }
  if (!usable) {
    TRY(at_, full_sync(redis, keys_, feed_, found, term, clock_, stop));
    reached_ = at_;
    return {};
  }
  if (reached_ && found->release < reached_->release) {
    kLog.warn("the edge copy is older than before; writing the missing changes again",
              {{"release", found->release}, {"was", reached_->release}});
    status_.change([](ProjectionStatus& status) { ++status.went_back; });
  }
  at_ = *found;
  reached_ = at_;
  return {};
}

Result<bool> CopyWriter::is_of_this_history(const Position& found, const Deadline& until) {
  TRY(Position state, position_of_state(feed_, until));
  if (found.release > state.release || found.revision > state.revision) {
    // A former leader may have written changes that this node's state does not have yet.
    if (!source_.catch_up()) return fail(errors::EdgeCopyNodeBehind{});
    TRY(state, position_of_state(feed_, until));
    if (found.release > state.release || found.revision > state.revision) return false;
  }
  TRY(const Position same, position_at(feed_, found.release, until));
  return same.release_revision == 0 || same.release_revision == found.release_revision;
}

Result<bool> CopyWriter::write_next(Redis& redis, const std::stop_token& stop, std::uint64_t term) {
  TRY(const auto batch, feed_.read(after(at_), kBatch, {clock_, clock_.now() + kReading, stop}));
  newest_ = batch.newest.release;
  if (at_.release < batch.forgotten) {
    kLog.warn("the edge copy lacks deletions that are no longer kept; filling it again", {{"release", at_.release}});
    TRY(at_, full_sync(redis, keys_, feed_, at_, term, clock_, stop));
    reached_ = at_;
    return true;
  }
  if (batch.releases.empty() && batch.revision <= at_.revision) {
    if (batch.revision == at_.revision) report_written(batch);
    return false;
  }
  Position to = at_;
  to.release = batch.until.release;
  to.revision = std::max(to.revision, batch.revision);
  if (!batch.releases.empty()) to.release_revision = batch.releases.back().release->revision;
  TRY(const bool written, write(redis, batch, to));
  if (!written) {
    TRYV(look(redis, stop, term));
    return true;
  }
  at_ = to;
  reached_ = to;
  status_.change([](ProjectionStatus& status) { ++status.batches; });
  report_written(batch);
  return true;
}

// Returns false if the position in Redis is not at_.
Result<bool> CopyWriter::write(Redis& redis, const state::FeedBatch& batch, const Position& to) {
  redis.add({"WATCH", keys_.position()});
  TRY(const MaybePosition found, read_position(redis, keys_));
  if (found != at_) return false;
  redis.begin();
  std::unordered_map<std::string_view, const Release*> newest;
  for (const state::FeedRelease& each : batch.releases) {
    if (!each.is_only_history) newest[each.release->key_text] = each.release.get();
  }
  for (const auto& [key, release] : newest)
    add_release(redis, keys_, *release);
  for (const state::FeedRelease& each : batch.releases) {
    if (!each.is_only_history) add_message(redis, keys_, *each.release);
  }
  add_write_position(redis, keys_, to);
  return redis.commit();
}

void CopyWriter::report_written(const state::FeedBatch& batch) {
  if (batch.all()) return status_.wrote(at_.revision, 0, 0ms);
  const auto lag = clock_.wall() - batch.releases.back().committed;
  status_.wrote(at_.revision, batch.newest.release - at_.release, std::max(lag, 0ms));
}

}  // namespace cc::redis
