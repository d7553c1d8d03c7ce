#include "server/api/native/handler.h"

#include <algorithm>
#include <span>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/text/text.h"
#include "contract/errors.h"
#include "model/gray.h"
#include "model/quote.h"
#include "model/sealed.h"
#include "net/http/message/etag.h"
#include "server/api/errors.h"
#include "server/api/forwarding.h"
#include "server/api/native/errors.h"
#include "server/api/native/responses.h"
#include "server/api/session_cookie.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::api::native {
namespace {

constexpr std::string_view kConsistency = "consistency", kMinRevision = "min_revision";
constexpr std::string_view kUserHeader = "X-Config-User";

http::Response response_or_refusal(Result<http::Response> response, const http::Request& request) {
  if (response) return *std::move(response);
  http::Response refusal = http::Response::error(response.error(), request.request_id);
  mark_repeated(refusal, response.error().repeated);
  return refusal;
}

Task<http::Response> answer(service::Context& context, const Action& act, service::Call call, http::Request& request) {
  http::Response response = response_or_refusal(co_await act(context, std::move(call), request), request);
  if (!is_read(request)) mark_stale(context, response);  // not the health checks
  co_return response;
}

Task<http::Response> answer_change(service::Context& context, const Action& act, contract::Login login,
                                   Fingerprint fingerprint, http::Request& request) {
  const Result<Authorization> authorization = authorization_of(context, request);
  const auto current = co_await service::await_current(
      context,
      {.authorization = authorization ? authorization->view() : std::string_view(), .address = request.remote_address});
  if (!current) co_return http::Response::error(current.error(), request.request_id);
  Result<service::Call> call =
      login == contract::Login::ignored ? anonymous_call(context, request) : call_of(context, request, fingerprint);
  if (!call) co_return http::Response::error(call.error(), request.request_id);
  current->give_to(*call);
  co_return response_or_refusal(co_await act(context, *std::move(call), request), request);
}

Task<Result<service::Call>> await_read_consistency(service::Context& context, service::Call call,
                                                   const http::Request& request) {
  CO_TRY(const service::ReadConsistency wanted, consistency_of(request));
  CO_TRY(const Authorization authorization, authorization_of(context, request));
  co_return co_await api::await_read_consistency(context, std::move(call), request, authorization.view(), wanted);
}

Task<http::Response> answer_read(service::Context& context, const Action& act, service::Call call,
                                 http::Request& request) {
  Result<http::Response> response;
  if (!request.query(kConsistency) && !request.query(kMinRevision)) {
    response = co_await act(context, std::move(call), request);
  } else if (auto fresh = co_await await_read_consistency(context, std::move(call), request); fresh) {
    response = co_await act(context, *std::move(fresh), request);
  } else {
    response = fail(std::move(fresh).error());
  }
  http::Response answer = response ? *std::move(response) : http::Response::error(response.error(), request.request_id);
  mark_stale(context, answer);
  co_return answer;
}

Task<http::Response> refuse(Error error, http::Request& request) {
  co_return http::Response::error(error, request.request_id);
}

// "\"12\"", W/"12" or "12-masked" → 12. A proxy that compresses may have made the tag weak; the revision is the same.
Result<Revision> revision_of(std::string_view if_match) {
  const auto etags = http::parse_etags(if_match);
  if (!etags || etags->tags.size() != 1) return fail(errors::IfMatchInvalid{.value = if_match});
  std::string_view revision = etags->tags.front().opaque;
  for (const std::string_view tag : {service::kMaskedTag, kTagOfValues})
    if (revision.ends_with(tag)) revision.remove_suffix(tag.size());
  revision = revision.substr(0, revision.find(kTagOfGray));
  return parse_uint(revision, errors::RevisionInIfMatch{});
}

// curl -d and many libraries send JSON with the content type of a form by default: it is accepted as JSON. Browsers are
// the exception, recognised by the header Origin: any web page can send a form to this server, but needs permission
// (CORS) to send JSON.
Result<> json_is_sent(const http::Request& request) {
  const std::string_view type = request.header("Content-Type");
  const std::string_view media = trim(type.substr(0, type.find(';')));
  if (equal_ignoring_case("application/json", media)) return {};
  const bool undeclared = media.empty() || (equal_ignoring_case("application/x-www-form-urlencoded", media) &&
                                            (request.body.empty() || trim(request.body).starts_with('{')));
  if (undeclared && request.header("Origin").empty()) return {};
  if (media.empty()) return fail(errors::JsonContentTypeMissing{});
  return fail(errors::JsonContentTypeRequired{.type = media});
}

// The console sends the name of its user: another user may have logged in in the same browser since, which replaces the
// cookie.
Result<> is_made_by(const http::Request& request, std::string_view caller) {
  const std::string_view given = request.header(kUserHeader);
  if (given.empty()) return {};
  TRY(const std::string user, percent_decode(given));
  if (user == caller) return {};
  return fail(errors::LoginOfOtherUser{.header = kUserHeader, .user = user, .caller = caller});
}

}  // namespace

