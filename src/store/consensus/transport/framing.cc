#include "store/consensus/transport/framing.h"

#include <algorithm>
#include <utility>

#include <boost/json.hpp>

#include "base/error_json.h"
#include "base/little_endian.h"
#include "base/text/text.h"
#include "store/consensus/transport/errors.h"

namespace cc::consensus {
namespace {

namespace json = boost::json;

constexpr std::size_t kLongestReason = 1024;

std::size_t limit_of(RecordType type) {
  if (type == RecordType::message) return kLargestMessage;
  return type == RecordType::chunk ? kLargestChunk : kLargestControl;
}

std::unexpected<Error> not_understood(const Phrase& what) {
  return fail(errors::PeerDataFormatUnknown{.what = what});
}

// Must fit into a control record.
json::object to_json(const Error& error) {
  Error shortened{error.code, printable(error.message, kLongestReason)};
  if (json::serialize(error.values).size() <= kLongestReason) {
    shortened.reason = error.reason;
    shortened.values = error.values;
  }
  return error_json(shortened);
}

// Throws an exception of the standard library.
Error error_from(const json::value& value) {
  Error error = error_from_json(value).value();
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
    if (type < RecordType::hello || type > RecordType::end) return not_understood(errors::PeerRecord{});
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
  json::object object{{"node", info.node.text()},
                      {"member", info.member},
                      {"address", info.address},
                      {"group", info.group},
                      {"formed", info.formed},
                      {"founders", info.founders},
                      {"founder_ids", json::value_from(info.founder_ids)},
                      {"version", info.versions.known},
                      {"version_used", info.versions.used},
                      {"settings", info.settings_id},
                      {"lacks_state", info.lacks_state},
                      {"first_entry", info.first_entry},
                      {"instance", hello.instance},
                      {"wanted", hello.wanted}};
  if (info.reports_progress) object["site"] = info.site;
  if (info.restored != 0) object["restored"] = info.restored;
  if (info.join_as) object["join_as"] = to_string(*info.join_as);
  if (info.restores) object["restores"] = true;
  if (const auto& left = info.survivor)
    object["survivor"] = json::object{{"votes", left->votes}, {"term", left->end.term}, {"index", left->end.index}};
  if (hello.refusal) object["refusal"] = to_json(*hello.refusal);
  if (!hello.to.empty()) object["to"] = hello.to.text();
  if (!hello.addresses.empty()) {
    json::object& addresses = object["addresses"].emplace_object();
    for (const auto& [node, address] : hello.addresses)
      addresses[node.text()] = address;
  }
  return json::serialize(object);
}

Result<Hello> decode_hello(std::string_view text) try {
  const json::value value = json::parse(text);
  Hello hello;
  NodeInfo& info = hello.info;
  TRY(info.node, NodeId::parse(value.at("node").as_string(), "the other node's id"));
  info.member = value.at("member").to_number<MemberId>();
  info.address = json::value_to<std::string>(value.at("address"));
  if (info.address.contains('\0')) return not_understood(errors::PeerHello{});  // ends it in the list of members
  info.group = json::value_to<std::string>(value.at("group"));
  info.formed = value.at("formed").as_bool();
  info.founders = json::value_to<std::string>(value.at("founders"));
  info.founder_ids = json::value_to<std::vector<MemberId>>(value.at("founder_ids"));
  info.versions.known = value.at("version").to_number<std::uint64_t>();
  info.versions.used = value.at("version_used").to_number<std::uint64_t>();
  info.settings_id = json::value_to<std::string>(value.at("settings"));
  info.lacks_state = value.at("lacks_state").as_bool();
  info.first_entry = value.at("first_entry").to_number<Index>();
  hello.instance = json::value_to<std::string>(value.at("instance"));
  hello.wanted = value.at("wanted").as_bool();
  info.reports_progress = value.as_object().contains("site");
  if (info.reports_progress) {
    info.site = json::value_to<std::string>(value.at("site"));
    TRYV(check_site_name(info.site));
  }
  if (const auto* restored = value.as_object().if_contains("restored"))
    info.restored = restored->to_number<std::uint64_t>();
  if (const auto* as = value.as_object().if_contains("join_as"))
    info.join_as = as->as_string() == to_string(Membership::voter) ? Membership::voter : Membership::observer;
  info.restores = value.as_object().contains("restores");
  if (const auto* left = value.as_object().if_contains("survivor")) {
    info.survivor =
        Survivor{.votes = left->at("votes").as_bool(),
                 .end = {.term = left->at("term").to_number<Term>(), .index = left->at("index").to_number<Index>()}};
  }
  if (const auto* refusal = value.as_object().if_contains("refusal")) hello.refusal = error_from(*refusal);
  if (const auto* to = value.as_object().if_contains("to")) {
    TRY(hello.to, NodeId::parse(to->as_string(), "the other node's id"));
  }
  if (const auto* addresses = value.as_object().if_contains("addresses")) {
    for (const auto& each : addresses->as_object()) {
      TRY(const NodeId node, NodeId::parse(each.key(), "the other node's id"));
      hello.addresses[node] = json::value_to<std::string>(each.value());
    }
  }
  return hello;
} catch (const std::exception&) {
  return not_understood(errors::PeerHello{});
}

std::string encode(const Error& error) {
  return json::serialize(to_json(error));
}

Result<Error> decode_error(std::string_view text) try {
  return error_from(json::parse(text));
} catch (const std::exception&) {
  return not_understood(errors::PeerRefusal{});
}

}  // namespace cc::consensus
