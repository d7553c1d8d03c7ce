// Compares the running hash of this node's state machine with those of the other members.
//
// Each node reports its newest hash, and the newest one that a majority of the voters is known to have. The hash is a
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

struct HashAt {
  Index index = 0;  // 0: none
  std::uint64_t hash = 0;
  friend bool operator==(const HashAt&, const HashAt&) = default;
};

struct HashReport {
  HashAt applied, confirmed;
  friend bool operator==(const HashReport&, const HashReport&) = default;
};

class StateComparison {
 public:
  // Number of own hashes that are kept. A member that is further behind compares the hashes itself.
  static constexpr std::size_t kKeptHashes = 32'768;

  void begin(HashAt state);  // after the machine was opened, rolled back or restored
  void applied(HashAt result);
  void received(MemberId from, const HashReport& report);

  struct Verdict {
    HashReport report;              // for the other members
    std::vector<NodeId> differing;  // members whose last compared hash was another one
    Index outvoted_at = 0;          // the majority has another hash at this entry; 0: not known
  };
  Verdict compare(const Members& members, MemberId self);

 private:
  struct Other {
    HashReport waiting;  // until this node has applied these entries
    HashAt agreed;
    bool differs = false;
  };

  void check(Other& other);
  // Empties `theirs` unless it is ahead of this node. nullopt: it cannot be compared.
  std::optional<bool> take_and_compare(HashAt& theirs) const;

  std::deque<HashAt> own_{HashAt{}};  // oldest first; never empty
  std::map<MemberId, Other> others_;
  Index outvoted_at_ = 0;
};

}  // namespace cc::consensus
