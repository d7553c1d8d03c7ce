// Spring's server cannot list anything, so probes are derived from its repository's files and the target's configs.
#include <algorithm>
#include <map>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/text.h"
#include "importers/spring_files.h"
#include "importers/verification/probes.h"

namespace cc::verification {
namespace {

using importers::SourceConfig;

// Includes the shared configs that the import skipped, because the application read those too.
std::vector<const SourceConfig*> readable_configs(const importers::ImportedConfigs& source) {
  std::vector<const SourceConfig*> result;
  for (const auto* configs : {&source.configs, &source.skipped_configs}) {
    for (const SourceConfig& entry : *configs)
      result.push_back(&entry);
  }
  return result;
}

// The profiles that a document has a condition for, or defines as a group. For "dev & eu" also both together.
void collect_profiles(const FlatDocument& document, StringSet& profiles) {
  for (std::string expression : document.profile_expressions) {
    std::ranges::replace_if(expression, [](char c) { return std::string_view("!&|(), ").contains(c); }, ' ');
    std::vector<std::string_view> names = split(expression, ' ');
    std::erase(names, "");
    for (const std::string_view name : names)
      profiles.emplace(name);
    if (!names.empty()) profiles.insert(fmt::format("{}", fmt::join(names, ",")));
  }
  constexpr std::string_view kGroup = "spring.profiles.group.";
  for (const FlatKeyValue& entry : document.keys) {
    if (entry.key.starts_with(kGroup))
      profiles.insert(entry.key.substr(kGroup.size(), entry.key.find('[') - kGroup.size()));
  }
}

class SpringProbePlanner {
 public:
  SpringProbePlanner(const VerificationScope& scope, const importers::ImportedConfigs& source)
      : options_(scope.source_options), configs_(readable_configs(source)) {
    for (const SourceConfig* const config : configs_) {
      add_config_profile(config->application, config->name);
      if (options_.url.empty()) add_directory_profiles(*config);
      for (const FlatDocument& document : importers::parse_spring_documents(config->name, config->content))
        collect_profiles(document, profiles_[config->application]);
    }
    for (const auto& [address, config] : scope.target_configs) {
      if (!scope.is_selected(address) ||
          (address.cluster != importers::kDefaultConfigCluster && address.cluster != options_.git_label))
        continue;
      add_config_profile(address.application, address.name);
      if (config.is_imported && address.application != shared_application()) imported_.insert(address.application);
      target_configs_.push_back({.application = address.application, .cluster = address.cluster, .name = address.name});
    }
  }

  std::vector<Probe> build() && {
    for (const std::string& application : applications()) {
      for (const std::string& profile : application_profiles(application)) {
        add_probe(ResponseFormat::spring_environment, application, profile, "");
        for (const SourceConfig* const config : configs_)
          add_plain_file(application, profile, *config);
        for (const SourceConfig& config : target_configs_)
          add_plain_file(application, profile, config);
      }
    }
    return std::move(probes_);
  }

 private:
  const std::string& shared_application() const { return options_.target.shared_application; }

  void add_config_profile(const std::string& application, std::string_view name) {
    const auto profile = importers::parse_spring_profile(name);
    if (profile && !profile->empty()) profiles_[application].emplace(*profile);
  }

  // The old server may search a directory for all applications, or choose it by the profile: search-paths: '{profile}'.
  void add_directory_profiles(const SourceConfig& config) {
    const std::size_t slash = config.source_name.rfind('/');
    if (slash == std::string::npos || importers::split_file_name(config.source_name).stem.empty()) return;
    for (const std::string_view directory : split(std::string_view(config.source_name).substr(0, slash), '/'))
      profiles_[shared_application()].emplace(directory);
    add_config_profile(shared_application(), config.name);
  }

  StringSet applications() const {
    if (!options_.target.application.empty()) return {options_.target.application};
    if (!options_.applications.empty()) return {options_.applications.begin(), options_.applications.end()};
    // Stands for the applications without a file of their own.
    StringSet result{std::string(importers::kSpringSharedApplication)};
    result.insert(imported_.begin(), imported_.end());
    for (const SourceConfig* const config : configs_) {
      if (config->application != shared_application()) result.insert(config->application);
      // The old server may search this directory for documents.
      const std::string_view stem = importers::split_file_name(config->name).stem;
      if (!stem.empty() && !importers::parse_spring_profile(config->name)) result.emplace(stem);
    }
    return result;
  }

