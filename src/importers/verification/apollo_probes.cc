// Apollo's config service records every reader as an instance. It therefore receives only probes that add no record:
// those that mimic known instances, and those that get a 401 or 404. For the rest, the expected response is derived
// from its releases, unless VerificationScope::allow_instance_registration is set.
#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <tuple>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/lower_case.h"
#include "base/text/text.h"
#include "importers/verification/apollo_catalog.h"
#include "importers/verification/probes.h"

namespace cc::verification {
namespace {

using importers::kDefaultConfigCluster;

constexpr std::string_view kPropertiesSuffix = ".properties";
constexpr std::string_view kRawRoute = "/configfiles/raw";
constexpr const char* kExampleIp = "192.0.2.1";  // reserved for examples
constexpr const char* kNoSuchNamespace = "config-center-verification";

// Whether the namespace is one text, in the key `content`.
bool is_text_namespace(const std::string& name) {
  return std::ranges::any_of(std::initializer_list<std::string_view>{".xml", ".json", ".yml", ".yaml", ".txt"},
                             [&](std::string_view suffix) { return to_ascii_lower(name).ends_with(suffix); });
}

std::string to_namespace_name(const ConfigAddress& address) {
  return address.name.substr(
      0, address.name.size() - (address.name.ends_with(kPropertiesSuffix) ? kPropertiesSuffix.size() : 0));
}

// Apollo's rules for the releases that a client gets. They share no code with those of our server.
class ApolloReleaseResolver {
 public:
  struct ReleaseMatch {
    const ApolloNamespace* ns;
    const ApolloRelease* release;
    auto operator<=>(const ReleaseMatch&) const = default;
  };

  explicit ApolloReleaseResolver(const ApolloCatalog& catalog) : case_insensitive_(catalog.case_insensitive) {
    for (const ApolloApplication& application : catalog.applications) {
      applications_[fold_case(application.name)] = &application;
      for (const std::string& name : application.public_namespaces)
        owners_[to_ascii_lower(name)] = &application;
      for (const ApolloNamespace& entry : application.namespaces)
        namespaces_[{fold_case(entry.application), fold_case(entry.cluster), to_ascii_lower(entry.name)}] = &entry;
    }
  }

  // Null if Apollo has none of this name. Such a client can still read public namespaces.
  const ApolloApplication* find_application(const std::string& name) const {
    const auto found = applications_.find(fold_case(name));
    return found == applications_.end() ? nullptr : found->second;
  }

  // Null unless the reader gets a public namespace of another application under this name.
  const ApolloApplication* find_owner(const std::string& reader, const std::string& name) const {
    const ApolloApplication* const own = find_application(reader);
    const auto found = owners_.find(to_ascii_lower(name));
    if (found == owners_.end() || found->second == own) return nullptr;
    const auto matches = [&](const std::string& entry) { return equals_ignore_case(entry, name); };
    return own != nullptr && std::ranges::any_of(own->private_namespaces, matches) ? nullptr : found->second;
  }

  // A later one overrides the keys of an earlier one.
  std::vector<ReleaseMatch> resolve(const ApolloInstance& client, const std::string& name) const {
    std::vector<ReleaseMatch> out;
    if (const ApolloApplication* const other = find_owner(client.application, name))
      add_release(other->name, client, name, out);
    add_release(client.application, client, name, out);
    return out;
  }

 private:
  std::string fold_case(const std::string& name) const { return case_insensitive_ ? to_ascii_lower(name) : name; }

  void add_release(const std::string& application, const ApolloInstance& client, const std::string& name,
                   std::vector<ReleaseMatch>& out) const {
    const auto selects_client = [&](const ApolloGrayRule& rule) {
      return equals_ignore_case(rule.application, client.application) &&
             (rule.ips.contains("*") || rule.ips.contains(client.ip) || rule.labels.contains("*") ||
              (!client.label.empty() && rule.labels.contains(client.label)));
    };
    const std::string first = client.cluster == kDefaultConfigCluster ? "" : client.cluster;
    for (const std::string& cluster : {first, client.data_center, std::string(kDefaultConfigCluster)}) {
      const auto found = namespaces_.find({fold_case(application), fold_case(cluster), to_ascii_lower(name)});
      if (found == namespaces_.end()) continue;
      const ApolloNamespace& ns = *found->second;
      const ApolloRelease& release =
          std::ranges::any_of(ns.gray_rules, selects_client) ? ns.gray_release : ns.main_release;
      if (!release.values) continue;
      out.push_back({&ns, &release});
      return;
    }
  }

