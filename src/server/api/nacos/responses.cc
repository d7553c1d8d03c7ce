#include "server/api/nacos/responses.h"

#include <string>
#include <utility>

#include <boost/json.hpp>

#include "server/api/nacos/configs.h"
#include "server/api/untrusted_content.h"

namespace cc::api::nacos {
namespace {

namespace json = boost::json;

// The error codes of Nacos since version 2 of its API.
enum : int {
  kSuccess = 0,
  kDenied = 10001,
  kInvalid = 20002,
  kMissing = 20004,
  kConflict = 20005,
  kServerError = 30000
};

int to_nacos_code(Code code) {
  switch (code) {
    case Code::unauthenticated:
    case Code::permission_denied:
      return kDenied;
    case Code::invalid_argument:
      return kInvalid;
    case Code::not_found:
      return kMissing;
    case Code::conflict:
      return kConflict;
    default:
      return kServerError;
  }
}

http::Response envelope_response(unsigned status, int code, std::string_view message, json::value data) {
  return http::Response::json(
      status, json::serialize(json::object{{"code", code}, {"message", message}, {"data", std::move(data)}}));
}

json::object config_details_json(const service::RequestContext& ctx, const Release& release) {
  return {{"resultCode", 200},
          {"errorCode", 0},
          {"success", true},
          {"content", service::reveal_content(ctx, release)},
          {"contentType", config_type(release)},
          {"md5", release.md5},
          {"lastModified", release.published_at.time_since_epoch().count()},
          {"encryptedDataKey", release.encrypted_data_key},
          {"beta", release.change_name == kBetaReleaseName}};
}

}  // namespace

http::Response config_response(const service::RequestContext& ctx, ApiVersion version, ReleasePtr release) {
  if (!release) {
    return version == ApiVersion::v1
               ? http::Response::text(404, std::string(kConfigNotFoundMessage) + "\n")
               : envelope_response(version == ApiVersion::v2 ? 404 : 200, kMissing, kConfigNotFoundMessage, nullptr);
  }
  if (version == ApiVersion::v2) return data_response(json::string(service::reveal_content(ctx, *release)));
  if (version == ApiVersion::v3) return data_response(config_details_json(ctx, *release));
  http::Response response(200);
  add_untrusted_content_headers(response, "text/plain;charset=UTF-8");
  response.add_header("Config-Type", config_type(*release))
      .add_header("Content-MD5", release->md5)
      .add_header("Encrypted-Data-Key", release->encrypted_data_key)
      .add_header("Cache-Control", "no-cache,no-store");
  if (release->change_name == kBetaReleaseName) response.add_header("isBeta", "true");
  response.set_release_body(std::move(release));
  return response;
}

http::Response success_response(ApiVersion version) {
  return version == ApiVersion::v1 ? http::Response::text(200, "true") : data_response(true);
}

http::Response data_response(json::value data) {
  return envelope_response(200, kSuccess, "success", std::move(data));
}

http::Response not_found_response(std::string_view message) {
  return envelope_response(404, kMissing, message, nullptr);
}

http::Response unsupported_response(std::string_view message) {
  return envelope_response(501, kServerError, message, nullptr);
}

http::Response error_response(ApiVersion version, const Error& error) {
  const http::Response native = http::Response::error(error, "");  // has the status and Retry-After
  const unsigned status = error.code == Code::unauthenticated ? 403 : native.status;
  http::Response response = version == ApiVersion::v1
                                ? http::Response::text(status, error.message)
                                : envelope_response(status, to_nacos_code(error.code), error.message, nullptr);
  if (const std::string_view after = native.header("Retry-After"); !after.empty())
    response.add_header("Retry-After", after);
  return response;
}

}  // namespace cc::api::nacos
