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
#include "client/importers/nacos_server.h"
#include "client/importers/spring_files.h"
#include "client/importers/verification/nacos_catalog.h"
#include "client/importers/verification/questions.h"
#include "model/name_mappings.h"

namespace cc::verification {
namespace {

constexpr const char* kTagHeader = "Vipserver-Tag";
constexpr std::string_view kTagLabel = "Vipserver-Tag=";

// The files GROUP/dataId, and the configs that .metadata.yml lists.
std::map<NacosName, Content> contents_of_export(std::span<const ZipEntry> files) {
  std::map<NacosName, Content> all;
  std::map<std::string, std::map<std::string, std::string>> described;  // by "metadata[0]", then by member
  for (const ZipEntry& file : files) {
    if (const std::size_t slash = file.name.find('/'); slash != std::string::npos)
      all[{file.name.substr(0, slash), file.name.substr(slash + 1)}] = {.exists = true, .text = file.content};
    if (file.name != ".metadata.yml") continue;
    for (const FlatDocument& document : importers::documents_of("metadata.yml", file.content)) {
      for (const FlatKey& each : document.keys) {
        const std::size_t point = each.key.find('.');
        if (point != std::string::npos) described[each.key.substr(0, point)][each.key.substr(point + 1)] = each.value;
      }
    }
  }
  for (auto& [item, members] : described) {
    Content& content = all[{members["group"], members["dataId"]}];
    content.exists = true;
    content.type = members["type"];
  }
  return all;
}

class NacosPlanner {
 public:
  NacosPlanner(const Scope& scope, NameMappings mappings, const std::string& id)
      : scope_(scope), mappings_(std::move(mappings)), id_(id) {}

  Survey of_export() && {
    catalog_.tenant = id_;
    for (auto& [name, content] : contents_of_export(scope_.export_files)) {
      if (!select(name, true)) continue;
      survey_.questions.push_back(question_for(name));
      survey_.questions.back().known = [known = std::move(content)] { return known; };
      report_gray_releases(scope_, key_of(name), survey_);
      if (is_encrypted_in_nacos(name.data_id)) report(name.text(), Finding::Kind::encrypted_in_export);
    }
    report_extra_configs(scope_, listed_, survey_);
    survey_.limits.try_emplace(Limit::export_only);
    return std::move(survey_);
  }

  Result<Survey> of_server(const Send& to_new_server) && {
    TRY(Server admin, importers::connect_to_nacos(scope_.options));
    TRY(catalog_, read_nacos_catalog(admin, id_));
    survey_.old_login = admin.headers();
    TRY(Server anonymous, connect_as("", ""));
    TRYV(find_client_api(admin, anonymous));
    survey_.old_server = std::move(anonymous);
    Strings listed;
    for (const auto& [name, config] : catalog_.configs) {
      if (!select(name, config.listed)) continue;
      if (config.listed) listed.insert(name.text());
      survey_.questions.push_back(question_for(name));
      if (!has_version_1_ && config.listed && is_encrypted_in_nacos(name.data_id))
        TRYV(expect_decrypted(admin, name, survey_.questions.back()));
      ask_as_gray_clients(name, config);
    }
    const std::size_t reads = survey_.questions.size();
    add_anonymous_probes(scope_, survey_,
                         [&](const Question& each) { return !is_open_ && listed.contains(each.name); });
    for (const auto& [user, password] : scope_.old_secrets)
      TRYV(ask_as_user(user, password, reads, to_new_server));
    report_extra_configs(scope_, listed_, survey_);
    report_other_namespaces();
    survey_.limits.try_emplace(Limit::nacos_unlisted);
    if (!catalog_.knows_clients) survey_.limits.try_emplace(Limit::clients_unknown);
    return std::move(survey_);
  }

 private:
  ConfigKey key_of(const NacosName& name) const { return mappings_.key_of_nacos(id_, name.group, name.data_id); }
  void report(const std::string& what, Finding::Kind kind) {
    survey_.findings.push_back({.request = what, .kind = kind});
  }

  Result<Server> connect_as(const std::string& user, const std::string& password) const {
    importers::Options options = scope_.options;
    options.user = user;
    options.password = password;
    return importers::connect_to_nacos(options);
  }

  // Nacos 3 can turn off the reads of version 1. It may need a login for its lists, and none for its clients.
  Result<> find_client_api(Server& admin, Server& anonymous) {
    const auto first = std::ranges::find_if(catalog_.configs, [](const auto& each) { return each.second.listed; });
    if (first == catalog_.configs.end()) return {};
    if (catalog_.is_version_3) {
      TRY(const http::ClientResponse response, admin.send("GET", question_for(first->first).old_target));
      has_version_1_ = response.status == 200;
    }
    TRY(const http::ClientResponse response, anonymous.send("GET", question_for(first->first).old_target));
    is_open_ = !is_refusal(response);
    return {};
  }

  // Returns whether the config is to be compared.
  bool select(const NacosName& name, bool is_listed) {
    const importers::Options& options = scope_.options;
    const ConfigKey key = key_of(name);
    const bool is_wanted = !options.applications.empty()
                               ? std::ranges::count(options.applications, name.group) > 0
                               : options.target.application.empty() || key.application == options.target.application;
    if (is_wanted && is_listed) listed_.insert(key);
    if (is_wanted && scope_.selects(name.text(), key.name)) return true;
    survey_.limits[Limit::excluded].insert(name.text());
    return false;
  }