  bool case_insensitive_;
  std::map<std::string, const ApolloApplication*> applications_, owners_;
  std::map<std::tuple<std::string, std::string, std::string>, const ApolloNamespace*> namespaces_;
};

std::function<ObservedContent()> make_expected_content(const std::vector<ApolloReleaseResolver::ReleaseMatch>& releases,
                                                       ResponseFormat format) {
  std::vector<std::shared_ptr<const boost::json::object>> layers;
  layers.reserve(releases.size());
  for (const ApolloReleaseResolver::ReleaseMatch& entry : releases)
    layers.push_back(entry.release->values);
  return [layers = std::move(layers), format]() -> ObservedContent {
    boost::json::object keys;
    for (const auto& layer : layers) {
      for (const auto& [key, value] : *layer)
        keys[key] = value;
    }
    if (format == ResponseFormat::text)
      return {.exists = keys.contains("content"), .text = string_field(keys, "content")};
    return format == ResponseFormat::properties ? content_from_properties(keys) : content_from_key_values(keys);
  };
}

std::string build_query(const ApolloInstance& client, const std::string& ip) {
  std::string query;
  for (const auto& [name, value] :
       {std::pair{"dataCenter", client.data_center}, std::pair{"ip", ip}, std::pair{"label", client.label}}) {
    if (!value.empty()) query += fmt::format("{}{}={}", query.empty() ? '?' : '&', name, percent_encode(value));
  }
  return query;
}

class ApolloProbePlanner {
 public:
  ApolloProbePlanner(const VerificationScope& scope, const ApolloCatalog& catalog)
      : scope_(scope), catalog_(catalog), resolver_(catalog) {}

  ProbePlan build() && {
    collect_source_namespaces();
    collect_target_configs();
    add_public_namespace_readers();
    // These go first, because later duplicates of a probe are dropped.
    for (const ApolloApplication& application : catalog_.applications) {
      for (const ApolloNamespace& ns : application.namespaces)
        add_instance_probes(ns);
    }
    if (plan_.probes.empty()) {
      plan_.coverage_gaps[CoverageGap::clients_unknown].insert(scope_.source_options.target.environment);
    } else {
      plan_.coverage_gaps.try_emplace(CoverageGap::apollo_old_clients);
    }
    for (const auto& [read, own] : reads_)
      add_cluster_probes(read.first, read.second, own);
    add_access_probes();
    return std::move(plan_);
  }

 private:
  // Where a namespace can have content of its own, on either server.
  struct NamespaceVariants {
    StringSet clusters{};
    std::set<ApolloInstance> gray_clients{};  // without an application
  };

  void collect_source_namespaces() {
    for (const ApolloApplication& application : catalog_.applications) {
      for (const ApolloNamespace& ns : application.namespaces) {
        NamespaceVariants& own = reads_[{application.name, ns.name}];
        NamespaceVariants& variants =
            application.public_namespaces.contains(ns.name) ? public_namespaces_[ns.name] : own;
        if (ns.main_release.values || ns.gray_release.values) variants.clusters.insert(ns.cluster);
        for (const ApolloGrayRule& rule : ns.gray_rules) {
          reads_.try_emplace({rule.application, ns.name});
          add_gray_clients(ns.cluster, ns.name, rule.ips, rule.labels, variants);
        }
      }
    }
  }

  void add_gray_clients(const std::string& cluster, const std::string& name, const StringSet& ips,
                        const StringSet& labels, NamespaceVariants& variants) {
    gray_namespaces_.insert(name);
    for (const std::string& entry : ips)
      variants.gray_clients.insert({.application = {}, .cluster = cluster, .ip = entry == "*" ? kExampleIp : entry});
    for (const std::string& entry : labels)
      variants.gray_clients.insert({.application = {}, .cluster = cluster, .label = entry});
  }

