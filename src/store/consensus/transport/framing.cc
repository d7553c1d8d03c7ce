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

constexpr std::size_t kLongestReason = 1024;

std::size_t limit_of(RecordType type) {
  if (type == RecordType::message) return kLargestMessage;
  return type == RecordType::chunk ? kLargestChunk : kLargestControl;
}

std::unexpected<Error> not_understood(const Phrase& what) {
  return fail(errors::PeerDataFormatUnknown{.what = what});
}

// Must fit into a control record.
peer::Error refusal_to_wire(const Error& error) {
  Error shortened{error.code, printable(error.message, kLongestReason)};
  if (boost::json::serialize(error.values).size() <= kLongestReason) {
    shortened.reason = error.reason;
    shortened.values = error.values;
  }
  return to_wire(shortened);
}

Error refusal_from_wire(const peer::Error& in) {
  Error error = from_wire(in);
  std::string message = printable(error.message, kLongestReason);
  if (message != error.message) return {error.code, std::move(message)};
  return error;
}

}  // namespace

void append_record_header(RecordType type, std::size_t size, std::string& to) {
  char header[kRecordHeader];
  header[0] = static_cast<char>(type);
  put_little_endian(header + 1, static_cast<std::uint32_t>(size));
  to.append(header, sizeof header);
}

void append_record(RecordType type, std::string_view content, std::string& to) {
  append_record_header(type, content.size(), to);
  to += content;
}

Result<std::optional<Record>> RecordReader::next() {
  if (!record_) {
    const std::string_view rest = std::string_view(input_).substr(at_);
    if (rest.size() < kRecordHeader) {
      input_.erase(0, at_);
      at_ = 0;
      return std::nullopt;
    }
    const auto type = static_cast<RecordType>(rest[0]);
    if (type < RecordType::hello) return not_understood(errors::PeerRecord{});
    missing_ = get_little_endian<std::uint32_t>(rest.substr(1));
    if (missing_ > limit_of(type)) {
      return fail(errors::PeerRecordTooLarge{.size = missing_, .limit = limit_of(type)});
    }
    record_.emplace(type);
    record_->content.reserve(missing_);
    at_ += kRecordHeader;
  }
  const std::size_t piece = std::min(missing_, input_.size() - at_);
  record_->content.append(input_, at_, piece);
  at_ += piece;
  missing_ -= piece;
  if (at_ == input_.size()) {
    input_.clear();
    at_ = 0;
  }
  if (missing_ > 0) return std::nullopt;
  return std::exchange(record_, std::nullopt);
}

std::string encode(const Hello& hello) {
  const NodeInfo& info = hello.info;
  peer::Hello out;
  out.set_node(info.node.text());
  out.set_member(info.member);
  out.set_restored(info.restored);
  out.set_address(info.address);
  out.set_site(info.site);
  out.set_group(info.group);
  out.set_formed(info.formed);
  out.set_founders(info.founders);
  out.mutable_founder_ids()->Add(info.founder_ids.begin(), info.founder_ids.end());
  out.set_version_known(info.versions.known);
  out.set_version_used(info.versions.used);
  out.set_settings_id(info.settings_id);
  out.set_lacks_state(info.lacks_state);
  out.set_first_entry(info.first_entry);
  if (info.join_as) out.set_join_as(info.join_as == Membership::voter ? peer::Hello::VOTER : peer::Hello::OBSERVER);
  out.set_restores(info.restores);
  out.set_observer_only(info.observer_only);
  if (info.survivor) {
    out.mutable_survivor()->set_votes(info.survivor->votes);
    out.mutable_survivor()->set_term(info.survivor->end.term);
    out.mutable_survivor()->set_index(info.survivor->end.index);
  }
  out.set_instance(hello.instance);
  out.set_wanted(hello.wanted);
  if (hello.refusal) *out.mutable_refusal() = refusal_to_wire(*hello.refusal);
  out.set_to(hello.to.text());
  for (const auto& [node, ip] : hello.addresses) {
    peer::Hello::Address& address = *out.add_addresses();
    address.set_node(node.text());
    address.set_ip(ip);
  }
  return out.SerializeAsString();
}

Result<Hello> decode_hello(std::string_view bytes) {
  constexpr std::string_view kWhat = "the other node's id";
  const auto in = parse_as<peer::Hello>(bytes);
  // A zero would end the address in the list of members.
  if (!in || in->node().empty() || in->address().contains('\0')) return not_understood(errors::PeerHello{});
  TRYV(check_site_name(in->site()));
  Hello hello{.info = {.member = in->member(),
                       .restored = in->restored(),
                       .address = in->address(),
                       .site = in->site(),
                       .group = in->group(),
                       .formed = in->formed(),
                       .founders = in->founders(),
                       .founder_ids = {in->founder_ids().begin(), in->founder_ids().end()},
                       .versions = {.known = in->version_known(), .used = in->version_used()},
                       .settings_id = in->settings_id(),
                       .lacks_state = in->lacks_state(),
                       .first_entry = in->first_entry(),
                       .restores = in->restores(),
                       .observer_only = in->observer_only()},
              .instance = in->instance(),
              .wanted = in->wanted()};
  TRY(hello.info.node, NodeId::parse(in->node(), kWhat));
  if (in->join_as() == peer::Hello::VOTER) hello.info.join_as = Membership::voter;
  if (in->join_as() == peer::Hello::OBSERVER) hello.info.join_as = Membership::observer;
  if (in->has_survivor()) {
    const peer::Hello::Survivor& left = in->survivor();
    hello.info.survivor = Survivor{.votes = left.votes(), .end = {.term = left.term(), .index = left.index()}};
  }
  if (in->has_refusal()) hello.refusal = refusal_from_wire(in->refusal());
  if (!in->to().empty()) {
    TRY(hello.to, NodeId::parse(in->to(), kWhat));
  }
  for (const peer::Hello::Address& address : in->addresses()) {
    TRY(const NodeId node, NodeId::parse(address.node(), kWhat));
    hello.addresses[node] = address.ip();
  }
  return hello;
}

std::string encode(const Error& error) {
  return refusal_to_wire(error).SerializeAsString();
}

Result<Error> decode_error(std::string_view bytes) {
  const auto in = parse_as<peer::Error>(bytes);
  if (!in || in->code().empty()) return not_understood(errors::PeerRefusal{});
  return refusal_from_wire(*in);
}

}  // namespace cc::consensus
