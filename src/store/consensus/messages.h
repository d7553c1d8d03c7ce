// Messages between nodes: those of raft-rs, requests to the leader on behalf of clients, their replies, running
// hashes, and calls. Each is a Message of proto/peer.proto.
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
  enum class Kind : std::uint8_t { propose = 1, change_membership, forward };
  Kind kind = Kind::propose;
  std::uint64_t id = 0;  // chosen by the requesting node
  Log::Timeout timeout{};
  std::string_view command;            // for Kind::propose; for Kind::forward the request of the client
  MembershipChange membership_change;  // for Kind::change_membership
};

struct LeaderResponse {
  std::uint64_t id = 0;
  Result<std::string> result;  // what apply() returned
  Index index = 0;             // the requesting node answers its client after delivering this entry
};

// peer_rpc.h
struct QueryRequest {
  std::uint64_t id = 0;  // chosen by the sender
  Log::Timeout timeout{};
  PeerQuery query;
};
struct QueryResponse {
  std::uint64_t id = 0;
  std::optional<std::string> payload{};  // nullopt: there is none
};

std::string encode(const cc_message& message);
std::string encode(const LeaderRequest& request);
std::string encode(const LeaderResponse& response);
std::string encode(const StateHashReport& report);
std::string encode(const VoterList& list);
std::string encode(const QueryRequest& request);
std::string encode(const QueryResponse& response);
std::string encode(const ProgressReport& report);

struct RaftMessage {
  bool is_snapshot = false;  // the message offers a snapshot
  std::string_view bytes;
};

struct DecodedMessage {
  std::shared_ptr<const std::string> buffer;  // `content` refers to these bytes
  std::variant<RaftMessage, LeaderRequest, LeaderResponse, StateHashReport, VoterList, QueryRequest, QueryResponse,
               ProgressReport>
      content;
};
// Any thread. Ignores unknown fields; corruption for an unknown kind. raft-rs checks the content of a Raft message.
Result<DecodedMessage> decode_message(std::string bytes);

// corruption: another node has sent an unknown message.
std::unexpected<Error> unknown_message_error();

}  // namespace cc::consensus
