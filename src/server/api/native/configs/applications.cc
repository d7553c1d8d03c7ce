// Environments, applications and clusters.
#include "base/text/text.h"
#include "server/api/native/configs/freeze_json.h"
#include "server/api/native/handler.h"
#include "server/api/native/json_members.h"
#include "server/api/native/responses.h"
#include "server/api/native/routes.h"
#include "server/service/configs/environments.h"

namespace cc::api::native {
namespace {

json::object environment_json(const Environment& environment, Wall now) {
  json::object out{{"name", environment.name},
                   {"description", environment.description},
                   {"created", format_time(environment.created)},
                   {"production", environment.production}};
  if (environment.order != 0) out["order"] = environment.order;
  if (!environment.color.empty()) out["color"] = environment.color;
  if (!environment.refuse_warnings.empty()) out["refuse_warnings"] = json::value_from(environment.refuse_warnings);
  if (environment.approvals != 0) out["approvals"] = environment.approvals;
  if (!environment.freezes.empty()) out["freezes"] = freezes_json(environment.freezes);
  if (const auto frozen = frozen_at(environment.freezes, now)) {
    out["frozen_until"] = format_time(frozen->until);
    if (!frozen->reason.empty()) out["frozen_reason"] = frozen->reason;
  }
  return out;
}

auto environment_json_at(Wall now) {
  return [now](const Environment& environment) { return environment_json(environment, now); };
}

json::object application_json(const Application& application) {
  json::object out{{"name", application.name},
                   {"department", application.department},
                   {"owner", application.owner},
                   {"description", application.description},
                   {"created", format_time(application.created)}};
  if (!application.readers.empty()) out["readers"] = json::value_from(application.readers);
  return out;
}

json::object cluster_json(const Cluster& cluster) {
  return {{"environment", cluster.environment},
          {"application", cluster.application},
          {"cluster", cluster.name},
          {"description", cluster.description},
          {"created", format_time(cluster.created)}};
}

template <class T, class ToJson>
http::Response put_answer(const service::PutResult<T>& put, const ToJson& to_json) {
  http::Response response = json_response(put.created ? 201 : 200, to_json(put.item));
  mark_repeated(response, put.repeated);
  return response;
}

http::Response deleted_answer(json::object what, const service::CommitResult& done) {
  what["revision"] = done.revision;
  http::Response response = json_response(200, what);
  mark_repeated(response, done.repeated);
  return response;
}

// --- environments ---

Task<Result<http::Response>> list_environments(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query_of_read(request, {"limit", "cursor"}));
  CO_TRY(const state::PageRequest page, page_of(request));
  CO_TRY(const auto found, co_await service::list_environments(context, call, page));
  co_return json_response(200, page_json(found, environment_json_at(context.clock.wall())));
}

Task<Result<http::Response>> get_environment(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query_of_read(request, {}));
  CO_TRY(const Environment found, co_await service::read_environment(context, call, request.captures[0]));
  co_return json_response(200, environment_json(found, context.clock.wall()));
}

Task<Result<http::Response>> put_environment(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_dry_run(request, call));
  CO_TRY(const json::object body, object_of(request, {"description", "order", "color", "production", "refuse_warnings",
                                                      "approvals", "freezes", "add_freezes"}));
  service::EnvironmentChange change{.name = request.captures[0], .description = {}};
  CO_TRY(change.description, optional_string(body, "description"));
  CO_TRY(change.order, optional_number(body, "order"));
  CO_TRY(change.color, optional_string(body, "color"));
  CO_TRY(change.production, optional_bool(body, "production"));
  if (body.contains("refuse_warnings")) {
    CO_TRY(change.refuse_warnings, optional_strings(body, "refuse_warnings"));
  }
  CO_TRY(change.approvals, optional_number(body, "approvals"));
  if (body.contains("freezes")) {
    CO_TRY(change.freezes, freezes_in(body, "freezes"));
  }
  CO_TRY(change.more_freezes, freezes_in(body, "add_freezes"));
  CO_TRY(const auto put, co_await service::put_environment(context, call, std::move(change)));
  if (call.dry_run) co_return http::Response(204);
  co_return put_answer(put, environment_json_at(context.clock.wall()));
}

