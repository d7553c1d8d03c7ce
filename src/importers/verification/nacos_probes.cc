// Each config that Nacos lists or that a client listens to is read under its original names, also as the clients of its
// gray releases read it.
#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "importers/nacos_client.h"
#include "importers/spring_files.h"
#include "importers/verification/nacos_catalog.h"
#include "importers/verification/probes.h"
#include "model/name_mappings.h"

namespace cc::verification {
namespace {

constexpr const char* kTagHeader = "Vipserver-Tag";
constexpr std::string_view kTagLabel = "Vipserver-Tag=";

// The files GROUP/dataId, and the configs that .metadata.yml lists.
std::map<NacosConfigName, ObservedContent> parse_export_contents(std::span<const ZipEntry> files) {
  std::map<NacosConfigName, ObservedContent> contents;
  std::map<std::string, std::map<std::string, std::string>> metadata;  // by "metadata[0]", then by member
  for (const ZipEntry& file : files) {
    if (const std::size_t slash = file.name.find('/'); slash != std::string::npos)
      contents[{file.name.substr(0, slash), file.name.substr(slash + 1)}] = {.exists = true, .text = file.content};
    if (file.name != ".metadata.yml") continue;
    for (const FlatDocument& document : importers::parse_spring_documents("metadata.yml", file.content)) {
      for (const FlatKeyValue& entry : document.keys) {
        const std::size_t dot = entry.key.find('.');
        if (dot != std::string::npos) metadata[entry.key.substr(0, dot)][entry.key.substr(dot + 1)] = entry.value;
      }
    }
  }
  for (auto& [item, members] : metadata) {
    ObservedContent& content = contents[{members["group"], members["dataId"]}];
    content.exists = true;
    content.config_type = members["type"];
  }
  return contents;
}

const std::string& target_namespace(const VerificationScope& scope, const std::string& namespace_id) {
  return scope.target_namespace.empty() ? namespace_id : scope.target_namespace;
}

class NacosProbePlanner {
 public:
  NacosProbePlanner(const VerificationScope& scope, NameMappings mappings, const std::string& namespace_id)
      : scope_(scope), mappings_(std::move(mappings)), namespace_id_(namespace_id) {}

  ProbePlan build_from_export() && {
    catalog_.tenant = namespace_id_;
    for (auto& [name, content] : parse_export_contents(scope_.export_files)) {
      if (!select(name, true)) continue;
      plan_.probes.push_back(make_probe(name));
      plan_.probes.back().expected_content = [expected = std::move(content)] { return expected; };
      add_gray_release_finding(scope_, to_address(name), plan_);
      if (is_encrypted_in_nacos(name.data_id)) add_finding(name.to_string(), Finding::Kind::encrypted_in_export);
    }
    add_extra_config_findings(scope_, listed_, plan_);
    plan_.coverage_gaps.try_emplace(CoverageGap::export_only);
    return std::move(plan_);
  }

  Result<ProbePlan> build_from_server(const RequestSender& send_to_target) && {
    TRY(SourceClient admin, importers::connect_to_nacos(scope_.source_options));
    TRY(catalog_, read_nacos_catalog(admin, namespace_id_));
    plan_.source_auth_headers = admin.headers();
    TRY(SourceClient anonymous, connect_as("", ""));
    TRYV(detect_client_api(admin, anonymous));
    plan_.source_client = std::move(anonymous);
    StringSet listed;
    for (const auto& [name, config] : catalog_.configs) {
      if (!select(name, config.is_listed)) continue;
      if (config.is_listed) listed.insert(name.to_string());
      plan_.probes.push_back(make_probe(name));
      if (!has_v1_api_ && config.is_listed && is_encrypted_in_nacos(name.data_id))
        TRYV(expect_decrypted(admin, name, plan_.probes.back()));
      add_gray_probes(name, config);
    }
    const std::size_t reads = plan_.probes.size();
    add_anonymous_probes(scope_, plan_,
                         [&](const Probe& entry) { return !allows_anonymous_ && listed.contains(entry.name); });
    for (const auto& [user, password] : scope_.source_secrets)
      TRYV(add_user_probes(user, password, reads, send_to_target));
    add_extra_config_findings(scope_, listed_, plan_);
    report_other_namespaces();
    plan_.coverage_gaps.try_emplace(CoverageGap::nacos_unlisted);
    if (!catalog_.has_client_list)
      plan_.coverage_gaps[CoverageGap::clients_unknown].insert(scope_.source_options.target.environment);
    return std::move(plan_);
  }

