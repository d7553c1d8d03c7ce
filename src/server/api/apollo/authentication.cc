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
#include "server/service/cluster/audit_writer.h"
#include "server/service/on_worker.h"

namespace cc::api::apollo {
namespace {

constexpr std::string_view kBearer = "Bearer ", kSigned = "Apollo ";
constexpr std::size_t kKeysTriedAtOnce = 8;  // each takes about 10 µs

std::unexpected<Error> refuse_signature(service::Context& context, const http::Request& request,
                                        std::string_view environment) {
  // As it was sent, in the path of a read or the query of a poll. Its spelling here would show that it exists.
  const std::string app_id =
      request.route.contains("{app}") ? request.captures.at(1) : request.query("appId").value_or("");
  auto refused =
      fail(Code::unauthenticated, fmt::format("The signature is missing or wrong. Set an access key of {} in {} as "
                                              "apollo.access-key.secret, and compare the clocks",
                                              app_id, environment));
  record_refusal(context, request, refused.error());
  return refused;
}

struct PossibleSigners {
  std::vector<const AccessKey*> keys;  // of Context::directory, the most likely first
  bool is_open = false;                // without a signer, the client is anonymous
};

PossibleSigners possible_signers(const service::Context& context, const http::Request& request,
                                 std::string_view environment, std::string_view application, Wall now) {
  auto keys = context.directory->valid_keys(environment, application, now);
  // Only keys that name the application demand a signature: one for the whole environment must not lock out all
  // anonymous clients. If a login is required anyway, the refusal must not tell whether the application has keys.
  const std::string_view read =
      equal_ignoring_case(application, kNoApplication) ? context.directory->policy().shared_application : application;
  const bool is_open =
      context.directory->is_open(environment, read) || (keys.empty() && context.directory->policy().anonymous_may_read);
  if (!request.header("Authorization").starts_with(kSigned)) return {.keys = {}, .is_open = is_open};
  std::ranges::copy(context.directory->valid_keys(environment, "", now), std::back_inserter(keys));
  if (keys.size() > kKeysTriedAtOnce) {
    std::ranges::stable_partition(keys, [](const AccessKey* key) { return !key->delegated; });
    std::ranges::stable_partition(
        keys, [&](const AccessKey* key) { return context.sessions.has_signed(*key, request.remote_address); });
  }
  return {.keys = std::move(keys), .is_open = is_open};
}

const AccessKey* find_signer(const http::Request& request, std::span<const AccessKey* const> keys, Wall now) {
  if (keys.empty()) return nullptr;
  const std::string_view authorization = request.header("Authorization");
  const auto targets = signed_targets(request, request.route.starts_with("/apollo/{") ? 2 : 0);
  return identity::find_signer({.timestamp = request.header("Timestamp"),
                                .signature = authorization.substr(authorization.rfind(':') + 1),
                                .targets = targets},
                               keys, now);
}

Result<service::SessionPtr> session_of_signer(service::Context& context, const http::Request& request,
                                              const AccessKey* signer, bool is_open, std::string_view environment,
                                              Wall now) {
  Result<service::SessionPtr> session;
  if (signer != nullptr) {
    session = context.sessions.open(context.directory, *signer, request.remote_address, now);
  } else if (is_open) {
    TRY(session, open_session(context, request, {}, now));
  }
  if (!session || !*session) {
    TRYV(context.sessions.admit_unauthenticated(request.remote_address, context.clock.now()));
    return refuse_signature(context, request, environment);
  }
  TRYV((*session)->admit(context.clock));
  return session;
}

// By the parameters ip and label; without them as for other protocols.
InstanceIdentity instance_of_client(const http::Request& request, const identity::Caller& caller,
                                    std::string_view application) {
  const bool has_parameters = request.target.contains("ip=") || request.target.contains("label=");
  const std::string ip = has_parameters ? request.query("ip").value_or("") : "";
  const std::string label = has_parameters ? request.query("label").value_or("") : "";
  InstanceIdentity who =
      identify(request.header("X-Config-Instance"), label.empty() ? request.header("X-Config-Labels") : label,
               parse_ip(ip) ? ip : request.remote_address);
  who.application.clear();  // a long poll has no labels, and must get the same gray releases
  service::set_application(who, caller, application);
  return who;
}

}  // namespace

std::optional<Result<service::SessionPtr>> session_of_client(service::Context& context, const http::Request& request,
                                                             std::string_view environment,
                                                             std::string_view application) {
  const std::string_view authorization = request.header("Authorization");
  if (authorization.starts_with(kBearer)) {
    TRY(service::Call call, call_of(context, request, authorization));
    return Result<service::SessionPtr>(std::move(call.session));
  }
  const Wall now = context.clock.wall();
  const PossibleSigners possible = possible_signers(context, request, environment, application, now);
  const auto likely = std::span(possible.keys).first(std::min(possible.keys.size(), kKeysTriedAtOnce));
  const AccessKey* const signer = find_signer(request, likely, now);
  if (signer == nullptr && likely.size() < possible.keys.size()) return std::nullopt;
  return session_of_signer(context, request, signer, possible.is_open, environment, now);
}

Task<Result<service::SessionPtr>> search_session_of_client(service::Context& context, const http::Request& request,
                                                           std::string environment, std::string application) {
  const Wall now = context.clock.wall();
  const identity::UserDirectoryPtr directory = context.directory;  // owns the keys
  const PossibleSigners possible = possible_signers(context, request, environment, application, now);
  const service::Call stranger = call_without_caller(context, request);
  const AccessKey* signer = nullptr;
  CO_TRYV(co_await service::run_on_worker(context, stranger, service::Work::read,
                                          [&](const Deadline&) { signer = find_signer(request, possible.keys, now); }));
  co_return session_of_signer(context, request, signer, possible.is_open, environment, context.clock.wall());
}

Result<service::Call> call_of_client(service::Context& context, const http::Request& request,
                                     service::SessionPtr session, std::string_view environment,
                                     std::string_view application) {
  service::Call call = call_without_caller(context, request);
  TRY(call.caller, session->caller(context.directory, context.clock.wall()));
  call.session = std::move(session);
  if (equal_ignoring_case(application, kNoApplication)) application = context.directory->policy().shared_application;
  call.instance = instance_of_client(request, *call.caller, application);
  TRYV(check_name(environment, "environment", context.limits.name));
  TRYV(check_name(application, "application", context.limits.name));
  if (call.caller->may(Permission::read, environment, application)) return call;
  TRYV(service::authorize(context, call, Permission::read, AuditAction::config_read,
                          fmt::format("{}/{}", environment, application), environment, application));
  return call;
}

InstanceIdentity instance_that_waits(const http::Request& request, InstanceIdentity who) {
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
