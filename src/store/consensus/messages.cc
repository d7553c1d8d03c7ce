#include "store/consensus/messages.h"

#include <algorithm>
#include <array>
#include <memory>
#include <utility>

#include <google/protobuf/io/coded_stream.h>

#include "store/consensus/errors.h"
#include "store/consensus/wire.h"

namespace cc::consensus {
namespace {

using google::protobuf::io::CodedInputStream;
using google::protobuf::io::CodedOutputStream;

// The generated code would copy the payload once more in each direction, so this field is written and read here.
constexpr std::uint8_t kPayloadTag = peer::Message::kPayloadFieldNumber << 3 | 2;  // Wire type 2 is length-delimited.
constexpr std::size_t kMaxEnvelopeBytes = 4u << 20;  // A parsed list takes many times its encoded size.
constexpr int kMaxListedVoters = 65535;
// Sums and multiples of a peer's times must not overflow.
constexpr std::uint64_t kMaxReportedTimeNs = (1ull << 62) - 1, kMaxReportedWorkNs = 1ull << 52;

constexpr std::array<std::pair<MembershipChange::Kind, peer::Request::Kind>, 8> kChangeKinds{{
    {MembershipChange::Kind::add_voter, peer::Request::ADD},
    {MembershipChange::Kind::add_observer, peer::Request::ADD_OBSERVER},
    {MembershipChange::Kind::promote, peer::Request::PROMOTE},
    {MembershipChange::Kind::demote, peer::Request::DEMOTE},
    {MembershipChange::Kind::remove, peer::Request::REMOVE},
    {MembershipChange::Kind::update_address, peer::Request::UPDATE_ADDRESS},
    {MembershipChange::Kind::transfer_leadership, peer::Request::TRANSFER},
    {MembershipChange::Kind::step_down, peer::Request::STEP_DOWN},
}};

std::string serialize_with_payload(const peer::Message& message, std::string_view payload) {
  std::array<std::uint8_t, 6> head{kPayloadTag};
  std::uint8_t* const end =
      CodedOutputStream::WriteVarint32ToArray(static_cast<std::uint32_t>(payload.size()), &head[1]);
  std::string out;
  out.reserve(head.size() + payload.size() + message.ByteSizeLong());
  out.append(reinterpret_cast<const char*>(head.data()), static_cast<std::size_t>(end - head.data())).append(payload);
  message.AppendToString(&out);
  return out;
}

// Removes the payload from `bytes`, if they begin with one.
std::string_view take_payload(std::string_view& bytes) {
  CodedInputStream in(reinterpret_cast<const std::uint8_t*>(bytes.data()), static_cast<int>(bytes.size()));
  int size = 0;
  if (!in.ExpectTag(kPayloadTag) || !in.ReadVarintSizeAsInt(&size) || !in.Skip(size)) return {};
  const std::string_view field = bytes.substr(0, static_cast<std::size_t>(in.CurrentPosition()));
  bytes.remove_prefix(field.size());
  return field.substr(field.size() - static_cast<std::size_t>(size));
}

std::uint64_t to_wire_ns(std::chrono::nanoseconds time) {
  return static_cast<std::uint64_t>(std::max<std::int64_t>(time.count(), 0));
}

using MessageContent = decltype(DecodedMessage::content);

Result<MessageContent> decode_request(const peer::Request& in, std::string_view payload) {
  LeaderRequest request{.request_id = in.id(), .timeout = Log::Timeout(in.timeout_ms())};
  if (in.kind() == peer::Request::PROPOSE || in.kind() == peer::Request::FORWARD) {
    if (in.kind() == peer::Request::FORWARD) request.kind = LeaderRequest::Kind::forward_client_request;
    request.payload = payload;
    return request;
  }
  const auto* const kinds = std::ranges::find(kChangeKinds, in.kind(), [](const auto& pair) { return pair.second; });
  if (kinds == kChangeKinds.end()) return unknown_message_error();
  request.kind = LeaderRequest::Kind::change_membership;
  request.membership_change = {.kind = kinds->first, .address = in.address()};
  if (!in.node().empty()) {
    TRY(request.membership_change.node_id, NodeId::parse(in.node(), "a node"));
  }
  return request;
}

LeaderResponse decode_reply(const peer::Reply& in, std::string_view payload) {
  LeaderResponse response{.request_id = in.id(), .result = std::string(payload), .barrier_index = in.index()};
  if (in.has_error()) response.result = fail(from_proto(in.error()), *std::move(response.result));
  return response;
}

Result<MessageContent> decode_voter_list(const peer::VoterList& in) {
  if (in.nodes_size() > kMaxListedVoters) return unknown_message_error();
  VoterList list{.membership_log_index = in.index(), .nodes = {}};
  for (const std::string& text : in.nodes()) {
    TRY(NodeId node, NodeId::parse(text, "a node"));
    list.nodes.push_back(std::move(node));
  }
  return list;
}

Result<MessageContent> decode_query_request(const peer::CallRequest& in, std::string_view payload) {
  TRY(NodeId to, NodeId::parse(in.target_node(), "a node"));
  NodeId origin_node;
  if (!in.origin_node().empty()) {
    TRY(origin_node, NodeId::parse(in.origin_node(), "a node"));
  }
  return PeerQueryRequest{.request_id = in.id(),
                          .timeout = Log::Timeout(in.timeout_ms()),
                          .query = {.target_node = std::move(to),
                                    .payload = std::string(payload),
                                    .max_response_bytes = in.max_response_bytes(),
                                    .origin_node = std::move(origin_node)}};
}

Result<MessageContent> decode_progress_report(const peer::ProgressReport& in) {
  using std::chrono::nanoseconds;
  if (std::max(in.sent_ns(), in.min_receiver_time_ns()) > kMaxReportedTimeNs) return unknown_message_error();
  return ProgressReport{.delivered_index = in.delivered_index(),
                        .sent_at = SteadyTime(nanoseconds(in.sent_ns())),
                        .receiver_clock_lower_bound = SteadyTime(nanoseconds(in.min_receiver_time_ns())),
                        .follower_term = in.follower_term(),
                        .commit_index = in.commit_index(),
                        .is_up_to_date = in.is_up_to_date(),
                        .has_waiters = in.has_waiters(),
                        .slow = in.slow(),
                        .stalled = in.stalled(),
                        .persistently_stale = in.left_behind(),
                        .latencies = {.write = nanoseconds(std::min(in.write_ns(), kMaxReportedWorkNs)),
                                      .apply = nanoseconds(std::min(in.apply_ns(), kMaxReportedWorkNs))}};
}

Result<MessageContent> decode_content(const peer::Message& in, std::string_view payload) {
  switch (in.kind_case()) {
    case peer::Message::kRaft:
      return RaftMessage{.is_snapshot = in.raft().snapshot(), .bytes = payload};
    case peer::Message::kRequest:
      return decode_request(in.request(), payload);
    case peer::Message::kReply:
      return decode_reply(in.reply(), payload);
    case peer::Message::kHashes:
      return StateHashReport{
          .last_applied = {.index = in.hashes().applied_index(), .hash = in.hashes().applied_hash()},
          .quorum_confirmed = {.index = in.hashes().confirmed_index(), .hash = in.hashes().confirmed_hash()}};
    case peer::Message::kVoters:
      return decode_voter_list(in.voters());
    case peer::Message::kCall:
      return decode_query_request(in.call(), payload);
    case peer::Message::kCallResponse:
      return PeerQueryResponse{
          .request_id = in.call_response().id(),
          .payload = in.call_response().handled() ? std::optional<std::string>(payload) : std::nullopt};
    case peer::Message::kProgress:
      return decode_progress_report(in.progress());
    case peer::Message::KIND_NOT_SET:  // or a kind from a later version
      break;
  }
  return unknown_message_error();
}

}  // namespace

std::unexpected<Error> unknown_message_error() {
  return fail(errors::PeerMessageUnknown{});
}

std::string encode(const cc_message& message) {
  peer::Message out;
  out.mutable_raft()->set_snapshot(message.kind == CC_MESSAGE_SNAPSHOT);
  return serialize_with_payload(out, {static_cast<const char*>(message.bytes.data), message.bytes.size});
}

std::string encode(const LeaderRequest& request) {
  peer::Message message;
  peer::Request& out = *message.mutable_request();
  out.set_id(request.request_id);
  out.set_timeout_ms(static_cast<std::uint32_t>(request.timeout.count()));
  if (request.kind != LeaderRequest::Kind::change_membership) {
    out.set_kind(request.kind == LeaderRequest::Kind::propose ? peer::Request::PROPOSE : peer::Request::FORWARD);
    return serialize_with_payload(message, request.payload);
  }
  for (const auto& [kind, on_wire] : kChangeKinds) {
    if (kind == request.membership_change.kind) out.set_kind(on_wire);
  }
  out.set_node(request.membership_change.node_id.text());
  out.set_address(request.membership_change.address);
  return message.SerializeAsString();
}

std::string encode(const LeaderResponse& response) {
  peer::Message message;
  peer::Reply& out = *message.mutable_reply();
  out.set_id(response.request_id);
  out.set_index(response.barrier_index);
  if (!response.result) *out.mutable_error() = to_proto(response.result.error());
  return serialize_with_payload(message, response.result ? *response.result : response.result.error().details_json);
}

std::string encode(const StateHashReport& report) {
  peer::Message message;
  peer::HashReport& out = *message.mutable_hashes();
  out.set_applied_index(report.last_applied.index);
  out.set_applied_hash(report.last_applied.hash);
  out.set_confirmed_index(report.quorum_confirmed.index);
  out.set_confirmed_hash(report.quorum_confirmed.hash);
  return message.SerializeAsString();
}

std::string encode(const VoterList& list) {
  peer::Message message;
  peer::VoterList& out = *message.mutable_voters();
  out.set_index(list.membership_log_index);
  for (const NodeId& node : list.nodes)
    out.add_nodes(node.text());
  return message.SerializeAsString();
}

std::string encode(const PeerQueryRequest& request) {
  peer::Message message;
  peer::CallRequest& out = *message.mutable_call();
  out.set_id(request.request_id);
  out.set_timeout_ms(static_cast<std::uint32_t>(request.timeout.count()));
  out.set_target_node(request.query.target_node.text());
  if (!request.query.origin_node.empty()) out.set_origin_node(request.query.origin_node.text());
  out.set_max_response_bytes(static_cast<std::uint32_t>(request.query.max_response_bytes));
  return serialize_with_payload(message, request.query.payload);
}

std::string encode(const PeerQueryResponse& response) {
  peer::Message message;
  message.mutable_call_response()->set_id(response.request_id);
  message.mutable_call_response()->set_handled(response.payload.has_value());
  return response.payload ? serialize_with_payload(message, *response.payload) : message.SerializeAsString();
}

std::string encode(const ProgressReport& report) {
  // The structured binding stops compiling when a member is added, so that none is forgotten here.
  const auto& [delivered, sent, sent_after, follows, committed, current, waits, slow, stalled, left_behind, times] =
      report;
  peer::Message message;
  peer::ProgressReport& out = *message.mutable_progress();
  out.set_delivered_index(delivered);
  out.set_sent_ns(to_wire_ns(sent.time_since_epoch()));
  out.set_min_receiver_time_ns(to_wire_ns(sent_after.time_since_epoch()));
  out.set_follower_term(follows);
  out.set_commit_index(committed);
  out.set_is_up_to_date(current);
  out.set_has_waiters(waits);
  out.set_slow(slow);
  out.set_stalled(stalled);
  out.set_left_behind(left_behind);
  out.set_write_ns(to_wire_ns(times.write));
  out.set_apply_ns(to_wire_ns(times.apply));
  return message.SerializeAsString();
}

Result<DecodedMessage> decode_message(std::string bytes) {
  auto buffer = std::make_shared<const std::string>(std::move(bytes));
  std::string_view rest = *buffer;
  std::string_view payload = take_payload(rest);
  if (rest.size() > kMaxEnvelopeBytes) return unknown_message_error();
  const auto message = parse_proto<peer::Message>(rest);
  if (!message) return unknown_message_error();
  if (!message->payload().empty()) {  // Protocol Buffers allows fields in any order
    buffer = std::make_shared<const std::string>(message->payload());
    payload = *buffer;
  }
  TRY(MessageContent content, decode_content(*message, payload));
  return DecodedMessage{.buffer = std::move(buffer), .content = std::move(content)};
}

}  // namespace cc::consensus
