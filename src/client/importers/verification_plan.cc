// Lists the requests that the applications of each product send.
#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/text.h"
#include "client/importers/spring_files.h"
#include "client/importers/verification.h"

namespace cc::importers {
namespace {

using Strings = std::set<std::string>;

// With the shared configs that the target leaves out: its application has read them, too.
std::vector<const Config*> readable_configs(const ImportedConfigs& source) {
  std::vector<const Config*> all;
  for (const auto* configs : {&source.configs, &source.skipped}) {
    for (const Config& each : *configs)
      all.push_back(&each);
  }
  return all;
}

// --- Spring Cloud Config ---

// The profiles that a document has a condition for, or defines as a group. For "dev & eu" also both together.
void add_profiles_in(const FlatDocument& document, Strings& profiles) {
  for (std::string expression : document.on_profile) {
    std::ranges::replace_if(expression, [](char c) { return std::string_view("!&|(), ").contains(c); }, ' ');
    std::vector<std::string_view> names = split(expression, ' ');
    std::erase(names, "");
    for (const std::string_view name : names)
      profiles.emplace(name);
    if (!names.empty()) profiles.insert(fmt::format("{}", fmt::join(names, ",")));
  }
  constexpr std::string_view kGroup = "spring.profiles.group.";
  for (const FlatKey& each : document.keys) {
    if (each.key.starts_with(kGroup))
      profiles.insert(each.key.substr(kGroup.size(), each.key.find('[') - kGroup.size()));
  }
}

class SpringPlanner {
 public:
  SpringPlanner(const Options& options, const ImportedConfigs& source, const std::vector<ConfigKey>& here)
      : options_(options), configs_(readable_configs(source)) {
    for (const Config* const config : configs_) {
      add_profile_of(config->application, config->name);
      if (options.url.empty()) add_profiles_of_folders(*config);
      for (const FlatDocument& document : documents_of(config->name, config->content))
        add_profiles_in(document, profiles_[config->application]);
    }
    for (const ConfigKey& key : here)
      add_profile_of(key.application, key.name);
  }

  std::vector<ClientRead> plan() && {
    for (const std::string& application : applications()) {
      for (const std::string& profile : profiles_of(application)) {
        add(ResponseForm::spring_environment, application, profile, "");
        for (const Config* const config : configs_)
          add_plain_file(application, profile, *config);
      }
    }
    return std::move(reads_);
  }

 private:
  const std::string& shared() const { return options_.target.shared_application; }

  void add_profile_of(const std::string& application, std::string_view name) {
    const auto profile = profile_of_config(name);
    if (profile && !profile->empty()) profiles_[application].emplace(*profile);
  }

  // The old server may search a folder for all applications, or choose it by the profile: search-paths: '{profile}'.
  void add_profiles_of_folders(const Config& config) {
    const std::size_t slash = config.source.rfind('/');
    if (slash == std::string::npos || document_name_of(config.source).stem.empty()) return;
    for (const std::string_view folder : split(std::string_view(config.source).substr(0, slash), '/'))
      profiles_[shared()].emplace(folder);
    add_profile_of(shared(), config.name);
  }

  Strings applications() const {
    if (!options_.target.application.empty()) return {options_.target.application};
    if (!options_.applications.empty()) return {options_.applications.begin(), options_.applications.end()};
    Strings all{std::string(kAllApplications)};  // stands for the applications without a file of their own
    for (const Config* const config : configs_) {
      if (config->application != shared()) all.insert(config->application);
      // The old server may search this folder for documents.
      const std::string_view stem = document_name_of(config->name).stem;
      if (!stem.empty() && !profile_of_config(config->name)) all.emplace(stem);
    }
    return all;
  }

  Strings profiles_of(const std::string& application) {
    Strings all(options_.profiles.begin(), options_.profiles.end());
    all.emplace(kDefaultProfile);
    for (const std::string& owner : {application, shared()})
      all.insert(profiles_[owner].begin(), profiles_[owner].end());
    return all;
  }

  // The response depends on the application only if the file is its own, or has placeholders.
  void add_plain_file(const std::string& application, const std::string& profile, const Config& config) {
    const bool is_own = config.application == application;
    if (profile_of_config(config.name) || (!is_own && config.application != shared())) return;
    std::vector<std::string> names{config.name};
    const std::size_t point = std::min(config.name.rfind('.'), config.name.size());
    if (config.name.substr(0, point).ends_with("-" + profile))  // logback-dev.xml is also served as logback.xml
      names.push_back(config.name.substr(0, point - profile.size() - 1) + config.name.substr(point));
    for (const std::string& name : names) {
      const std::string reader = is_own || config.content.contains("${") ? application : "";
      if (files_.insert(fmt::format("{}/{}/{}", reader, profile, name)).second)
        add(ResponseForm::text, application, profile, name);
    }
  }

  void add(ResponseForm form, const std::string& application, const std::string& profile, const std::string& file) {
    std::string name = fmt::format("{}/{}", application, profile);
    std::string target = fmt::format("/{}/{}", percent_encode(application), percent_encode(profile));
    if (!options_.label.empty()) target += "/" + label_in_path(options_.label);
    if (!file.empty()) {
      name += "/" + file;
      target += fmt::format("/{}{}", percent_encode(file, true), options_.label.empty() ? "?useDefaultLabel" : "");
    }
    reads_.push_back({.name = std::move(name),
                      .form = form,
                      .old_target = target,
                      .new_target = fmt::format("/spring/{}{}", percent_encode(options_.target.environment), target)});
  }

