#include "store/consensus/pace.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace cc::consensus {
namespace {

// A busy machine delays any work by tens of milliseconds, so a shorter election timeout does not lower the limits.
constexpr std::chrono::milliseconds kShortestTimeout{1000};
constexpr int kQuickWorkInATimeout = 10;  // work that takes less is never slow
constexpr int kMuchSlower = 4;
constexpr int kTimeoutsUntilStalled = 2;
// Applying cannot be probed, so an idle node gets another chance.
constexpr int kTimeoutsUntilApplyIsForgotten = 10;

std::int64_t units_of_work(std::size_t bytes, std::size_t commands) {
  constexpr std::size_t kBytesOfAUnit = 1u << 20, kCommandsOfAUnit = 32;
  return static_cast<std::int64_t>(1 + bytes / kBytesOfAUnit + commands / kCommandsOfAUnit);
}

}  // namespace

void Pace::Recent::add(Mono::duration time) {
  times = {std::max(time, Mono::duration(1)), times[0], times[1]};
}

Mono::duration Pace::Recent::shortest() const {
  return std::ranges::min(times);
}

Mono::duration Pace::Recent::longest() const {
  return std::ranges::max(times);
}

Pace::Pace(const Clock& clock, const Options& options)
    : clock_(clock), timeout_(std::max(options.election_timeout, kShortestTimeout)), running_at_(clock.now()) {}

// --- the work ---

void Pace::write_began(Write kind, std::size_t bytes, Index last) {
  if (kind == Write::append) written_up_to_ = last;
  Writing& write = writing_[std::to_underlying(kind)];
  CHECK(write.began.load() == Mono::max(), std::to_underlying(kind));
  write.units = units_of_work(bytes, 0);
  write.time_applying = time_applying_;
  write.began = clock_.now();
}

void Pace::write_ended(Write kind) {
  Writing& write = writing_[std::to_underlying(kind)];
  CHECK(write.began.load() != Mono::max(), std::to_underlying(kind));
  written_at_ = clock_.now();
  writes_.add(time_of(write, written_at_));
  write.began = Mono::max();
}

void Pace::forget_writes() {
  for (Writing& write : writing_)
    write.began = Mono::max();
  uncommitted_since_ = Mono::max();
  uncommitted_ = 0;
}

// While this thread applies, it does not see that a write has ended.
Mono::duration Pace::time_of(const Writing& write, Mono now) const {
  const Mono began = write.began;
  if (began == Mono::max()) return {};
  return (now - began - (time_applying_ - write.time_applying)) / write.units;
}

Mono::duration Pace::time_of_unfinished_write() const {
  const Mono now = clock_.now();
  return std::max(time_of(writing_[0], now), time_of(writing_[1], now));
}

// A large write gets more time, unless a majority has written the same entries already.
bool Pace::write_hangs() const {
  const Writing& append = writing_[std::to_underlying(Write::append)];
  const bool others_have_it = written_up_to_ != 0 && written_up_to_ <= commit_;
  return time_of_unfinished_write() >= timeout_ ||
         (others_have_it && time_of(append, clock_.now()) * append.units >= timeout_);
}

Pace::Applying::Applying(Pace& pace) : pace_(pace), began_(pace.clock_.now()) {
  pace_.running_at_ = began_;
  CHECK(!pace_.applying_.exchange(true));
}

Pace::Applying::~Applying() {
  const Mono now = pace_.clock_.now();
  pace_.time_applying_ += now - began_;
  pace_.running_at_ = now;
  pace_.applying_ = false;
}

void Pace::transaction_ended(Index last, std::size_t commands, std::size_t bytes) {
  const Mono::duration took = time_applying_ - std::exchange(applying_before_transaction_, time_applying_);
  transactions_.add(took / units_of_work(bytes, commands));
  transaction_ended_at_ = clock_.now();
  transaction_ended_with_ = last;
}

