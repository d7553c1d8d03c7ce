// The payload of a leader's snapshot offer, opaque to raft-rs. It includes the member list because raft-rs knows only
// member IDs.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "store/consensus/membership/member_list.h"
#include "store/consensus/snapshot/snapshot_store.h"
#include "store/consensus/storage/entry.h"

namespace cc::consensus {

struct SnapshotMessage {
  SnapshotReference reference;  // the file to fetch, unless it is empty
  MemberList members;
  Index membership_log_index = 0;

  std::string encode() const;
  // Fails with `corruption` if `bytes` is malformed.
  static Result<SnapshotMessage> decode(std::string_view bytes);
};

}  // namespace cc::consensus
