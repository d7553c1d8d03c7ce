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
enum : int { kDone = 0, kDenied = 10001, kInvalid = 20002, kMissing = 20004, kConflict = 20005, kServerError = 30000 };

int number_of(Code code) {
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

http::Response wrapped(unsigned status, int code, std::string_view message, json::value data) {
  return http::Response::json(
      status, json::serialize(json::object{{"code", code}, {"message", message}, {"data", std::move(data)}}));
}

json::object with_details(const service::Call& call, const Release& release) {
  return {{"resultCode", 200},
          {"errorCode", 0},
          {"success", true},
          {"content", service::open_content(call, release)},
          {"contentType", type_of(release)},
          {"md5", release.md5},
          {"lastModified", release.time.time_since_epoch().count()},
          {"encryptedDataKey", release.encrypted_data_key},
          {"beta", release.gray_name == kBeta}};
}

}  // namespace

http::Response config_answer(const service::Call& call, Version version, ReleasePtr release) {
  if (!release) {
    return version == Version::v1 ? http::Response::text(404, std::string(kNotThere) + "\n")
                                  : wrapped(version == Version::v2 ? 404 : 200, kMissing, kNotThere, nullptr);
  }
  if (version == Version::v2) return data_answer(json::string(service::open_content(call, *release)));
  if (version == Version::v3) return data_answer(with_details(call, *release));
  http::Response response(200);
  mark_user_content(response, "text/plain;charset=UTF-8");
  response.header("Config-Type", type_of(*release))
      .header("Content-MD5", release->md5)
      .header("Encrypted-Data-Key", release->encrypted_data_key)
      .header("Cache-Control", "no-cache,no-store");
  if (release->gray_name == kBeta) response.header("isBeta", "true");
  response.content(std::move(release));
  return response;
}

http::Response done_answer(Version version) {
  return version == Version::v1 ? http::Response::text(200, "true") : data_answer(true);
}

http::Response data_answer(json::value data) {
  return wrapped(200, kDone, "success", std::move(data));
}

http::Response missing_answer(std::string_view message) {
  return wrapped(404, kMissing, message, nullptr);
}

http::Response unsupported_answer(std::string_view message) {
  return wrapped(501, kServerError, message, nullptr);
}

http::Response error_answer(Version version, const Error& error) {
  const http::Response ours = http::Response::error(error, "");  // has the status and Retry-After
  const unsigned status = error.code == Code::unauthenticated ? 403 : ours.status;
  http::Response response = version == Version::v1 ? http::Response::text(status, error.message)
                                                   : wrapped(status, number_of(error.code), error.message, nullptr);
  if (const std::string_view after = ours.header("Retry-After"); !after.empty()) response.header("Retry-After", after);
  return response;
}

}  // namespace cc::api::nacos
