// Authenticates callers, for all protocols. `authorization` is the value of the Authorization header in the native
// protocol: "Bearer" and a token or an access key, or empty. Each protocol has its own place for a client's credential.
#pragma once

#include <string>
#include <string_view>

#include "base/async/task.h"
#include "base/result.h"
#include "net/http/message/request_response.h"
#include "server/service/cluster/read_consistency.h"
#include "server/service/context.h"
#include "server/service/instances/instance_tracking.h"

namespace cc::api {

// GET or HEAD.
bool is_read_request(const http::Request& request);

// Writes an audit record for a request that was rejected because of its credential. The record contains the route, not
// the path: there are few routes, but a client can invent any number of paths.
void audit_auth_failure(service::ServiceContext& services, const http::Request& request, const Error& error);

// The session for `authorization`. Rejects reads without a login if the Host header is not a known name of this node
// (server/identity/allowed_hosts.h).
Result<service::SessionPtr> open_session(service::ServiceContext& services, const http::Request& request,
                                         std::string_view authorization, Timestamp now);

// Who sets RequestContext::fingerprint_source of a change: a handler does it itself if the bytes of the body do not
// identify the request.
enum class FingerprintSource : unsigned char { request, handler };

// The caller and the deadline of a request. Writes an audit record if the authentication fails; returns exhausted when
// the caller sends too many requests. Call it once for each request.
Result<service::RequestContext> authenticate(service::ServiceContext& services, const http::Request& request,
                                             std::string_view authorization,
                                             FingerprintSource fingerprint_source = FingerprintSource::request);
// A call without a caller.
service::RequestContext make_unauthenticated_context(const service::ServiceContext& services,
                                                     const http::Request& request);

// Whether the client may send a large body: returns unauthenticated, with an audit record, unless it is logged in, or
// may read without a login.
Result<> admit_large_body(service::ServiceContext& services, const http::Request& request,
                          std::string_view authorization);

// Waits until the node is as up to date as the client requires. The caller's permissions may have changed in the
// meantime: they must be as new as the data, so the returned call replaces the previous one. `authorization` must stay
// valid until then.
Task<Result<service::RequestContext>> await_read_consistency(service::ServiceContext& services,
                                                             service::RequestContext ctx, const http::Request& request,
                                                             std::string_view authorization,
                                                             service::ReadConsistency consistency);

// The instance that sends the request: by the headers X-Config-Instance and X-Config-Labels, else by its address.
// `application`: the one that the request names, for service::set_application().
InstanceIdentity identify_client_instance(const http::Request& request, const identity::Caller& caller,
                                          std::string_view application = {});
// The same for the native protocol: users get the main release, unless they send one of the headers.
InstanceIdentity identify_native_instance(const http::Request& request, const identity::Caller& caller);

inline constexpr std::string_view kNativeProtocol = "config-center";  // as Instance::protocol

// The data center that a request of Consul names; empty if it names none.
std::string requested_datacenter(const http::Request& request);

// The sender of the request, for server/service/instances/instance_tracking.h. It refers to `request` and `caller`.
service::Requester make_requester(const http::Request& request, const identity::Caller& caller,
                                  std::string_view protocol, InstanceIdentity instance);

// What a read says about the content that its instance had before.
enum class ReadKind : unsigned char {
  infer_from_header,  // it is conditional if it has If-None-Match
  conditional,
};
// Notes that the instance of `ctx` gets `release`. Very cheap if the same was noted recently.
void record_instance_read(service::ServiceContext& services, const http::Request& request,
                          const service::RequestContext& ctx, const Release& release, std::string_view protocol,
                          ReadKind kind = ReadKind::infer_from_header, const service::RequestedNames& names = {});
// The same for all configs of a merged answer.
void record_instance_read(service::ServiceContext& services, const http::Request& request,
                          const service::RequestContext& ctx, const service::SelectedSources& sources,
                          std::string_view protocol, const service::RequestedNames& names = {});

// The header `X-Config-Values: sealed`: a caller who may see the encrypted values of a config requests them encrypted,
// as published.
inline constexpr std::string_view kConfigValuesHeader = "X-Config-Values";
bool requests_encrypted_values(const http::Request& request);

// The fast path of a read: returns the release without any copy if `address` is that of a config, and the caller is
// known and may read it. Null: use the slow path, which reports what is wrong.
ReleasePtr try_fast_read(service::ServiceContext& services, const http::Request& request, std::string_view address,
                         std::string_view authorization, std::string_view protocol);

// Sets X-Config-Stale if the data of this node may be older than what other nodes have acknowledged.
void mark_if_stale(const service::ServiceContext& services, http::Response& response);
// For http::Server::Options::on_error_response: in every protocol, a stale node may only lack the credential, the
// permission or the object.
void mark_rejection_if_stale(const service::ServiceContext& services, http::Response& response);

// A response that is available immediately, as the result of a handler.
Task<http::Response> make_ready_task(http::Response response);
// For a response that tells a client of changes, and was built from the view as it is now:
// server/service/cluster/propagation.h.
Task<http::Response> respond_after_propagation(service::ServiceContext& services, http::Response response);

}  // namespace cc::api
