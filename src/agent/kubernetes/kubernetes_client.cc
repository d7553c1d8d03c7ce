#include "agent/kubernetes/kubernetes_client.h"

#include <chrono>
#include <cstdlib>
#include <utility>
#include <vector>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "agent/kubernetes/errors.h"
#include "base/clock.h"
#include "base/crypto/crypto.h"
#include "base/error_json.h"
#include "base/system/file.h"
#include "base/text/text.h"
#include "net/http/client/url.h"
#include "net/http/message/request_response.h"

namespace cc::agent {
namespace {

namespace json = boost::json;

constexpr std::string_view kServiceAccountDirectory = "/var/run/secrets/kubernetes.io/serviceaccount";
constexpr std::chrono::milliseconds kKubernetesTimeout{10'000};
constexpr std::size_t kMaxKubernetesResponseBytes = 16u << 20;  // JSON needs up to 6 bytes for a byte of a value
constexpr std::size_t kMaxKubernetesMessageBytes = 500;

std::string getenv_or(const char* name, std::string_view fallback) {
  const char* const value = std::getenv(name);
  return std::string(value != nullptr && *value != '\0' ? value : fallback);
}

Result<std::string> read_service_account_file(const Path& file) {
  const auto text = read_file(file);
  if (!text) return fail(errors::KubernetesNoServiceAccount{.cause = text.error()});
  return std::string(trim(*text));
}

std::string token_subject(std::string_view token) {
  const std::vector<std::string_view> parts = split(token, '.');
  if (parts.size() != 3) return "";
  return get_nested_string(parse_json_object_or_empty(from_base64url(parts[1]).value_or("")), {"sub"});
}

}  // namespace

const json::value* find_nested(const json::value& object, std::initializer_list<std::string_view> path) {
  const json::value* node = &object;
  for (const std::string_view name : path)
    node = node != nullptr && node->is_object() ? node->get_object().if_contains(name) : nullptr;
  return node;
}

std::string get_nested_string(const json::value& object, std::initializer_list<std::string_view> path) {
  const json::value* const found = find_nested(object, path);
  return found != nullptr && found->is_string() ? std::string(found->get_string()) : "";
}

std::int64_t get_nested_int(const json::value& object, std::initializer_list<std::string_view> path) {
  const json::value* const found = find_nested(object, path);
  return found != nullptr && found->is_int64() ? found->get_int64() : 0;
}

bool get_nested_bool(const json::value& object, std::initializer_list<std::string_view> path) {
  const json::value* const found = find_nested(object, path);
  return found != nullptr && found->is_bool() && found->get_bool();
}

std::span<const json::value> get_nested_array(const json::value& object, std::initializer_list<std::string_view> path) {
  const json::value* const found = find_nested(object, path);
  if (found == nullptr || !found->is_array()) return {};
  return {found->get_array().data(), found->get_array().size()};
}

KubernetesClient::KubernetesClient(http::Client client, std::string namespace_name, std::string account)
    : client_(std::move(client)), namespace_(std::move(namespace_name)), service_account_(std::move(account)) {}

Result<KubernetesClient> KubernetesClient::in_cluster(std::string namespace_name) {
  const http::ServerUrl server{.use_tls = true,
                               .host = getenv_or("KUBERNETES_SERVICE_HOST", ""),
                               .port = getenv_or("KUBERNETES_SERVICE_PORT", "443")};
  if (server.host.empty()) return fail(errors::KubernetesNotInPod{});
  const Path directory = getenv_or("CONFIG_CENTER_SERVICE_ACCOUNT_FOLDER", kServiceAccountDirectory);
  TRY(std::string token, read_service_account_file(directory / "token"));
  std::string account = token_subject(token);
  if (account.empty()) return fail(errors::KubernetesTokenInvalid{.file = (directory / "token").string()});
  if (namespace_name.empty()) {
    TRY(namespace_name, read_service_account_file(directory / "namespace"));
  }
  TRYV(validate_resource_name(namespace_name));
  TRY(http::Client client,
      http::Client::create({.url = "https://" + server.authority(),
                            .bearer_token = std::move(token),
                            .ca_file = (directory / "ca.crt").string(),
                            .timeout = kKubernetesTimeout,
                            .max_body_bytes = kMaxKubernetesResponseBytes,
                            .headers = {{"Accept", "application/json"}, {"User-Agent", "config-center-agent"}}}));
  return KubernetesClient(std::move(client), std::move(namespace_name), std::move(account));
}

std::string KubernetesClient::collection_path(const ResourceRef& resource) const {
  const std::string_view version = resource.api_version();
  return fmt::format("/{}/{}/namespaces/{}/{}s", version.contains('/') ? "apis" : "api", version, namespace_,
                     resource.kind_name());
}

Result<json::value> KubernetesClient::send(std::string_view verb, const ResourceRef& resource,
                                           const http::ClientRequest& request) {
  if (connection_error_) return fail(*connection_error_);
  const auto response = client_.send(request);
  if (!response) return fail(connection_error_.emplace(errors::KubernetesNoResponse{.cause = response.error()}));
  boost::system::error_code parse_error;
  json::value body = json::parse(response->body, parse_error);
  if (response->status / 100 == 2 && body.is_object()) return body;
  const std::string message = escape_unprintable(get_nested_string(body, {"message"}), kMaxKubernetesMessageBytes);
  // Quotas and admission policies also respond with 403.
  if (response->status == 403 && message.contains(fmt::format("cannot {} resource", verb))) {
    return fail(errors::KubernetesForbidden{.account = service_account_,
                                            .verb = verb,
                                            .object = resource.to_string(),
                                            .resources = fmt::format("{}s", resource.kind_name()),
                                            .namespace_name = namespace_});
  }
  return fail(http::status_to_error_code(response->status),
              errors::KubernetesRefused{
                  .verb = verb, .object = resource.to_string(), .status = response->status, .cause = message});
}

Result<json::value> KubernetesClient::get(const ResourceRef& resource) {
  return send("get", resource, {.target = fmt::format("{}/{}", collection_path(resource), resource.name)});
}

Result<json::value> KubernetesClient::create(const ResourceRef& resource, json::object object) {
  json::value& metadata = object["metadata"];
  if (!metadata.is_object()) metadata.emplace_object();
  metadata.get_object()["name"] = resource.name;
  return send("create", resource,
              {.method = "POST",
               .target = collection_path(resource),
               .headers = {{"Content-Type", "application/json"}},
               .body = json::serialize(object)});
}

Result<json::value> KubernetesClient::patch(const ResourceRef& resource, const json::value& merge_patch) {
  return send("patch", resource,
              {.method = "PATCH",
               .target = fmt::format("{}/{}", collection_path(resource), resource.name),
               .headers = {{"Content-Type", "application/merge-patch+json"}},
               .body = json::serialize(merge_patch)});
}

Result<> KubernetesClient::remove(const ResourceRef& resource) {
  auto sent = send("delete", resource,
                   {.method = "DELETE", .target = fmt::format("{}/{}", collection_path(resource), resource.name)});
  if (!sent && sent.error().code != Code::not_found) return fail(std::move(sent).error());
  return {};
}

Result<json::value> KubernetesClient::list_pods(std::string_view label_selector) {
  const ResourceRef pods{.kind = ResourceKind::pod, .name = "*"};
  return send("list", pods,
              {.target = fmt::format("{}?labelSelector={}&resourceVersion=0", collection_path(pods),
                                     percent_encode(label_selector))});
}

Result<> KubernetesClient::add_warning_event(const ResourceRef& workload, const json::value& live_object,
                                             std::string_view reason, std::string_view message) {
  constexpr std::size_t kEventNameBytes = 8;
  json::object event, involved_object;
  involved_object["apiVersion"] = workload.api_version();
  involved_object["kind"] = get_nested_string(live_object, {"kind"});
  involved_object["namespace"] = namespace_;
  involved_object["name"] = workload.name;
  involved_object["uid"] = get_nested_string(live_object, {"metadata", "uid"});
  event["involvedObject"] = std::move(involved_object);
  event["type"] = "Warning";
  event["reason"] = reason;
  event["message"] = message;
  event["source"].emplace_object()["component"] = "config-center-agent";
  event["count"] = 1;
  const std::string now = format_timestamp(SystemClock().wall_time());
  event["firstTimestamp"] = now;
  event["lastTimestamp"] = now;
  const std::string name = "config-center." + to_hex(random_bytes(kEventNameBytes));
  TRYV(create({.kind = ResourceKind::event, .name = name}, std::move(event)));
  return {};
}

}  // namespace cc::agent
