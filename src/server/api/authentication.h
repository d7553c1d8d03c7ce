// Authentication for all protocols. Each protocol extracts the credential from its requests and passes it as
// `authorization`, in the form of an Authorization header: "Bearer " plus a token or access key, or empty.
//
// Call these functions on the I/O thread that owns `services`.
#pragma once

#include <string>
#include <string_view>

#include "base/async/task.h"
#include "base/result.h"
#include "net/http/message/request_response.h"
#include "server/service/cluster/read_consistency.h"
#include "server/service/context.h"
#include "server/service/instances/instance_tracking.h"
#include "server/service/secrets/recipient.h"

namespace cc::api {

// Returns true for GET and HEAD.
bool is_read_request(const http::Request& request);

// Writes an audit record for a request that was rejected because of its credential. The record contains the route, not
// the path: there are few routes, but a client can invent any number of paths.
void audit_auth_failure(service::ServiceContext& services, const http::Request& request, const Error& error);

// Returns the session for `authorization`, creating it if necessary. Rejects anonymous reads whose Host header is not a
// known name of this node (see server/identity/allowed_hosts.h).
Result<service::SessionPtr> authenticate_session(service::ServiceContext& services, const http::Request& request,
                                                 std::string_view authorization, Timestamp now);

// Selects who sets RequestContext::fingerprint for a write. The handler must do so if the raw body does not identify
// the request.
enum class RequestFingerprintSource : unsigned char { request, handler };

// Authenticates a request and returns its context. Authentication failures are audited. Fails with exhausted if the
// caller is over its rate limit, so call it only once per request.
Result<service::RequestContext> authenticate(
    service::ServiceContext& services, const http::Request& request, std::string_view authorization,
    RequestFingerprintSource fingerprint_source = RequestFingerprintSource::request);
// If an observer has forwarded the request, keeps the secrets that its site may not have from `ctx.caller`. Every
// protocol calls it when it has authenticated a request.
void restrict_to_site(const service::ServiceContext& services, service::RequestContext& ctx);
// Returns a context whose caller and session are null.
service::RequestContext make_unauthenticated_context(const service::ServiceContext& services,
                                                     const http::Request& request);

// Decides whether the client may send a large body. Fails with unauthenticated (audited) unless the client has a valid
// credential or may read anonymously.
Result<> admit_large_body(service::ServiceContext& services, const http::Request& request,
                          std::string_view authorization);

// Waits until the node is as up to date as the client requires. It then authenticates again, because permissions must
// be as fresh as the data: use the returned context instead of `ctx`. `authorization` must outlive the task.
Task<Result<service::RequestContext>> await_read_consistency(service::ServiceContext& services,
                                                             service::RequestContext ctx, const http::Request& request,
                                                             std::string_view authorization,
                                                             service::ReadConsistency consistency);

// Identifies the sending instance by X-Config-Instance and X-Config-Labels, or else by its IP. `application` is the one
// named in the request; see service::assign_instance_application().
InstanceIdentity identify_client_instance(const http::Request& request, const identity::Caller& caller,
                                          std::string_view application = {});
// Like identify_client_instance(), except that a user or an editor (see kEncryptedValuesHeader) who sends neither
// header gets the published release.
InstanceIdentity identify_native_instance(const http::Request& request, const identity::Caller& caller);

inline constexpr std::string_view kNativeProtocolName = "config-center";  // a value of Instance::protocol

// Returns the datacenter named in a Consul request, or "".
std::string requested_datacenter(const http::Request& request);

// Describes the sender for server/service/instances/instance_tracking.h. `request` and `caller` must outlive the
// result.
service::Requester make_requester(const http::Request& request, const identity::Caller& caller,
                                  std::string_view protocol, InstanceIdentity instance);

// Records that the instance in `ctx` has read `release`. Very cheap if the same read was recorded recently.
void record_instance_read(service::ServiceContext& services, const http::Request& request,
                          const service::RequestContext& ctx, const Release& release, std::string_view protocol,
                          const service::RequestedScopeNames& names = {});
// Records which new configs the reader of a merged response would read.
void record_future_reads(service::ServiceContext& services, const http::Request& request,
                         const service::RequestContext& ctx, const service::ResolvedPropertySources& sources,
                         std::string_view protocol);
// Does both for every config in a merged response.
void record_instance_read(service::ServiceContext& services, const http::Request& request,
                          const service::RequestContext& ctx, const service::ResolvedPropertySources& sources,
                          std::string_view protocol, const service::RequestedScopeNames& names = {});

// With `X-Config-Values: encrypted`, a reader says that it is an editor; with `decrypted`, a program.
inline constexpr std::string_view kEncryptedValuesHeader = "X-Config-Values";
// Returns what a read of the native API is for. Without that header, every instance is a program. That leaves a user
// who names no instance as a person. `instance` is the result of identify_native_instance().
service::Recipient identify_recipient(const http::Request& request, const InstanceIdentity& instance);

// The fast path for reads. Returns the release without copying it if the config exists and the caller may read it.
// Otherwise returns null, and the handler must take the slow path, which reports the error.
ReleasePtr try_fast_read(service::ServiceContext& services, const http::Request& request,
                         std::string_view config_address, std::string_view authorization, std::string_view protocol);

// Sets X-Config-Stale if the data of this node may be older than what other nodes have acknowledged.
void mark_response_if_stale(const service::ServiceContext& services, http::Response& response);
// Implements http::Server::Options::on_error_response. Calls mark_response_if_stale() for statuses up to 404, because a
// stale node may simply not know the credential, permission or object yet.
void mark_rejection_if_stale(const service::ServiceContext& services, http::Response& response);

// Wraps a response in a task that completes immediately.
Task<http::Response> make_ready_task(http::Response response);
// Holds back a response that notifies a client of changes until the view's current revision has propagated. See
// server/service/cluster/propagation.h.
Task<http::Response> respond_after_propagation(service::ServiceContext& services, http::Response response);

}  // namespace cc::api