void Pace::log_reached(Index last, Index commit) {
  commit_ = commit;
  if (commit < uncommitted_ && uncommitted_ <= last) return;
  uncommitted_ = last > commit ? last : 0;
  uncommitted_since_ = last > commit ? clock_.now() : Mono::max();
}

// --- the comparison ---

WorkTimes Pace::longest() const {
  return {.write = std::max(writes_.longest(), time_of_unfinished_write()), .apply = transactions_.longest()};
}

// The best times of this node are compared with the worst of the others. So when all disks become slow together, the
// node that notices it first does not take the others for fast.
void Pace::compare(const std::vector<Voter>& others, std::size_t majority) {
  WorkTimes own{.write = writes_.shortest(), .apply = transactions_.shortest()};
  if (slow_) own = {.write = writes_.times[0], .apply = transactions_.times[0]};  // until it has been quick once
  if (slow_ || write_hangs()) own.write = std::max(own.write, time_of_unfinished_write());
  if (clock_.now() - transaction_ended_at_ >= kTimeoutsUntilApplyIsForgotten * timeout_) own.apply = {};

  const auto is_much_longer = [this](Mono::duration time, Mono::duration than) {
    return time > timeout_ / kQuickWorkInATimeout && than > Mono::duration{} && time / kMuchSlower > than;
  };
  const auto faster = std::ranges::count_if(others, [&](const Voter& other) {
    // Some commands take long on every node. The times of a node that has not applied them yet do not show that.
    const bool applied_the_same = other.delivered >= transaction_ended_with_;
    return is_much_longer(own.write, other.longest.write) ||
           (applied_the_same && is_much_longer(own.apply, other.longest.apply));
  });
  // Only a node that the group can do without becomes slow. It stays so if another one fails, or it would be elected.
  slow_ = std::cmp_greater_equal(faster, slow_ ? 1 : majority);
}

bool Pace::wants_probe() const {
  const bool writes =
      std::ranges::any_of(writing_, [](const Writing& each) { return each.began.load() != Mono::max(); });
  const bool is_in_doubt =
      writes_.shortest() == Mono::duration{} || writes_.longest() > timeout_ / kQuickWorkInATimeout;
  return !writes && is_in_doubt && clock_.now() - written_at_ >= timeout_;
}

// --- any thread ---

std::optional<UnfinishedWork> Pace::oldest_work(Mono now) const {
  using Kind = UnfinishedWork::Kind;
  Mono oldest = Mono::max();
  Kind kind = Kind::write;
  const auto consider = [&](Kind each, Mono since) {
    if (since >= oldest) return;
    oldest = since;
    kind = each;
  };
  for (const Writing& write : writing_)
    consider(Kind::write, write.began);
  // Beside applying, only the disk can hold the log thread: it syncs a vote, or looks at the folder.
  const Mono running_at = running_at_;
  const bool applying = applying_;
  if (applying || now - running_at >= timeout_) consider(applying ? Kind::apply : Kind::write, running_at);
  // What this node is doing itself is the cause, and comes first.
  if (oldest == Mono::max() || now - oldest < timeout_) consider(Kind::commit, uncommitted_since_);
  if (oldest == Mono::max()) return std::nullopt;
  return UnfinishedWork{.kind = kind,
                        .age = std::chrono::floor<std::chrono::milliseconds>(std::max(now, oldest) - oldest)};
}

bool Pace::is_stalled(const std::optional<UnfinishedWork>& oldest) const {
  return oldest && oldest->age > kTimeoutsUntilStalled * timeout_;
}

bool Pace::disk_hangs(Mono now) const {
  const auto is_overdue = [&](const Writing& write) {
    const Mono began = write.began;
    return began < now && now - began >= timeout_;
  };
  return (slow_ && std::ranges::any_of(writing_, is_overdue)) || (!applying_ && now - running_at_.load() >= timeout_);
}

}  // namespace cc::consensus
