#include "server/backup/object_store/cloud_identity.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <string_view>

#include <boost/json.hpp>
#include <fmt/format.h>
#include <pugixml.hpp>

#include "base/error_json.h"
#include "base/system/file.h"
#include "base/text/text.h"
#include "server/backup/errors.h"
#include "server/backup/object_store/aws_endpoint.h"
#include "server/backup/object_store/s3_signature.h"

namespace cc::backup {
namespace {

// Google's metadata server returns the same token until less than four minutes are left.
constexpr std::chrono::minutes kCredentialsRefreshMargin{3};
constexpr const char* kMachineMetadataUrl = "http://169.254.169.254";  // on Amazon EC2 and on Azure
constexpr const char* kEcsAgentUrl = "http://169.254.170.2";
constexpr const char* kGoogleMetadataHost = "metadata.google.internal";

std::string getenv_or(const char* name, const std::string& fallback = {}) {
  const char* const value = std::getenv(name);
  return value != nullptr && *value != '\0' ? std::string(value) : fallback;
}

// Returns it without a final slash.
std::string getenv_url(const char* name, const std::string& fallback) {
  std::string url = getenv_or(name, fallback);
  if (url.ends_with('/')) url.pop_back();
  return url;
}

// The order is that of Amazon's SDKs.
std::optional<CloudIdentity> aws_identity(const std::string& region) {
  const std::string token = getenv_or("AWS_WEB_IDENTITY_TOKEN_FILE"), role = getenv_or("AWS_ROLE_ARN");
  if (!token.empty() && !role.empty()) {
    return CloudIdentity{.kind = CloudIdentity::Kind::aws_web_identity,
                         .credentials_url = getenv_or("AWS_ENDPOINT_URL_STS", aws_service_url("sts", region) + "/"),
                         .token_file = token,
                         .form_fields = {{"Action", "AssumeRoleWithWebIdentity"},
                                         {"Version", "2011-06-15"},
                                         {"RoleArn", role},
                                         {"RoleSessionName", getenv_or("AWS_ROLE_SESSION_NAME", "config-center")}}};
  }
  const std::string ecs_path = getenv_or("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
  const std::string url = ecs_path.starts_with('/')
                              ? getenv_url("AWS_CONTAINER_SERVICE_ENDPOINT", kEcsAgentUrl) + ecs_path
                              : getenv_or("AWS_CONTAINER_CREDENTIALS_FULL_URI");
  if (url.empty()) return std::nullopt;
  return CloudIdentity{.kind = CloudIdentity::Kind::aws_agent,
                       .credentials_url = url,
                       .token_file = getenv_or("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"),
                       .token = getenv_or("AWS_CONTAINER_AUTHORIZATION_TOKEN")};
}

std::optional<CloudIdentity> azure_identity() {
  const std::string token = getenv_or("AZURE_FEDERATED_TOKEN_FILE"), tenant = getenv_or("AZURE_TENANT_ID"),
                    client = getenv_or("AZURE_CLIENT_ID");
  if (token.empty() || tenant.empty() || client.empty()) return std::nullopt;
  const std::string host = getenv_url("AZURE_AUTHORITY_HOST", "https://login.microsoftonline.com");
  return CloudIdentity{
      .kind = CloudIdentity::Kind::azure,
      .credentials_url = fmt::format("{}/{}/oauth2/v2.0/token", host, percent_encode(tenant)),
      .token_file = token,
      .form_fields = {{"grant_type", "client_credentials"},
                      {"client_id", client},
                      {"scope", "https://storage.azure.com/.default"},
                      {"client_assertion_type", "urn:ietf:params:oauth:client-assertion-type:jwt-bearer"}}};
}

std::string google_token_url() {
  return fmt::format("http://{}/computeMetadata/v1/instance/service-accounts/default/token",
                     getenv_or("GCE_METADATA_HOST", kGoogleMetadataHost));
}

// GKE sets no variable of its own. Outside of a pod, missing credentials stay an error at the start.
std::optional<CloudIdentity> google_identity() {
  if (getenv_or("KUBERNETES_SERVICE_HOST").empty() && getenv_or("GCE_METADATA_HOST").empty()) return std::nullopt;
  return CloudIdentity{.kind = CloudIdentity::Kind::google, .credentials_url = google_token_url()};
}

CloudIdentity machine_identity(std::string_view storage_type) {
  if (storage_type == "s3") {
    return {.kind = CloudIdentity::Kind::aws_machine,
            .credentials_url = getenv_url("AWS_EC2_METADATA_SERVICE_ENDPOINT", kMachineMetadataUrl),
            .is_machine_role = true};
  }
  if (storage_type == "gcs")
    return {.kind = CloudIdentity::Kind::google, .credentials_url = google_token_url(), .is_machine_role = true};
  const std::string client = getenv_or("AZURE_CLIENT_ID");  // selects one of several identities
  return {.kind = CloudIdentity::Kind::azure_machine,
          .credentials_url = fmt::format("{}/metadata/identity/oauth2/token?api-version=2018-02-01&resource={}{}{}",
                                         getenv_url("AZURE_POD_IDENTITY_AUTHORITY_HOST", kMachineMetadataUrl),
                                         percent_encode("https://storage.azure.com/"),
                                         client.empty() ? "" : "&client_id=", percent_encode(client)),
          .is_machine_role = true};
}

// The other kinds ask a service on the same machine.
HttpClient::Options identity_http_options(HttpClient::Options http, CloudIdentity::Kind kind) {
  http.bypass_proxy = kind != CloudIdentity::Kind::aws_web_identity && kind != CloudIdentity::Kind::azure;
  return http;
}

bool is_header_value(const std::string& text) {
  return escape_unprintable(text) == text;
}

// Members that the body lacks are empty.
TemporaryCredentials parse_credentials(const std::string& body, CloudIdentity::Kind kind, Timestamp now) {
  if (kind == CloudIdentity::Kind::aws_web_identity) {
    pugi::xml_document document;
    document.load_buffer(body.data(), body.size());
    const pugi::xml_node credentials =
        document.document_element().child("AssumeRoleWithWebIdentityResult").child("Credentials");
    return {.access_key_id = credentials.child_value("AccessKeyId"),
            .secret_access_key = credentials.child_value("SecretAccessKey"),
            .token = credentials.child_value("SessionToken"),
            .expires_at = parse_timestamp(credentials.child_value("Expiration")).value_or(now)};
  }
  const boost::json::object parsed = parse_json_object_or_empty(body);
  const auto text = [&](std::string_view name) {
    const boost::json::value* const found = parsed.if_contains(name);
    if (found == nullptr) return std::string();
    return found->is_string() ? std::string(found->get_string()) : boost::json::serialize(*found);
  };
  if (kind == CloudIdentity::Kind::aws_agent || kind == CloudIdentity::Kind::aws_machine) {
    return {.access_key_id = text("AccessKeyId"),
            .secret_access_key = text("SecretAccessKey"),
            .token = text("Token"),
            .expires_at = parse_timestamp(text("Expiration")).value_or(now)};
  }
  Timestamp expires_at = now + parse_duration(text("expires_in") + "s").value_or(std::chrono::milliseconds(0));
  // An Azure machine caches its token, whose `expires_in` counts from when it was issued.
  if (const auto end = parse_uint(text("expires_on"), "expires_on"); end && *end <= UINT32_MAX)
    expires_at = std::min(expires_at, Timestamp(std::chrono::seconds(*end)));
  return {.token = text("access_token"), .expires_at = expires_at};
}

}  // namespace

std::optional<CloudIdentity> find_cloud_identity(const StorageOptions& options) {
  if (trim(options.credentials) == "machine_role") return machine_identity(options.type);
  if (!trim(options.credentials).empty()) return std::nullopt;
  if (options.type == "s3") return aws_identity(options.region);
  if (options.type == "azure") return azure_identity();
  if (options.type == "gcs") return google_identity();
  return std::nullopt;
}

CloudCredentialsProvider::CloudCredentialsProvider(CloudIdentity identity, HttpClient::Options http_options,
                                                   const Clock& clock)
    : identity_(std::move(identity)),
      http_(identity_http_options(std::move(http_options), identity_.kind)),
      clock_(clock) {}

Result<TemporaryCredentials> CloudCredentialsProvider::get_credentials() {
  if (cached_ && clock_.wall_time() + kCredentialsRefreshMargin < cached_->expires_at) return *cached_;
  auto fetched = fetch();
  if (!fetched && identity_.is_machine_role)
    return fail(std::move(fetched).error().with_context(errors::StoreMachineRole{}));
  if (!fetched) return fail(std::move(fetched).error().with_context(errors::StorePodIdentity{}));
  cached_ = *std::move(fetched);
  return *cached_;
}

Result<TemporaryCredentials> CloudCredentialsProvider::fetch() {
  TRY(const std::string body, request_credentials());
  TemporaryCredentials credentials = parse_credentials(body, identity_.kind, clock_.wall_time());
  if (credentials.token.empty() || !is_header_value(credentials.access_key_id + credentials.token))
    return no_credentials_error();
  return credentials;
}

Result<std::string> CloudCredentialsProvider::request_credentials() {
  using Kind = CloudIdentity::Kind;
  const Kind kind = identity_.kind;
  const std::string& url = identity_.credentials_url;
  if (kind == Kind::aws_machine) return request_aws_machine_credentials();
  if (kind == Kind::azure_machine) return fetch_body({.url = url, .headers = {{"metadata", "true"}}});
  if (kind == Kind::google) return fetch_body({.url = url, .headers = {{"metadata-flavor", "Google"}}});
  TRY(const std::string token, read_own_token());
  if (kind == Kind::aws_agent) {
    HttpRequest request{.url = url};
    if (!token.empty()) request.headers.emplace_back("authorization", token);
    return fetch_body(request);
  }
  auto form_fields = identity_.form_fields;
  form_fields.emplace_back(kind == Kind::azure ? "client_assertion" : "WebIdentityToken", token);
  const std::string body = encode_canonical_query(std::move(form_fields));
  return fetch_body(
      {.method = "POST", .url = url, .headers = {{"content-type", "application/x-www-form-urlencoded"}}, .body = body});
}

// This is version 2 of the protocol of the instance metadata service, which every instance supports.
Result<std::string> CloudCredentialsProvider::request_aws_machine_credentials() {
  const HttpRequest session_request{.method = "PUT",
                                    .url = identity_.credentials_url + "/latest/api/token",
                                    .headers = {{"x-aws-ec2-metadata-token-ttl-seconds", "600"}}};
  TRY(const std::string session, fetch_body(session_request));
  if (!is_header_value(session)) return no_credentials_error();
  HttpRequest request{.url = identity_.credentials_url + "/latest/meta-data/iam/security-credentials/",
                      .headers = {{"x-aws-ec2-metadata-token", session}}};
  TRY(const std::string role, fetch_body(request));
  if (!is_header_value(role)) return no_credentials_error();
  request.url += role;
  return fetch_body(request);
}

Result<std::string> CloudCredentialsProvider::read_own_token() const {
  if (identity_.token_file.empty()) return identity_.token;
  const Result<std::string> file = read_file(identity_.token_file);
  if (!file) return fail(Code::permission_denied, file.error());  // not_found would mean that there is no backup
  return std::string(trim(*file));
}

Result<std::string> CloudCredentialsProvider::fetch_body(const HttpRequest& request) {
  // STS could not reach the issuer of the token, or Azure's metadata service is being updated.
  const auto should_retry = [](const HttpResponse& response) {
    return response.body.contains("IDPCommunicationError") || response.status == 410;
  };
  const auto make_request = [&]() -> Result<HttpRequest> { return request; };
  TRY(const HttpResponse response, http_.send(make_request, should_retry));
  if (response.is_success()) return std::string(trim(response.body));
  return fail(response.status < 500 ? Code::permission_denied : Code::unavailable,
              http_response_error(response, display_url(request.url)).error());
}

std::unexpected<Error> CloudCredentialsProvider::no_credentials_error() const {
  return fail(errors::StoreGivesNoCredentials{.url = display_url(identity_.credentials_url)});
}

}  // namespace cc::backup
