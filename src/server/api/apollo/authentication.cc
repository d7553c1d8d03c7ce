#include "server/api/apollo/authentication.h"

#include <algorithm>
#include <iterator>
#include <span>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/text/text.h"
#include "server/api/apollo/namespace.h"
#include "server/api/apollo/request.h"
#include "server/api/authentication.h"
#include "server/identity/signed_request.h"
#include "server/service/authorization.h"
#include "server/service/run_on_worker.h"

namespace cc::api::apollo {
namespace {

constexpr std::string_view kBearer = "Bearer ", kSignatureScheme = "Apollo ";
constexpr std::size_t kMaxInlineKeyAttempts = 8;  // each takes about 10 µs

std::unexpected<Error> reject_signature(service::ServiceContext& services, const http::Request& request,
                                        std::string_view environment) {
  // Quote the appId as sent in a read's path or a poll's query. Its stored spelling would reveal that it exists.
  const std::string app_id =
      request.route_pattern.contains("{app}") ? request.path_params.at(1) : request.query_param("appId").value_or("");
  auto rejection =
      fail(Code::unauthenticated, fmt::format("The signature is missing or wrong. Set an access key of {} in {} as "
                                              "apollo.access-key.secret, and compare the clocks",
                                              app_id, environment));
  audit_auth_failure(services, request, rejection.error());
  return rejection;
}

// A client without an application reads only public namespaces. As in Apollo, so does one whose application does not
// exist, if anybody may read those.
std::string_view application_to_authorize(const service::ServiceContext& services, std::string_view environment,
                                          std::string_view application) {
  const identity::UserDirectory& directory = *services.user_directory;
  const std::string& shared = directory.auth_policy().shared_application;
  const bool is_unknown = directory.anonymous_caller().is_public(environment, shared) &&
                          directory.canonical_application_name(application).empty();
  return is_unknown || equals_ignore_case(application, kNoAppIdPlaceholder) ? shared : application;
}

// Returns true if a client without a valid signature is anonymous, and false if it is rejected.
bool allows_unsigned_client(const service::ServiceContext& services, std::string_view environment,
                            std::string_view application, Timestamp now) {
  const identity::UserDirectory& directory = *services.user_directory;
  // Only keys that name the application require a signature, so that a key for the whole environment does not lock out
  // all anonymous clients. If a login is required anyway, the rejection must not reveal whether the application has
  // keys.
  if (directory.auth_policy().allow_anonymous_read &&
      directory.find_signing_keys(environment, application, now).empty())
    return true;
  const identity::Caller& anonymous = directory.anonymous_caller();
  // For a public application, it does not matter whether it exists, which saves most reads the lookup.
  if (anonymous.is_public(environment, application) && !equals_ignore_case(application, kNoAppIdPlaceholder))
    return true;
  return anonymous.is_public(environment, application_to_authorize(services, environment, application));
}

// The keys point into the user directory. The likeliest come first.
std::vector<const AccessKey*> find_signer_candidates(const service::ServiceContext& services,
                                                     const http::Request& request, std::string_view environment,
                                                     std::string_view application, Timestamp now) {
  if (!request.header("Authorization").starts_with(kSignatureScheme)) return {};
  auto keys = services.user_directory->find_signing_keys(environment, application, now);
  std::ranges::copy(services.user_directory->find_signing_keys(environment, "", now), std::back_inserter(keys));
  if (keys.size() > kMaxInlineKeyAttempts) {
    std::ranges::stable_partition(keys, [](const AccessKey* key) { return !key->delegated; });
    std::ranges::stable_partition(keys, [&](const AccessKey* key) {
      return services.sessions.has_access_key_session(*key, request.remote_address);
    });
  }
  return keys;
}

const AccessKey* find_signer(const http::Request& request, std::span<const AccessKey* const> keys, Timestamp now) {
  if (keys.empty()) return nullptr;
  const std::string_view authorization = request.header("Authorization");
  const auto targets = candidate_signed_uris(request, request.route_pattern.starts_with("/apollo/{") ? 2 : 0);
  return identity::find_signing_key({.timestamp = request.header("Timestamp"),
                                     .signature = authorization.substr(authorization.rfind(':') + 1),
                                     .candidate_request_targets = targets},
                                    keys, now);
}

Result<service::SessionPtr> open_signer_session(service::ServiceContext& services, const http::Request& request,
                                                const AccessKey* signer, std::string_view environment,
                                                std::string_view application, Timestamp now) {
  Result<service::SessionPtr> session;
  if (signer != nullptr) {
    session = services.sessions.get_or_create(services.user_directory, *signer, request.remote_address, now);
  } else if (allows_unsigned_client(services, environment, application, now)) {
    TRY(session, authenticate_session(services, request, {}, now));
  }
  if (!session || !*session) {
    TRYV(services.sessions.check_anonymous_rate_limit(request.remote_address, services.clock.now()));
    return reject_signature(services, request, environment);
  }
  TRYV((*session)->check_rate_limit(services.clock));
  return session;
}

// Identifies the instance by ?ip and ?label, or else as in the other protocols.
InstanceIdentity identify_apollo_instance(const http::Request& request, const identity::Caller& caller,
                                          std::string_view application) {
  const bool has_parameters = request.target.contains("ip=") || request.target.contains("label=");
  const std::string ip = has_parameters ? request.query_param("ip").value_or("") : "";
  const std::string label = has_parameters ? request.query_param("label").value_or("") : "";
  InstanceIdentity instance = make_instance_identity(request.header("X-Config-Instance"),
                                                     label.empty() ? request.header("X-Config-Labels") : label,
                                                     parse_ip(ip) ? ip : request.remote_address);
  instance.application.clear();  // a long poll has no labels, and must get the same changes
  service::assign_instance_application(instance, caller, application);
  return instance;
}

}  // namespace

std::optional<Result<service::SessionPtr>> try_authenticate_with_likely_keys(service::ServiceContext& services,
                                                                             const http::Request& request,
                                                                             std::string_view environment,
                                                                             std::string_view application) {
  const std::string_view authorization = request.header("Authorization");
  if (authorization.starts_with(kBearer)) {
    TRY(service::RequestContext ctx, authenticate(services, request, authorization));
    return Result<service::SessionPtr>(std::move(ctx.session));
  }
  const Timestamp now = services.clock.wall_time();
  const auto candidates = find_signer_candidates(services, request, environment, application, now);
  const auto likely = std::span(candidates).first(std::min(candidates.size(), kMaxInlineKeyAttempts));
  const AccessKey* const signer = find_signer(request, likely, now);
  if (signer == nullptr && likely.size() < candidates.size()) return std::nullopt;
  return open_signer_session(services, request, signer, environment, application, now);
}

Task<Result<service::SessionPtr>> authenticate_with_all_keys(service::ServiceContext& services,
                                                             const http::Request& request, std::string environment,
                                                             std::string application) {
  const Timestamp now = services.clock.wall_time();
  const identity::UserDirectoryPtr directory = services.user_directory;  // owns the keys
  const auto candidates = find_signer_candidates(services, request, environment, application, now);
  const service::RequestContext ctx = make_unauthenticated_context(services, request);
  const AccessKey* signer = nullptr;
  CO_TRYV(co_await service::run_worker_job(services, ctx, service::WorkKind::config_read,
                                           [&](const Deadline&) { signer = find_signer(request, candidates, now); }));
  co_return open_signer_session(services, request, signer, environment, application, services.clock.wall_time());
}

Result<service::RequestContext> authorize_client(service::ServiceContext& services, const http::Request& request,
                                                 service::SessionPtr session, std::string_view environment,
                                                 std::string_view application) {
  service::RequestContext ctx = make_unauthenticated_context(services, request);
  TRY(ctx.caller, session->resolve_caller(services.user_directory, services.clock.wall_time()));
  ctx.session = std::move(session);
  ctx.instance = identify_apollo_instance(request, *ctx.caller,
                                          equals_ignore_case(application, kNoAppIdPlaceholder) ? "" : application);
  TRYV(validate_name(environment, "environment", services.limits.max_name_bytes));
  TRYV(validate_name(application, "application", services.limits.max_name_bytes));
  application = application_to_authorize(services, environment, application);
  if (ctx.caller->has_permission(Permission::read, environment, application)) return ctx;
  TRYV(service::authorize(services, ctx, Permission::read, AuditAction::config_read,
                          fmt::format("{}/{}", environment, application), environment, application));
  return ctx;
}

InstanceIdentity identify_polling_instance(const http::Request& request, InstanceIdentity instance) {
  if (request.query_param("ip").value_or("").empty()) {
    instance.visibility = InstanceIdentity::Visibility::any;
  } else if (instance.labels.empty()) {
    instance.visibility = InstanceIdentity::Visibility::unlabelled;
  }
  return instance;
}

bool can_read_shared_application(const service::ServiceContext& services, const identity::Caller& caller,
                                 std::string_view environment) {
  const std::string& shared = services.user_directory->auth_policy().shared_application;
  return !shared.empty() && caller.has_permission(Permission::read, environment, shared);
}

}  // namespace cc::api::apollo
