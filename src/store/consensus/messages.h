// Encodes and decodes messages between nodes: Raft messages, requests to the leader, reports and peer queries. On the
// wire, each is a Message of proto/peer.proto. All functions are thread-safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "base/result.h"
#include "store/consensus/engine/cc_raft.h"
#include "store/consensus/log.h"
#include "store/consensus/membership/peer_trust.h"
#include "store/consensus/read_lease.h"
#include "store/consensus/state_hash_checker.h"

namespace cc::consensus {

struct LeaderRequest {
  enum class Kind : std::uint8_t { propose = 1, change_membership, forward_client_request };
  Kind kind = Kind::propose;
  std::uint64_t request_id = 0;  // chosen by the requesting node
  Log::Timeout timeout{};
  std::string_view payload;            // Not owned. The command to propose, or the client request to forward.
  MembershipChange membership_change;  // for Kind::change_membership
};

struct LeaderResponse {
  std::uint64_t request_id = 0;
  Result<std::string> result;  // For a proposal, the result of StateMachine::apply().
  Index barrier_index = 0;     // The requester delivers this entry before responding to its client.
};

// See peer_rpc.h.
struct PeerQueryRequest {
  std::uint64_t request_id = 0;  // chosen by the sender
  Log::Timeout timeout{};
  PeerQuery query;
};
struct PeerQueryResponse {
  std::uint64_t request_id = 0;
  std::optional<std::string> payload{};  // nullopt if the query failed.
};

std::string encode(const cc_message& message);
std::string encode(const LeaderRequest& request);
std::string encode(const LeaderResponse& response);
std::string encode(const StateHashReport& report);
std::string encode(const VoterList& list);
std::string encode(const PeerQueryRequest& request);
std::string encode(const PeerQueryResponse& response);
std::string encode(const ProgressReport& report);

struct RaftMessage {
  bool is_snapshot = false;  // the message offers a snapshot
  std::string_view bytes;
};

struct DecodedMessage {
  std::shared_ptr<const std::string> buffer;  // `content` refers to these bytes
  std::variant<RaftMessage, LeaderRequest, LeaderResponse, StateHashReport, VoterList, PeerQueryRequest,
               PeerQueryResponse, ProgressReport>
      content;
};
// Ignores unknown fields, but fails with `corruption` for an unknown kind. The body of a Raft message is left to
// raft-rs to validate.
Result<DecodedMessage> decode_message(std::string bytes);

// Returns the `corruption` error for a message that cannot be decoded.
std::unexpected<Error> unknown_message_error();

}  // namespace cc::consensus
