#include "store/consensus/latency_monitor.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace cc::consensus {
namespace {

// A busy machine delays any work by tens of milliseconds, so a shorter election timeout does not lower the limits.
constexpr std::chrono::milliseconds kMinTimeout{1000};
constexpr int kSlowThresholdDivisor = 10;  // work that takes less is never slow
constexpr int kSlownessFactor = 4;
constexpr int kTimeoutsUntilStalled = 2;
// Applying cannot be probed, so an idle node gets another chance.
constexpr int kApplySampleTtlTimeouts = 10;

std::int64_t work_units(std::size_t bytes, std::size_t commands) {
  constexpr std::size_t kBytesPerUnit = 1u << 20, kCommandsPerUnit = 32;
  return static_cast<std::int64_t>(1 + bytes / kBytesPerUnit + commands / kCommandsPerUnit);
}

}  // namespace

void LatencyMonitor::RecentSamples::add(SteadyTime::duration time) {
  samples = {std::max(time, SteadyTime::duration(1)), samples[0], samples[1]};
}

SteadyTime::duration LatencyMonitor::RecentSamples::min() const {
  return std::ranges::min(samples);
}

SteadyTime::duration LatencyMonitor::RecentSamples::max() const {
  return std::ranges::max(samples);
}

LatencyMonitor::LatencyMonitor(const Clock& clock, const Options& options)
    : clock_(clock), timeout_(std::max(options.election_timeout, kMinTimeout)), last_active_at_(clock.now()) {}

// --- measurement ---

void LatencyMonitor::on_write_started(WriteKind kind, std::size_t bytes, Index last_index) {
  if (kind == WriteKind::append) appending_index_ = last_index;
  PendingWrite& write = pending_writes_[std::to_underlying(kind)];
  CHECK(write.started_at.load() == SteadyTime::max(), std::to_underlying(kind));
  write.size_units = work_units(bytes, 0);
  write.apply_time_at_start = total_apply_time_;
  write.started_at = clock_.now();
}

void LatencyMonitor::on_write_finished(WriteKind kind) {
  PendingWrite& write = pending_writes_[std::to_underlying(kind)];
  CHECK(write.started_at.load() != SteadyTime::max(), std::to_underlying(kind));
  last_write_at_ = clock_.now();
  write_latencies_.add(write_latency(write, last_write_at_));
  write.started_at = SteadyTime::max();
}

void LatencyMonitor::clear_pending_writes() {
  for (PendingWrite& write : pending_writes_)
    write.started_at = SteadyTime::max();
  uncommitted_since_ = SteadyTime::max();
  uncommitted_index_ = 0;
}

// Excludes apply time, during which this thread cannot notice that the write has finished.
SteadyTime::duration LatencyMonitor::write_latency(const PendingWrite& write, SteadyTime now) const {
  const SteadyTime started_at = write.started_at;
  if (started_at == SteadyTime::max()) return {};
  return (now - started_at - (total_apply_time_ - write.apply_time_at_start)) / write.size_units;
}

SteadyTime::duration LatencyMonitor::pending_write_latency() const {
  const SteadyTime now = clock_.now();
  return std::max(write_latency(pending_writes_[0], now), write_latency(pending_writes_[1], now));
}

// A large write gets more time, unless a majority has written the same entries already.
bool LatencyMonitor::is_write_hung() const {
  const PendingWrite& append = pending_writes_[std::to_underlying(WriteKind::append)];
  const bool is_committed = appending_index_ != 0 && appending_index_ <= commit_index_;
  return pending_write_latency() >= timeout_ ||
         (is_committed && write_latency(append, clock_.now()) * append.size_units >= timeout_);
}

LatencyMonitor::ScopedApplyTimer::ScopedApplyTimer(LatencyMonitor& monitor)
    : monitor_(monitor), started_at_(monitor.clock_.now()) {
  monitor_.last_active_at_ = started_at_;
  CHECK(!monitor_.applying_.exchange(true));
}

LatencyMonitor::ScopedApplyTimer::~ScopedApplyTimer() {
  const SteadyTime now = monitor_.clock_.now();
  monitor_.total_apply_time_ += now - started_at_;
  monitor_.last_active_at_ = now;
  monitor_.applying_ = false;
}

void LatencyMonitor::on_transaction_committed(Index last_index, std::size_t command_count, std::size_t bytes) {
  const SteadyTime::duration elapsed = total_apply_time_ - std::exchange(apply_time_at_last_commit_, total_apply_time_);
  transaction_latencies_.add(elapsed / work_units(bytes, command_count));
  last_transaction_at_ = clock_.now();
  last_transaction_index_ = last_index;
}

