#include "store/consensus/transport/framing.h"

#include <algorithm>
#include <utility>

#include <boost/json/serialize.hpp>

#include "base/little_endian.h"
#include "base/text/text.h"
#include "store/consensus/transport/errors.h"
#include "store/consensus/wire.h"

namespace cc::consensus {
namespace {

constexpr std::size_t kMaxReasonLength = 1024;

std::size_t max_record_size(RecordType type) {
  if (type == RecordType::message) return kMaxMessageBytes;
  return type == RecordType::file_chunk ? kMaxFileChunkBytes : kMaxControlRecordBytes;
}

std::unexpected<Error> unknown_format_error(const LocalizedMessage& subject) {
  return fail(errors::PeerDataFormatUnknown{.what = subject});
}

// Must fit into a control record.
peer::Error rejection_to_wire(const Error& error) {
  Error shortened{error.code, escape_unprintable(error.message, kMaxReasonLength)};
  if (boost::json::serialize(error.values).size() <= kMaxReasonLength) {
    shortened.reason = error.reason;
    shortened.values = error.values;
  }
  return to_proto(shortened);
}

Error rejection_from_wire(const peer::Error& in) {
  Error error = from_proto(in);
  std::string message = escape_unprintable(error.message, kMaxReasonLength);
  if (message != error.message) return {error.code, std::move(message)};
  return error;
}

}  // namespace

void append_record_header(RecordType type, std::size_t content_bytes, std::string& out) {
  char header[kRecordHeaderBytes];
  header[0] = static_cast<char>(type);
  put_little_endian(header + 1, static_cast<std::uint32_t>(content_bytes));
  out.append(header, sizeof header);
}

void append_record(RecordType type, std::string_view content, std::string& out) {
  append_record_header(type, content.size(), out);
  out += content;
}

Result<std::optional<Record>> RecordReader::next() {
  if (!record_) {
    const std::string_view rest = std::string_view(input_).substr(offset_);
    if (rest.size() < kRecordHeaderBytes) {
      input_.erase(0, offset_);
      offset_ = 0;
      return std::nullopt;
    }
    const auto type = static_cast<RecordType>(rest[0]);
    if (type < RecordType::hello) return unknown_format_error(errors::PeerRecord{});
    remaining_bytes_ = get_little_endian<std::uint32_t>(rest.substr(1));
    if (remaining_bytes_ > max_record_size(type)) {
      return fail(errors::PeerRecordTooLarge{.size = remaining_bytes_, .limit = max_record_size(type)});
    }
    record_.emplace(type);
    record_->content.reserve(remaining_bytes_);
    offset_ += kRecordHeaderBytes;
  }
  const std::size_t chunk = std::min(remaining_bytes_, input_.size() - offset_);
  record_->content.append(input_, offset_, chunk);
  offset_ += chunk;
  remaining_bytes_ -= chunk;
  if (offset_ == input_.size()) {
    input_.clear();
    offset_ = 0;
  }
  if (remaining_bytes_ > 0) return std::nullopt;
  return std::exchange(record_, std::nullopt);
}

std::string encode(const Hello& hello) {
  const NodeInfo& info = hello.node_info;
  peer::Hello out;
  out.set_node(info.node_id.text());
  out.set_member_id(info.member_id);
  out.set_restore_id(info.restore_id);
  out.set_address(info.address);
  out.set_site(info.site);
  out.set_cluster_id(info.cluster_id);
  out.set_bootstrapped(info.bootstrapped);
  out.set_initial_members(info.initial_members_text);
  out.mutable_initial_member_ids()->Add(info.initial_member_ids.begin(), info.initial_member_ids.end());
  out.set_supported_version(info.command_versions.max_supported);
  out.set_active_version(info.command_versions.active);
  out.set_encryption_public_key(info.encryption_public_key);
  out.set_missing_state(info.needs_snapshot);
  out.set_first_index(info.first_log_index);
  if (info.join_as) out.set_join_as(info.join_as == MemberType::voter ? peer::Hello::VOTER : peer::Hello::OBSERVER);
  out.set_restoring(info.restoring);
  out.set_observer_only(info.observer_only);
  if (info.quorum_loss_survivor) {
    out.mutable_survivor()->set_is_voter(info.quorum_loss_survivor->is_voter);
    out.mutable_survivor()->set_term(info.quorum_loss_survivor->last_entry.term);
    out.mutable_survivor()->set_index(info.quorum_loss_survivor->last_entry.index);
  }
  out.set_process_id(hello.incarnation_id);
  out.set_is_configured_peer(hello.receiver_is_configured_peer);
  if (hello.rejection) *out.mutable_rejection() = rejection_to_wire(*hello.rejection);
  out.set_target_node(hello.target_node.text());
  for (const auto& [node, ip] : hello.peer_ips) {
    peer::Hello::Address& address = *out.add_addresses();
    address.set_node(node.text());
    address.set_ip(ip);
  }
  return out.SerializeAsString();
}

Result<Hello> decode_hello(std::string_view bytes) {
  constexpr std::string_view kSubject = "the other node's id";
  const auto in = parse_proto<peer::Hello>(bytes);
  // A zero would end the address in the list of members.
  if (!in || in->node().empty() || in->address().contains('\0')) return unknown_format_error(errors::PeerHello{});
  TRYV(validate_site_name(in->site()));
  Hello hello{
      .node_info = {.member_id = in->member_id(),
                    .restore_id = in->restore_id(),
                    .address = in->address(),
                    .site = in->site(),
                    .cluster_id = in->cluster_id(),
                    .bootstrapped = in->bootstrapped(),
                    .initial_members_text = in->initial_members(),
                    .initial_member_ids = {in->initial_member_ids().begin(), in->initial_member_ids().end()},
                    .command_versions = {.max_supported = in->supported_version(), .active = in->active_version()},
                    .encryption_public_key = in->encryption_public_key(),
                    .needs_snapshot = in->missing_state(),
                    .first_log_index = in->first_index(),
                    .restoring = in->restoring(),
                    .observer_only = in->observer_only()},
      .incarnation_id = in->process_id(),
      .receiver_is_configured_peer = in->is_configured_peer()};
  TRY(hello.node_info.node_id, NodeId::parse(in->node(), kSubject));
  if (in->join_as() == peer::Hello::VOTER) hello.node_info.join_as = MemberType::voter;
  if (in->join_as() == peer::Hello::OBSERVER) hello.node_info.join_as = MemberType::observer;
  if (in->has_survivor()) {
    const peer::Hello::Survivor& survivor = in->survivor();
    hello.node_info.quorum_loss_survivor = QuorumLossSurvivor{
        .is_voter = survivor.is_voter(), .last_entry = {.term = survivor.term(), .index = survivor.index()}};
  }
  if (in->has_rejection()) hello.rejection = rejection_from_wire(in->rejection());
  if (!in->target_node().empty()) {
    TRY(hello.target_node, NodeId::parse(in->target_node(), kSubject));
  }
  for (const peer::Hello::Address& address : in->addresses()) {
    TRY(const NodeId node, NodeId::parse(address.node(), kSubject));
    hello.peer_ips[node] = address.ip();
  }
  return hello;
}

std::string encode(const Error& error) {
  return rejection_to_wire(error).SerializeAsString();
}

Result<Error> decode_error(std::string_view bytes) {
  const auto in = parse_proto<peer::Error>(bytes);
  if (!in || in->code().empty()) return unknown_format_error(errors::PeerRefusal{});
  return rejection_from_wire(*in);
}

}  // namespace cc::consensus