  void collect_target_configs() {
    for (const auto& [address, config] : scope_.target_configs) {
      const bool is_shared = address.application == scope_.source_options.target.shared_application;
      if (!is_shared && !is_application_in_scope(scope_, address.application)) continue;
      if (!is_shared && !config.is_imported && resolver_.find_application(address.application) == nullptr) {
        plan_.coverage_gaps[CoverageGap::target_only].insert(address.application);
        continue;
      }
      if (address.name.contains('/')) continue;  // No Apollo client can request it.
      const std::string name = to_namespace_name(address);
      NamespaceVariants& variants = is_shared ? public_namespaces_[name] : reads_[{address.application, name}];
      variants.clusters.insert(address.cluster);
      if (config.is_secret) secret_namespaces_.emplace(address.application, name);
      for (const Audience& rule : config.audiences)
        add_target_gray_clients(address, rule, variants);
    }
  }

  void add_target_gray_clients(const ConfigAddress& address, const Audience& rule, NamespaceVariants& variants) {
    const std::string name = to_namespace_name(address);
    if (!can_probe(rule)) {
      if (is_selected(address.application, address.cluster, name))
        plan_.findings.push_back({.subject = address.to_string(), .kind = Finding::Kind::target_gray_release});
      return;
    }
    StringSet labels;
    for (const std::string& entry : rule.labels) {
      if (entry.starts_with(kApplicationLabelPrefix)) {
        reads_.try_emplace({entry.substr(kApplicationLabelPrefix.size()), name});
      } else {
        labels.insert(entry);
      }
    }
    add_gray_clients(address.cluster, name, {rule.ip_ranges.begin(), rule.ip_ranges.end()}, labels, variants);
  }

  // All applications that do not override a public namespace get the same keys, so one of them reads it. And each
  // application reads one, for its permission.
  void add_public_namespace_readers() {
    const auto add_reader = [&](const std::string& application, const std::string& name) {
      return is_selected(application, kDefaultConfigCluster, name) && reads_.try_emplace({application, name}).second;
    };
    for (const auto& entry : public_namespaces_) {
      for (const ApolloApplication& application : catalog_.applications) {
        if (add_reader(application.name, entry.first)) break;
      }
    }
    const auto released =
        std::ranges::find_if(public_namespaces_, [](const auto& entry) { return !entry.second.clusters.empty(); });
    if (released == public_namespaces_.end()) return;
    for (const ApolloApplication& application : catalog_.applications)
      add_reader(application.name, released->first);
  }

  void add_instance_probes(const ApolloNamespace& ns) {
    for (const ApolloRelease* const release : {&ns.main_release, &ns.gray_release}) {
      for (const ApolloInstance& client : release->instances) {
        // Instances that differ only in IP address and get the same releases share one probe.
        const auto found = resolver_.resolve(client, ns.name);
        if (!is_recorded(client, found) && release == &ns.gray_release)
          continue;  // it has a label, which the rule names
        if (!instances_.emplace(client.application, client.cluster, client.data_center, found).second) continue;
        const ProbeVariant variant = classify_variant(client, found);
        add_probe(client, ns.name, variant);
        add_file_probes(client, ns.name, variant == ProbeVariant::plain ? ProbeVariant::file : variant);
      }
    }
  }

  static bool is_recorded(const ApolloInstance& client, const std::vector<ApolloReleaseResolver::ReleaseMatch>& found) {
    return std::ranges::all_of(found, [&](const auto& entry) { return entry.release->instances.contains(client); });
  }

  static ProbeVariant classify_variant(const ApolloInstance& client,
                                       const std::vector<ApolloReleaseResolver::ReleaseMatch>& found) {
    const auto differs = [](const std::string& a, const std::string& b) { return a != b && equals_ignore_case(a, b); };
    for (const auto& [ns, release] : found) {
      if (release == &ns->gray_release) return ProbeVariant::gray;
      if (differs(client.application, ns->application) || differs(client.cluster, ns->cluster) ||
          differs(client.data_center, ns->cluster))
        return ProbeVariant::letter_case;
    }
    return client.data_center.empty() || client.data_center == client.cluster ? ProbeVariant::plain
                                                                              : ProbeVariant::data_center;
  }

