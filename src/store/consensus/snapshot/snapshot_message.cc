#include "store/consensus/snapshot/snapshot_message.h"

#include "store/consensus/messages.h"
#include "store/consensus/wire.h"

namespace cc::consensus {

std::string SnapshotMessage::encode() const {
  peer::SnapshotOffer out;
  out.set_reference(reference.encode());
  out.set_members(members.encode());
  out.set_members_index(membership_log_index);
  return out.SerializeAsString();
}

Result<SnapshotMessage> SnapshotMessage::decode(std::string_view bytes) {
  const auto in = parse_proto<peer::SnapshotOffer>(bytes);
  if (!in) return unknown_message_error();
  SnapshotMessage offer{.membership_log_index = in->members_index()};
  TRY(offer.reference, SnapshotReference::decode(in->reference()));
  TRY(offer.members, MemberList::decode(in->members()));
  return offer;
}

}  // namespace cc::consensus
