#include "store/consensus/messages.h"

#include <memory>
#include <utility>

#include <boost/json/serialize.hpp>

#include "base/error_json.h"
#include "store/consensus/binary_encoding.h"
#include "store/consensus/errors.h"

namespace cc::consensus {
namespace {

enum class What : std::uint8_t { message = 1, snapshot, request, reply, hashes, voters, call, call_response, progress };

Result<Request> decode_request(BinaryReader in) {
  Request request;
  const auto kind = in.get<std::uint8_t>();
  request.kind = static_cast<Request::Kind>(kind);
  request.id = in.get<std::uint64_t>();
  request.timeout = Log::Timeout(in.get<std::uint32_t>());
  switch (request.kind) {
    case Request::Kind::propose:
      request.command = in.get_bytes();
      break;
    case Request::Kind::change: {
      const auto change = in.get<std::uint8_t>();
      if (change > static_cast<std::uint8_t>(Change::Kind::step_down)) return not_understood();
      request.change_to.kind = static_cast<Change::Kind>(change);
      const std::string_view node = in.get_bytes();
      if (!node.empty()) {
        TRY(request.change_to.node, NodeId::parse(node, "a node"));
      }
      request.change_to.address = in.get_bytes();
      break;
    }
    default:
      return not_understood();
  }
  if (!in.at_end()) return not_understood();
  return request;
}

Result<Reply> decode_reply(BinaryReader in) {
  Reply reply;
  reply.id = in.get<std::uint64_t>();
  reply.index = in.get<Index>();
  const auto code = in.get<std::uint8_t>();
  std::string text(in.get_bytes());
  const std::string_view details = in.get_bytes(), reason = in.get_bytes(), values = in.get_bytes();
  if (!in.at_end() || code > static_cast<std::uint8_t>(Code::internal) + 1) return not_understood();
  if (code == 0) {
    reply.outcome = std::move(text);
  } else {
    reply.outcome = fail(restore_error(static_cast<Code>(code - 1), reason, object_in(values), std::move(text)),
                         std::string(details));
  }
  return reply;
}

Result<HashReport> decode_hash_report(BinaryReader in) {
  HashReport report;
  for (HashAt* each : {&report.applied, &report.confirmed}) {
    each->index = in.get<Index>();
    each->hash = in.get<std::uint64_t>();
  }
  if (!in.at_end()) return not_understood();
  return report;
}

Result<VoterList> decode_voter_list(BinaryReader in) {
  VoterList list{.index = in.get<Index>(), .nodes = {}};
  for (auto count = in.get<std::uint16_t>(); count > 0; --count) {
    TRY(NodeId node, NodeId::parse(in.get_bytes(), "a node"));
    list.nodes.push_back(std::move(node));
  }
  if (!in.at_end()) return not_understood();
  return list;
}

Result<CallRequest> decode_call_request(BinaryReader in) {
  CallRequest request;
  request.id = in.get<std::uint64_t>();
  request.timeout = Log::Timeout(in.get<std::uint32_t>());
  TRY(request.question.to, NodeId::parse(in.get_bytes(), "a node"));
  request.question.max_answer_bytes = in.get<std::uint32_t>();
  request.question.bytes = in.get_bytes();
  if (!in.at_end()) return not_understood();
  return request;
}

Result<CallResponse> decode_call_response(BinaryReader in) {
  CallResponse response{.id = in.get<std::uint64_t>()};
  if (in.has_more()) response.answer = in.get_bytes();
  if (!in.at_end()) return not_understood();
  return response;
}

Result<ProgressReport> decode_progress_report(BinaryReader in) {
  ProgressReport report{.delivered = in.get<Index>()};
  for (Mono* each : {&report.sent, &report.sent_after}) {
    const auto ticks = in.get<std::uint64_t>();
    if (ticks >> 62 != 0) return not_understood();  // sums of times must not overflow
    *each = Mono(Mono::duration(ticks));
  }
  report.current = in.get<std::uint8_t>() != 0;
  report.waits = in.get<std::uint8_t>() != 0;
  if (!in.at_end()) return not_understood();
  return report;
}

}  // namespace

std::unexpected<Error> not_understood() {
  return fail(errors::PeerMessageUnknown{});
}

std::string encode(const cc_message& message) {
  std::string out;
  out.reserve(1 + message.bytes.size);
  out += static_cast<char>(message.kind == CC_MESSAGE_SNAPSHOT ? What::snapshot : What::message);
  return out.append(static_cast<const char*>(message.bytes.data), message.bytes.size);
}

std::string encode(const Request& request) {
  BinaryWriter out({}, 32 + request.command.size());
  out.put(static_cast<std::uint8_t>(What::request));
  out.put(static_cast<std::uint8_t>(request.kind));
  out.put(request.id);
  out.put(static_cast<std::uint32_t>(request.timeout.count()));
  if (request.kind == Request::Kind::propose) out.put(request.command);
  if (request.kind == Request::Kind::change) {
    out.put(static_cast<std::uint8_t>(request.change_to.kind));
    out.put(std::string_view(request.change_to.node.text()));
    out.put(request.change_to.address);
  }
  return out.take();
}

std::string encode(const Reply& reply) {
  BinaryWriter out;
  out.put(static_cast<std::uint8_t>(What::reply));
  out.put(reply.id);
  out.put(reply.index);
  out.put(static_cast<std::uint8_t>(reply.outcome ? 0 : static_cast<std::uint8_t>(reply.outcome.error().code) + 1));
  out.put(reply.outcome ? *reply.outcome : reply.outcome.error().message);
  out.put(reply.outcome ? std::string_view() : std::string_view(reply.outcome.error().details));
  out.put(reply.outcome ? std::string_view() : reply.outcome.error().reason);
  out.put(reply.outcome ? std::string() : boost::json::serialize(reply.outcome.error().values));
  return out.take();
}

std::string encode(const HashReport& report) {
  BinaryWriter out;
  out.put(static_cast<std::uint8_t>(What::hashes));
  for (const HashAt& each : {report.applied, report.confirmed}) {
    out.put(each.index);
    out.put(each.hash);
  }
  return out.take();
}

std::string encode(const VoterList& list) {
  BinaryWriter out;
  out.put(static_cast<std::uint8_t>(What::voters));
  out.put(list.index);
  out.put(static_cast<std::uint16_t>(list.nodes.size()));
  for (const NodeId& node : list.nodes)
    out.put(std::string_view(node.text()));
  return out.take();
}

std::string encode(const CallRequest& request) {
  BinaryWriter out;
  out.put(static_cast<std::uint8_t>(What::call));
  out.put(request.id);
  out.put(static_cast<std::uint32_t>(request.timeout.count()));
  out.put(request.question.to.text());
  out.put(static_cast<std::uint32_t>(request.question.max_answer_bytes));
  out.put(request.question.bytes);
  return out.take();
}

std::string encode(const CallResponse& response) {
  BinaryWriter out;
  out.put(static_cast<std::uint8_t>(What::call_response));
  out.put(response.id);
  if (response.answer) out.put(*response.answer);
  return out.take();
}

std::string encode(const ProgressReport& report) {
  BinaryWriter out({}, 32);
  out.put(static_cast<std::uint8_t>(What::progress));
  out.put(report.delivered);
  for (const Mono each : {report.sent, report.sent_after})
    out.put(static_cast<std::uint64_t>(each.time_since_epoch().count()));
  out.put(static_cast<std::uint8_t>(report.current));
  out.put(static_cast<std::uint8_t>(report.waits));
  return out.take();
}

Result<Received> decode(std::string bytes) {
  Received out{.bytes = std::make_shared<const std::string>(std::move(bytes)), .what = RaftMessage{}};
  const std::string_view all = *out.bytes;
  if (all.empty()) return not_understood();
  switch (static_cast<What>(all[0])) {
    case What::message:
    case What::snapshot:
      out.what = RaftMessage{.snapshot = static_cast<What>(all[0]) == What::snapshot, .bytes = all.substr(1)};
      return out;
    case What::request: {
      TRY(out.what, decode_request(BinaryReader(all.substr(1))));
      return out;
    }
    case What::hashes: {
      TRY(out.what, decode_hash_report(BinaryReader(all.substr(1))));
      return out;
    }
    case What::voters: {
      TRY(out.what, decode_voter_list(BinaryReader(all.substr(1))));
      return out;
    }
    case What::call: {
      TRY(out.what, decode_call_request(BinaryReader(all.substr(1))));
      return out;
    }
    case What::call_response: {
      TRY(out.what, decode_call_response(BinaryReader(all.substr(1))));
      return out;
    }
    case What::progress: {
      TRY(out.what, decode_progress_report(BinaryReader(all.substr(1))));
      return out;
    }
    case What::reply: {
      TRY(out.what, decode_reply(BinaryReader(all.substr(1))));
      return out;
    }
  }
  return not_understood();
}

}  // namespace cc::consensus
