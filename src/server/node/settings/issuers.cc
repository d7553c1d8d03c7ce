#include "server/node/settings/issuers.h"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <utility>

#include <fmt/format.h>

#include "base/system/host_port.h"
#include "base/text/text.h"
#include "documents/formats/document.h"
#include "net/curl/client.h"
#include "server/identity/ip_address.h"
#include "server/identity/public_key.h"
#include "server/node/settings/errors.h"

namespace cc::node {
namespace {

constexpr std::size_t kMaxIssuers = 32, kMaxIssuerName = 63;

constexpr std::array<std::pair<std::string_view, std::string IssuerSettings::*>, 7> kIssuerMembers{
    {{"name", &IssuerSettings::name},
     {"issuer", &IssuerSettings::url},
     {"jwks_url", &IssuerSettings::jwks_url},
     {"jwks_file", &IssuerSettings::jwks_file},
     {"ca_file", &IssuerSettings::ca_file},
     {"token_file", &IssuerSettings::token_file},
     {"owner_claim", &IssuerSettings::owner_claim}}};

bool is_issuer_name(std::string_view name) {
  return !name.empty() && name.size() <= kMaxIssuerName &&
         std::ranges::all_of(name, [](char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-'; });
}

Result<IssuerSettings> read_issuer_members(const DocumentNode& item) {
  IssuerSettings issuer;
  if (item.has_scalar_value()) {
    issuer.name = issuer.url = item.text;
    return issuer;
  }
  if (item.kind != NodeKind::map) return fail(errors::IssuerListInvalid{});
  for (const ChildNode& entry : item.children) {
    const std::string_view name = entry.key->text;
    if (name == "max_lifetime") {
      TRY(issuer.max_lifetime, parse_duration(entry.value->text));
      continue;
    }
    const auto* const member =
        std::ranges::find_if(kIssuerMembers, [&](const auto& candidate) { return candidate.first == name; });
    if (member == kIssuerMembers.end() || !entry.value->has_scalar_value())
      return fail(errors::IssuerMemberInvalid{.name = name});
    issuer.*member->second = entry.value->text;
  }
  return issuer;
}

Result<IssuerSettings> read_issuer(const DocumentNode& item) {
  TRY(IssuerSettings issuer, read_issuer_members(item));
  if (!is_issuer_name(issuer.name) || issuer.url.empty()) return fail(errors::IssuerListInvalid{});
  if (issuer.url == "github") issuer.url = "https://token.actions.githubusercontent.com";
  if (issuer.url == "gitlab") issuer.url = "https://gitlab.com";
  const bool has_url = !issuer.jwks_url.empty(), has_file = !issuer.jwks_file.empty();
  issuer.is_local_kubernetes = issuer.url == "kubernetes";
  // A token must not be sent to an address from a discovery document.
  if ((has_url && has_file) || (!issuer.token_file.empty() && !has_url) ||
      (issuer.is_local_kubernetes && (has_url || has_file || !issuer.ca_file.empty())))
    return fail(errors::IssuerKeySourcesConflict{.name = issuer.name});
  if (!issuer.is_local_kubernetes && !has_file) TRYV(validate_jwks_url(has_url ? issuer.jwks_url : issuer.url));
  return issuer;
}

// Empty outside of a pod.
std::string kubernetes_api_server() {
  const char *const host = std::getenv("KUBERNETES_SERVICE_HOST"), *const port = std::getenv("KUBERNETES_SERVICE_PORT");
  if (host == nullptr || port == nullptr) return {};
  return format_host_and_port(host, static_cast<std::uint16_t>(parse_uint(port, "port").value_or(0)));
}

Result<> complete_issuer(IssuerSettings& issuer) {
  if (issuer.is_local_kubernetes)
    TRYV(configure_in_cluster_issuer(issuer, "/var/run/secrets/kubernetes.io/serviceaccount", kubernetes_api_server()));
  for (const std::string& file : {issuer.ca_file, issuer.token_file}) {
    if (!file.empty()) TRYV(read_file(file));
  }
  if (issuer.jwks_file.empty()) return {};
  TRY(const std::string keys, read_file(issuer.jwks_file));
  if (!identity::PublicKey::parse_jwks(keys)) return fail(errors::IssuerKeysInvalid{.source = issuer.jwks_file});
  return {};
}

}  // namespace

Result<std::vector<IssuerSettings>> parse_issuers(std::string_view setting_value) {
  std::vector<IssuerSettings> issuers;
  setting_value = trim(setting_value);
  if (setting_value.empty()) return issuers;
  const std::string list =
      setting_value.starts_with('[') ? std::string(setting_value) : fmt::format("[{}]", setting_value);
  TRY(const Document document, parse_document(ConfigFormat::yaml, list));
  const DocumentNode& items = document.root();
  if (items.kind != NodeKind::list || items.children.size() > kMaxIssuers) return fail(errors::IssuerListInvalid{});
  for (const ChildNode& item : items.children) {
    TRY(IssuerSettings issuer, read_issuer(*item.value));
    if (std::ranges::find(issuers, issuer.name, &IssuerSettings::name) != issuers.end())
      return fail(errors::IssuerNamedTwice{.name = issuer.name});
    issuers.push_back(std::move(issuer));
  }
  return issuers;
}

Result<std::vector<IssuerSettings>> load_issuers(std::string_view setting_value) {
  TRY(std::vector<IssuerSettings> issuers, parse_issuers(setting_value));
  for (IssuerSettings& issuer : issuers) {
    if (auto completed = complete_issuer(issuer); !completed) {
      return fail(Code::invalid_argument,
                  std::move(completed).error().with_context(issuer.name).with_context("workloads.issuers"));
    }
  }
  return issuers;
}

Result<> configure_in_cluster_issuer(IssuerSettings& issuer, const Path& service_account_dir,
                                     std::string_view api_server) {
  issuer.token_file = service_account_dir / "token";
  issuer.ca_file = service_account_dir / "ca.crt";
  issuer.jwks_url = fmt::format("https://{}/openid/v1/jwks", api_server);
  const auto claims = identity::decode_jwt_segment(trim(read_file(issuer.token_file).value_or("")), 1);
  issuer.url = claims ? identity::get_string_member(*claims, "iss") : "";
  if (api_server.empty() || issuer.url.empty()) return fail(errors::NotInAPod{.file = issuer.token_file});
  return {};
}

Result<> validate_jwks_url(const std::string& url) {
  const auto parsed = curl::parse_url_origin(url);
  const bool is_local = parsed && (parsed->host == "localhost" || parsed->host == "::1" ||
                                   identity::is_ip_in_range(parsed->host, "127.0.0.0/8"));
  if (parsed && (url.starts_with("https://") || is_local)) return {};
  return fail(errors::IssuerNeedsHttps{.url = url});
}

Result<std::vector<std::string>> parse_audiences(std::string_view text) {
  std::vector<std::string> audiences;
  if (trim(text).empty()) return audiences;
  for (const std::string_view entry : split(text, ','))
    audiences.emplace_back(trim(entry));
  if (std::ranges::any_of(audiences, &std::string::empty)) return fail(errors::AudienceEmpty{});
  return audiences;
}

}  // namespace cc::node
