// Spring's server lists nothing, so the questions come from the files of its repository, and from the configs here.
#include <algorithm>
#include <map>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/text.h"
#include "client/importers/spring_files.h"
#include "client/importers/verification/questions.h"

namespace cc::verification {
namespace {

using importers::Config;

// With the shared configs that the target leaves out: its application has read them, too.
std::vector<const Config*> readable_configs(const importers::ImportedConfigs& source) {
  std::vector<const Config*> all;
  for (const auto* configs : {&source.configs, &source.skipped}) {
    for (const Config& each : *configs)
      all.push_back(&each);
  }
  return all;
}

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
  SpringPlanner(const Scope& scope, const importers::ImportedConfigs& source)
      : options_(scope.options), configs_(readable_configs(source)) {
    for (const Config* const config : configs_) {
      add_profile_of(config->application, config->name);
      if (options_.url.empty()) add_profiles_of_folders(*config);
      for (const FlatDocument& document : importers::documents_of(config->name, config->content))
        add_profiles_in(document, profiles_[config->application]);
    }
    for (const auto& [key, config] : scope.here) {
      if (!scope.selects_here(key) || (key.cluster != importers::kDefaultCluster && key.cluster != options_.label))
        continue;
      add_profile_of(key.application, key.name);
      if (config.imported && key.application != shared()) imported_.insert(key.application);
      here_.push_back(
          {.source = {}, .application = key.application, .cluster = key.cluster, .name = key.name, .content = {}});
    }
  }

  std::vector<Question> plan() && {
    for (const std::string& application : applications()) {
      for (const std::string& profile : profiles_of(application)) {
        add(Form::spring_environment, application, profile, "");
        for (const Config* const config : configs_)
          add_plain_file(application, profile, *config);
        for (const Config& config : here_)
          add_plain_file(application, profile, config);
      }
    }
    return std::move(questions_);
  }

 private:
  const std::string& shared() const { return options_.target.shared_application; }

  void add_profile_of(const std::string& application, std::string_view name) {
    const auto profile = importers::profile_of_config(name);
    if (profile && !profile->empty()) profiles_[application].emplace(*profile);
  }

  // The old server may search a folder for all applications, or choose it by the profile: search-paths: '{profile}'.
  void add_profiles_of_folders(const Config& config) {
    const std::size_t slash = config.source.rfind('/');
    if (slash == std::string::npos || importers::document_name_of(config.source).stem.empty()) return;
    for (const std::string_view folder : split(std::string_view(config.source).substr(0, slash), '/'))
      profiles_[shared()].emplace(folder);
    add_profile_of(shared(), config.name);
  }

  Strings applications() const {
    if (!options_.target.application.empty()) return {options_.target.application};
    if (!options_.applications.empty()) return {options_.applications.begin(), options_.applications.end()};
    Strings all{std::string(importers::kAllApplications)};  // stands for the applications without a file of their own
    all.insert(imported_.begin(), imported_.end());
    for (const Config* const config : configs_) {
      if (config->application != shared()) all.insert(config->application);
      // The old server may search this folder for documents.
      const std::string_view stem = importers::document_name_of(config->name).stem;
      if (!stem.empty() && !importers::profile_of_config(config->name)) all.emplace(stem);
    }
    return all;
  }

  Strings profiles_of(const std::string& application) {
    Strings all(options_.profiles.begin(), options_.profiles.end());
    all.emplace(importers::kDefaultProfile);
    for (const std::string& owner : {application, shared()})
      all.insert(profiles_[owner].begin(), profiles_[owner].end());
    return all;
  }

  // The response depends on the application only if the file is its own, or has placeholders.
  void add_plain_file(const std::string& application, const std::string& profile, const Config& config) {
    const bool is_own = config.application == application;
    if (importers::profile_of_config(config.name) || (!is_own && config.application != shared())) return;
    std::vector<std::string> names{config.name};
    const std::size_t point = std::min(config.name.rfind('.'), config.name.size());
    if (config.name.substr(0, point).ends_with("-" + profile))  // logback-dev.xml is also served as logback.xml
      names.push_back(config.name.substr(0, point - profile.size() - 1) + config.name.substr(point));
    for (const std::string& name : names) {
      const std::string reader = is_own || config.content.contains("${") ? application : "";
      if (files_.insert(fmt::format("{}/{}/{}", reader, profile, name)).second)
        add(Form::text, application, profile, name);
    }
  }

  void add(Form form, const std::string& application, const std::string& profile, const std::string& file) {
    std::string name = fmt::format("{}/{}", application, profile);
    std::string target = fmt::format("/{}/{}", percent_encode(application), percent_encode(profile));
    if (!options_.label.empty()) target += "/" + importers::label_in_path(options_.label);
    if (!file.empty()) {
      name += "/" + file;
      target += fmt::format("/{}{}", percent_encode(file, true), options_.label.empty() ? "?useDefaultLabel" : "");
    }
    questions_.push_back(
        {.name = std::move(name),
         .application = application,
         .form = form,
         .old_target = target,
         .new_target = fmt::format("/spring/{}{}", percent_encode(options_.target.environment), target)});
  }

  const importers::Options& options_;
  std::vector<const Config*> configs_;
  std::map<std::string, Strings> profiles_;  // by application
  std::vector<Config> here_;                 // without contents
  Strings imported_;                         // applications, which the source may no longer have
  Strings files_;
  std::vector<Question> questions_;
};

}  // namespace

Result<Survey> spring_questions(const Scope& scope, const importers::ImportedConfigs& source) {
  TRY(const Server logged_in, importers::connect_to_spring(scope.client_url(), scope.options));
  Survey survey{.questions = SpringPlanner(scope, source).plan(), .old_login = logged_in.headers()};
  TRY(Server anonymous, Server::make(scope.client_url(), scope.options.ca_file));
  std::map<std::string, bool> is_open;  // by application
  for (Question& each : survey.questions) {
    if (!is_open.contains(each.application)) {
      TRY(const http::ClientResponse response, anonymous.send("GET", each.old_target));
      is_open[each.application] = !is_refusal(response);
    }
    // No client has the name that stands for all applications.
    if (is_open[each.application] && each.application != importers::kAllApplications) each.credential = no_credential();
  }
  add_anonymous_probes(scope, survey, [&](const Question& each) { return !is_open[each.application]; });
  survey.old_server = std::move(anonymous);
  survey.limits.try_emplace(Limit::spring_requests);
  if (!scope.options.url.empty()) survey.limits.try_emplace(Limit::spring_without_repository);
  for (const auto& [key, config] : scope.here) {
    if (scope.selects_here(key) && !config.imported && scope.options.applications.empty() &&
        !is_open.contains(key.application))
      survey.limits[Limit::made_here].insert(key.application);
  }
  for (const auto& [key, config] : scope.here) {
    if (is_open.contains(key.application) || key.application == scope.options.target.shared_application)
      report_gray_releases(scope, key, survey);
  }
  return survey;
}

}  // namespace cc::verification
