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
#include "store/consensus/settling.h"
#include "store/consensus/state_comparison.h"

namespace cc::consensus {

struct Request {
  enum class Kind : std::uint8_t { propose = 1, change, forward };
  Kind kind = Kind::propose;
  std::uint64_t id = 0;  // chosen by the requesting node
  Log::Timeout timeout{};
  std::string_view command;  // for Kind::propose; for Kind::forward the request of the client
  Change change_to;          // for Kind::change
};

struct Reply {
  std::uint64_t id = 0;
  Result<std::string> outcome;  // what apply() returned
  Index index = 0;              // the requesting node answers its client after delivering this entry
};

// peer_calls.h
struct CallRequest {
  std::uint64_t id = 0;  // chosen by the sender
  Log::Timeout timeout{};
  PeerQuestion question;
};
struct CallResponse {
  std::uint64_t id = 0;
  std::optional<std::string> answer{};  // nullopt: there is none
};

std::string encode(const cc_message& message);
std::string encode(const Request& request);
std::string encode(const Reply& reply);
std::string encode(const HashReport& report);
std::string encode(const VoterList& list);
std::string encode(const CallRequest& request);
std::string encode(const CallResponse& response);
std::string encode(const ProgressReport& report);

struct RaftMessage {
  bool snapshot = false;  // the message offers a snapshot
  std::string_view bytes;
};

struct Received {
  std::shared_ptr<const std::string> bytes;  // `what` refers to these bytes
  std::variant<RaftMessage, Request, Reply, HashReport, VoterList, CallRequest, CallResponse, ProgressReport> what;
};
// Any thread. Ignores unknown fields; corruption for an unknown kind. raft-rs checks the content of a Raft message.
Result<Received> decode(std::string bytes);

// corruption: another node has sent an unknown message.
std::unexpected<Error> not_understood();

}  // namespace cc::consensus
