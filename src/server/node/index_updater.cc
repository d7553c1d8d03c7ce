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

// A batch for many commits costs little more than one for a single commit, and skips the releases that are already
// replaced. So the longer a batch has taken, the longer the next one waits. Queries scan what the index does not have
// yet.
constexpr std::chrono::milliseconds kMinIndexBatchDelay{500}, kMaxIndexBatchDelay{3000};
constexpr int kIndexBatchDelayFactor = 20;
constexpr std::chrono::seconds kIndexRetryDelay{5};

}  // namespace

void run_search_index_updater(const Settings& settings, EventNotifier& commit_notifier,
                              std::atomic<std::uint64_t>& search_index_lag, const std::stop_token& stop) {
  using std::chrono::steady_clock;
  state::SearchIndexWriter writer(settings.state_file());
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
    if (progress->pending_entry_count != 0) continue;
    const auto elapsed = std::chrono::ceil<std::chrono::milliseconds>(steady_clock::now() - started_at);
    if (progress->is_rebuilding) {
      // Nobody waits for the new index, and any publisher can cause one to be built. So it gets half of the time.
      interruptible_sleep(elapsed, stop);
      continue;
    }
    commit_notifier.wait_for_notification(seen_count, std::chrono::minutes(1), stop);
    search_index_lag = writer.count_pending_entries().value_or(1);
    interruptible_sleep(std::clamp(elapsed * kIndexBatchDelayFactor, kMinIndexBatchDelay, kMaxIndexBatchDelay), stop);
  }
}

}  // namespace cc::node
