// Apollo's config service enters each reader into its lists of instances. So it gets the questions that add no entry:
// those of the instances that it has recorded, and those that it answers with 401 or 404. For the others, the answer
// is made from its releases, unless Scope::read_all.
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
#include "client/importers/verification/apollo_catalog.h"
#include "client/importers/verification/questions.h"

namespace cc::verification {
namespace {

using importers::kDefaultCluster;

constexpr std::string_view kPropertiesEnding = ".properties";
constexpr std::string_view kRawRoute = "/configfiles/raw";
constexpr const char* kAnyAddress = "192.0.2.1";  // reserved for examples
constexpr const char* kNoSuchNamespace = "config-center-verification";

// Whether the namespace is one text, in the key `content`.
bool is_text_namespace(const std::string& name) {
  return std::ranges::any_of(std::initializer_list<std::string_view>{".xml", ".json", ".yml", ".yaml", ".txt"},
                             [&](std::string_view ending) { return lower(name).ends_with(ending); });
}

std::string namespace_of(const ConfigKey& key) {
  return key.name.substr(0, key.name.size() - (key.name.ends_with(kPropertiesEnding) ? kPropertiesEnding.size() : 0));
}

// Apollo's rules for the releases that a client gets. They share no code with those of our server.
class ApolloLookup {
 public:
  struct Found {
    const ApolloNamespace* space;
    const ApolloRelease* release;
    auto operator<=>(const Found&) const = default;
  };

  explicit ApolloLookup(const ApolloCatalog& catalog) : ignores_capitals_(catalog.ignores_capitals) {
    for (const ApolloApplication& application : catalog.applications) {
      applications_[folded(application.name)] = &application;
      for (const std::string& name : application.public_namespaces)
        owners_[lower(name)] = &application;
      for (const ApolloNamespace& each : application.namespaces)
        namespaces_[{folded(each.application), folded(each.cluster), lower(each.name)}] = &each;
    }
  }

  // Null if Apollo has none of this name. Such a client can still read public namespaces.
  const ApolloApplication* application(const std::string& name) const {
    const auto found = applications_.find(folded(name));
    return found == applications_.end() ? nullptr : found->second;
  }

  // Null unless the reader gets a public namespace of another application under this name.
  const ApolloApplication* owner(const std::string& reader, const std::string& name) const {
    const ApolloApplication* const own = application(reader);
    const auto found = owners_.find(lower(name));
    if (found == owners_.end() || found->second == own) return nullptr;
    const auto is_it = [&](const std::string& each) { return equal_ignoring_case(each, name); };
    return own != nullptr && std::ranges::any_of(own->private_namespaces, is_it) ? nullptr : found->second;
  }

  // A later one overrides the keys of an earlier one.
  std::vector<Found> releases(const ApolloClient& client, const std::string& name) const {
    std::vector<Found> all;
    if (const ApolloApplication* const other = owner(client.application, name))
      add_release(other->name, client, name, all);
    add_release(client.application, client, name, all);
    return all;
  }

 private:
  std::string folded(const std::string& name) const { return ignores_capitals_ ? lower(name) : name; }

  void add_release(const std::string& application, const ApolloClient& client, const std::string& name,
                   std::vector<Found>& all) const {
    const auto selects_client = [&](const ApolloGrayRule& rule) {
      return equal_ignoring_case(rule.application, client.application) &&
             (rule.addresses.contains("*") || rule.addresses.contains(client.address) || rule.labels.contains("*") ||
              (!client.label.empty() && rule.labels.contains(client.label)));
    };
    const std::string first = client.cluster == kDefaultCluster ? "" : client.cluster;
    for (const std::string& cluster : {first, client.data_center, std::string(kDefaultCluster)}) {
      const auto found = namespaces_.find({folded(application), folded(cluster), lower(name)});
      if (found == namespaces_.end()) continue;
      const ApolloNamespace& space = *found->second;
      const ApolloRelease& release = std::ranges::any_of(space.rules, selects_client) ? space.gray : space.main;
      if (!release.keys) continue;
      all.push_back({&space, &release});
      return;
    }
  }

