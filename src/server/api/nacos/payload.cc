#include "server/api/nacos/payload.h"

#include <cstdint>
#include <limits>

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>

#include "base/text/text.h"

namespace cc::api::nacos {
namespace {

using google::protobuf::io::CodedInputStream;
using google::protobuf::io::CodedOutputStream;

enum : std::uint32_t { kVarint = 0, kFixed64 = 1, kBytes = 2, kFixed32 = 5 };  // wire types of fields
constexpr std::uint32_t bytes_tag(std::uint32_t field) {
  return field << 3 | kBytes;
}
constexpr std::uint32_t kMetadata = bytes_tag(2), kBody = bytes_tag(3), kType = bytes_tag(3), kHeaders = bytes_tag(7),
                        kClientIp = bytes_tag(8), kKey = bytes_tag(1), kValue = bytes_tag(2);

// Calls `visit(tag, bytes)` for each field that is a string or a message; others are skipped. False when the message is
// malformed.
template <class Visit>
bool for_each_field(std::string_view message, Visit visit) {
  if (message.size() > std::size_t(std::numeric_limits<int>::max())) return false;
  CodedInputStream in(reinterpret_cast<const std::uint8_t*>(message.data()), static_cast<int>(message.size()));
  while (const std::uint32_t tag = in.ReadTag()) {
    std::uint64_t number = 0;
    std::uint32_t size = 0;
    switch (tag & 7) {
      case kVarint:
        if (!in.ReadVarint64(&number)) return false;
        break;
      case kFixed64:
        if (!in.Skip(8)) return false;
        break;
      case kFixed32:
        if (!in.Skip(4)) return false;
        break;
      case kBytes: {
        if (!in.ReadVarint32(&size)) return false;
        const auto at = static_cast<std::size_t>(in.CurrentPosition());
        if (size > message.size() - at || !in.Skip(static_cast<int>(size))) return false;
        if (!visit(tag, message.substr(at, size))) return false;
        break;
      }
      default:
        return false;
    }
  }
  return static_cast<std::size_t>(in.CurrentPosition()) == message.size();
}

bool is_utf8_string(std::string_view bytes) {
  return find_invalid_utf8(bytes) == std::string_view::npos;
}

bool read_header(std::string_view entry, GrpcPayload& payload) {
  std::string_view key, value;
  const bool is_complete = for_each_field(entry, [&](std::uint32_t tag, std::string_view bytes) {
    if (tag == kKey) key = bytes;
    if (tag == kValue) value = bytes;
    return true;
  });
  payload.credentials.set_from_header(key, value);
  return is_complete && is_utf8_string(key) && is_utf8_string(value);
}

bool read_metadata(std::string_view metadata, GrpcPayload& payload) {
  return for_each_field(metadata, [&](std::uint32_t tag, std::string_view bytes) {
    if (tag == kHeaders) return read_header(bytes, payload);
    if (tag == kType) payload.message_type = bytes;
    if (tag == kClientIp) payload.client_ip = bytes;
    return (tag != kType && tag != kClientIp) || is_utf8_string(bytes);
  });
}

bool read_message(std::string_view message, GrpcPayload& payload) {
  return for_each_field(message, [&](std::uint32_t tag, std::string_view bytes) {
    if (tag == kMetadata) return read_metadata(bytes, payload);
    if (tag != kBody) return true;
    return for_each_field(bytes, [&](std::uint32_t inner, std::string_view value) {
      if (inner == kValue) payload.json = value;
      return true;
    });
  });
}

std::size_t field_size(std::size_t bytes) {  // size of a field with this many bytes, including its tag
  return 1 + CodedOutputStream::VarintSize32(static_cast<std::uint32_t>(bytes)) + bytes;
}

}  // namespace

RawCredentials peek_credentials(std::string_view partial_message) {
  GrpcPayload payload;
  read_message(partial_message, payload);
  return payload.credentials;
}

Result<GrpcPayload> parse_grpc_payload(std::string_view message) {
  GrpcPayload payload;
  if (!read_message(message, payload) || payload.message_type.empty())
    return fail(Code::invalid_argument, "this is not a message of a Nacos client");
  return payload;
}

std::string encode_grpc_payload(std::string_view message_type, std::string_view json) {
  const std::size_t metadata = field_size(message_type.size()), body = field_size(json.size());
  std::string message;
  message.reserve(field_size(metadata) + field_size(body));
  google::protobuf::io::StringOutputStream to(&message);
  CodedOutputStream out(&to);
  const auto write = [&out](std::uint32_t tag, std::string_view bytes) {
    out.WriteTag(tag);
    out.WriteVarint32(static_cast<std::uint32_t>(bytes.size()));
    out.WriteRaw(bytes.data(), static_cast<int>(bytes.size()));
  };
  out.WriteTag(kMetadata);
  out.WriteVarint32(static_cast<std::uint32_t>(metadata));
  write(kType, message_type);
  out.WriteTag(kBody);
  out.WriteVarint32(static_cast<std::uint32_t>(body));
  write(kValue, json);
  out.Trim();
  return message;
}

}  // namespace cc::api::nacos
