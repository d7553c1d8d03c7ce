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
constexpr std::uint8_t kPayloadTag = peer::Message::kPayloadFieldNumber << 3 | 2;  // 2: bytes behind their length
constexpr std::size_t kMaxBesidePayload = 4u << 20;  // parsed, a list takes many times the space of its bytes
constexpr int kMaxListedVoters = 65535;
// Sums and multiples of a peer's times must not overflow.
constexpr std::uint64_t kLatestReportedNs = (1ull << 62) - 1, kLongestReportedWorkNs = 1ull << 52;

constexpr std::array<std::pair<Change::Kind, peer::Request::Kind>, 8> kKindsOfChanges{{
    {Change::Kind::add, peer::Request::ADD},
    {Change::Kind::add_observer, peer::Request::ADD_OBSERVER},
    {Change::Kind::promote, peer::Request::PROMOTE},
    {Change::Kind::demote, peer::Request::DEMOTE},
    {Change::Kind::remove, peer::Request::REMOVE},
    {Change::Kind::readdress, peer::Request::READDRESS},
    {Change::Kind::transfer, peer::Request::TRANSFER},
    {Change::Kind::step_down, peer::Request::STEP_DOWN},
}};

std::string with_payload(const peer::Message& message, std::string_view payload) {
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

std::uint64_t ns_on_wire(std::chrono::nanoseconds time) {
  return static_cast<std::uint64_t>(std::max<std::int64_t>(time.count(), 0));
}

using MessageContent = decltype(Received::what);

Result<MessageContent> decode_request(const peer::Request& in, std::string_view payload) {
  Request request{.id = in.id(), .timeout = Log::Timeout(in.timeout_ms())};
  if (in.kind() == peer::Request::PROPOSE || in.kind() == peer::Request::FORWARD) {
    if (in.kind() == peer::Request::FORWARD) request.kind = Request::Kind::forward;
    request.command = payload;
    return request;
  }
  const auto* const kinds = std::ranges::find(kKindsOfChanges, in.kind(), [](const auto& each) { return each.second; });
  if (kinds == kKindsOfChanges.end()) return not_understood();
  request.kind = Request::Kind::change;
  request.change_to = {.kind = kinds->first, .address = in.address()};
  if (!in.node().empty()) {
    TRY(request.change_to.node, NodeId::parse(in.node(), "a node"));
  }
  return request;
}

Reply decode_reply(const peer::Reply& in, std::string_view payload) {
  Reply reply{.id = in.id(), .outcome = std::string(payload), .index = in.index()};
  if (in.has_error()) reply.outcome = fail(from_wire(in.error()), *std::move(reply.outcome));
  return reply;
}

Result<MessageContent> decode_voter_list(const peer::VoterList& in) {
  if (in.nodes_size() > kMaxListedVoters) return not_understood();
  VoterList list{.index = in.index(), .nodes = {}};
  for (const std::string& text : in.nodes()) {
    TRY(NodeId node, NodeId::parse(text, "a node"));
    list.nodes.push_back(std::move(node));
  }
  return list;
}

Result<MessageContent> decode_call_request(const peer::CallRequest& in, std::string_view payload) {
  TRY(NodeId to, NodeId::parse(in.to(), "a node"));
  NodeId asker;
  if (!in.asker().empty()) {
    TRY(asker, NodeId::parse(in.asker(), "a node"));
  }
  return CallRequest{.id = in.id(),
                     .timeout = Log::Timeout(in.timeout_ms()),
                     .question = {.to = std::move(to),
                                  .bytes = std::string(payload),
                                  .max_answer_bytes = in.max_answer_bytes(),
                                  .asker = std::move(asker)}};
}

Result<MessageContent> decode_progress_report(const peer::ProgressReport& in) {
  using std::chrono::nanoseconds;
  if (std::max(in.sent_ns(), in.sent_after_ns()) > kLatestReportedNs) return not_understood();
  return ProgressReport{.delivered = in.delivered(),
                        .sent = Mono(nanoseconds(in.sent_ns())),
                        .sent_after = Mono(nanoseconds(in.sent_after_ns())),
                        .follows = in.follows(),
                        .committed = in.committed(),
                        .current = in.current(),
                        .waits = in.waits(),
                        .slow = in.slow(),
                        .stalled = in.stalled(),
                        .left_behind = in.left_behind(),
                        .times = {.write = nanoseconds(std::min(in.write_ns(), kLongestReportedWorkNs)),
                                  .apply = nanoseconds(std::min(in.apply_ns(), kLongestReportedWorkNs))}};
}

Result<MessageContent> decode_content(const peer::Message& in, std::string_view payload) {
  switch (in.kind_case()) {
    case peer::Message::kRaft:
      return RaftMessage{.snapshot = in.raft().snapshot(), .bytes = payload};
    case peer::Message::kRequest:
      return decode_request(in.request(), payload);
    case peer::Message::kReply:
      return decode_reply(in.reply(), payload);
    case peer::Message::kHashes:
      return HashReport{.applied = {.index = in.hashes().applied_index(), .hash = in.hashes().applied_hash()},
                        .confirmed = {.index = in.hashes().confirmed_index(), .hash = in.hashes().confirmed_hash()}};
    case peer::Message::kVoters:
      return decode_voter_list(in.voters());
    case peer::Message::kCall:
      return decode_call_request(in.call(), payload);
    case peer::Message::kCallResponse:
      return CallResponse{.id = in.call_response().id(),
                          .answer = in.call_response().answered() ? std::optional<std::string>(payload) : std::nullopt};
    case peer::Message::kProgress:
      return decode_progress_report(in.progress());
    case peer::Message::KIND_NOT_SET:  // also a kind of a later release
      break;
  }
  return not_understood();
}

}  // namespace