  void add_cluster_probes(const std::string& reader, const std::string& name, NamespaceVariants variants) {
    if (const auto shared = public_namespaces_.find(name); shared != public_namespaces_.end()) {
      variants.clusters.insert(shared->second.clusters.begin(), shared->second.clusters.end());
      variants.gray_clients.insert(shared->second.gray_clients.begin(), shared->second.gray_clients.end());
    }
    add_probe({reader, kDefaultConfigCluster}, name, ProbeVariant::plain);
    if (const ApolloApplication* const application = resolver_.find_application(reader)) {
      for (const std::string& cluster : application->clusters)
        add_probe({reader, cluster}, name, ProbeVariant::plain);
    }
    std::string previous;
    for (const std::string& cluster : variants.clusters) {
      add_probe({reader, cluster}, name, ProbeVariant::plain);
      add_file_probes({reader, cluster}, name, ProbeVariant::file);
      if (cluster == kDefaultConfigCluster) continue;
      add_probe({reader, kDefaultConfigCluster, cluster}, name, ProbeVariant::data_center);
      add_probe({reader, cluster, std::exchange(previous, cluster)}, name, ProbeVariant::data_center);
      if (!catalog_.case_insensitive || !is_selected(reader, cluster, name)) continue;
      add_probe({reader, swap_case(cluster)}, name, ProbeVariant::letter_case);
      add_probe({reader, kDefaultConfigCluster, swap_case(cluster)}, name, ProbeVariant::letter_case);
    }
    for (ApolloInstance client : variants.gray_clients) {
      client.application = reader;
      add_probe(client, name, ProbeVariant::gray);
    }
  }

  void add_file_probes(const ApolloInstance& client, const std::string& name, ProbeVariant variant) {
    add_probe(client, name, variant, "/configfiles", ResponseFormat::properties);
    add_probe(client, name, variant, "/configfiles/json", ResponseFormat::json_keys);
    add_probe(client, name, variant, kRawRoute,
              is_text_namespace(name) ? ResponseFormat::text : ResponseFormat::properties);
  }

  bool is_selected(const std::string& application, const std::string& cluster, const std::string& name) const {
    const std::string config = name + std::string(is_text_namespace(name) ? "" : kPropertiesSuffix);
    const std::string& only_cluster = scope_.source_options.target.cluster;
    return (is_application_in_scope(scope_, application) ||
            application == scope_.source_options.target.shared_application) &&
           (only_cluster.empty() || cluster == only_cluster) &&
           scope_.name_filter(
               fmt::format("{}+{}+{}", application, cluster, scope_.source_options.url.empty() ? config : name),
               config);
  }

  void add_probe(const ApolloInstance& client, const std::string& name, ProbeVariant variant,
                 std::string_view route = "/configs", ResponseFormat format = ResponseFormat::apollo_namespace) {
    const ApolloApplication* const application = resolver_.find_application(client.application);
    const std::string& reader = application != nullptr ? application->name : client.application;
    if (!is_application_in_scope(scope_, reader)) return;
    const auto found = resolver_.resolve(client, name);
    // Another application's public namespace is probed even if excluded, because its readers would lose it.
    const bool has_own = !found.empty() && found.back().ns->application == reader;
    if (!is_selected(reader, client.cluster, name) ||
        (has_own && !is_selected(reader, found.back().ns->cluster, name))) {
      plan_.coverage_gaps[CoverageGap::excluded].insert(fmt::format("{}+{}", reader, name));
      return;
    }
    const std::string path = fmt::format("{}/{}/{}/{}", route, percent_encode(client.application),
                                         percent_encode(client.cluster), percent_encode(name));
    // Omit the IP where it cannot matter, so that the target does not list the client before it has migrated.
    const std::string query = build_query(client, gray_namespaces_.contains(name) ? client.ip : "");
    if (!targets_.insert(path + query).second) return;
    Probe probe{
        .name = fmt::format("{}+{}+{}{}", client.application, client.cluster, name, query),
        .application = reader,
        .config_id = fmt::format("{}+{}", reader, name),
        .variant = variant,
        .format = format,
        .source_path = path + build_query(client, client.ip.empty() ? kProbeClientIp : client.ip),
        .target_path =
            fmt::format("/apollo/{}{}{}", percent_encode(scope_.source_options.target.environment), path, query),
        .credential = get_credential(reader),
        .is_secret_in_target = secret_namespaces_.contains({reader, name}) ||
                               secret_namespaces_.contains({scope_.source_options.target.shared_application, name})};
    if (format != ResponseFormat::apollo_namespace) probe.name += fmt::format(" ({})", route.substr(1));
    // Older Apollo versions do not serve raw files, and would return 404.
    const bool route_is_optional = route == kRawRoute && !found.empty();
    if (!scope_.allow_instance_registration && (route_is_optional || !is_recorded(client, found))) {
      probe.expected_content = make_expected_content(found, format);
      plan_.coverage_gaps[CoverageGap::apollo_responses_derived].insert(probe.target_path);
    }
    if (!found.empty() && !probe.is_secret_in_target) {
      const bool is_public = public_namespaces_.contains(name);
      access_probes_.try_emplace({reader, is_public}, probe);
    }
    plan_.probes.push_back(std::move(probe));
  }