  bool ignores_capitals_;
  std::map<std::string, const ApolloApplication*> applications_, owners_;
  std::map<std::tuple<std::string, std::string, std::string>, const ApolloNamespace*> namespaces_;
};

std::function<Content()> answer_from(const std::vector<ApolloLookup::Found>& releases, Form form) {
  std::vector<std::shared_ptr<const boost::json::object>> layers;
  layers.reserve(releases.size());
  for (const ApolloLookup::Found& each : releases)
    layers.push_back(each.release->keys);
  return [layers = std::move(layers), form]() -> Content {
    boost::json::object keys;
    for (const auto& layer : layers) {
      for (const auto& [key, value] : *layer)
        keys[key] = value;
    }
    if (form == Form::text) return {.exists = keys.contains("content"), .text = importers::text_of(keys, "content")};
    return form == Form::properties ? content_of_properties(keys) : content_of_keys(keys);
  };
}

std::string query_of(const ApolloClient& client, const std::string& address) {
  std::string query;
  for (const auto& [name, value] :
       {std::pair{"dataCenter", client.data_center}, std::pair{"ip", address}, std::pair{"label", client.label}}) {
    if (!value.empty()) query += fmt::format("{}{}={}", query.empty() ? '?' : '&', name, percent_encode(value));
  }
  return query;
}

class ApolloPlanner {
 public:
  ApolloPlanner(const Scope& scope, const ApolloCatalog& catalog)
      : scope_(scope), catalog_(catalog), lookup_(catalog) {}

  Survey plan() && {
    note_apollo();
    note_configs_here();
    add_readers_of_public_namespaces();
    // First, because a later question that is equal to one of these is not added.
    for (const ApolloApplication& application : catalog_.applications) {
      for (const ApolloNamespace& space : application.namespaces)
        ask_as_instances(space);
    }
    survey_.limits.try_emplace(survey_.questions.empty() ? Limit::clients_unknown : Limit::apollo_old_clients);
    for (const auto& [read, own] : reads_)
      ask_in_all_clusters(read.first, read.second, own);
    add_access_questions();
    return std::move(survey_);
  }

 private:
  // Where a namespace can have content of its own, on either server.
  struct Places {
    Strings clusters{};
    std::set<ApolloClient> gray_clients{};  // without an application
  };

  void note_apollo() {
    for (const ApolloApplication& application : catalog_.applications) {
      for (const ApolloNamespace& space : application.namespaces) {
        Places& own = reads_[{application.name, space.name}];
        Places& places = application.public_namespaces.contains(space.name) ? public_[space.name] : own;
        if (space.main.keys || space.gray.keys) places.clusters.insert(space.cluster);
        for (const ApolloGrayRule& rule : space.rules) {
          reads_.try_emplace({rule.application, space.name});
          note_gray(space.cluster, space.name, rule.addresses, rule.labels, places);
        }
      }
    }
  }

  void note_gray(const std::string& cluster, const std::string& name, const Strings& addresses, const Strings& labels,
                 Places& places) {
    with_gray_.insert(name);
    for (const std::string& each : addresses)
      places.gray_clients.insert({.application = {}, .cluster = cluster, .address = each == "*" ? kAnyAddress : each});
    for (const std::string& each : labels)
      places.gray_clients.insert({.application = {}, .cluster = cluster, .label = each});
  }

  void note_configs_here() {
    for (const auto& [key, config] : scope_.here) {
      const bool is_shared = key.application == scope_.options.target.shared_application;
      if (!is_shared && !selects_application(scope_, key.application)) continue;
      if (!is_shared && !config.imported && lookup_.application(key.application) == nullptr) {
        survey_.limits[Limit::made_here].insert(key.application);
        continue;
      }
      if (key.name.contains('/')) continue;  // no client of Apollo can ask for it
      const std::string name = namespace_of(key);
      Places& places = is_shared ? public_[name] : reads_[{key.application, name}];
      places.clusters.insert(key.cluster);
      if (config.secret) secret_.emplace(key.application, name);
      for (const GrayRule& rule : config.gray_rules)
        note_gray_here(key, rule, places);
    }
  }

  void note_gray_here(const ConfigKey& key, const GrayRule& rule, Places& places) {
    const std::string name = namespace_of(key);
    if (!can_be_asked(rule)) {
      if (selects(key.application, key.cluster, name))
        survey_.findings.push_back({.request = key.to_string(), .kind = Finding::Kind::new_gray_release});
      return;
    }
    Strings labels;
    for (const std::string& each : rule.labels) {
      if (each.starts_with(kApplicationLabel)) {
        reads_.try_emplace({each.substr(kApplicationLabel.size()), name});
      } else {
        labels.insert(each);
      }
    }
    note_gray(key.cluster, name, {rule.addresses.begin(), rule.addresses.end()}, labels, places);
  }

