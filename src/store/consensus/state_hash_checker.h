// Compares the running hash of this node's state machine with those of the other members.
//
// Each node reports its latest hash, and the latest one that a majority of the voters is known to have. The hash is a
// chain: equal hashes at one entry mean equal results of all earlier entries. A node is outvoted only by such a
// confirmed hash. So if all nodes differ from each other, none of them discards its state.
//
// No I/O, no clock; one thread.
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
  Index index = 0;  // 0: none
  std::uint64_t hash = 0;
  friend bool operator==(const IndexedHash&, const IndexedHash&) = default;
};

struct StateHashReport {
  IndexedHash applied, confirmed;
  friend bool operator==(const StateHashReport&, const StateHashReport&) = default;
};

class StateHashChecker {
 public:
  // Number of own hashes that are kept. A member that is further behind compares the hashes itself.
  static constexpr std::size_t kMaxRetainedHashes = 32'768;

  void reset(IndexedHash state);  // after the machine was opened, rolled back or restored
  void record_applied(IndexedHash result);
  void on_report(MemberId from, const StateHashReport& report);

  struct CheckResult {
    StateHashReport report;                // for the other members
    std::vector<NodeId> diverged_members;  // members whose last compared hash was another one
    Index diverged_index = 0;              // the majority has another hash at this entry; 0: not known
  };
  CheckResult compare_with_peers(const MemberList& members, MemberId self);

 private:
  struct PeerState {
    StateHashReport pending;  // until this node has applied these entries
    IndexedHash last_match;
    bool diverged = false;
  };

  void check_peer(PeerState& peer);
  // Empties `remote` unless it is ahead of this node. nullopt: it cannot be compared.
  std::optional<bool> take_and_compare(IndexedHash& remote) const;

  std::deque<IndexedHash> local_hashes_{IndexedHash{}};  // oldest first; never empty
  std::map<MemberId, PeerState> peers_;
  Index diverged_index_ = 0;
};

}  // namespace cc::consensus
