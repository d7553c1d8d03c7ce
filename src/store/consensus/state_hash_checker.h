// Detects diverged state machines by comparing running hashes with the other members.
//
// Each node reports its latest hash, and the latest one confirmed by a majority of the voters. The hashes are chained,
// so a match at one entry implies matching results for all earlier entries. Only a confirmed hash can outvote a node.
// If all nodes disagree, none of them discards its state.
//
// Log thread only. Does no I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "store/consensus/log.h"
#include "store/consensus/membership/member_list.h"

namespace cc::consensus {

struct IndexedHash {
  Index index = 0;  // 0 means that there is no hash.
  std::uint64_t hash = 0;
  friend bool operator==(const IndexedHash&, const IndexedHash&) = default;
};

struct StateHashReport {
  IndexedHash last_applied, quorum_confirmed;
  friend bool operator==(const StateHashReport&, const StateHashReport&) = default;
};

class StateHashChecker {
 public:
  // The number of local hashes retained. A member that is further behind does the comparison on its side.
  static constexpr std::size_t kMaxRetainedHashes = 32'768;

  void reset(IndexedHash initial_hash);  // Call after the state machine is opened, rolled back or restored.
  void record_applied(IndexedHash applied_hash);
  void on_report(MemberId from, const StateHashReport& report);

  struct CheckResult {
    StateHashReport report;                // To be sent to the other members.
    std::vector<NodeId> diverged_members;  // Members whose last compared hash differed from ours.
    Index diverged_index = 0;              // If nonzero, our hash at this entry differs from the majority's.
  };
  CheckResult compare_with_peers(const MemberList& members, MemberId self);

 private:
  struct PeerState {
    StateHashReport pending;  // Held until this node has applied the reported entries.
    IndexedHash last_match;
    bool diverged = false;
  };

  void check_peer(PeerState& peer);
  // Returns whether `remote` matches the local hash, or nullopt if there is none at that index. Clears `remote` unless
  // it is ahead of this node.
  std::optional<bool> take_and_compare(IndexedHash& remote) const;

  std::deque<IndexedHash> local_hashes_{IndexedHash{}};  // oldest first; never empty
  std::map<MemberId, PeerState> peers_;
  Index diverged_index_ = 0;
};

}  // namespace cc::consensus
