#include "server/backup/object_store/cloud_identity.h"

#include <chrono>
#include <cstdlib>
#include <string_view>

#include <boost/json.hpp>
#include <fmt/format.h>
#include <pugixml.hpp>

#include "base/error_json.h"
#include "base/system/file.h"
#include "base/text/text.h"
#include "server/backup/errors.h"
#include "server/backup/object_store/s3_signature.h"

namespace cc::backup {
namespace {

// Google's metadata server returns the same token until less than four minutes are left.
constexpr std::chrono::minutes kCredentialsRefreshMargin{3};

std::string getenv_or(const char* name, const std::string& fallback = {}) {
  const char* const value = std::getenv(name);
  return value != nullptr && *value != '\0' ? std::string(value) : fallback;
}

std::optional<CloudIdentity> aws_identity(const std::string& region) {
  const std::string token = getenv_or("AWS_WEB_IDENTITY_TOKEN_FILE"), role = getenv_or("AWS_ROLE_ARN");
  if (!token.empty() && !role.empty()) {
    const std::string regional =
        fmt::format("https://sts.{}.amazonaws.com{}/", region, region.starts_with("cn-") ? ".cn" : "");
    return CloudIdentity{.kind = CloudIdentity::Kind::aws_web_identity,
                         .credentials_url = getenv_or("AWS_ENDPOINT_URL_STS", regional),
                         .token_file = token,
                         .form_fields = {{"Action", "AssumeRoleWithWebIdentity"},
                                         {"Version", "2011-06-15"},
                                         {"RoleArn", role},
                                         {"RoleSessionName", getenv_or("AWS_ROLE_SESSION_NAME", "config-center")}}};
  }
  CloudIdentity agent{.kind = CloudIdentity::Kind::aws_agent,
                      .credentials_url = getenv_or("AWS_CONTAINER_CREDENTIALS_FULL_URI"),
                      .token_file = getenv_or("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE")};
  if (agent.credentials_url.empty() || agent.token_file.empty()) return std::nullopt;
  return agent;
}

std::optional<CloudIdentity> azure_identity() {
  const std::string token = getenv_or("AZURE_FEDERATED_TOKEN_FILE"), tenant = getenv_or("AZURE_TENANT_ID"),
                    client = getenv_or("AZURE_CLIENT_ID");
  if (token.empty() || tenant.empty() || client.empty()) return std::nullopt;
  std::string host = getenv_or("AZURE_AUTHORITY_HOST", "https://login.microsoftonline.com");
  if (host.ends_with('/')) host.pop_back();
  return CloudIdentity{
      .kind = CloudIdentity::Kind::azure,
      .credentials_url = fmt::format("{}/{}/oauth2/v2.0/token", host, percent_encode(tenant)),
      .token_file = token,
      .form_fields = {{"grant_type", "client_credentials"},
                      {"client_id", client},
                      {"scope", "https://storage.azure.com/.default"},
                      {"client_assertion_type", "urn:ietf:params:oauth:client-assertion-type:jwt-bearer"}}};
}

// GKE sets no variable of its own. Outside of a pod, missing credentials stay an error at the start.
std::optional<CloudIdentity> google_identity() {
  const bool is_pod = !getenv_or("KUBERNETES_SERVICE_HOST").empty();
  const std::string host = getenv_or("GCE_METADATA_HOST", is_pod ? "metadata.google.internal" : "");
  if (host.empty()) return std::nullopt;
  return CloudIdentity{
      .kind = CloudIdentity::Kind::google,
      .credentials_url = fmt::format("http://{}/computeMetadata/v1/instance/service-accounts/default/token", host)};
}

HttpClient::Options identity_http_options(HttpClient::Options http, CloudIdentity::Kind kind) {
  http.bypass_proxy = kind == CloudIdentity::Kind::aws_agent || kind == CloudIdentity::Kind::google;  // they are local
  return http;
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
  if (kind == CloudIdentity::Kind::aws_agent) {
    return {.access_key_id = text("AccessKeyId"),
            .secret_access_key = text("SecretAccessKey"),
            .token = text("Token"),
            .expires_at = parse_timestamp(text("Expiration")).value_or(now)};
  }
  return {.token = text("access_token"),
          .expires_at = now + parse_duration(text("expires_in") + "s").value_or(std::chrono::milliseconds(0))};
}

}  // namespace

std::optional<CloudIdentity> find_cloud_identity(const StorageOptions& options) {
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
  if (!fetched) return fail(std::move(fetched).error().with_context(errors::StorePodIdentity{}));
  cached_ = *std::move(fetched);
  return *cached_;
}

Result<TemporaryCredentials> CloudCredentialsProvider::fetch() {
  const CloudIdentity::Kind kind = identity_.kind;
  std::string body;
  const auto make_request = [&]() -> Result<HttpRequest> {
    if (kind == CloudIdentity::Kind::google)
      return HttpRequest{.url = identity_.credentials_url, .headers = {{"metadata-flavor", "Google"}}};
    const Result<std::string> file = read_file(identity_.token_file);
    if (!file) return fail(Code::permission_denied, file.error());  // not_found would mean that there is no backup
    const std::string token(trim(*file));
    if (kind == CloudIdentity::Kind::aws_agent)
      return HttpRequest{.url = identity_.credentials_url, .headers = {{"authorization", token}}};
    auto form_fields = identity_.form_fields;
    form_fields.emplace_back(kind == CloudIdentity::Kind::azure ? "client_assertion" : "WebIdentityToken", token);
    body = encode_canonical_query(std::move(form_fields));
    return HttpRequest{.method = "POST",
                       .url = identity_.credentials_url,
                       .headers = {{"content-type", "application/x-www-form-urlencoded"}},
                       .body = body};
  };
  // STS could not reach the issuer of the token.
  const auto should_retry = [](const HttpResponse& response) {
    return response.body.contains("IDPCommunicationError");
  };
  TRY(const HttpResponse response, http_.send(make_request, should_retry));
  if (!response.is_success())
    return fail(response.status < 500 ? Code::permission_denied : Code::unavailable,
                http_response_error(response, identity_.credentials_url).error());
  TemporaryCredentials credentials = parse_credentials(response.body, kind, clock_.wall_time());
  // They become headers of requests.
  if (credentials.token.empty() || escape_unprintable(credentials.access_key_id + credentials.token) !=
                                       credentials.access_key_id + credentials.token)
    return fail(errors::StoreGivesNoCredentials{.url = identity_.credentials_url});
  return credentials;
}

}  // namespace cc::backup