Result<service::Call> call_of(service::Context& context, const http::Request& request, Fingerprint fingerprint) {
  TRY(const Authorization authorization, authorization_of(context, request));
  TRY(service::Call call, api::call_of(context, request, authorization.view(), fingerprint));
  TRYV(is_made_by(request, call.caller->name));
  return call;
}

http::Handler authenticated(service::Context& context, Action act) {
  return [&context, act = std::move(act)](http::Request& request) {
    auto call = call_of(context, request);
    if (!call) return refuse(std::move(call).error(), request);
    if (is_read(request)) return answer_read(context, act, *std::move(call), request);
    return answer(context, act, *std::move(call), request);
  };
}

http::Handler when_current(service::Context& context, Action act, contract::Login login, Fingerprint fingerprint) {
  return at_voter(context, [&context, act = std::move(act), login, fingerprint](http::Request& request) {
    return answer_change(context, act, login, fingerprint, request);
  });
}

service::Call anonymous_call(const service::Context& context, const http::Request& request) {
  static const auto kAnonymous = std::make_shared<const identity::Caller>(identity::Caller{.name = "anonymous"});
  service::Call call = call_without_caller(context, request);
  call.caller = kAnonymous;
  return call;
}

http::Handler without_authentication(service::Context& context, Action act) {
  return [&context, act = std::move(act)](http::Request& request) {
    return answer(context, act, anonymous_call(context, request), request);
  };
}

Result<ConfigKey> key_of(const http::Request& request) {
  const auto& captures = request.captures;
  ConfigKey key{
      .environment = captures.at(0), .application = captures.at(1), .cluster = captures.at(2), .name = captures.at(3)};
  TRYV(check(key));
  return key;
}

Result<json::object> json_object_of(const http::Request& request, JsonLimits limits) {
  TRYV(json_is_sent(request));
  if (request.body.empty()) return json::object{};
  TRY(json::value value, parse_json(request.body, limits));
  if (!value.is_object()) return fail(errors::BodyNotJsonObject{});
  return std::move(value.get_object());
}

Result<std::optional<service::Expected>> expected_of(const http::Request& request) {
  const std::string_view match = trim(request.header("If-Match"));
  const std::string_view none = trim(request.header("If-None-Match"));
  if (!match.empty() && !none.empty()) return fail(errors::IfMatchWithIfNoneMatch{});
  if (!none.empty()) {
    if (none == "*") return service::Expected(0);
    return fail(errors::IfNoneMatchOfChangeInvalid{});
  }
  if (match.empty()) return std::nullopt;
  if (match == "*") return service::Expected::anything();
  TRY(const Revision revision, revision_of(match));
  return service::Expected(revision);
}

Result<> check_query(const http::Request& request, std::span<const std::string_view> known) {
  const auto unknown = request.unknown_query(known);
  if (!unknown) {
    // A proxy may use another one of the duplicate parameters than this node.
    const auto repeated = request.target.contains('&') ? request.repeated_query() : std::nullopt;
    if (!repeated) return {};
    return fail(errors::QueryParameterRepeated{.name = *repeated});
  }
  if (known.empty()) return fail(errors::QueryParameterUnexpected{.name = *unknown});
  const std::string_view near = closest_match(*unknown, {known.begin(), known.end()});
  if (near.empty()) return fail(errors::QueryParameterUnknown{.name = *unknown, .known = known});
  return fail(errors::QueryParameterMistyped{.name = *unknown, .near = near});
}

Result<> only_query(const http::Request& request, std::initializer_list<std::string_view> known) {
  return check_query(request, {known.begin(), known.size()});
}

Result<> only_query_of_read(const http::Request& request, std::initializer_list<std::string_view> known) {
  std::vector<std::string_view> all(known);
  all.insert(all.end(), {kConsistency, kMinRevision});
  return check_query(request, all);
}

Result<service::ReadConsistency> consistency_of(const http::Request& request) {
  service::ReadConsistency wanted;
  if (const auto consistency = request.query(kConsistency)) {
    if (*consistency != "strong") return fail(errors::ConsistencyInvalid{.value = *consistency});
    wanted.strong = true;
  }
  if (const auto revision = request.query(kMinRevision)) {
    TRY(wanted.min_revision, parse_uint(*revision, kMinRevision));
  }
  return wanted;
}

state::ConfigFilter filter_of(contract::KeyFilter where) {
  return {.environment = std::move(where.environment),
          .application = std::move(where.application),
          .cluster = std::move(where.cluster),
          .prefix = std::move(where.name_prefix),
          .text = {}};
}

void mark_source(archive::Source source, http::Response& response) {
  response.header("X-Config-Source", std::string(archive::to_string(source)));
}

http::Response json_response(unsigned status, const json::value& body) {
  return http::Response::json(status, json::serialize(body));
}

}  // namespace cc::api::native