  StringSet application_profiles(const std::string& application) {
    StringSet result(options_.profiles.begin(), options_.profiles.end());
    result.emplace(importers::kDefaultProfile);
    for (const std::string& owner : {application, shared_application()})
      result.insert(profiles_[owner].begin(), profiles_[owner].end());
    return result;
  }

  // The response depends on the application only if the file is its own, or has placeholders.
  void add_plain_file(const std::string& application, const std::string& profile, const SourceConfig& config) {
    const bool is_own = config.application == application;
    if (importers::parse_spring_profile(config.name) || (!is_own && config.application != shared_application())) return;
    std::vector<std::string> names{config.name};
    const std::size_t dot = std::min(config.name.rfind('.'), config.name.size());
    if (config.name.substr(0, dot).ends_with("-" + profile))  // logback-dev.xml is also served as logback.xml
      names.push_back(config.name.substr(0, dot - profile.size() - 1) + config.name.substr(dot));
    for (const std::string& name : names) {
      const std::string reader = is_own || config.content.contains("${") ? application : "";
      if (files_.insert(fmt::format("{}/{}/{}", reader, profile, name)).second)
        add_probe(ResponseFormat::text, application, profile, name);
    }
  }

  void add_probe(ResponseFormat format, const std::string& application, const std::string& profile,
                 const std::string& file) {
    std::string name = fmt::format("{}/{}", application, profile);
    std::string target = fmt::format("/{}/{}", percent_encode(application), percent_encode(profile));
    if (!options_.git_label.empty()) target += "/" + importers::encode_spring_label(options_.git_label);
    if (!file.empty()) {
      name += "/" + file;
      target += fmt::format("/{}{}", percent_encode(file, true), options_.git_label.empty() ? "?useDefaultLabel" : "");
    }
    probes_.push_back(
        {.name = std::move(name),
         .application = application,
         .format = format,
         .source_path = target,
         .target_path = fmt::format("/spring/{}{}", percent_encode(options_.target.environment), target)});
  }

  const importers::SourceOptions& options_;
  std::vector<const SourceConfig*> configs_;
  std::map<std::string, StringSet> profiles_;  // by application
  std::vector<SourceConfig> target_configs_;   // without contents
  StringSet imported_;                         // applications, which the source may no longer have
  StringSet files_;
  std::vector<Probe> probes_;
};

}  // namespace

Result<ProbePlan> plan_spring_probes(const VerificationScope& scope, const importers::ImportedConfigs& source_configs) {
  TRY(const SourceClient logged_in, importers::connect_to_spring(scope.source_read_url(), scope.source_options));
  ProbePlan plan{.probes = SpringProbePlanner(scope, source_configs).build(),
                 .source_auth_headers = logged_in.headers()};
  TRY(SourceClient anonymous, SourceClient::create(scope.source_read_url(), scope.source_options.ca_file));
  std::map<std::string, bool> allows_anonymous;  // by application
  for (Probe& probe : plan.probes) {
    if (!allows_anonymous.contains(probe.application)) {
      TRY(const http::ClientResponse response, anonymous.send("GET", probe.source_path));
      allows_anonymous[probe.application] = !is_access_denied(response);
    }
    // No client has the name that stands for all applications.
    if (allows_anonymous[probe.application] && probe.application != importers::kSpringSharedApplication)
      probe.credential = anonymous_credential();
  }
  add_anonymous_probes(scope, plan, [&](const Probe& probe) { return !allows_anonymous[probe.application]; });
  plan.source_client = std::move(anonymous);
  plan.coverage_gaps.try_emplace(CoverageGap::spring_requests_inferred);
  if (!scope.source_options.url.empty()) plan.coverage_gaps.try_emplace(CoverageGap::spring_without_repository);
  for (const auto& [address, config] : scope.target_configs) {
    if (scope.is_selected(address) && !config.is_imported && scope.source_options.applications.empty() &&
        !allows_anonymous.contains(address.application))
      plan.coverage_gaps[CoverageGap::target_only].insert(address.application);
    if (allows_anonymous.contains(address.application) ||
        address.application == scope.source_options.target.shared_application)
      add_gray_release_finding(scope, address, plan);
  }
  return plan;
}

}  // namespace cc::verification
