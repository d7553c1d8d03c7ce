#include "api_client/call.h"

#include <boost/json.hpp>
#include <fmt/format.h>

#include "api_client/errors.h"
#include "base/error_json.h"
#include "base/text/text.h"

namespace cc::api_client {

using In = contract::FieldDescriptor::Location;

namespace {

void add_query(std::string& target, const contract::RecordDescriptor& table, const void* request) {
  for (const auto& param : bind_fields(In::query, table, request)) {
    if (const auto text = encode_parameter(param))
      target += fmt::format("{}{}={}", target.contains('?') ? '&' : '?', param.field.name, percent_encode(*text));
  }
}

}  // namespace

bool is_too_large_error(const Error& error) {
  return error.code == Code::exhausted && !parse_error_details(error).contains("retry_after_seconds");
}

http::ClientRequest with_consistency(http::ClientRequest request, const contract::ReadConsistency& consistency) {
  add_query(request.target, contract::get_descriptor<contract::ReadConsistency>(), &consistency);
  return request;
}

http::ClientRequest encode_request(const contract::OperationInfo& operation, const void* request) {
  const contract::RecordDescriptor& table = operation.request_descriptor();
  http::ClientRequest out{.method = std::string(to_string(operation.method)), .target = std::string(operation.path)};
  for (const auto& param : bind_fields(In::path, table, request)) {
    const std::string rest = fmt::format("{{{}...}}", param.field.name);
    const bool is_rest = out.target.contains(rest);
    const std::string capture = is_rest ? rest : fmt::format("{{{}}}", param.field.name);
    out.target.replace(out.target.find(capture), capture.size(), percent_encode(*encode_parameter(param), is_rest));
  }
  add_query(out.target, table, request);
  for (const auto& param : bind_fields(In::header, table, request))
    if (auto text = encode_parameter(param)) out.headers.emplace_back(param.field.name, *std::move(text));
  for (const auto& param : bind_fields(In::raw_body, table, request))
    out.body = *static_cast<const std::string*>(param.value);
  if (has_json_body(operation)) {
    out.headers.emplace_back("Content-Type", "application/json");
    out.body = boost::json::serialize(encode_record(table, request));
  }
  return out;
}

Result<boost::json::value> decode_response(const contract::OperationInfo& operation,
                                           const http::ClientResponse& response, void* out) {
  if (response.status >= 400) return fail(http::parse_response_error(response));
  if (operation.response_codec == nullptr || response.status == 204 || response.status == 304)
    return boost::json::value();
  boost::system::error_code parse_error;
  boost::json::value body = boost::json::parse(response.body, parse_error);
  if (parse_error) return fail(errors::ResponseIsNoJson{.path = operation.path});
  if (auto read = decode_value(operation.response_codec(), body, out, "body", contract::DecodeMode::lenient); !read)
    return fail(errors::ResponseNotUnderstood{.path = operation.path, .cause = read.error()});
  return body;
}

}  // namespace cc::api_client