  const Options& options_;
  std::vector<const Config*> configs_;
  std::map<std::string, Strings> profiles_;  // by application
  Strings files_;
  std::vector<ClientRead> reads_;
};

// --- Apollo ---

struct ApolloPlaces {
  Strings clusters{kDefaultCluster}, namespaces{};

  void add(std::string_view cluster, std::string_view name) {
    constexpr std::string_view kEnding = ".properties";
    if (name.ends_with(kEnding)) name.remove_suffix(kEnding.size());
    clusters.emplace(cluster);
    namespaces.emplace(name);
  }
};

// Each application can read all public namespaces, and has the clusters of each of them.
std::vector<ClientRead> apollo_reads(const Options& options, const ImportedConfigs& source,
                                     const std::vector<ConfigKey>& here) {
  ApolloPlaces shared;
  std::map<std::string, ApolloPlaces> applications;
  for (const std::string& name : options.applications)
    applications.try_emplace(name);
  if (!options.target.application.empty()) applications.try_emplace(options.target.application);
  const bool takes_all = applications.empty();
  for (const Config* const config : readable_configs(source)) {
    const bool is_public = config->application == options.target.shared_application;
    (is_public ? shared : applications[config->application]).add(config->cluster, config->name);
    if (is_public && takes_all) applications.try_emplace(config->source.substr(0, config->source.find('+')));
  }
  for (const ConfigKey& key : here) {
    if (key.application == options.target.shared_application) {
      shared.add(key.cluster, key.name);
    } else if (const auto found = applications.find(key.application); found != applications.end()) {
      found->second.add(key.cluster, key.name);
    }
  }
  std::vector<ClientRead> reads;
  for (auto& [application, places] : applications) {
    places.clusters.insert(shared.clusters.begin(), shared.clusters.end());
    places.namespaces.insert(shared.namespaces.begin(), shared.namespaces.end());
    for (const std::string& cluster : places.clusters) {
      for (const std::string& name : places.namespaces) {
        const std::string target = fmt::format("/configs/{}/{}/{}", percent_encode(application),
                                               percent_encode(cluster), percent_encode(name));
        reads.push_back({.name = fmt::format("{}+{}+{}", application, cluster, name),
                         .form = ResponseForm::apollo_namespace,
                         .old_target = target,
                         .new_target = fmt::format("/apollo/{}{}", percent_encode(options.target.environment), target),
                         .application = application});
      }
    }
  }
  return reads;
}

// --- Nacos and Consul: one request for each config ---

ClientRead nacos_read(const ImportedConfigs& source, const Config& config) {
  const std::size_t slash = config.source.find('/');
  const std::string target =
      fmt::format("/v1/cs/configs?dataId={}&group={}&tenant={}", percent_encode(config.source.substr(slash + 1)),
                  percent_encode(config.source.substr(0, slash)), percent_encode(source.nacos_namespace));
  ClientRead read{.name = config.source, .old_target = target, .new_target = "/nacos" + target};
  // Nacos sends a secret config encrypted, and its client decrypts it.
  if (!source.server || config.secret) read.known = Content{.exists = true, .text = config.content};
  return read;
}

// The source was read by the API that applications use. Here the keys have other names.
ClientRead consul_read(const Options& options, const Config& config) {
  return {.name = config.source,
          .form = ResponseForm::consul_entry,
          .old_target = {},
          .new_target = "/v1/kv/" + percent_encode(options.target.environment + "/" + config.path(), true),
          .known = Content{.exists = true,
                           .keys = {{"Flags", boost::json::value(std::to_string(config.flags))}},
                           .text = config.content}};
}

// Configs of the source's applications that only we have, for example because they were deleted there.
std::vector<Difference> extra_configs(const ImportedConfigs& source, const std::vector<ConfigKey>& here) {
  Strings places, paths;
  for (const Config& each : source.configs) {
    places.insert(each.application + "/" + each.cluster);
    paths.insert(each.path());
  }
  std::vector<Difference> out;
  for (const ConfigKey& key : here) {
    const std::string place = key.application + "/" + key.cluster;
    if (places.contains(place) && !paths.contains(place + "/" + key.name))
      out.push_back({.read = key.to_string(), .kind = Difference::Kind::extra});
  }
  return out;
}

}  // namespace

VerificationPlan plan_verification(Kind kind, const Options& options, const ImportedConfigs& source,
                                   const std::vector<ConfigKey>& here) {
  VerificationPlan plan;
  if (kind == Kind::spring) {
    plan.reads = SpringPlanner(options, source, here).plan();
  } else if (kind == Kind::apollo) {
    plan.reads = apollo_reads(options, source, here);
  } else {
    for (const Config& each : source.configs)
      plan.reads.push_back(kind == Kind::nacos ? nacos_read(source, each) : consul_read(options, each));
    plan.differences = extra_configs(source, here);
    for (const Config& each : source.configs) {
      if (each.beta) plan.differences.push_back({.read = each.source, .kind = Difference::Kind::old_gray_release});
    }
    if (kind == Kind::nacos && source.server && !source.has_all_betas)
      plan.differences.push_back({.read = "*", .kind = Difference::Kind::unknown_gray_releases});
  }
  for (const std::string& name : source.gray_releases)
    plan.differences.push_back({.read = name, .kind = Difference::Kind::old_gray_release});
  return plan;
}

}  // namespace cc::importers