  static std::shared_ptr<const Credential> make_signing_credential(const std::string& reader,
                                                                   const ApolloAccessKey& key) {
    return std::make_shared<const Credential>(
        Credential{.name = fmt::format("{} #{}", reader, key.id), .apollo_secret = key.secret});
  }

  std::shared_ptr<const Credential> get_credential(const std::string& reader) {
    const auto [it, is_new] = credentials_.try_emplace(reader, anonymous_credential());
    if (!is_new) return it->second;
    if (const auto supplied = scope_.source_secrets.find(reader); supplied != scope_.source_secrets.end()) {
      it->second = std::make_shared<const Credential>(Credential{.name = reader, .apollo_secret = supplied->second});
    } else if (const ApolloApplication* const application = resolver_.find_application(reader)) {
      const auto key = std::ranges::find_if(application->access_keys, &ApolloAccessKey::is_enforced);
      if (key != application->access_keys.end()) it->second = make_signing_credential(reader, *key);
    }
    return it->second;
  }

  // Without a credential, and with each access key, also the disabled ones. Apollo checks the signature before it looks
  // for the namespace, so a namespace that does not exist shows whom it admits.
  void add_access_probes() {
    for (auto& [read, probe] : access_probes_) {
      const std::string& reader = read.first;
      probe.checks_access_only = true;
      probe.source_path =
          fmt::format("/configs/{}/{}/{}", percent_encode(reader), kDefaultConfigCluster, kNoSuchNamespace);
      probe.credential = anonymous_credential();
      plan_.probes.push_back(probe);
      const ApolloApplication* const application = resolver_.find_application(reader);
      if (application == nullptr) continue;
      for (const ApolloAccessKey& key : application->access_keys) {
        probe.credential = make_signing_credential(reader, key);
        plan_.probes.push_back(probe);
      }
    }
  }

  const VerificationScope& scope_;
  const ApolloCatalog& catalog_;
  ApolloReleaseResolver resolver_;
  // By the reading application and the namespace.
  std::map<std::pair<std::string, std::string>, NamespaceVariants> reads_;
  std::map<std::string, NamespaceVariants> public_namespaces_;       // by namespace
  std::set<std::pair<std::string, std::string>> secret_namespaces_;  // applications and namespaces
  StringSet gray_namespaces_;                                        // namespaces
  StringSet targets_;
  std::set<std::tuple<std::string, std::string, std::string, std::vector<ApolloReleaseResolver::ReleaseMatch>>>
      instances_;
  std::map<std::string, std::shared_ptr<const Credential>> credentials_;  // by application
  std::map<std::pair<std::string, bool>, Probe> access_probes_;  // by application, for an own and a public namespace
  ProbePlan plan_;
};

}  // namespace

Result<ProbePlan> plan_apollo_probes(const VerificationScope& scope) {
  TRY(const ApolloCatalog catalog, read_apollo_catalog(scope));
  ProbePlan plan = ApolloProbePlanner(scope, catalog).build();
  TRY(plan.source_client, SourceClient::create(scope.source_read_url(), scope.source_options.ca_file));
  return plan;
}

}  // namespace cc::verification
