#include "server/api/nacos/reply.h"

#include <boost/json.hpp>
#include <fmt/compile.h>
#include <fmt/format.h>

#include "server/api/nacos/configs.h"
#include "server/api/nacos/payload.h"

namespace cc::api::nacos {

ErrorCode error_code_of(const Error& error) {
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

std::string json_text(std::string_view text) {
  return boost::json::serialize(boost::json::string_view(text));
}

std::string done_reply(std::string_view type, std::string_view request_id, std::string_view members) {
  return make_payload(type,
                      fmt::format(FMT_COMPILE(R"({{"resultCode":200,"errorCode":0,"success":true,"requestId":{}{}}})"),
                                  json_text(request_id), members));
}

std::string error_reply(std::string_view type, std::string_view request_id, ErrorCode code, std::string_view message,
                        std::string_view members) {
  return make_payload(
      type, fmt::format(R"({{"resultCode":500,"errorCode":{},"message":{},"success":false,"requestId":{}{}}})",
                        static_cast<int>(code), json_text(message), json_text(request_id), members));
}

std::string config_members(const service::Call& call, const Release& release) {
  return fmt::format(
      R"(,"content":{},"md5":"{}","contentType":"{}","lastModified":{},"encryptedDataKey":"{}","beta":{})",
      json_text(service::open_content(call, release)), release.md5, type_of(release),
      release.time.time_since_epoch().count(), release.encrypted_data_key, release.gray_name == kBeta);
}

std::string config_reply(std::string_view request_id, std::string_view members) {
  return done_reply("ConfigQueryResponse", request_id, members);
}

std::string no_config_reply(std::string_view request_id) {
  return error_reply("ConfigQueryResponse", request_id, ErrorCode::not_found, kNotThere,
                     R"(,"lastModified":0,"beta":false)");
}

}  // namespace cc::api::nacos