std::unexpected<Error> not_understood() {
  return fail(errors::PeerMessageUnknown{});
}

std::string encode(const cc_message& message) {
  peer::Message out;
  out.mutable_raft()->set_snapshot(message.kind == CC_MESSAGE_SNAPSHOT);
  return with_payload(out, {static_cast<const char*>(message.bytes.data), message.bytes.size});
}

std::string encode(const Request& request) {
  peer::Message message;
  peer::Request& out = *message.mutable_request();
  out.set_id(request.id);
  out.set_timeout_ms(static_cast<std::uint32_t>(request.timeout.count()));
  if (request.kind != Request::Kind::change) {
    out.set_kind(request.kind == Request::Kind::propose ? peer::Request::PROPOSE : peer::Request::FORWARD);
    return with_payload(message, request.command);
  }
  for (const auto& [kind, on_wire] : kKindsOfChanges) {
    if (kind == request.change_to.kind) out.set_kind(on_wire);
  }
  out.set_node(request.change_to.node.text());
  out.set_address(request.change_to.address);
  return message.SerializeAsString();
}

std::string encode(const Reply& reply) {
  peer::Message message;
  peer::Reply& out = *message.mutable_reply();
  out.set_id(reply.id);
  out.set_index(reply.index);
  if (!reply.outcome) *out.mutable_error() = to_wire(reply.outcome.error());
  return with_payload(message, reply.outcome ? *reply.outcome : reply.outcome.error().details);
}

std::string encode(const HashReport& report) {
  peer::Message message;
  peer::HashReport& out = *message.mutable_hashes();
  out.set_applied_index(report.applied.index);
  out.set_applied_hash(report.applied.hash);
  out.set_confirmed_index(report.confirmed.index);
  out.set_confirmed_hash(report.confirmed.hash);
  return message.SerializeAsString();
}

std::string encode(const VoterList& list) {
  peer::Message message;
  peer::VoterList& out = *message.mutable_voters();
  out.set_index(list.index);
  for (const NodeId& node : list.nodes)
    out.add_nodes(node.text());
  return message.SerializeAsString();
}

std::string encode(const CallRequest& request) {
  peer::Message message;
  peer::CallRequest& out = *message.mutable_call();
  out.set_id(request.id);
  out.set_timeout_ms(static_cast<std::uint32_t>(request.timeout.count()));
  out.set_to(request.question.to.text());
  if (!request.question.asker.empty()) out.set_asker(request.question.asker.text());
  out.set_max_answer_bytes(static_cast<std::uint32_t>(request.question.max_answer_bytes));
  return with_payload(message, request.question.bytes);
}

std::string encode(const CallResponse& response) {
  peer::Message message;
  message.mutable_call_response()->set_id(response.id);
  message.mutable_call_response()->set_answered(response.answer.has_value());
  return response.answer ? with_payload(message, *response.answer) : message.SerializeAsString();
}

std::string encode(const ProgressReport& report) {
  // A new member does not compile until it is sent.
  const auto& [delivered, sent, sent_after, follows, committed, current, waits, slow, stalled, left_behind, times] =
      report;
  peer::Message message;
  peer::ProgressReport& out = *message.mutable_progress();
  out.set_delivered(delivered);
  out.set_sent_ns(ns_on_wire(sent.time_since_epoch()));
  out.set_sent_after_ns(ns_on_wire(sent_after.time_since_epoch()));
  out.set_follows(follows);
  out.set_committed(committed);
  out.set_current(current);
  out.set_waits(waits);
  out.set_slow(slow);
  out.set_stalled(stalled);
  out.set_left_behind(left_behind);
  out.set_write_ns(ns_on_wire(times.write));
  out.set_apply_ns(ns_on_wire(times.apply));
  return message.SerializeAsString();
}

Result<Received> decode(std::string bytes) {
  auto kept = std::make_shared<const std::string>(std::move(bytes));
  std::string_view rest = *kept;
  std::string_view payload = take_payload(rest);
  if (rest.size() > kMaxBesidePayload) return not_understood();
  const auto message = parse_as<peer::Message>(rest);
  if (!message) return not_understood();
  if (!message->payload().empty()) {  // Protocol Buffers allows fields in any order
    kept = std::make_shared<const std::string>(message->payload());
    payload = *kept;
  }
  TRY(MessageContent what, decode_content(*message, payload));
  return Received{.bytes = std::move(kept), .what = std::move(what)};
}

}  // namespace cc::consensus