 private:
  ConfigAddress to_address(const NacosConfigName& name) const {
    return mappings_.resolve_nacos_address(target_namespace(scope_, namespace_id_), name.group, name.data_id);
  }
  void add_finding(const std::string& subject, Finding::Kind kind) {
    plan_.findings.push_back({.subject = subject, .kind = kind});
  }

  Result<SourceClient> connect_as(const std::string& user, const std::string& password) const {
    importers::SourceOptions options = scope_.source_options;
    options.user = user;
    options.password = password;
    return importers::connect_to_nacos(options);
  }

  // Nacos 3 can turn off the reads of version 1. It may need a login for its lists, and none for its clients.
  Result<> detect_client_api(SourceClient& admin, SourceClient& anonymous) {
    const auto first = std::ranges::find_if(catalog_.configs, [](const auto& entry) { return entry.second.is_listed; });
    if (first == catalog_.configs.end()) return {};
    if (catalog_.is_v3) {
      TRY(const http::ClientResponse response, admin.send("GET", make_probe(first->first).source_path));
      has_v1_api_ = response.status == 200;
    }
    TRY(const http::ClientResponse response, anonymous.send("GET", make_probe(first->first).source_path));
    allows_anonymous_ = !is_access_denied(response);
    return {};
  }

  // Returns whether the config is to be compared.
  bool select(const NacosConfigName& name, bool is_listed) {
    const importers::SourceOptions& options = scope_.source_options;
    const ConfigAddress address = to_address(name);
    const bool is_selected = !options.applications.empty() ? std::ranges::count(options.applications, name.group) > 0
                                                           : options.target.application.empty() ||
                                                                 address.application == options.target.application;
    if (is_selected && is_listed) listed_.insert(address);
    if (is_selected && scope_.name_filter(name.to_string(), address.name)) return true;
    plan_.coverage_gaps[CoverageGap::excluded].insert(name.to_string());
    return false;
  }

  Probe make_probe(const NacosConfigName& name) const {
    const ConfigAddress address = to_address(name);
    const auto path = [&](const std::string& tenant) {
      const NacosCatalog server{.tenant = tenant};
      return has_v1_api_ ? "/v1/cs/configs?" + server.v1_query_string(name)
                         : "/v3/client/cs/config?" + server.v3_query_string(name);
    };
    return {.name = name.to_string(),
            .application = address.application,
            .config_id = name.to_string(),
            .format = has_v1_api_ ? ResponseFormat::nacos_config : ResponseFormat::nacos_v3_config,
            .source_path = path(catalog_.tenant),
            .target_path = "/nacos" + path(target_namespace(scope_, catalog_.tenant)),
            .credential = allows_anonymous_ ? anonymous_credential() : nullptr,
            .is_secret_in_target = scope_.target_config(address).is_secret};
  }

  // A read of version 3 is always encrypted. If Nacos can decrypt it, it shows what the client makes of it.
  Result<> expect_decrypted(SourceClient& admin, const NacosConfigName& name, Probe& probe) const {
    TRY(const boost::json::value response, admin.get_json("/v3/admin/cs/config?" + catalog_.v3_query_string(name)));
    const boost::json::value details = member_or_null(response, "data");
    ObservedContent content{
        .exists = true, .text = string_field(details, "content"), .config_type = string_field(details, "type")};
    if (md5_hex(content.text) != string_field(details, "md5"))
      probe.expected_content = [expected = std::move(content)] { return expected; };
    return {};
  }

