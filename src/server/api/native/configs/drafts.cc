#include "server/service/configs/drafts.h"

#include <utility>

#include <fmt/format.h>

#include "base/error_json.h"
#include "base/text/text.h"
#include "net/http/message/etag.h"
#include "server/api/native/body_check.h"
#include "server/api/native/handler.h"
#include "server/api/native/responses.h"
#include "server/api/native/routes.h"
#include "server/api/untrusted_content.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::api::native {
namespace {

Task<Result<http::Response>> get_draft(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query_of_read(request, {}));
  CO_TRY(const ConfigKey key, key_of(request));
  CO_TRY(Draft draft, co_await service::read_draft(context, call, key));
  const std::string revision = std::to_string(draft.revision);
  const std::string tag = draft.md5.empty() ? revision + std::string(service::kMaskedTag) : revision;
  const bool known = http::if_none_match_matches(request.header("If-None-Match"), tag);
  http::Response response(known ? 304 : 200);
  response.header("ETag", http::etag(tag))
      .header("X-Config-Revision", revision)
      .header("X-Config-Base-Version", std::to_string(draft.base_version));
  if (known) co_return response;
  mark_user_content(response, media_type(draft.format))
      .header("X-Config-Format", to_string(draft.format))
      .header(draft.md5.empty() ? "X-Config-Masked" : "X-Config-Md5", draft.md5.empty() ? "true" : draft.md5)
      .body(std::move(draft.content));
  co_return response;
}

Task<Result<http::Response>> put_draft(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query(request, {"format", "base_version", "empty", "force"}));
  CO_TRYV(check_document(request));
  CO_TRY(const auto empty, flag_of(request, "empty"));
  CO_TRY(ConfigKey key, key_of(request));
  CO_TRY(const auto expected, expected_of(request));
  std::optional<Format> format;
  if (const auto given = request.query("format")) {
    CO_TRY(format, parse_format(*given));
  }
  std::optional<Version> base;
  if (const auto given = request.query("base_version")) {
    CO_TRY(base, parse_uint(*given, "base_version"));
  }
  CO_TRY(const auto force, flag_of(request, "force"));
  CO_TRY(const service::SavedDraft saved, co_await service::save_draft(context, call,
                                                                       {.key = std::move(key),
                                                                        .content = std::move(request.body),
                                                                        .format = format,
                                                                        .expected = expected,
                                                                        .base = base,
                                                                        .force = force.value_or(false),
                                                                        .may_be_empty = empty.value_or(false)}));
  json::object body{{"key", saved.key},
                    {"revision", saved.revision},
                    {"base_version", saved.base},
                    {"md5", saved.md5},
                    {"valid", !saved.problem.has_value()}};
  if (saved.problem) body["problem"] = problem_json(*saved.problem);
  add_warnings(body, saved.warnings);
  http::Response response = json_response(200, body);
  mark_repeated(response, saved.repeated);
  co_return response;
}

Task<Result<http::Response>> discard_draft(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query(request, {"force"}));
  CO_TRY(const ConfigKey key, key_of(request));
  CO_TRY(const auto expected, expected_of(request));
  CO_TRY(const auto force, flag_of(request, "force"));
  CO_TRY(const service::SavedDraft discarded,
         co_await service::discard_draft(context, call, key, expected, force.value_or(false)));
  http::Response response = json_response(200, json::object{{"key", discarded.key}, {"revision", discarded.revision}});
  mark_repeated(response, discarded.repeated);
  co_return response;
}

json::object draft_json(const Draft& draft) {
  json::object out{{"key", draft.key},
                   {"format", to_string(draft.format)},
                   {"base_version", draft.base_version},
                   {"revision", draft.revision},
                   {"size", draft.size},
                   {"md5", draft.md5},
                   {"author", draft.author},
                   {"time", format_time(draft.time)}};
  if (draft.secret) out["secret"] = true;
  return out;
}

Task<Result<http::Response>> list_drafts(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query_of_read(request, {"environment", "application", "cluster", "prefix", "limit", "cursor"}));
  CO_TRY(const PageRequest page, page_of(request));
  state::ConfigFilter filter{.environment = request.query("environment").value_or(""),
                             .application = request.query("application").value_or(""),
                             .cluster = request.query("cluster").value_or(""),
                             .prefix = request.query("prefix").value_or(""),
                             .text = {}};
  CO_TRY(const auto found, co_await service::list_drafts(context, call, std::move(filter), page));
  co_return json_response(200, page_json(found, draft_json));
}

}  // namespace

void add_draft_routes(Routes& routes) {
  http::Router& router = routes.router();
  service::Context& context = routes.context();
  constexpr auto kDraft = "/v1/drafts/{env}/{app}/{cluster}/{name...}";
  router.add(http::Method::get, kDraft, authenticated(context, get_draft));
  router.add(http::Method::put, kDraft, authenticated(context, put_draft));
  router.add(http::Method::delete_, kDraft, authenticated(context, discard_draft));
  router.add(http::Method::get, "/v1/drafts", authenticated(context, list_drafts));
}

}  // namespace cc::api::native
