// Responses in the formats of the versions of Nacos' HTTP API.
#pragma once

#include <string_view>

#include <boost/json/value.hpp>

#include "base/result.h"
#include "model/types.h"
#include "net/http/message/request_response.h"
#include "server/service/secrets/secret_access.h"

namespace cc::api::nacos {

enum class ApiVersion {
  v1,  // plain text
  v2,  // {"code":0,"message":"success","data":…}
  v3,  // the same, and a config also has its MD5 and type
};

// `release` may be null: the config does not exist.
http::Response config_response(const service::RequestContext& ctx, ApiVersion version, ReleasePtr release);
http::Response success_response(ApiVersion version);
// Wraps `data` in the envelope of API versions 2 and 3.
http::Response data_response(boost::json::value data);
http::Response not_found_response(std::string_view message);    // 404
http::Response unsupported_response(std::string_view message);  // 501
// A missing permission is always 403, logged in or not: clients then log in again.
http::Response error_response(ApiVersion version, const Error& error);

inline constexpr std::string_view kDiscoveryUnsupportedMessage =
    "Service discovery is not supported: this server keeps configuration only. Turn off discovery in the application, "
    "or give it the address of another server";

}  // namespace cc::api::nacos
