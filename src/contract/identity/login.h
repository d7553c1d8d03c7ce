// Logins with a token, and those of the console with a cookie.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "contract/identity/roles.h"

namespace cc::contract {

struct LoginRequest {
  std::string username, password;
};
RecordDescriptor describe(TypeTag<LoginRequest>);

// The result of a login.
struct LoginResponse {
  std::string token;
  Timestamp expires_at{};
  std::string user;
  std::string device_token;  // for the browser, see service::log_in(); only after a login with a password
};
RecordDescriptor describe(TypeTag<LoginResponse>);

struct ClusterIdentityProofRequest {
  std::string claims;     // the token without its signature
  std::string challenge;  // random
};
RecordDescriptor describe(TypeTag<ClusterIdentityProofRequest>);

struct ClusterIdentityProofResponse {
  std::string proof;
};
RecordDescriptor describe(TypeTag<ClusterIdentityProofResponse>);

struct WhoAmIResponse {
  std::string name, kind;
  Timestamp expires_at{};  // the epoch means no expiry
  std::vector<Grant> grants;
  std::string workload{};
};
RecordDescriptor describe(TypeTag<WhoAmIResponse>);

inline constexpr Operation<LoginRequest, LoginResponse> kLogIn{
    {.method = Method::post,
     .path = "/v1/login",
     .id = "logIn",
     .tag = "Identity",
     .summary = "Log in",
     .description = "After repeated failures of a user or an address, the response is 429 for a while.",
     .auth = AuthPolicy::none,
     .stale_policy = StaleNodePolicy::serve_stale,
     .responses = {{{200, "The token"}}},
     .extra_statuses = {401, 429}}};

inline constexpr Operation<ClusterIdentityProofRequest, ClusterIdentityProofResponse> kProveClusterIdentity{
    {.method = Method::post,
     .path = "/v1/login/proof",
     .id = "proveGroup",
     .tag = "Identity",
     .summary = "Prove that the node has the secret with which a token was signed",
     .description = "For clients that have a token of another node: they request this proof before they send the "
                    "token. The proof is HMAC-SHA256 with the signature of the token as key, over the challenge and "
                    "what identifies the connection: the certificate of the server, or without TLS its address.",
     .auth = AuthPolicy::none,
     .stale_policy = StaleNodePolicy::serve_stale,
     .responses = {{{200, "The proof"}}}}};

inline constexpr Operation<Empty, Empty> kLogOut{{.method = Method::post,
                                                  .path = "/v1/logout",
                                                  .id = "logOut",
                                                  .tag = "Identity",
                                                  .summary = "Log out: revoke the token",
                                                  .responses = {{{204, "The token is invalid on all nodes"}}}}};

inline constexpr Operation<Empty, WhoAmIResponse> kWhoAmI{
    {.path = "/v1/whoami",
     .id = "whoAmI",
     .tag = "Identity",
     .summary = "Show the current user or access key",
     .responses = {{{200, "The user or access key, and its roles"}}},
     .excluded_statuses = {403}}};

struct SessionUser {
  std::string name, display_name;
  Timestamp expires_at{};
  std::vector<Grant> grants;
};
RecordDescriptor describe(TypeTag<SessionUser>);

struct SsoProvider {
  std::string name;
  std::string url{};
};
RecordDescriptor describe(TypeTag<SsoProvider>);

// What a page needs first: the current user and the available login methods.
struct ConsoleSession {
  std::optional<SessionUser> user{};
  bool password_enabled = true;
  std::optional<SsoProvider> sso{};
  std::string version;
  std::string shared_application{};
  bool development_mode = false;
  bool ldap_enabled = false;
};
RecordDescriptor describe(TypeTag<ConsoleSession>);

// The header is checked with the cookie, before any handler.
struct ConsoleSessionRequest {
  std::string csrf_header;
};
RecordDescriptor describe(TypeTag<ConsoleSessionRequest>);

inline constexpr Operation<Empty, ConsoleSession> kGetSession{
    {.path = "/v1/session",
     .id = "getSession",
     .tag = "Identity",
     .summary = "Read the current login and the available login methods",
     .description = "For the login page of a web console. No login required; without one, user is null.",
     .features = kAcceptsConsistency,
     .auth = AuthPolicy::none,
     .responses = {{{200,
                     "The current user, or null",
                     {},
                     R"({"user": null, "password": true, "sso": null, "version": "2.0.0"})"}}},
     .extra_statuses = {429}}};

inline constexpr Operation<LoginRequest, ConsoleSession> kCreateSession{
    {.method = Method::post,
     .path = "/v1/session",
     .id = "beginSession",
     .tag = "Identity",
     .summary = "Log in with a cookie",
     .description = "Same as POST /v1/login, with the token in a cookie that scripts cannot read. All paths under /v1 "
                    "accept the cookie if there is no Authorization header.",
     .auth = AuthPolicy::none,
     .stale_policy = StaleNodePolicy::serve_stale,
     .responses = {{{200, "Logged in", "Set-Cookie"}}},
     .extra_statuses = {401, 429}}};

inline constexpr Operation<ConsoleSessionRequest, ConsoleSession> kRenewSession{
    {.method = Method::put,
     .path = "/v1/session",
     .id = "renewSession",
     .tag = "Identity",
     .summary = "Renew the login: a new cookie, valid at most until the end of the login",
     .stale_policy = StaleNodePolicy::serve_stale,
     .responses = {{{200, "A new cookie", "Set-Cookie"}}}}};

inline constexpr Operation<ConsoleSessionRequest, Empty> kEndSession{
    {.method = Method::delete_,
     .path = "/v1/session",
     .id = "endSession",
     .tag = "Identity",
     .summary = "Log out: revoke the token and delete the cookie",
     .description = "The response is the same if the login has already expired.",
     .auth = AuthPolicy::none,
     .responses = {{{204, "Logged out", "Set-Cookie"}}},
     .extra_statuses = {403, 429}}};

}  // namespace cc::contract