  // All applications that do not override a public namespace get the same keys, so one of them reads it. And each
  // application reads one, for its permission.
  void add_readers_of_public_namespaces() {
    const auto add_reader = [&](const std::string& application, const std::string& name) {
      return selects(application, kDefaultCluster, name) && reads_.try_emplace({application, name}).second;
    };
    for (const auto& each : public_) {
      for (const ApolloApplication& application : catalog_.applications) {
        if (add_reader(application.name, each.first)) break;
      }
    }
    const auto released = std::ranges::find_if(public_, [](const auto& each) { return !each.second.clusters.empty(); });
    if (released == public_.end()) return;
    for (const ApolloApplication& application : catalog_.applications)
      add_reader(application.name, released->first);
  }

  void ask_as_instances(const ApolloNamespace& space) {
    for (const ApolloRelease* const release : {&space.main, &space.gray}) {
      for (const ApolloClient& client : release->instances) {
        // Instances that differ only in their address, and get the same releases, are one question.
        const auto found = lookup_.releases(client, space.name);
        if (!is_recorded(client, found) && release == &space.gray) continue;  // it has a label, which the rule names
        if (!instances_.emplace(client.application, client.cluster, client.data_center, found).second) continue;
        const Variant variant = variant_of(client, found);
        add(client, space.name, variant);
        add_files(client, space.name, variant == Variant::plain ? Variant::file : variant);
      }
    }
  }

  static bool is_recorded(const ApolloClient& client, const std::vector<ApolloLookup::Found>& found) {
    return std::ranges::all_of(found, [&](const auto& each) { return each.release->instances.contains(client); });
  }

  static Variant variant_of(const ApolloClient& client, const std::vector<ApolloLookup::Found>& found) {
    const auto differs = [](const std::string& a, const std::string& b) { return a != b && equal_ignoring_case(a, b); };
    for (const auto& [space, release] : found) {
      if (release == &space->gray) return Variant::gray;
      if (differs(client.application, space->application) || differs(client.cluster, space->cluster) ||
          differs(client.data_center, space->cluster))
        return Variant::capitals;
    }
    return client.data_center.empty() || client.data_center == client.cluster ? Variant::plain : Variant::data_center;
  }

  void ask_in_all_clusters(const std::string& reader, const std::string& name, Places places) {
    if (const auto shared = public_.find(name); shared != public_.end()) {
      places.clusters.insert(shared->second.clusters.begin(), shared->second.clusters.end());
      places.gray_clients.insert(shared->second.gray_clients.begin(), shared->second.gray_clients.end());
    }
    add({reader, kDefaultCluster}, name, Variant::plain);
    if (const ApolloApplication* const application = lookup_.application(reader)) {
      for (const std::string& cluster : application->clusters)
        add({reader, cluster}, name, Variant::plain);
    }
    std::string previous;
    for (const std::string& cluster : places.clusters) {
      add({reader, cluster}, name, Variant::plain);
      add_files({reader, cluster}, name, Variant::file);
      if (cluster == kDefaultCluster) continue;
      add({reader, kDefaultCluster, cluster}, name, Variant::data_center);
      add({reader, cluster, std::exchange(previous, cluster)}, name, Variant::data_center);
      if (!catalog_.ignores_capitals || !selects(reader, cluster, name)) continue;
      add({reader, in_other_capitals(cluster)}, name, Variant::capitals);
      add({reader, kDefaultCluster, in_other_capitals(cluster)}, name, Variant::capitals);
    }
    for (ApolloClient client : places.gray_clients) {
      client.application = reader;
      add(client, name, Variant::gray);
    }
  }

  void add_files(const ApolloClient& client, const std::string& name, Variant variant) {
    add(client, name, variant, "/configfiles", Form::properties);
    add(client, name, variant, "/configfiles/json", Form::json_keys);
    add(client, name, variant, kRawRoute, is_text_namespace(name) ? Form::text : Form::properties);
  }

  bool selects(const std::string& application, const std::string& cluster, const std::string& name) const {
    const std::string config = name + std::string(is_text_namespace(name) ? "" : kPropertiesEnding);
    const std::string& only_cluster = scope_.options.target.cluster;
    return (selects_application(scope_, application) || application == scope_.options.target.shared_application) &&
           (only_cluster.empty() || cluster == only_cluster) &&
           scope_.selects(fmt::format("{}+{}+{}", application, cluster, scope_.options.url.empty() ? config : name),
                          config);
  }