  // With the addresses and tags of the gray releases of both servers.
  void add_gray_probes(const NacosConfigName& name, NacosCatalogEntry config) {
    const ConfigAddress address = to_address(name);
    const auto is_tag = [](const std::string& label) { return label.starts_with(kTagLabel); };
    for (const Audience& rule : scope_.target_config(address).audiences) {
      if (!can_probe(rule) || !std::ranges::all_of(rule.labels, is_tag)) {
        add_finding(address.to_string(), Finding::Kind::target_gray_release);
        continue;
      }
      config.beta_ips.insert(rule.ip_ranges.begin(), rule.ip_ranges.end());
      for (const std::string& label : rule.labels)
        config.tags.insert(label.substr(kTagLabel.size()));
    }
    const auto add = [&](std::string_view subject, const char* source_header, const char* target_header,
                         const std::string& value) {
      Probe& probe = plan_.probes.emplace_back(make_probe(name));
      probe.name += fmt::format("?{}={}", subject, value);
      probe.variant = ProbeVariant::gray;
      // Any client of Nacos chooses its tag, which must not end the header.
      probe.source_headers = {{source_header, escape_unprintable(value)}};
      probe.target_headers = {{target_header, escape_unprintable(value)}};
    };
    for (const std::string& ip : config.beta_ips)
      add("ip", "X-Forwarded-For", "X-Config-Instance", ip);
    // A read of version 3 has no tag.
    if (config.is_gray_state_unknown || (!has_v1_api_ && !config.tags.empty()))
      add_finding(name.to_string(), Finding::Kind::source_gray_release);
    if (!has_v1_api_) return;
    for (const std::string& tag : config.tags)
      add("tag", kTagHeader, kTagHeader, tag);
  }

  // For each config, because a permission of Nacos can name any pattern.
  Result<> add_user_probes(const std::string& user, const std::string& password, std::size_t reads,
                           const RequestSender& send_to_target) {
    TRY(const SourceClient logged_in, connect_as(user, password));
    const auto renamed = scope_.renamed_users.find(user);
    const std::string& name = renamed == scope_.renamed_users.end() ? user : renamed->second;
    const http::ClientRequest login{
        .method = "POST",
        .target = "/nacos/v1/auth/login",
        .headers = {{"Content-Type", "application/x-www-form-urlencoded"}},
        .body = fmt::format("username={}&password={}", percent_encode(name), percent_encode(password))};
    TRY(const http::ClientResponse response, send_to_target(login));
    const std::string token = string_field(parse_json_or_null(response.body), "accessToken");
    if (token.empty()) {
      plan_.findings.push_back({.subject = login.target, .kind = Finding::Kind::credential_denied, .detail = user});
      return {};
    }
    const auto credential = std::make_shared<const Credential>(
        Credential{.name = user, .source_headers = logged_in.headers(), .target_headers = {{"accessToken", token}}});
    for (std::size_t index = 0; index < reads; ++index) {
      Probe probe = plan_.probes[index];
      if (probe.variant != ProbeVariant::plain) continue;
      probe.credential = credential;
      probe.checks_access_only = true;
      plan_.probes.push_back(std::move(probe));
    }
    return {};
  }

  void report_other_namespaces() {
    for (const std::string& other : catalog_.other_namespaces) {
      const bool shares =
          mappings_.resolve(NameMappingKind::nacos_namespace, other) == scope_.source_options.target.environment;
      if (shares && !scope_.skipped_namespaces.contains(other)) {
        add_finding(other, Finding::Kind::shared_environment);
      } else {
        plan_.coverage_gaps[CoverageGap::other_namespaces].insert(other);
      }
    }
  }

  const VerificationScope& scope_;
  NameMappings mappings_;
  const std::string& namespace_id_;
  NacosCatalog catalog_;
  bool has_v1_api_ = true, allows_anonymous_ = false;
  std::set<ConfigAddress> listed_;
  ProbePlan plan_;
};

}  // namespace

Result<ProbePlan> plan_nacos_probes(const VerificationScope& scope, const std::string& namespace_id,
                                    const RequestSender& send_to_target) {
  TRY(NameMappings mappings, scope.source_options.target.load_mappings());
  // Each config would differ for this one cause.
  const std::string& id = target_namespace(scope, namespace_id);
  if (mappings.resolve(NameMappingKind::nacos_namespace, id) != scope.source_options.target.environment)
    return ProbePlan{.findings = {{.subject = id, .kind = Finding::Kind::namespace_not_mapped}}};
  NacosProbePlanner planner(scope, std::move(mappings), namespace_id);
  if (scope.source_options.url.empty()) return std::move(planner).build_from_export();
  return std::move(planner).build_from_server(send_to_target);
}

}  // namespace cc::verification