void LatencyMonitor::on_log_advanced(Index last_index, Index commit_index) {
  commit_index_ = commit_index;
  if (commit_index < uncommitted_index_ && uncommitted_index_ <= last_index) return;
  uncommitted_index_ = last_index > commit_index ? last_index : 0;
  uncommitted_since_ = last_index > commit_index ? clock_.now() : SteadyTime::max();
}

// --- the comparison ---

Latencies LatencyMonitor::max_latencies() const {
  return {.write = std::max(write_latencies_.max(), pending_write_latency()), .apply = transaction_latencies_.max()};
}

// The best times of this node are compared with the worst of the others. So when all disks become slow together, the
// node that notices it first does not take the others for fast.
void LatencyMonitor::update_slow_status(const std::vector<VoterStats>& peers, std::size_t quorum_size) {
  Latencies local{.write = write_latencies_.min(), .apply = transaction_latencies_.min()};
  if (slow_)
    local = {.write = write_latencies_.samples[0],
             .apply = transaction_latencies_.samples[0]};  // until it has been quick once
  if (slow_ || is_write_hung()) local.write = std::max(local.write, pending_write_latency());
  if (clock_.now() - last_transaction_at_ >= kApplySampleTtlTimeouts * timeout_) local.apply = {};

  const auto is_much_longer = [this](SteadyTime::duration time, SteadyTime::duration baseline) {
    return time > timeout_ / kSlowThresholdDivisor && baseline > SteadyTime::duration{} &&
           time / kSlownessFactor > baseline;
  };
  const auto faster = std::ranges::count_if(peers, [&](const VoterStats& peer) {
    // Some commands take long on every node. The times of a node that has not applied them yet do not show that.
    const bool is_caught_up = peer.delivered_index >= last_transaction_index_;
    return is_much_longer(local.write, peer.max_latencies.write) ||
           (is_caught_up && is_much_longer(local.apply, peer.max_latencies.apply));
  });
  // A node becomes slow only if the faster voters form a quorum without it. It stays slow if one of them fails;
  // otherwise it could be elected.
  slow_ = std::cmp_greater_equal(faster, slow_ ? 1 : quorum_size);
}

bool LatencyMonitor::should_probe_disk() const {
  const bool writes = std::ranges::any_of(
      pending_writes_, [](const PendingWrite& write) { return write.started_at.load() != SteadyTime::max(); });
  const bool is_in_doubt =
      write_latencies_.min() == SteadyTime::duration{} || write_latencies_.max() > timeout_ / kSlowThresholdDivisor;
  return !writes && is_in_doubt && clock_.now() - last_write_at_ >= timeout_;
}

// --- any thread ---

std::optional<PendingWork> LatencyMonitor::oldest_pending_work(SteadyTime now) const {
  using Kind = PendingWork::Kind;
  SteadyTime oldest = SteadyTime::max();
  Kind kind = Kind::write;
  const auto consider = [&](Kind candidate, SteadyTime since) {
    if (since >= oldest) return;
    oldest = since;
    kind = candidate;
  };
  for (const PendingWrite& write : pending_writes_)
    consider(Kind::write, write.started_at);
  // Apart from applying, only the disk can block the log thread: when it syncs a vote or reads the directory.
  const SteadyTime last_active_at = last_active_at_;
  const bool applying = applying_;
  if (applying || now - last_active_at >= timeout_) consider(applying ? Kind::apply : Kind::write, last_active_at);
  // Overdue local work takes precedence, because it is the cause of an overdue commit.
  if (oldest == SteadyTime::max() || now - oldest < timeout_) consider(Kind::commit, uncommitted_since_);
  if (oldest == SteadyTime::max()) return std::nullopt;
  return PendingWork{.kind = kind,
                     .age = std::chrono::floor<std::chrono::milliseconds>(std::max(now, oldest) - oldest)};
}

bool LatencyMonitor::is_stalled(const std::optional<PendingWork>& oldest_work) const {
  return oldest_work && oldest_work->age > kTimeoutsUntilStalled * timeout_;
}

bool LatencyMonitor::is_disk_hung(SteadyTime now) const {
  const auto is_overdue = [&](const PendingWrite& write) {
    const SteadyTime started_at = write.started_at;
    return started_at < now && now - started_at >= timeout_;
  };
  return (slow_ && std::ranges::any_of(pending_writes_, is_overdue)) ||
         (!applying_ && now - last_active_at_.load() >= timeout_);
}

}  // namespace cc::consensus
