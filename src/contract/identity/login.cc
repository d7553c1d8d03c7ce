#include "contract/identity/login.h"

namespace cc::contract {

RecordDescriptor describe(TypeTag<LoginRequest> tag) {
  using T = LoginRequest;
  return make_descriptor(
      tag, {.name = "Login", .example = R"({"username": "zhang", "password": "correct horse battery staple"})"},
      member<&T::username>("username"), member<&T::password>("password").with_schema(R"({"format": "password"})"));
}

RecordDescriptor describe(TypeTag<LoginResponse> tag) {
  using T = LoginResponse;
  return make_descriptor(
      tag,
      {.name = "Token",
       .example = R"({"token": "eyJhbGciOiJIUzI1NiIsInR5cCI6IkpXVCJ9.eyJzdWIiOiJ6aGFuZyJ9.c2lnbmF0dXJl",
                   "expires_at": "2026-01-02T03:04:05.678Z", "user": "zhang"})"},
      member<&T::token>("token", "Send it as Authorization: Bearer"), member<&T::expires_at>("expires_at"),
      member<&T::user>("user"), ignored_member<&T::device_token>());
}

RecordDescriptor describe(TypeTag<ClusterIdentityProofRequest> tag) {
  using T = ClusterIdentityProofRequest;
  return make_descriptor(
      tag, {.name = "Challenge", .example = R"({"claims": "eyJhbGciOiJIUzI1NiIsInR5cCI6IkpXVCJ9.eyJzdWIiOiJ6aGFuZyJ9",
                   "challenge": "cJ9fXl2vQm8Zt1Yw"})"},
      member<&T::claims>("claims"), member<&T::challenge>("challenge"));
}

RecordDescriptor describe(TypeTag<ClusterIdentityProofResponse> tag) {
  using T = ClusterIdentityProofResponse;
  return make_descriptor(tag,
                         {.name = "Proof", .example = R"({"proof": "9sZK2m8oJX1u0dCq5p7rTgYwVb3nEaLh6iFkRxMvQzA"})"},
                         member<&T::proof>("proof"));
}

RecordDescriptor describe(TypeTag<WhoAmIResponse> tag) {
  using T = WhoAmIResponse;
  return make_descriptor(
      tag,
      {.name = "Caller",
       .description = "The owner of the token or access key",
       .example = R"({"name": "zhang", "kind": "user",
                   "expires_at": "2026-01-02T03:04:05.678Z", "grants": [{"role": "publisher",
                   "environment": "prod", "application": "order-service", "team": ""}]})"},
      member<&T::name>("name", "The user, or key:<id> for an access key"),
      member<&T::kind>("kind").with_schema(R"({"enum": ["user", "access_key"]})"),
      member<&T::expires_at>("expires_at", "When the token or access key expires; absent: never").omit_empty(),
      member<&T::grants>("grants"),
      member<&T::workload>("workload", "The pod or job whose token stands for the access key").omit_empty());
}

RecordDescriptor describe(TypeTag<SessionUser> tag) {
  using T = SessionUser;
  return make_descriptor(tag, {.name = "SessionUser"}, member<&T::name>("name"),
                         member<&T::display_name>("display_name").omit_empty(),
                         member<&T::expires_at>("expires_at", "When the login expires, unless it is renewed"),
                         member<&T::grants>("grants"));
}

RecordDescriptor describe(TypeTag<SsoProvider> tag) {
  using T = SsoProvider;
  return make_descriptor(tag, {}, member<&T::name>("name"),
                         member<&T::url>("url", "The address at which browsers must log in; absent: any").omit_empty());
}

RecordDescriptor describe(TypeTag<ConsoleSession> tag) {
  using T = ConsoleSession;
  return make_descriptor(
      tag, {.name = "Session", .example = R"({"user": {"name": "zhang", "display_name": "Zhang Wei",
                   "expires_at": "2026-01-02T03:04:05.678Z", "grants": [{"role": "publisher",
                   "environment": "prod", "application": "order-service", "team": ""}]}, "password": true,
                   "sso": null, "version": "2.0.0"})"},
      member<&T::user>("user", "The current user; null without a login").nullable(),
      member<&T::password_enabled>("password", "Whether login with a password is available"),
      member<&T::sso>("sso", "The provider for single sign-on; null if there is none").nullable(),
      member<&T::version>("version", "The version of the node"),
      member<&T::shared_application>(
          "shared_application",
          "The name of the shared application; absent if there is none, or if the caller is not logged in")
          .omit_empty(),
      member<&T::development_mode>("development", "The setting app_env is development").omit_empty(),
      member<&T::ldap_enabled>("ldap", "People log in with an LDAP directory; absent without a login").omit_empty());
}

RecordDescriptor describe(TypeTag<ConsoleSessionRequest> tag) {
  using T = ConsoleSessionRequest;
  return make_descriptor(
      tag, {},
      header_param<&T::csrf_header>(
          "X-Requested-With",
          "config-center-console: required with the session cookie, for all methods except GET and HEAD",
          R"("config-center-console")"));
}

}  // namespace cc::contract
