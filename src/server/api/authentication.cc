#include "server/api/authentication.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "base/text/text.h"
#include "model/release_provenance.h"
#include "server/api/errors.h"
#include "server/api/request_fingerprint.h"
#include "server/identity/allowed_hosts.h"
#include "server/service/audit/audit_writer.h"
#include "server/service/cluster/fan_out.h"
#include "server/service/reads/property_sources.h"
#include "server/service/secrets/secret_access.h"
#include "server/service/secrets/secret_visibility.h"
#include "store/encryption/keyring.h"

namespace cc::api {
namespace {

constexpr std::size_t kMaxIdempotencyKeyLength = 255;
constexpr std::string_view kInstanceHeader = "X-Config-Instance", kLabelsHeader = "X-Config-Labels";

// RFC 8941 defines it as a quoted string; most clients omit the quotation marks.
Result<std::string> parse_idempotency_key(const http::Request& request) {
  const std::string_view header = request.header("Idempotency-Key");
  if (header.empty()) return std::string();
  std::string_view key = trim(header);
  if (key.size() >= 2 && key.starts_with('"') && key.ends_with('"')) key = key.substr(1, key.size() - 2);
  const bool plain = std::ranges::all_of(key, [](char c) { return c > ' ' && c <= '~' && c != '"' && c != '\\'; });
  if (key.empty() || key.size() > kMaxIdempotencyKeyLength || !plain) {
    return fail(errors::IdempotencyKeyInvalid{.limit = kMaxIdempotencyKeyLength});
  }
  return std::string(key);
}

// The header is percent-encoded, because headers can only contain ASCII characters.
Result<std::string> parse_emergency_reason(const http::Request& request) {
  const std::string_view header = trim(request.header("X-Config-Emergency"));
  if (header.empty()) return std::string();
  auto reason = percent_decode(header);
  if (reason) return reason;
  return fail(std::move(reason).error().with_context("X-Config-Emergency"));
}

// If a proxy has changed the Host header, the name used by its client is accepted as well. A web page can send such a
// header, too, but gains nothing.
Result<> check_host(const service::ServiceContext& services, const http::Request& request) {
  const identity::AuthPolicy& policy = services.user_directory->auth_policy();
  if (!services.user_directory->anonymous_caller().has_permission_anywhere(Permission::read)) return {};
  for (const char* header : {"Host", "X-Forwarded-Host"}) {
    if (request.header(header).empty()) continue;
    for (const std::string_view value : request.header_values(header)) {
      for (const std::string_view host : split(value, ',')) {
        if (identity::is_allowed_host(host, policy.allowed_hosts)) continue;
        return fail(errors::AnonymousHostNotAllowed{.host = trim(host)});
      }
    }
  }
  return {};
}

// A misspelled mode must not be ignored: the caller would get plaintext where it expects ciphertext.
Result<> check_value_mode(const http::Request& request) {
  const std::string_view mode = request.header(kEncryptedValuesHeader);
  if (mode.empty() || mode == "encrypted" || mode == "decrypted") return {};
  return fail(errors::ValueModeUnknown{.value = escape_unprintable(mode, 40)});
}

// Authenticates the caller, without the limit on the number of requests, and without the fingerprint.
Result<service::RequestContext> authenticate_unthrottled(service::ServiceContext& services,
                                                         const http::Request& request, std::string_view authorization) {
  service::RequestContext ctx = make_unauthenticated_context(services, request);
  TRYV(check_value_mode(request));
  if (!is_read_request(request)) {
    TRY(ctx.idempotency_key, parse_idempotency_key(request));
    TRY(ctx.emergency_reason, parse_emergency_reason(request));
    if (const auto run = request.header(kCiPipelineHeader); !run.empty())
      ctx.ci_pipeline_run = parse_ci_pipeline_header(run);
  }
  const Timestamp now = services.clock.wall_time();
  auto session = authenticate_session(services, request, authorization, now);
  if (!session) {
    audit_auth_failure(services, request, session.error());
    return fail(std::move(session).error());
  }
  ctx.caller = *(*session)->resolve_caller(services.user_directory, now);
  restrict_to_site(services, ctx);
  ctx.session = *std::move(session);
  ctx.instance = identify_native_instance(request, *ctx.caller);
  return ctx;
}

bool has_instance_headers(const http::Request& request) {
  return !request.header(kInstanceHeader).empty() || !request.header(kLabelsHeader).empty();
}

bool requests_encrypted_values(const http::Request& request) {
  return request.header(kEncryptedValuesHeader) == "encrypted";
}

void record_request_read(service::ServiceContext& services, const http::Request& request,
                         const service::Requester& requester, const Release& release) {
  // A HEAD request receives no content, and a tool that requests encrypted values is only editing it.
  if (request.method == http::Method::head || (requester.is_possibly_admin_tool && requests_encrypted_values(request)))
    return;
  // A conditional read implies that the instance already had some content.
  const bool is_conditional = request.is_long_polling() || !request.header("If-None-Match").empty();
  service::record_instance_read(services, requester, release, !is_conditional);
}

}  // namespace

Result<service::SessionPtr> authenticate_session(service::ServiceContext& services, const http::Request& request,
                                                 std::string_view authorization, Timestamp now) {
  if (authorization.empty()) TRYV(check_host(services, request));
  return services.sessions.get_or_create(services.user_directory, authorization, request.remote_address, now);
}

bool is_read_request(const http::Request& request) {
  return request.method == http::Method::get || request.method == http::Method::head;
}

void audit_auth_failure(service::ServiceContext& services, const http::Request& request, const Error& error) {
  service::record_audit(services, make_unauthenticated_context(services, request), "anonymous",
                        AuditAction::authenticate,
                        fmt::format("{} {}", http::to_string(request.method), request.route_pattern), &error);
}

void restrict_to_site(const service::ServiceContext& services, service::RequestContext& ctx) {
  if (ctx.forwarded_by.empty()) return;
  std::vector<std::string> environments = service::peer_secret_environments(
      NodeId::from_unchecked(ctx.forwarded_by), services.raft_cluster->status(), services.keyring.get());
  if (std::ranges::count(environments, encryption::kAllEnvironments) != 0) return;
  auto restricted = std::make_shared<identity::Caller>(*ctx.caller);
  restricted->site_environments = std::move(environments);
  ctx.caller = std::move(restricted);
}

service::RequestContext make_unauthenticated_context(const service::ServiceContext& services,
                                                     const http::Request& request) {
  return {.client_ip = request.remote_address,
          .request_id = request.request_id,
          .deadline = services.clock.now() + services.request_timeout,
          .forwarded_by = request.forwarding_info != nullptr ? request.forwarding_info->server_name : std::string(),
          .secret_accesses = &request.secret_access_log};
}

Result<service::RequestContext> authenticate(service::ServiceContext& services, const http::Request& request,
                                             std::string_view authorization,
                                             RequestFingerprintSource fingerprint_source) {
  auto ctx = authenticate_unthrottled(services, request, authorization);
  if (ctx && request.is_deferred()) return ctx;  // a read, which was counted before it was deferred
  const auto admitted =
      ctx ? ctx->session->check_rate_limit(services.clock)
          : services.sessions.check_anonymous_rate_limit(request.remote_address, services.clock.now());
  if (!admitted) return fail(admitted.error());
  if (ctx && !is_read_request(request) && fingerprint_source == RequestFingerprintSource::request)
    set_request_fingerprints(*ctx, services, request);
  return ctx;
}

Result<> admit_large_body(service::ServiceContext& services, const http::Request& request,
                          std::string_view authorization) {
  TRY(const service::RequestContext ctx, authenticate_unthrottled(services, request, authorization));
  const identity::Caller& caller = *ctx.caller;
  if (caller.kind != identity::Caller::Kind::anonymous || caller.has_permission_anywhere(Permission::read)) return {};
  auto rejection = fail(errors::LoginRequiredForLargeBody{});
  audit_auth_failure(services, request, rejection.error());
  return rejection;
}

Task<Result<service::RequestContext>> await_read_consistency(service::ServiceContext& services,
                                                             service::RequestContext ctx, const http::Request& request,
                                                             std::string_view authorization,
                                                             service::ReadConsistency consistency) {
  // Callers without any read permission are rejected immediately: waiting, they would use the slots of other callers.
  const bool is_anonymous = ctx.caller->kind == identity::Caller::Kind::anonymous;
  if (!consistency.has_requirements() || (is_anonymous && !ctx.caller->has_permission_anywhere(Permission::read)))
    co_return std::move(ctx);
  CO_TRYV(co_await service::await_consistency(services, ctx.session, ctx.deadline, consistency));
  CO_TRY(service::RequestContext refreshed, authenticate_unthrottled(services, request, authorization));
  refreshed.deadline = ctx.deadline;
  refreshed.request_fingerprint = ctx.request_fingerprint;
  refreshed.previous_request_fingerprint = ctx.previous_request_fingerprint;
  co_return std::move(refreshed);
}

InstanceIdentity identify_client_instance(const http::Request& request, const identity::Caller& caller,
                                          std::string_view application) {
  InstanceIdentity instance =
      make_instance_identity(request.header(kInstanceHeader), request.header(kLabelsHeader), request.remote_address);
  service::assign_instance_application(instance, caller, application);
  return instance;
}

InstanceIdentity identify_native_instance(const http::Request& request, const identity::Caller& caller) {
  const bool is_person_or_editor = caller.kind == identity::Caller::Kind::user || requests_encrypted_values(request);
  return is_person_or_editor && !has_instance_headers(request) ? InstanceIdentity{}
                                                               : identify_client_instance(request, caller);
}

std::string requested_datacenter(const http::Request& request) {
  if (!request.target.contains('?')) return {};
  const std::string name = request.query_param("dc").value_or("");
  return name.empty() ? request.query_param("datacenter").value_or("") : name;
}

service::Requester make_requester(const http::Request& request, const identity::Caller& caller,
                                  std::string_view protocol, InstanceIdentity instance) {
  // Matches Terraform and `consul kv get`. All other clients of non-native protocols count as applications, even with a
  // user's login.
  const bool might_be_pipeline =
      protocol == "consul" && caller.kind == identity::Caller::Kind::access_key && !request.is_long_polling();
  return {.caller = caller,
          .protocol = protocol,
          .client_ip = request.remote_address,
          .instance_name = request.header(kInstanceHeader),
          .user_agent = request.header("User-Agent"),
          .instance = std::move(instance),
          .is_possibly_admin_tool =
              (protocol == kNativeProtocolName || might_be_pipeline) && !has_instance_headers(request),
          .requested_names = {.datacenter = protocol == "consul" ? requested_datacenter(request) : std::string()}};
}

void record_instance_read(service::ServiceContext& services, const http::Request& request,
                          const service::RequestContext& ctx, const Release& release, std::string_view protocol,
                          const service::RequestedScopeNames& names) {
  if (!service::should_record_instance_read(services, service::get_requester_id(ctx),
                                            service::hash_instance(ctx.instance), release.address_text,
                                            release.revision, services.clock.wall_time()))
    return;
  service::Requester requester = make_requester(request, *ctx.caller, protocol, ctx.instance);
  if (names != service::RequestedScopeNames{}) requester.requested_names = names;
  record_request_read(services, request, requester, release);
}

void record_instance_read(service::ServiceContext& services, const http::Request& request,
                          const service::RequestContext& ctx, const service::ResolvedPropertySources& sources,
                          std::string_view protocol, const service::RequestedScopeNames& names) {
  for (const ReleasePtr& release : sources.releases)
    record_instance_read(services, request, ctx, *release, protocol, names);
  record_future_reads(services, request, ctx, sources, protocol);
}

void record_future_reads(service::ServiceContext& services, const http::Request& request,
                         const service::RequestContext& ctx, const service::ResolvedPropertySources& sources,
                         std::string_view protocol) {
  const std::uint64_t request_hash = sources.selection ? sources.selection->request_hash : 0;
  if (request.method == http::Method::head ||
      !service::should_record_instance_read(services, service::get_requester_id(ctx),
                                            service::hash_instance(ctx.instance) ^ request_hash, "",
                                            service::max_source_revision(sources.sources), services.clock.wall_time()))
    return;
  service::record_future_reads(services, make_requester(request, *ctx.caller, protocol, ctx.instance),
                               sources.directories, sources.selection);
}

ReleasePtr try_fast_read(service::ServiceContext& services, const http::Request& request,
                         std::string_view config_address, std::string_view authorization, std::string_view protocol) {
  ReleasePtr release = services.view.find(config_address);
  if (!release || release->deleted || !check_value_mode(request)) return nullptr;
  const Timestamp now = services.clock.wall_time();
  const auto session = authenticate_session(services, request, authorization, now);
  if (!session) return nullptr;
  const auto& caller = (*session)->resolve_caller(services.user_directory, now);
  if (!caller ||
      !(*caller)->has_permission(Permission::read, release->address.environment, release->address.application))
    return nullptr;
  std::optional<InstanceIdentity> instance;
  if (release->overlay) {
    instance = identify_native_instance(request, **caller);
    release = release->overlay->select_release(release, *instance);
    if (release->deleted) return nullptr;
  }
  if (!service::is_same_for_all_recipients(*release)) {
    if ((*caller)->kind != identity::Caller::Kind::access_key || requests_encrypted_values(request)) return nullptr;
    Result<ReleasePtr> served = service::release_for_recipient(**caller, release, service::Recipient::program);
    if (!served) return nullptr;
    release = *std::move(served);
    service::RequestContext ctx;
    ctx.caller = *caller;
    ctx.secret_accesses = &request.secret_access_log;
    if (!service::authorize_secret_reveal(ctx, release->address_text, release->number)) return nullptr;
  }
  // Must be the last check: the slow path decides whether the request is allowed, and then counts it itself.
  if (!(*session)->check_rate_limit(services.clock)) return nullptr;
  services.read_counts->add(release->address.environment);
  // Instances with the same credential and address share a session.
  const std::uint64_t instance_hash =
      instance ? instance->ring_position : std::hash<std::string_view>()(request.header(kInstanceHeader));
  if (service::should_record_instance_read(services, (*session)->id, instance_hash, release->address_text,
                                           release->revision, now)) {
    record_request_read(services, request,
                        make_requester(request, **caller, protocol, identify_native_instance(request, **caller)),
                        *release);
  }
  return release;
}

service::Recipient identify_recipient(const http::Request& request, const InstanceIdentity& instance) {
  if (requests_encrypted_values(request)) return service::Recipient::editor;
  const bool is_instance = instance.visibility != InstanceIdentity::Visibility::published_only;
  return is_instance || request.header(kEncryptedValuesHeader) == "decrypted" ? service::Recipient::program
                                                                              : service::Recipient::person;
}

void mark_response_if_stale(const service::ServiceContext& services, http::Response& response) {
  if (services.raft_cluster->is_local_node_stale()) response.add_header("X-Config-Stale", "true");
}

void mark_rejection_if_stale(const service::ServiceContext& services, http::Response& response) {
  if (response.status <= 404 && response.header("X-Config-Stale").empty()) mark_response_if_stale(services, response);
}

Task<http::Response> make_ready_task(http::Response response) {
  co_return std::move(response);
}

Task<http::Response> respond_after_propagation(service::ServiceContext& services, http::Response response) {
  if (!service::is_fully_propagated(services)) co_await service::await_propagation(services, services.view.revision());
  co_return std::move(response);
}

}  // namespace cc::api
