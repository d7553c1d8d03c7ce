#include "server/backup/object_store/pod_identity.h"

#include <chrono>
#include <cstdlib>
#include <string_view>

#include <boost/json.hpp>
#include <fmt/format.h>
#include <pugixml.hpp>

#include "base/system/file.h"
#include "base/text/text.h"
#include "server/backup/errors.h"
#include "server/backup/object_store/s3_signature.h"

namespace cc::backup {
namespace {

// Google's metadata server returns the same token until less than four minutes are left.
constexpr std::chrono::minutes kRenewedBeforeExpiry{3};

std::string variable_or(const char* name, const std::string& otherwise = {}) {
  const char* const value = std::getenv(name);
  return value != nullptr && *value != '\0' ? std::string(value) : otherwise;
}

std::optional<PodIdentity> aws_identity(const std::string& region) {
  const std::string token = variable_or("AWS_WEB_IDENTITY_TOKEN_FILE"), role = variable_or("AWS_ROLE_ARN");
  if (!token.empty() && !role.empty()) {
    const std::string regional =
        fmt::format("https://sts.{}.amazonaws.com{}/", region, region.starts_with("cn-") ? ".cn" : "");
    return PodIdentity{.kind = PodIdentity::Kind::aws_web_identity,
                       .url = variable_or("AWS_ENDPOINT_URL_STS", regional),
                       .token_file = token,
                       .form = {{"Action", "AssumeRoleWithWebIdentity"},
                                {"Version", "2011-06-15"},
                                {"RoleArn", role},
                                {"RoleSessionName", variable_or("AWS_ROLE_SESSION_NAME", "config-center")}}};
  }
  PodIdentity agent{.kind = PodIdentity::Kind::aws_agent,
                    .url = variable_or("AWS_CONTAINER_CREDENTIALS_FULL_URI"),
                    .token_file = variable_or("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE")};
  if (agent.url.empty() || agent.token_file.empty()) return std::nullopt;
  return agent;
}

std::optional<PodIdentity> azure_identity() {
  const std::string token = variable_or("AZURE_FEDERATED_TOKEN_FILE"), tenant = variable_or("AZURE_TENANT_ID"),
                    client = variable_or("AZURE_CLIENT_ID");
  if (token.empty() || tenant.empty() || client.empty()) return std::nullopt;
  std::string host = variable_or("AZURE_AUTHORITY_HOST", "https://login.microsoftonline.com");
  if (host.ends_with('/')) host.pop_back();
  return PodIdentity{.kind = PodIdentity::Kind::azure,
                     .url = fmt::format("{}/{}/oauth2/v2.0/token", host, percent_encode(tenant)),
                     .token_file = token,
                     .form = {{"grant_type", "client_credentials"},
                              {"client_id", client},
                              {"scope", "https://storage.azure.com/.default"},
                              {"client_assertion_type", "urn:ietf:params:oauth:client-assertion-type:jwt-bearer"}}};
}

// GKE sets no variable of its own. Outside of a pod, missing credentials stay an error at the start.
std::optional<PodIdentity> google_identity() {
  const bool is_pod = !variable_or("KUBERNETES_SERVICE_HOST").empty();
  const std::string host = variable_or("GCE_METADATA_HOST", is_pod ? "metadata.google.internal" : "");
  if (host.empty()) return std::nullopt;
  return PodIdentity{.kind = PodIdentity::Kind::google,
                     .url = fmt::format("http://{}/computeMetadata/v1/instance/service-accounts/default/token", host)};
}

bool is_on_the_machine(PodIdentity::Kind kind) {
  return kind == PodIdentity::Kind::aws_agent || kind == PodIdentity::Kind::google;
}

HttpClient::Options options_for_identity(HttpClient::Options web, PodIdentity::Kind kind) {
  web.without_proxy = is_on_the_machine(kind);
  return web;
}

// Members that the body lacks are empty.
TemporaryCredentials credentials_in(const std::string& body, PodIdentity::Kind kind, Wall now) {
  if (kind == PodIdentity::Kind::aws_web_identity) {
    pugi::xml_document document;
    document.load_buffer(body.data(), body.size());
    const pugi::xml_node given =
        document.document_element().child("AssumeRoleWithWebIdentityResult").child("Credentials");
    return {.id = given.child_value("AccessKeyId"),
            .secret = given.child_value("SecretAccessKey"),
            .token = given.child_value("SessionToken"),
            .expires = parse_time(given.child_value("Expiration")).value_or(now)};
  }
  boost::system::error_code broken;
  const boost::json::value parsed = boost::json::parse(body, broken);
  const auto text = [&](std::string_view name) {
    const boost::json::value* const found = parsed.is_object() ? parsed.get_object().if_contains(name) : nullptr;
    if (found == nullptr) return std::string();
    return found->is_string() ? std::string(found->get_string()) : boost::json::serialize(*found);
  };
  if (kind == PodIdentity::Kind::aws_agent) {
    return {.id = text("AccessKeyId"),
            .secret = text("SecretAccessKey"),
            .token = text("Token"),
            .expires = parse_time(text("Expiration")).value_or(now)};
  }
  return {.id = {},
          .secret = {},
          .token = text("access_token"),
          .expires = now + parse_duration(text("expires_in") + "s").value_or(std::chrono::milliseconds(0))};
}

}  // namespace

std::optional<PodIdentity> find_pod_identity(const StorageOptions& options) {
  if (!trim(options.credentials).empty()) return std::nullopt;
  if (options.type == "s3") return aws_identity(options.region);
  if (options.type == "azure") return azure_identity();
  if (options.type == "gcs") return google_identity();
  return std::nullopt;
}

PodCredentials::PodCredentials(PodIdentity identity, HttpClient::Options web, const Clock& clock)
    : identity_(std::move(identity)), web_(options_for_identity(std::move(web), identity_.kind)), clock_(clock) {}

Result<TemporaryCredentials> PodCredentials::get() {
  if (last_ && clock_.wall() + kRenewedBeforeExpiry < last_->expires) return *last_;
  auto fetched = fetch();
  if (!fetched) return fail(std::move(fetched).error().with_context(errors::StorePodIdentity{}));
  last_ = *std::move(fetched);
  return *last_;
}

Result<TemporaryCredentials> PodCredentials::fetch() {
  const PodIdentity::Kind kind = identity_.kind;
  std::string body;
  const auto make = [&]() -> Result<HttpRequest> {
    if (kind == PodIdentity::Kind::google)
      return HttpRequest{.url = identity_.url, .headers = {{"metadata-flavor", "Google"}}};
    const Result<std::string> file = read_file(identity_.token_file);
    if (!file) return fail(Code::permission_denied, file.error());  // not_found would mean that there is no backup
    const std::string token(trim(*file));
    if (kind == PodIdentity::Kind::aws_agent)
      return HttpRequest{.url = identity_.url, .headers = {{"authorization", token}}};
    auto form = identity_.form;
    form.emplace_back(kind == PodIdentity::Kind::azure ? "client_assertion" : "WebIdentityToken", token);
    body = query_text(std::move(form));
    return HttpRequest{.method = "POST",
                       .url = identity_.url,
                       .headers = {{"content-type", "application/x-www-form-urlencoded"}},
                       .body = body};
  };
  // STS could not reach the issuer of the token.
  const auto again = [](const HttpResponse& answer) { return answer.body.contains("IDPCommunicationError"); };
  TRY(const HttpResponse answer, web_.send(make, again));
  if (!answer.good())
    return fail(answer.status < 500 ? Code::permission_denied : Code::unavailable,
                refused(answer, identity_.url).error());
  TemporaryCredentials given = credentials_in(answer.body, kind, clock_.wall());
  // They become headers of requests.
  if (given.token.empty() || printable(given.id + given.token) != given.id + given.token)
    return fail(errors::StoreGivesNoCredentials{.url = identity_.url});
  return given;
}

}  // namespace cc::backup
