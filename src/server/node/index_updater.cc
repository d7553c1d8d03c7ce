#include "server/node/index_updater.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/async/interruptible_sleep.h"
#include "base/system/file.h"
#include "server/node/logger.h"
#include "store/state/index/search_index_writer.h"

namespace cc::node {
namespace {

// A step for several commits costs little more than one for a single commit.
constexpr std::chrono::milliseconds kIndexBatchDelay{100};
constexpr std::chrono::seconds kIndexRetryDelay{5}, kMaxIndexPause{5};
// At this rate of commits in a second, the index gets half of a processor; at 20 times the rate, a twentieth.
constexpr double kHalfDutyCommitRate = 100;
// Without a lag, further steps only build a new index. Nobody waits for that, and any publisher can cause it.
constexpr double kRebuildPauseFactor = 1;

}  // namespace

void run_search_index_updater(const Settings& settings, EventNotifier& commit_notifier,
                              std::atomic<std::uint64_t>& search_index_lag, const std::stop_token& stop) {
  using std::chrono::steady_clock;
  using Seconds = std::chrono::duration<double>;
  state::SearchIndexWriter writer(settings.state_file());
  std::uint64_t revision = 0;
  steady_clock::time_point revision_at = steady_clock::now();
  bool has_failed = false;
  const auto back_off = [&] {
    search_index_lag = writer.count_pending_entries().value_or(std::max<std::uint64_t>(search_index_lag, 1));
    interruptible_sleep(kIndexRetryDelay, stop);
  };
  while (!stop.stop_requested()) {
    // The remaining disk space is reserved for deletions and revocations.
    if (free_disk_bytes(settings.data_dir).value_or(settings.server.min_free_disk) < settings.server.min_free_disk) {
      back_off();
      continue;
    }
    const std::uint64_t seen_count = commit_notifier.notification_count();
    const steady_clock::time_point started_at = steady_clock::now();
    const auto progress = writer.index_next_batch();
    if (!progress) {
      if (!std::exchange(has_failed, true))
        kLog.warn("cannot update the search index; searches may be slow; retrying", {{"reason", progress.error()}});
      back_off();
      continue;
    }
    has_failed = false;
    search_index_lag = progress->pending_entry_count;
    const steady_clock::time_point now = steady_clock::now();
    const std::uint64_t commits = revision == 0 ? 0 : progress->revision - std::min(progress->revision, revision);
    const double rate = static_cast<double>(commits) / Seconds(now - std::exchange(revision_at, now)).count();
    revision = progress->revision;
    const double pause_factor =
        rate / kHalfDutyCommitRate + (progress->pending_entry_count == 0 ? kRebuildPauseFactor : 0);
    const Seconds pause = std::min<Seconds>(Seconds(now - started_at) * pause_factor, kMaxIndexPause);
    interruptible_sleep(std::chrono::duration_cast<std::chrono::milliseconds>(pause), stop);
    if (progress->pending_entry_count != 0 || progress->is_rebuilding) continue;
    commit_notifier.wait_for_notification(seen_count, std::chrono::minutes(1), stop);
    interruptible_sleep(kIndexBatchDelay, stop);
  }
}

}  // namespace cc::node
