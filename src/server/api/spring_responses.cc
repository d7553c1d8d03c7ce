#include "server/api/spring_responses.h"

#include <boost/json.hpp>

#include "base/text/text.h"
#include "net/http/message/response_head.h"
#include "server/api/authentication.h"
#include "server/api/untrusted_content.h"

namespace cc::api {

http::Response make_empty_content_response(ConfigFormat format) {
  http::Response response(200);
  add_untrusted_content_headers(response, media_type(format == ConfigFormat::properties ? ConfigFormat::text : format));
  return response;
}

http::Response spring_error_response(const service::ServiceContext& services, const Error& error,
                                     const http::Request& request) {
  http::Response response = http::Response::error(error, request.request_id);  // sets status and headers
  response.set_body(
      boost::json::serialize(boost::json::object{{"timestamp", format_timestamp(services.clock.wall_time())},
                                                 {"status", response.status},
                                                 {"error", http::reason_phrase(response.status)},
                                                 {"message", error.message},
                                                 {"path", request.path()}}));
  return response;
}

Task<http::Response> run_spring_handler(const service::ServiceContext& services, const http::Request& request,
                                        Task<Result<http::Response>> handler) {
  auto response = co_await std::move(handler);
  if (!response) response = spring_error_response(services, response.error(), request);
  mark_response_if_stale(services, *response);
  co_return *std::move(response);
}

http::Response raw_content_response(const ReleasePtr& release) {
  http::Response response = make_empty_content_response(release->format);
  response.set_release_body(release);
  return response;
}

}  // namespace cc::api
