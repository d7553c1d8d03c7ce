// How fast this node works, and whether that is much slower than the others: decision 0063.
//
// A node is judged by its work, because one whose disk hangs still sends heartbeats. It is compared with the other
// voters, because a slow node is only worth replacing by a faster one.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <optional>
#include <vector>

#include "base/clock.h"
#include "store/consensus/log.h"

namespace cc::consensus {

// Of one write to the log, and of one transaction of the state machine. Large ones count as several, so that their
// size does not make a node slow. Zero: there was none.
struct WorkTimes {
  Mono::duration write{}, apply{};
  friend bool operator==(const WorkTimes&, const WorkTimes&) = default;
};

// Log thread only, except where it says otherwise.
class Pace {
 public:
  Pace(const Clock& clock, const Options& options);

  // --- the work ---
  void turn_began() { running_at_ = clock_.now(); }
  // A probe measures the disk while there is nothing to append. One write of each kind can be in progress.
  enum class Write { append, probe };
  void write_began(Write kind, std::size_t bytes, Index last = 0);  // `last`: of the entries in it
  void write_ended(Write kind);
  void forget_writes();  // the log was closed
  // Exists during each call of the state machine.
  class Applying {
   public:
    explicit Applying(Pace& pace);
    Applying(const Applying&) = delete;
    ~Applying();

   private:
    Pace& pace_;
    const Mono began_;
  };
  void transaction_ended(Index last, std::size_t commands, std::size_t bytes);
  void log_reached(Index last, Index commit);
  Mono::duration time_applying() const { return time_applying_; }  // since the start

  // --- the comparison ---
  WorkTimes longest() const;  // of the recent ones, and of a write in progress
  struct Voter {
    Index delivered = 0;
    WorkTimes longest;
  };
  // Decides slow(). `others`: the other voters that have reported recently.
  void compare(const std::vector<Voter>& others, std::size_t majority);
  bool slow() const { return slow_; }
  // A recent write was slow, and no other one shows whether that lasts. Or the process is new, and knows nothing.
  bool wants_probe() const;

  // --- any thread ---
  std::optional<UnfinishedWork> oldest_work(Mono now) const;
  bool is_stalled(const std::optional<UnfinishedWork>& oldest) const;  // Status::stalled
  // A write of a slow node has taken an election timeout, or the log thread has been in a call of the disk for so long.
  bool disk_hangs(Mono now) const;

 private:
  // The last three times, newest first. Each can be long by chance.
  struct Recent {
    std::array<Mono::duration, 3> times{};
    void add(Mono::duration time);
    Mono::duration shortest() const;
    Mono::duration longest() const;
  };
  struct Writing {
    std::atomic<Mono> began = Mono::max();  // the greatest time: there is none
    std::int64_t units = 1;
    Mono::duration time_applying{};  // when it began
  };

  Mono::duration time_of(const Writing& write, Mono now) const;
  Mono::duration time_of_unfinished_write() const;
  bool write_hangs() const;

  const Clock& clock_;
  const Mono::duration timeout_;  // the election timeout, and at least a second
  std::array<Writing, 2> writing_;
  std::atomic<Mono> running_at_;  // the last sign of the log thread
  std::atomic<bool> applying_ = false;
  std::atomic<Mono> uncommitted_since_ = Mono::max();
  Index commit_ = 0, written_up_to_ = 0;  // the latter: by the append in progress
  Index uncommitted_ = 0;                 // the entry that has waited since then

  Recent writes_, transactions_;
  Mono written_at_{}, transaction_ended_at_{};
  Index transaction_ended_with_ = 0;
  Mono::duration time_applying_{}, applying_before_transaction_{};
  std::atomic<bool> slow_ = false;
};

}  // namespace cc::consensus
