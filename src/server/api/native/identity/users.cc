#include "server/service/access/users.h"

#include <array>

#include "server/api/native/handler.h"
#include "server/api/native/identity/identity_json.h"
#include "server/api/native/json_members.h"
#include "server/api/native/responses.h"
#include "server/api/native/routes.h"
#include "server/service/access/login.h"

namespace cc::api::native {
namespace {

json::object described(const service::Context& context, const User& user) {
  return user_json(user, context.lockout.status_of(user.name), context.clock.wall());
}

// Responds with the user after a change. After a dry run the user is unchanged.
Result<http::Response> user_answer(service::Context& context, unsigned status, const std::string& name,
                                   const service::CommitResult& done) {
  const User* user = context.directory->find_user(name);
  if (user == nullptr) return fail(Code::not_found, "the user was changed, but another user has deleted it since");
  json::object body = described(context, *user);
  put_dependents(body, done.dependents);
  http::Response response = json_response(status, body);
  mark_repeated(response, done.repeated);
  return response;
}

Task<Result<http::Response>> list_users(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query_of_read(request, {"limit", "cursor"}));
  CO_TRY(const PageRequest page, page_of(request));
  CO_TRY(const auto users, service::list_users(context, call, page));
  co_return json_response(200, page_json(users, [&](const User& user) { return described(context, user); }));
}

Task<Result<http::Response>> get_user(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query_of_read(request, {}));
  CO_TRY(const User user, service::read_user(context, call, request.captures[0]));
  co_return json_response(200, described(context, user));
}

Task<Result<http::Response>> put_user(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_dry_run(request, call));
  CO_TRY(const json::object body, object_of(request, {"display_name", "password", "disabled"}));
  service::UserChange change{.name = request.captures[0], .display_name = {}, .password = {}, .disabled = {}};
  CO_TRY(change.display_name, optional_string(body, "display_name"));
  CO_TRY(change.password, optional_string(body, "password"));
  CO_TRY(change.disabled, optional_bool(body, "disabled"));
  CO_TRY(const service::CommitResult done, co_await service::put_user(context, call, std::move(change)));
  if (call.dry_run && done.dependents.empty()) co_return http::Response(204);
  co_return user_answer(context, done.created ? 201 : 200, request.captures[0], done);
}

Task<Result<http::Response>> delete_user(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_dry_run(request, call));
  CO_TRY(const service::CommitResult done, co_await service::delete_user(context, call, request.captures[0]));
  json::object body{{"name", request.captures[0]}, {"revision", done.revision}};
  put_dependents(body, done.dependents);
  http::Response response = json_response(200, body);
  mark_repeated(response, done.repeated);
  co_return response;
}

Task<Result<http::Response>> unlock_user(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_dry_run(request, call));
  CO_TRY(const service::CommitResult done, co_await service::unlock_user(context, call, request.captures[0]));
  if (call.dry_run) co_return http::Response(204);
  co_return user_answer(context, 200, request.captures[0], done);
}

Task<Result<http::Response>> set_password(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query(request, {}));
  CO_TRY(const json::object body, object_of(request, {"password", "current_password"}));
  CO_TRY(std::string password, required_string(body, "password"));
  CO_TRY(auto current, optional_string(body, "current_password"));
  CO_TRY(const service::CommitResult done,
         co_await service::set_password(context, call, request.captures[0], std::move(password), std::move(current)));
  http::Response response(204);
  mark_repeated(response, done.repeated);
  co_return response;
}

Task<Result<http::Response>> change_grant(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_dry_run(request, call));
  CO_TRY(const json::object body, object_of(request, {"role", "environment", "application", "department"}));
  Grant grant;
  CO_TRY(const std::string role, required_string(body, "role"));
  CO_TRY(grant.role, parse_role(role));
  CO_TRY(grant.scope.environment, string_in(body, "environment"));
  CO_TRY(grant.scope.application, string_in(body, "application"));
  CO_TRY(grant.scope.department, string_in(body, "department"));
  const bool revoke = request.method == http::Method::delete_;
  CO_TRY(const service::CommitResult done,
         co_await service::change_grant(context, call, request.captures[0], std::move(grant), revoke));
  if (call.dry_run && done.dependents.empty()) co_return http::Response(204);
  co_return user_answer(context, 200, request.captures[0], done);
}

struct RoleText {
  Role role;
  std::string_view description;
};
constexpr std::array<RoleText, 6> kRoles{
    {{Role::admin, "Has all permissions in its scope; the only role that can see the content of secret configs"},
     {Role::publisher, "Reads, edits drafts, publishes, rolls back, imports and deletes configs"},
     {Role::developer, "Reads configs and edits drafts, which a publisher publishes"},
     {Role::operator_, "Operates the cluster and its backups and reads the audit records; reads no configs"},
     {Role::viewer, "Reads published configs and their history"},
     {Role::emergency,
      "Together with the role publisher: publishes without approvals and in freeze times, with a reason"}}};

Task<Result<http::Response>> list_roles(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query_of_read(request, {}));
  CO_TRYV(service::require_login(context, call, "role.list"));
  json::array items;
  for (const auto& [role, description] : kRoles) {
    json::array permissions;
    for (const Permission permission : kPermissions) {
      if (allows(role, permission)) permissions.push_back(json::string(to_string(permission)));
    }
    items.push_back(
        json::object{{"name", to_string(role)}, {"permissions", std::move(permissions)}, {"description", description}});
  }
  co_return json_response(200, json::object{{"items", std::move(items)}});
}

}  // namespace

void add_user_routes(Routes& routes) {
  http::Router& router = routes.router();
  service::Context& context = routes.context();
  router.add(http::Method::get, "/v1/users", authenticated(context, list_users));
  router.add(http::Method::get, "/v1/users/{name}", authenticated(context, get_user));
  router.add(http::Method::put, "/v1/users/{name}", authenticated(context, put_user));
  router.add(http::Method::delete_, "/v1/users/{name}", authenticated(context, delete_user));
  router.add(http::Method::put, "/v1/users/{name}/password", authenticated(context, set_password));
  router.add(http::Method::post, "/v1/users/{name}/unlock", authenticated(context, unlock_user));
  router.add(http::Method::post, "/v1/users/{name}/grants", authenticated(context, change_grant));
  router.add(http::Method::delete_, "/v1/users/{name}/grants", authenticated(context, change_grant));
  router.add(http::Method::get, "/v1/roles", authenticated(context, list_roles));
}

}  // namespace cc::api::native
