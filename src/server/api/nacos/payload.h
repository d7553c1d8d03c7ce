// The only message of Nacos' gRPC services: the name of a type, headers, and a JSON object as bytes. It has few fields,
// which are read without a copy: a message may contain megabytes of content.
//
//   message Payload  { Metadata metadata = 2; google.protobuf.Any body = 3; }    of the body only `value` = 2 is used
//   message Metadata { string type = 3; map<string, string> headers = 7; string clientIp = 8; }
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "server/api/nacos/credentials.h"

namespace cc::api::nacos {

// Views into the parsed message.
struct GrpcPayload {
  std::string_view message_type = "";  // "ConfigQueryRequest"
  RawCredentials credentials{};        // from the headers
  std::string_view client_ip = "";     // as sent by the client; "" if it is missing
  std::string_view json = "";
};
// Fails with invalid_argument if the message is malformed.
Result<GrpcPayload> parse_grpc_payload(std::string_view message);

// Finds the credentials in an incomplete message, as far as it was received; clients write the headers first.
RawCredentials peek_credentials(std::string_view partial_message);

std::string encode_grpc_payload(std::string_view message_type, std::string_view json);

}  // namespace cc::api::nacos
