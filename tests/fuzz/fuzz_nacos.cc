// Input of Nacos' clients: a gRPC message, a multipart form, or the list of a long poll. It must be parsed or rejected,
// and the result must be a part of it.
#include <cstdint>
#include <string>
#include <string_view>

#include "cost_limit.h"
#include "require.h"
#include "server/api/nacos/payload.h"
#include "server/api/nacos/request.h"

namespace {

using namespace cc;
using fuzz::require;

void read_message(std::string_view message) {
  const auto payload = api::nacos::parse_grpc_payload(message);
  if (!payload) return;
  require(message.contains(payload->message_type) && message.contains(payload->json), "what is read was sent");
  require(payload->credentials == api::nacos::peek_credentials(message),
          "the credentials are the same before the message is whole");
  const std::string encoded = api::nacos::encode_grpc_payload(payload->message_type, payload->json);
  const auto reparsed = api::nacos::parse_grpc_payload(encoded);
  require(reparsed && reparsed->message_type == payload->message_type && reparsed->json == payload->json,
          "what is written is read again");
}

void read_list(std::string_view text) {
  const auto listened = api::nacos::parse_listening_configs(text);
  if (!listened) return;
  require(!listened->empty(), "a list names something");
  for (const api::nacos::ListeningConfig& config : *listened)
    require(!api::nacos::encode_changed_config(config).contains('\n'), "an answer has one line");
}

void read_form(std::string_view body) {
  const auto query = api::nacos::multipart_to_query("multipart/form-data; boundary=b", body);
  require(!query || body.contains("--b--"), "a form that is cut off is refused");
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const cc::fuzz::CostLimit cost_limit;
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  read_message(input);
  read_list(input);
  read_form(input);
  return 0;
}