  void add(const ApolloClient& client, const std::string& name, Variant variant, std::string_view route = "/configs",
           Form form = Form::apollo_namespace) {
    const ApolloApplication* const application = lookup_.application(client.application);
    const std::string& reader = application != nullptr ? application->name : client.application;
    if (!selects_application(scope_, reader)) return;
    const auto found = lookup_.releases(client, name);
    // An excluded public namespace of another application is still asked for: its readers lose it.
    const bool has_own = !found.empty() && found.back().space->application == reader;
    if (!selects(reader, client.cluster, name) || (has_own && !selects(reader, found.back().space->cluster, name))) {
      survey_.limits[Limit::excluded].insert(fmt::format("{}+{}", reader, name));
      return;
    }
    const std::string path = fmt::format("{}/{}/{}/{}", route, percent_encode(client.application),
                                         percent_encode(client.cluster), percent_encode(name));
    // Without the address where it cannot matter, so that the client is not listed here before it has moved.
    const std::string query = query_of(client, with_gray_.contains(name) ? client.address : "");
    if (!targets_.insert(path + query).second) return;
    Question question{
        .name = fmt::format("{}+{}+{}{}", client.application, client.cluster, name, query),
        .application = reader,
        .config = fmt::format("{}+{}", reader, name),
        .variant = variant,
        .form = form,
        .old_target = path + query_of(client, client.address.empty() ? kAddressOfVerification : client.address),
        .new_target = fmt::format("/apollo/{}{}{}", percent_encode(scope_.options.target.environment), path, query),
        .credential = credential_of(reader),
        .secret_here =
            secret_.contains({reader, name}) || secret_.contains({scope_.options.target.shared_application, name})};
    if (form != Form::apollo_namespace) question.name += fmt::format(" ({})", route.substr(1));
    // An older Apollo has no raw files, and would answer 404.
    const bool may_lack_route = route == kRawRoute && !found.empty();
    if (!scope_.read_all && (may_lack_route || !is_recorded(client, found))) {
      question.known = answer_from(found, form);
      survey_.limits[Limit::apollo_from_releases].insert(question.new_target);
    }
    if (!found.empty() && !question.secret_here) {
      const bool is_public = public_.contains(name);
      probes_.try_emplace({reader, is_public}, question);
    }
    survey_.questions.push_back(std::move(question));
  }

  static std::shared_ptr<const Credential> signing_with(const std::string& reader, const ApolloAccessKey& key) {
    return std::make_shared<const Credential>(
        Credential{.name = fmt::format("{} #{}", reader, key.id), .apollo_secret = key.secret});
  }

  std::shared_ptr<const Credential> credential_of(const std::string& reader) {
    const auto [place, is_new] = credentials_.try_emplace(reader, no_credential());
    if (!is_new) return place->second;
    if (const auto given = scope_.old_secrets.find(reader); given != scope_.old_secrets.end()) {
      place->second = std::make_shared<const Credential>(Credential{.name = reader, .apollo_secret = given->second});
    } else if (const ApolloApplication* const application = lookup_.application(reader)) {
      const auto key = std::ranges::find_if(application->keys, &ApolloAccessKey::enforced);
      if (key != application->keys.end()) place->second = signing_with(reader, *key);
    }
    return place->second;
  }

  // Without a credential, and with each access key, also the disabled ones. Apollo checks the signature before it looks
  // for the namespace, so a namespace that does not exist shows whom it admits.
  void add_access_questions() {
    for (auto& [read, probe] : probes_) {
      const std::string& reader = read.first;
      probe.only_access = true;
      probe.old_target = fmt::format("/configs/{}/{}/{}", percent_encode(reader), kDefaultCluster, kNoSuchNamespace);
      probe.credential = no_credential();
      survey_.questions.push_back(probe);
      const ApolloApplication* const application = lookup_.application(reader);
      if (application == nullptr) continue;
      for (const ApolloAccessKey& key : application->keys) {
        probe.credential = signing_with(reader, key);
        survey_.questions.push_back(probe);
      }
    }
  }

  const Scope& scope_;
  const ApolloCatalog& catalog_;
  ApolloLookup lookup_;
  std::map<std::pair<std::string, std::string>, Places> reads_;  // by the reading application and the namespace
  std::map<std::string, Places> public_;                         // by namespace
  std::set<std::pair<std::string, std::string>> secret_;         // applications and namespaces
  Strings with_gray_;                                            // namespaces
  Strings targets_;
  std::set<std::tuple<std::string, std::string, std::string, std::vector<ApolloLookup::Found>>> instances_;
  std::map<std::string, std::shared_ptr<const Credential>> credentials_;  // by application
  std::map<std::pair<std::string, bool>, Question> probes_;  // by application, for an own and a public namespace
  Survey survey_;
};

}  // namespace

Result<Survey> apollo_questions(const Scope& scope) {
  TRY(const ApolloCatalog catalog, read_apollo_catalog(scope));
  Survey survey = ApolloPlanner(scope, catalog).plan();
  TRY(survey.old_server, Server::make(scope.client_url(), scope.options.ca_file));
  return survey;
}

}  // namespace cc::verification