Task<Result<http::Response>> delete_environment(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_dry_run(request, call));
  CO_TRY(const service::CommitResult done, co_await service::delete_environment(context, call, request.captures[0]));
  if (call.dry_run) co_return http::Response(204);
  co_return deleted_answer({{"name", request.captures[0]}}, done);
}

// --- applications ---

Task<Result<http::Response>> list_applications(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query_of_read(request, {"limit", "cursor"}));
  CO_TRY(const state::PageRequest page, page_of(request));
  CO_TRY(const auto found, co_await service::list_applications(context, call, page));
  co_return json_response(200, page_json(found, application_json));
}

Task<Result<http::Response>> get_application(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query_of_read(request, {}));
  CO_TRY(const Application found, co_await service::read_application(context, call, request.captures[0]));
  co_return json_response(200, application_json(found));
}

Task<Result<http::Response>> put_application(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_dry_run(request, call));
  CO_TRY(const json::object body, object_of(request, {"department", "owner", "description", "readers"}));
  service::ApplicationChange change{.name = request.captures[0], .department = {}, .owner = {}, .description = {}};
  CO_TRY(change.department, optional_string(body, "department"));
  CO_TRY(change.owner, optional_string(body, "owner"));
  CO_TRY(change.description, optional_string(body, "description"));
  if (body.contains("readers")) {
    CO_TRY(change.readers, optional_strings(body, "readers"));
  }
  CO_TRY(const auto put, co_await service::put_application(context, call, std::move(change)));
  if (call.dry_run) co_return http::Response(204);
  co_return put_answer(put, application_json);
}

Task<Result<http::Response>> delete_application(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_dry_run(request, call));
  CO_TRY(const service::CommitResult done, co_await service::delete_application(context, call, request.captures[0]));
  if (call.dry_run) co_return http::Response(204);
  co_return deleted_answer({{"name", request.captures[0]}}, done);
}

// --- clusters ---

service::ClusterName cluster_of(const http::Request& request) {
  return {.environment = request.captures[0], .application = request.captures[1], .name = request.captures[2]};
}

Task<Result<http::Response>> list_clusters(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query_of_read(request, {"environment", "application", "limit", "cursor"}));
  CO_TRY(const state::PageRequest page, page_of(request));
  CO_TRY(const auto found, co_await service::list_clusters(context, call, request.query("environment").value_or(""),
                                                           request.query("application").value_or(""), page));
  co_return json_response(200, page_json(found, cluster_json));
}

Task<Result<http::Response>> put_cluster(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_dry_run(request, call));
  CO_TRY(const json::object body, object_of(request, {"description"}));
  CO_TRY(auto description, optional_string(body, "description"));
  CO_TRY(const auto put, co_await service::put_cluster(context, call, cluster_of(request), std::move(description)));
  if (call.dry_run) co_return http::Response(204);
  co_return put_answer(put, cluster_json);
}

Task<Result<http::Response>> delete_cluster(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_dry_run(request, call));
  const service::ClusterName cluster = cluster_of(request);
  CO_TRY(const service::CommitResult done, co_await service::delete_cluster(context, call, cluster));
  if (call.dry_run) co_return http::Response(204);
  co_return deleted_answer(
      {{"environment", cluster.environment}, {"application", cluster.application}, {"cluster", cluster.name}}, done);
}

}  // namespace

void add_application_routes(http::Router& router, service::Context& context) {
  router.add(http::Method::get, "/v1/environments", authenticated(context, list_environments));
  router.add(http::Method::get, "/v1/environments/{env}", authenticated(context, get_environment));
  router.add(http::Method::put, "/v1/environments/{env}", authenticated(context, put_environment));
  router.add(http::Method::delete_, "/v1/environments/{env}", authenticated(context, delete_environment));
  router.add(http::Method::get, "/v1/applications", authenticated(context, list_applications));
  router.add(http::Method::get, "/v1/applications/{app}", authenticated(context, get_application));
  router.add(http::Method::put, "/v1/applications/{app}", authenticated(context, put_application));
  router.add(http::Method::delete_, "/v1/applications/{app}", authenticated(context, delete_application));
  router.add(http::Method::get, "/v1/clusters", authenticated(context, list_clusters));
  router.add(http::Method::put, "/v1/clusters/{env}/{app}/{cluster}", authenticated(context, put_cluster));
  router.add(http::Method::delete_, "/v1/clusters/{env}/{app}/{cluster}", authenticated(context, delete_cluster));
}

}  // namespace cc::api::native
