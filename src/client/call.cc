#include "client/call.h"

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "client/errors.h"

namespace cc::client {

using In = contract::Field::In;

namespace {

void add_query(std::string& target, const contract::Record& table, const void* request) {
  for (const auto& each : fields_in(In::query, table, request)) {
    if (const auto text = write_parameter(each))
      target += fmt::format("{}{}={}", target.contains('?') ? '&' : '?', each.field.name, percent_encode(*text));
  }
}

}  // namespace

http::ClientRequest consistent(http::ClientRequest request, const contract::ReadConsistency& consistency) {
  add_query(request.target, contract::record_of<contract::ReadConsistency>(), &consistency);
  return request;
}

http::ClientRequest make_request(const contract::OperationInfo& operation, const void* request) {
  const contract::Record& table = operation.request();
  http::ClientRequest out{.method = std::string(to_string(operation.method)), .target = std::string(operation.path)};
  for (const auto& each : fields_in(In::path, table, request)) {
    const std::string rest = fmt::format("{{{}...}}", each.field.name);
    const bool is_rest = out.target.contains(rest);
    const std::string capture = is_rest ? rest : fmt::format("{{{}}}", each.field.name);
    out.target.replace(out.target.find(capture), capture.size(), percent_encode(*write_parameter(each), is_rest));
  }
  add_query(out.target, table, request);
  for (const auto& each : fields_in(In::header, table, request))
    if (auto text = write_parameter(each)) out.headers.emplace_back(each.field.name, *std::move(text));
  for (const auto& each : fields_in(In::content, table, request))
    out.body = *static_cast<const std::string*>(each.value);
  if (has_json_body(operation)) {
    out.headers.emplace_back("Content-Type", "application/json");
    out.body = boost::json::serialize(write_record(table, request));
  }
  return out;
}

Result<boost::json::value> read_response(const contract::OperationInfo& operation, const http::ClientResponse& from,
                                         void* into) {
  if (from.status >= 400) return fail(http::error_of(from));
  if (operation.response == nullptr || from.status == 204 || from.status == 304) return boost::json::value();
  boost::system::error_code broken;
  boost::json::value body = boost::json::parse(from.body, broken);
  if (broken) return fail(errors::ResponseIsNoJson{.path = operation.path});
  if (auto read = read_value(operation.response(), body, into, "body", contract::Reading::lenient); !read)
    return fail(errors::ResponseNotUnderstood{.path = operation.path, .cause = read.error()});
  return body;
}

}  // namespace cc::client
