#include "server/api/nacos/grpc_reply.h"

#include <boost/json.hpp>
#include <fmt/compile.h>
#include <fmt/format.h>

#include "server/api/nacos/configs.h"
#include "server/api/nacos/payload.h"

namespace cc::api::nacos {

ErrorCode to_error_code(const Error& error) {
  switch (error.code) {
    case Code::unauthenticated:
    case Code::permission_denied:
      return ErrorCode::denied;
    case Code::invalid_argument:
      return ErrorCode::invalid;
    default:
      return ErrorCode::failed;
  }
}

std::string quote_json(std::string_view text) {
  return boost::json::serialize(boost::json::string_view(text));
}

std::string encode_success_reply(std::string_view response_type, std::string_view request_id,
                                 std::string_view json_members) {
  return encode_grpc_payload(
      response_type, fmt::format(FMT_COMPILE(R"({{"resultCode":200,"errorCode":0,"success":true,"requestId":{}{}}})"),
                                 quote_json(request_id), json_members));
}

std::string encode_error_reply(std::string_view response_type, std::string_view request_id, ErrorCode code,
                               std::string_view message, std::string_view json_members) {
  return encode_grpc_payload(
      response_type, fmt::format(R"({{"resultCode":500,"errorCode":{},"message":{},"success":false,"requestId":{}{}}})",
                                 static_cast<int>(code), quote_json(message), quote_json(request_id), json_members));
}

std::string render_config_json_members(const service::RequestContext& ctx, const Release& release) {
  return fmt::format(
      R"(,"content":{},"md5":"{}","contentType":"{}","lastModified":{},"encryptedDataKey":"{}","beta":{})",
      quote_json(service::reveal_content(ctx, release)), release.md5, config_type(release),
      release.published_at.time_since_epoch().count(), release.encrypted_data_key,
      release.change_name == kBetaReleaseName);
}

std::string encode_config_reply(std::string_view request_id, std::string_view json_members) {
  return encode_success_reply("ConfigQueryResponse", request_id, json_members);
}

std::string encode_config_not_found_reply(std::string_view request_id) {
  return encode_error_reply("ConfigQueryResponse", request_id, ErrorCode::not_found, kConfigNotFoundMessage,
                            R"(,"lastModified":0,"beta":false)");
}

}  // namespace cc::api::nacos
