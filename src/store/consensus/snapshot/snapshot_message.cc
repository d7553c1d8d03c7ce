#include "store/consensus/snapshot/snapshot_message.h"

#include "store/consensus/binary_encoding.h"
#include "store/consensus/messages.h"

namespace cc::consensus {

std::string SnapshotMessage::encode() const {
  BinaryWriter out;
  out.put(reference.encode());
  out.put(members.encode());
  out.put(members_index);
  return out.take();
}

Result<SnapshotMessage> SnapshotMessage::decode(std::string_view bytes) {
  BinaryReader in(bytes);
  const std::string_view reference = in.get_bytes();
  const std::string_view members = in.get_bytes();
  SnapshotMessage offer{.members_index = in.get<Index>()};
  if (!in.at_end()) return not_understood();
  TRY(offer.reference, SnapshotReference::decode(reference));
  TRY(offer.members, Members::decode(members));
  return offer;
}

}  // namespace cc::consensus
