#include "server/api/apollo/authentication.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include <fmt/format.h>

#include "base/text/text.h"
#include "server/api/apollo/namespace.h"
#include "server/api/apollo/request.h"
#include "server/api/authentication.h"
#include "server/identity/signed_request.h"
#include "server/service/authorization.h"
#include "server/service/cluster/audit_writer.h"

namespace cc::api::apollo {
namespace {

constexpr std::string_view kBearer = "Bearer ", kSigned = "Apollo ";

std::unexpected<Error> refuse_signature(service::Context& context, const http::Request& request,
                                        std::string_view environment, std::string_view application) {
  auto refused =
      fail(Code::unauthenticated, fmt::format("The signature is missing or wrong. Set an access key of {} in {} as "
                                              "apollo.access-key.secret, and compare the clocks",
                                              application, environment));
  record_refusal(context, request, refused.error());
  return refused;
}

const AccessKey* find_signer(const service::Context& context, const http::Request& request,
                             const std::vector<const AccessKey*>& keys, Wall now) {
  const std::string_view authorization = request.header("Authorization");
  if (!authorization.starts_with(kSigned)) return nullptr;
  const auto targets = signed_targets(request, request.route.starts_with("/apollo/{") ? 2 : 0);
  return identity::find_signer({.timestamp = request.header("Timestamp"),
                                .signature = authorization.substr(authorization.rfind(':') + 1),
                                .targets = targets},
                               keys, context.directory->policy().key_secrets, now);
}

}  // namespace

Result<service::SessionPtr> session_of_client(service::Context& context, const http::Request& request,
                                              std::string_view environment, std::string_view application) {
  const std::string_view authorization = request.header("Authorization");
  if (authorization.starts_with(kBearer)) {
    TRY(service::Call call, call_of(context, request, authorization));
    return std::move(call.session);
  }
  const Wall now = context.clock.wall();
  auto keys = context.directory->valid_keys(environment, application, now);
  // Only keys that name the application demand a signature: one for the whole environment must not lock out all
  // anonymous clients. If a login is required anyway, the refusal must not tell whether the application has keys.
  const bool is_open = keys.empty() && context.directory->policy().anonymous_may_read;
  std::ranges::copy(context.directory->valid_keys(environment, "", now), std::back_inserter(keys));
  Result<service::SessionPtr> session;
  if (const AccessKey* signer = find_signer(context, request, keys, now)) {
    session = context.sessions.open(context.directory, *signer, request.remote_address, now);
  } else if (is_open) {
    TRY(session, open_session(context, request, {}, now));
  } else {
    session = nullptr;
  }
  if (!session || !*session) {
    TRYV(context.sessions.admit_unauthenticated(request.remote_address, context.clock.now()));
    return refuse_signature(context, request, environment, application);
  }
  TRYV((*session)->admit(context.clock));
  return session;
}

Result<service::Call> call_of_client(service::Context& context, const http::Request& request,
                                     service::SessionPtr session, std::string_view environment,
                                     std::string_view application) {
  service::Call call = call_without_caller(context, request);
  TRY(call.caller, session->caller(context.directory, context.clock.wall()));
  call.session = std::move(session);
  call.instance = instance_of_client(request);
  if (equal_ignoring_case(application, kNoApplication)) application = context.directory->policy().shared_application;
  TRYV(check_name(environment, "environment", context.limits.name));
  TRYV(check_name(application, "application", context.limits.name));
  if (call.caller->may(Permission::read, environment, application)) return call;
  TRYV(service::authorize(context, call, Permission::read, AuditAction::config_read,
                          fmt::format("{}/{}", environment, application), environment, application));
  return call;
}

InstanceIdentity instance_of_client(const http::Request& request) {
  if (!request.target.contains("ip=") && !request.target.contains("label=")) return instance_of(request);
  const std::string ip = request.query("ip").value_or(""), label = request.query("label").value_or("");
  return identify(request.header("X-Config-Instance"), label.empty() ? request.header("X-Config-Labels") : label,
                  parse_ip(ip) ? ip : request.remote_address);
}

InstanceIdentity instance_that_waits(const http::Request& request) {
  InstanceIdentity who = instance_of_client(request);
  if (request.query("ip").value_or("").empty()) {
    who.sees = InstanceIdentity::Sees::any;
  } else if (who.labels.empty()) {
    who.sees = InstanceIdentity::Sees::unlabelled;
  }
  return who;
}

bool reads_shared(const service::Context& context, const identity::Caller& caller, std::string_view environment) {
  const std::string& shared = context.directory->policy().shared_application;
  return !shared.empty() && caller.may(Permission::read, environment, shared);
}

}  // namespace cc::api::apollo