  Question question_for(const NacosName& name) const {
    const ConfigKey key = key_of(name);
    const std::string target = "/v1/cs/configs?" + catalog_.query_1(name);
    const std::string path = has_version_1_ ? target : "/v3/client/cs/config?" + catalog_.query_3(name);
    return {.name = name.text(),
            .application = key.application,
            .config = name.text(),
            .form = has_version_1_ ? Form::nacos_config : Form::nacos_3_config,
            .old_target = path,
            .new_target = "/nacos" + path,
            .credential = is_open_ ? no_credential() : nullptr,
            .secret_here = scope_.config_here(key).secret};
  }

  // A read of version 3 is always encrypted. If Nacos can decrypt it, it shows what the client makes of it.
  Result<> expect_decrypted(Server& admin, const NacosName& name, Question& question) const {
    TRY(const boost::json::value response, admin.get_json("/v3/admin/cs/config?" + catalog_.query_3(name)));
    const boost::json::value details = member_in(response, "data");
    Content content{
        .exists = true, .text = importers::text_of(details, "content"), .type = importers::text_of(details, "type")};
    if (md5_hex(content.text) != importers::text_of(details, "md5"))
      question.known = [known = std::move(content)] { return known; };
    return {};
  }

  // With the addresses and tags of the gray releases of both servers.
  void ask_as_gray_clients(const NacosName& name, NacosConfig config) {
    const ConfigKey key = key_of(name);
    const auto is_tag = [](const std::string& label) { return label.starts_with(kTagLabel); };
    for (const GrayRule& rule : scope_.config_here(key).gray_rules) {
      if (!can_be_asked(rule) || !std::ranges::all_of(rule.labels, is_tag)) {
        report(key.to_string(), Finding::Kind::new_gray_release);
        continue;
      }
      config.beta_addresses.insert(rule.addresses.begin(), rule.addresses.end());
      for (const std::string& label : rule.labels)
        config.tags.insert(label.substr(kTagLabel.size()));
    }
    const auto add = [&](std::string_view what, const char* old_header, const char* new_header,
                         const std::string& value) {
      Question& question = survey_.questions.emplace_back(question_for(name));
      question.name += fmt::format("?{}={}", what, value);
      question.variant = Variant::gray;
      // Any client of Nacos chooses its tag, which must not end the header.
      question.old_headers = {{old_header, printable(value)}};
      question.new_headers = {{new_header, printable(value)}};
    };
    for (const std::string& address : config.beta_addresses)
      add("ip", "X-Forwarded-For", "X-Config-Instance", address);
    // A read of version 3 has no tag.
    if (config.gray_unknown || (!has_version_1_ && !config.tags.empty()))
      report(name.text(), Finding::Kind::old_gray_release);
    if (!has_version_1_) return;
    for (const std::string& tag : config.tags)
      add("tag", kTagHeader, kTagHeader, tag);
  }

  // For each config, because a permission of Nacos can name any pattern.
  Result<> ask_as_user(const std::string& user, const std::string& password, std::size_t reads,
                       const Send& to_new_server) {
    TRY(const Server logged_in, connect_as(user, password));
    const http::ClientRequest login{
        .method = "POST",
        .target = "/nacos/v1/auth/login",
        .headers = {{"Content-Type", "application/x-www-form-urlencoded"}},
        .body = fmt::format("username={}&password={}", percent_encode(user), percent_encode(password))};
    TRY(const http::ClientResponse response, to_new_server(login));
    const std::string token = importers::text_of(json_in(response.body), "accessToken");
    if (token.empty()) {
      survey_.findings.push_back({.request = login.target, .kind = Finding::Kind::credential_refused, .detail = user});
      return {};
    }
    const auto credential = std::make_shared<const Credential>(
        Credential{.name = user, .old_headers = logged_in.headers(), .new_headers = {{"accessToken", token}}});
    for (std::size_t index = 0; index < reads; ++index) {
      Question question = survey_.questions[index];
      if (question.variant != Variant::plain) continue;
      question.credential = credential;
      question.only_access = true;
      survey_.questions.push_back(std::move(question));
    }
    return {};
  }

  void report_other_namespaces() {
    for (const std::string& other : catalog_.other_namespaces) {
      const bool shares = mappings_.target_of(MappingKind::nacos_namespace, other) == scope_.options.target.environment;
      if (shares && !scope_.left_behind.contains(other)) {
        report(other, Finding::Kind::shared_environment);
      } else {
        survey_.limits[Limit::other_namespaces].insert(other);
      }
    }
  }

  const Scope& scope_;
  NameMappings mappings_;
  const std::string& id_;
  NacosCatalog catalog_;
  bool has_version_1_ = true, is_open_ = false;
  std::set<ConfigKey> listed_;
  Survey survey_;
};

}  // namespace

Result<Survey> nacos_questions(const Scope& scope, const std::string& id, const Send& to_new_server) {
  TRY(NameMappings mappings, scope.options.target.mappings());
  // Each config would differ for this one cause.
  if (mappings.target_of(MappingKind::nacos_namespace, id) != scope.options.target.environment)
    return Survey{.findings = {{.request = id, .kind = Finding::Kind::namespace_not_mapped}}};
  NacosPlanner planner(scope, std::move(mappings), id);
  if (scope.options.url.empty()) return std::move(planner).of_export();
  return std::move(planner).of_server(to_new_server);
}

}  // namespace cc::verification
